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
];
