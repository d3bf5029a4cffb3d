/** Waits that no simulation can reach. A wait that only lacks a workload does not belong here. */

export interface Exception {
  /** Below `src/`. */
  readonly file: string;
  /** Default: all functions of the file. */
  readonly functionName?: string;
  readonly reason: string;
}

export const EXCEPTIONS: readonly Exception[] = [
  { file: 'host/metadata/quorum-export.ts', reason: 'only the command export-quorum writes these files, and no node' },
];
