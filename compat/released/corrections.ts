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
    ifYou: 'expect `produce --tombstone` to print nothing',
    wrongResult: 'On a topic without compaction, the command deleted nothing, and did not say so.',
    tests: [
      'writes to each partition that has the key, and names the keys that none has',
      'encodes the key',
      'is suggested for a null value in JSON',
      "uses librdkafka's partitioner instead of a search",
    ].map((title) => `test/cli/tombstones.test.ts: blumfeld produce --tombstone ${title}`),
  },
  {
    ifYou: 'read the start command from the output of `export-quorum --alone`',
    wrongResult: 'A comma and a sentence followed the command on its line, so the line could not be pasted.',
    tests: [],
  },
  {
    ifYou: "read the text of `check`'s verdict",
    wrongResult:
      'The verdict said that `--strict` rules out a hidden action of the application. After failed tests, it did not say how to tell whether the delays were the cause.',
    tests: [
      'test/cli/check.test.ts: blumfeld check prints the verdict of its guide, whose beginning the README shows',
      'test/cli/check.test.ts: blumfeld check names a size limit in its first lines, with exit code 1',
    ],
  },
  {
    ifYou: 'publish `apache/kafka` on another port than 9092, without any variable',
    wrongResult: 'The broker advertised the published port, so a set-up passed that fails with the real image.',
    tests: [
      'test/cli/testcontainers.test.ts: --testcontainers without an engine frees the fixed port and the folder of a container that is removed while it starts',
    ],
  },
  {
    ifYou: 'expect `--testcontainers` to refuse a remote engine, a named volume or `/dev/null`',
    wrongResult: 'The flag refused set-ups that pass in real containers, and put a guess behind the known cause of a failure.',
    tests: [
      'test/cli/testcontainers.test.ts: --testcontainers refuses an engine on another host before the command runs',
      'test/cli/testcontainers.test.ts: --testcontainers without an engine runs no other command, and writes nothing outside the folder of the container',
      'test/cli/testcontainers.test.ts: --testcontainers without an engine says that it cannot: keep the data in a volume',
      'test/cli/testcontainers.test.ts: --testcontainers with an engine refuses a real container that needs the alias of a broker, in either order',
    ],
  },
];
