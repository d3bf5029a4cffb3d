/** Recognizes Blumfeld's commands, fixtures and nodes, which are not part of the application. */

const OWN_SOFTWARE_NAMES: ReadonlySet<string> = new Set(['blumfeld', 'blumfeld-client']);

/** With it, the process of a cluster writes the seeds and applies the edits of the project's file. */
export const CLUSTER_CLIENT_ID = 'blumfeld-cluster';

/**
 * The client ids of Blumfeld's clients. They are needed when the broker imitates Kafka before 2.4,
 * where clients cannot send the name of their software.
 */
const OWN_CLIENT_IDS: ReadonlySet<string> = new Set([
  'blumfeld',
  'blumfeld-fixture',
  CLUSTER_CLIENT_ID,
]);

export const isBlumfeldClient = (clientId: string, softwareName = ''): boolean =>
  OWN_SOFTWARE_NAMES.has(softwareName) || OWN_CLIENT_IDS.has(clientId);
