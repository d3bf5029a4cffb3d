/**
 * A file next to a node's properties file, with the URL and token of its HTTP control API.
 * `blumfeld cluster` reads this file to find a node that was restarted manually.
 */
import type { Files } from '../../world/files.ts';

export interface NodeControlEndpoint {
  /** The access token with which the cluster's process calls the node's control API. */
  readonly token: string;
  /** The URL of the node's control API. Absent until the node is restarted manually. */
  readonly url?: string | undefined;
}

const getControlFilePath = (propertiesPath: string): string =>
  propertiesPath.replace(/\.properties$/, '.control');

/** Writes the file so that only its owner can read it, because it contains the token. */
export const writeNodeControlFile = (
  files: Files,
  propertiesPath: string,
  control: NodeControlEndpoint,
): Promise<void> =>
  files.replaceFile(getControlFilePath(propertiesPath), `${JSON.stringify(control)}\n`, 'owner');

/**
 * Reads the control file beside a properties file. Returns undefined if there is none, as for a
 * node that belongs to no `blumfeld cluster`.
 */
export function readNodeControlFile(
  files: Files,
  propertiesPath: string,
): NodeControlEndpoint | undefined {
  const file = getControlFilePath(propertiesPath);
  if (file === propertiesPath || files.stat(file) === undefined) return undefined;
  return JSON.parse(files.readFile(file).toString()) as NodeControlEndpoint;
}

/** The offset has a file of its own, because a restarted node replaces its control file. */
export const getClockFilePath = (propertiesPath: string): string =>
  propertiesPath.replace(/\.properties$/, '.clock');

export const writeNodeClockOffsetMs = (
  files: Files,
  propertiesPath: string,
  offsetMs: number,
): Promise<void> => files.replaceFile(getClockFilePath(propertiesPath), `${offsetMs}\n`);

/** Returns how far tests have advanced the clock of a node of `blumfeld cluster`. */
export function readNodeClockOffsetMs(files: Files, propertiesPath: string): number {
  const file = getClockFilePath(propertiesPath);
  return files.stat(file) === undefined ? 0 : Number(files.readFile(file).toString());
}

/**
 * The environment variable that tells a node how many brokers `blumfeld cluster` starts together
 * with it. It is 0 if the node is restarted alone.
 */
export const BROKER_COUNT_ENV_VARIABLE = 'BLUMFELD_BROKERS_OF_CLUSTER';
