/**
 * Brokers of a cluster count the requests of a fault together, also if they run in processes of
 * their own.
 */
import { dirname } from 'node:path';
import type { Files } from '../../world/files.ts';
import type { SharedCallCounter } from './fault.ts';

/**
 * The folder in the directory of the cluster. Each number that a broker takes is a folder in it.
 */
export const FAULT_COUNTERS_FOLDER = '.faults';

/** `dataDir`: the directory of one broker, next to those of the others. */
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
