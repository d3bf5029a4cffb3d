/** The figures that may grow by more than the usual limit, each compared with one release. A later release ends the exception. */

export interface AcceptedCost {
  readonly releaseCommit: string;
  readonly figureNames: readonly string[];
  /** A fraction of the release's figure. */
  readonly maxGrowth: number;
  readonly reason: string;
}

export const ACCEPTED_COSTS: readonly AcceptedCost[] = [
  {
    releaseCommit: '7d34922f9',
    figureNames: ['a start and a stop: system calls on files'],
    maxGrowth: 0.06,
    reason:
      'the record of the last start and .gitignore survive a full disk and a crash, a start looks for lost metadata, and a stop for overwritten segments',
  },
];
