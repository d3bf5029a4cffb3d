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
    ifYou: 'compare the whole ready line',
    wrongResult: 'The line advised a flag that the help does not list.',
    tests: [
      'test/cli/start.test.ts: blumfeld start prints one line with its address, data directory, startup time and development defaults',
    ],
  },
  {
    ifYou: 'expect `explain` to name a stall at once',
    wrongResult: 'A healthy consumer was called stuck between two of its commits.',
    tests: [],
  },
  {
    ifYou: 'use `BLUMFELD_KAFKA` with `like` in a fixture',
    wrongResult: 'One such fixture failed a run whose other tests passed.',
    tests: ['clients/java/src/test/java/io/blumfeld/FixtureRulesTest.java: followsTheRules(Path)[4]'],
  },
];
