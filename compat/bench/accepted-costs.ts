/** The figures that may grow by more than the usual limit, each compared with one release. A later release ends the exception. */

export interface AcceptedCost {
  readonly releaseCommit: string;
  readonly figureNames: readonly string[];
  /** A fraction of the release's figure. */
  readonly maxGrowth: number;
  readonly reason: string;
}

export const ACCEPTED_COSTS: readonly AcceptedCost[] = [];
