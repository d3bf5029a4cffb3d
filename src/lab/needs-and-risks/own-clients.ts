/** Recognizes Blumfeld's commands, fixtures and nodes, which are not part of the application. */

const OWN_SOFTWARE_NAMES: ReadonlySet<string> = new Set(['blumfeld', 'blumfeld-client']);

/** Clients do not tell a release before 2.4 the name of their software. */
const OWN_CLIENT_IDS: ReadonlySet<string> = new Set(['blumfeld', 'blumfeld-fixture']);

export const isBlumfeldClient = (clientId: string, softwareName = ''): boolean =>
  OWN_SOFTWARE_NAMES.has(softwareName) || OWN_CLIENT_IDS.has(clientId);
