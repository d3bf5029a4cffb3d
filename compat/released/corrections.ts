/** The wrong results of the last release that have been corrected. No other difference is accepted. */
export interface Correction {
  /** The first cell of its row under "When you update" in CHANGELOG.md. */
  readonly ifYou: string;
  /** What the release did, and why that was wrong. */
  readonly wrongResult: string;
  /** The released tests that expect the wrong result, as a suite prints them: `FILE: TITLE`. */
  readonly tests: readonly string[];
}

export const CORRECTIONS: readonly Correction[] = [
  {
    ifYou: 'use `blumfeld run` with tests that do not use its broker',
    wrongResult:
      'The tests passed without a word, although `--like` and `--worst-case` reached neither their fixtures nor their Kafka.',
    tests: [
      'test/cli/run.test.ts: blumfeld run sets all given variables to the address, and leaves no data behind',
      'test/cli/like.test.ts: --like FILE run creates more topics than one request may',
    ],
  },
  {
    ifYou: 'use `BLUMFELD_KAFKA` with `like` for all tests of a fixture',
    wrongResult: 'The fixture skipped all its tests, and the run succeeded although no test had run.',
    tests: [],
  },
];
