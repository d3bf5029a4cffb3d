/**
 * A file with the control URL and token of a node, next to its properties file. `blumfeld cluster`
 * reads this file to find a node that was restarted manually.
 */
import type { Files } from '../../world/files.ts';

export interface NodeControlEndpoint {
  /** The token that the cluster uses. */
  readonly token: string;
  /** Absent until the node is restarted manually. */
  readonly url?: string | undefined;
  /**
   * True if a fixture or `blumfeld run` has chosen the host, and not the user. It is stored here
   * because the properties file cannot say so, and a manual restart must keep it.
   */
  readonly hasDefaultHost?: boolean | undefined;
}

const getControlFilePath = (propertiesPath: string): string =>
  propertiesPath.replace(/\.properties$/, '.control');

/** Only the owner can read the file. */
export const writeNodeControlFile = (
  files: Files,
  propertiesPath: string,
  control: NodeControlEndpoint,
): Promise<void> =>
  files.replaceFile(getControlFilePath(propertiesPath), `${JSON.stringify(control)}\n`, 'owner');

/** Returns undefined if the node does not belong to a cluster. */
export function readNodeControlFile(
  files: Files,
  propertiesPath: string,
): NodeControlEndpoint | undefined {
  const file = getControlFilePath(propertiesPath);
  if (file === propertiesPath || files.stat(file) === undefined) return undefined;
  return JSON.parse(files.readFile(file).toString()) as NodeControlEndpoint;
}

/** Tells a node how many brokers `blumfeld cluster` starts with it: 0 if the node restarts. */
export const BROKER_COUNT_ENV_VARIABLE = 'BLUMFELD_BROKERS_OF_CLUSTER';
