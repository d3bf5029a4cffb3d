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
    ifYou:
      'set `max.connections` or `max.connection.creation.rate` for one listener, or lower `max.connections` on a running broker',
    wrongResult: "A listener's limit had no effect, and a lowered total closed nothing. Apache Kafka applies both.",
    tests: [],
  },
  {
    ifYou: 'set a dynamic broker config to a placeholder such as `${file:…}`',
    wrongResult: "The placeholder's text became the value. Apache Kafka resolves it.",
    tests: [],
  },
  {
    ifYou: 'renew a certificate by overwriting its store',
    wrongResult: 'Any change of any config read the file. Apache Kafka reads it only when a config of that broker is set.',
    tests: [],
  },
  {
    ifYou: 'have stored a dynamic `sasl.enabled.mechanisms`, or a dynamic login between brokers',
    wrongResult: 'The value was stored and described, but never applied. Apache Kafka applies it at its next start.',
    tests: [],
  },
  {
    ifYou: 'compare the whole error for a port in use',
    wrongResult: 'The error did not say how to choose another port.',
    tests: ['test/cli/start.test.ts: blumfeld start reports a port in use, and leaves the data unchanged'],
  },
  {
    ifYou: 'expect exit code 125 from a script that tries several ports with `nc -z`, under `--testcontainers`',
    wrongResult: 'The command was refused. In Docker, it succeeds if one of the ports is open.',
    tests: [
      'test/cli/testcontainers.test.ts: --testcontainers without an engine runs no other command, and writes nothing outside the folder of the container',
    ],
  },
];
