/**
 * Recorded results of Apache Kafka 4.4's own classes. Each file in `test/fixtures/group-answers` is named after a Java program of
 * `compat`, and holds pairs of a line of its input and its line of output. Most inputs come from the program's suite.
 */
import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';

/** Partitions by topic, or tasks by subtopology. */
export type Lists = Record<string, number[]>;

/** `comparable` selects the part of an answer that must be equal. */
export function expectKafkaAnswers<Input, Answer>(
  program: string,
  answerTo: (input: Input) => Answer,
  comparable: (answer: Answer, input: Input) => unknown = (answer) => answer,
): void {
  const text = gunzipSync(readFileSync(`test/fixtures/group-answers/${program}.json.gz`)).toString();
  const pairs = JSON.parse(text) as [Input, Answer][];
  expect(pairs).to.not.deep.equal([]);

  for (const [input, answer] of pairs) {
    const actual = comparable(answerTo(input), input);
    const expected = comparable(answer, input);
    // Chai explains a difference, but compares slowly.
    if (!isDeepStrictEqual(actual, expected)) expect(actual, JSON.stringify(input)).to.deep.equal(expected);
  }
}

export function mapOf<From, To>(plain: Record<string, From>, convert: (value: From) => To): Map<string, To> {
  return new Map(Object.entries(plain).map(([key, value]) => [key, convert(value)]));
}

export const setsOf = (lists: Lists) => mapOf(lists, (numbers) => new Set(numbers));

export function listsOf(sets: ReadonlyMap<string, ReadonlySet<number>> = new Map()): Lists {
  return Object.fromEntries([...sets].map(([key, numbers]) => [key, [...numbers].sort((a, b) => a - b)]));
}
