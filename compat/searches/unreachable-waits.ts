/** Waits that no simulation can reach. A wait that only lacks a workload does not belong here. */

export interface Exception {
  /** Below `src/`. */
  readonly file: string;
  /** Default: all functions of the file. */
  readonly functionName?: string;
  /** A part of the wait's line. Default: all waits of the function. */
  readonly text?: string;
  readonly reason: string;
}

export const EXCEPTIONS: readonly Exception[] = [
  { file: 'host/metadata/quorum-export.ts', reason: 'only the command export-quorum writes these files, and no node' },
  { file: 'log/directories/directory-lock.ts', reason: 'only the commands verify and cluster look at a lock, and no node' },
  {
    file: 'host/metadata/broker-lifecycle.ts',
    functionName: 'join',
    text: 'fetchUnsupportedFeaturesMessage',
    reason: 'only the controller of a later release refuses the features of a broker',
  },
  {
    file: 'host/metadata/broker-lifecycle.ts',
    functionName: '#fetchUnsupportedFeaturesMessage',
    reason: 'only the controller of a later release refuses the features of a broker',
  },
  {
    file: 'partition/replica-fetcher.ts',
    functionName: '#handleOutOfRange',
    text: 'truncateTo',
    reason:
      'a replica without leader epochs is longer than its leader only if it has old message formats, or after a loss that the checkers forbid',
  },
];
