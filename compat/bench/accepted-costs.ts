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
    releaseCommit: '54b4bcad',
    figureNames: ['start to the ready line, ms', 'start and first response, ms', 'CPU time of a start, ms'],
    maxGrowth: 0.15,
    reason: "The broker listens through Node.js's public function, which loads the module `cluster`",
  },
  {
    releaseCommit: '54b4bcad',
    figureNames: [
      'a Produce to 1,000 partitions: allocated bytes',
      'a Produce to 1,000 partitions: instructions',
      'a Fetch that waits, and the Produce of its record: allocated bytes',
      'a Fetch that waits, and the Produce of its record: instructions',
    ],
    maxGrowth: 0.08,
    reason: 'The bundle keeps the `#` members of classes, as they were tested',
  },
];
