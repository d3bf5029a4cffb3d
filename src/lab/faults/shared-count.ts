/**
 * Brokers of a cluster count the requests of a fault together, also if they run in processes of
 * their own.
 */
import { dirname } from 'node:path';
import type { Files } from '../../world/files.ts';
import type { SharedCallCounter } from './fault.ts';

/**
 * A folder in the cluster's directory. A broker claims the number of a request by creating a folder
 * with that number below it.
 */
export const FAULT_COUNTERS_FOLDER = '.faults';

/**
 * Creates the counter `name`, which all brokers of the cluster share. `dataDir` is the directory of
 * one broker; the directories of all brokers have the same parent.
 */
export function createSharedCallCounter(
  files: Files,
  dataDir: string,
  name: string,
): SharedCallCounter {
  const getClaimPath = (callNumber: number): string =>
    `${dirname(dataDir)}/${FAULT_COUNTERS_FOLDER}/${name}/${callNumber}`;
  return {
    tryClaim: (callNumber) => files.makeDirectory(getClaimPath(callNumber)),
    isClaimed: (callNumber) => files.stat(getClaimPath(callNumber)) !== undefined,
  };
}
