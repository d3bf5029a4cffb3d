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
  {
    ifYou: "give a topic of the profile options in pytest's marker",
    wrongResult: "The marker dropped the profile's config, so a record without a key passed in a compacted topic.",
    tests: [],
  },
  {
    ifYou: 'inject faults or advance the clock in a JUnit class with a set-up, an extension or `resetBeforeEach`',
    wrongResult: 'The faults and the time of one test reached the next one.',
    tests: [],
  },
  {
    ifYou: 'prepare data in a static initializer, or in a JUnit class with only nested tests',
    wrongResult: 'Only the first test had the data.',
    tests: [],
  },
  {
    ifYou: 'leave a wait running in a failed test',
    wrongResult: "The wait could return the next test's record.",
    tests: [],
  },
  {
    ifYou: 'read `races[].suspicion` in a report',
    wrongResult: 'A race counted as likely although the client had retried and lost nothing.',
    tests: [],
  },
  {
    ifYou: 'write a profile again',
    wrongResult: 'Such profiles allowed what the login may not do, or refused what the cluster allows.',
    tests: [],
  },
  {
    ifYou: "use `blumfeld profile --check` with an application's login",
    wrongResult: 'The command reported a match after the login had lost its right to a topic.',
    tests: [],
  },
  {
    ifYou: 'run `prove` with a service or producer that has passed',
    wrongResult: 'An application survived although it loses records in an outage of some seconds.',
    tests: [],
  },
  {
    ifYou: 'run `prove` with tests that fail at a refused write',
    wrongResult: 'A red test counted as evidence that the application had noticed the error.',
    tests: [],
  },
];
