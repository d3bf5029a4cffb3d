/** Brokers of a cluster count the requests of a fault together, also if they run in processes of their own. */
import { dirname } from 'node:path';
import type { Files } from '../../world/files.ts';
import type { SharedCount } from './fault.ts';

/** The folder in the directory of the cluster. Each number that a broker takes is a folder in it. */
export const COUNTS_FOLDER = '.faults';

/** `dataDir`: the directory of one broker, next to those of the others. */
export function sharedCount(files: Files, dataDir: string, name: string): SharedCount {
  const pathOf = (number: number): string => `${dirname(dataDir)}/${COUNTS_FOLDER}/${name}/${number}`;
  return {
    take: (number) => files.makeDirectory(pathOf(number)),
    isTaken: (number) => files.stat(pathOf(number)) !== undefined,
  };
}
