/** Recognizes Blumfeld's commands, fixtures and nodes, which are not part of the application. */

const OWN_SOFTWARE_NAMES: ReadonlySet<string> = new Set(['blumfeld', 'blumfeld-client']);

/**
 * Blumfeld's clients are also recognized by id, because a broker of a Kafka release before 2.4 is
 * not told the name of a client's software.
 */
const OWN_CLIENT_IDS: ReadonlySet<string> = new Set(['blumfeld', 'blumfeld-fixture']);

export const isBlumfeldClient = (clientId: string, softwareName = ''): boolean =>
  OWN_SOFTWARE_NAMES.has(softwareName) || OWN_CLIENT_IDS.has(clientId);
