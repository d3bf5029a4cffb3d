/**
 * `.kafka_cleanshutdown` marks a clean shutdown (KIP-966). Source: Apache Kafka's
 * CleanShutdownFileHandler.
 */
import type { Files } from '../../world/files.ts';

export const CLEAN_SHUTDOWN_FILE = '.kafka_cleanshutdown';

/** The file's broker epoch, or -1 if it has none. Undefined if the shutdown was not clean. */
export function readCleanShutdownEpoch(files: Files, directory: string): number | undefined {
  const path = `${directory}/${CLEAN_SHUTDOWN_FILE}`;
  if (files.stat(path) === undefined) return undefined;

  const content = files.readFile(path).toString('utf8');
  const epoch = /"brokerEpoch"\s*:\s*(-?\d+)/.exec(content)?.[1];
  return epoch === undefined ? -1 : Number(epoch);
}

/** Like `readCleanShutdownEpoch`, but also removes the file. */
export async function consumeCleanShutdownFile(
  files: Files,
  directory: string,
): Promise<number | undefined> {
  const epoch = readCleanShutdownEpoch(files, directory);
  if (epoch === undefined) return undefined;

  files.remove(`${directory}/${CLEAN_SHUTDOWN_FILE}`);
  // Sync the removal. If the file reappeared after a power failure, torn logs would be treated as
  // clean.
  await files.syncDirectory(directory);

  return epoch;
}

export function writeCleanShutdownFile(
  files: Files,
  directory: string,
  brokerEpoch: number,
): Promise<void> {
  return files.replaceFile(
    `${directory}/${CLEAN_SHUTDOWN_FILE}`,
    JSON.stringify({ version: 0, brokerEpoch }),
  );
}
