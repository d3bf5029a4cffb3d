/** The tests of the last release that today's build fails. No other difference is accepted. */
export interface Correction {
  /**
   * The first cell of the row under "When you update" in CHANGELOG.md, which names the wrong result. Null only if a message for
   * people has kept its text, and has got more at its end.
   */
  readonly ifYou: string | null;
  /** The released tests that expect the former result, as a suite prints them: `FILE: TITLE`. */
  readonly tests: readonly string[];
}

export const CORRECTIONS: readonly Correction[] = [
  {
    ifYou: null,
    tests: ['test/cli/start.test.ts: blumfeld start reports a port in use, and leaves the data unchanged'],
  },
  {
    ifYou: 'expect exit code 125 from a script that tries several ports with `nc -z`, under `--testcontainers`',
    tests: [
      'test/cli/testcontainers.test.ts: --testcontainers without an engine runs no other command, and writes nothing outside the folder of the container',
    ],
  },
  {
    ifYou:
      'use `check --test-name` with a pattern that also fits a longer topic of the run, such as `orders-17-retry` beside `orders-17`',
    tests: [
      'test/cli/check-test-names.test.ts: blumfeld check --test-name says that a name is not checked if a pattern has dropped a word of it',
    ],
  },
  {
    ifYou: 'compare the `--test-only` flag that `check` suggests',
    tests: ['test/cli/check-strict.test.ts: blumfeld check --strict passes after one paste, and then fails for a lost right'],
  },
];
