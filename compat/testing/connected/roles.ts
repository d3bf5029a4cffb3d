/** One test of each role: it writes records, and compares what arrives with what it expects. */
import { isDeepStrictEqual } from 'node:util';
import type { Broker } from '../../../src/library/broker.ts';
import { lastAnswer, pause, until } from '../../until.ts';
import type { Role } from './client.ts';
import type { Program } from './program.ts';

const PATIENCE_MS = 40_000;

/** Records of one partition. Each value begins with the key and a hyphen. */
export interface Batch {
  readonly partition: number;
  readonly key: string;
  readonly values: readonly string[];
}

export interface Test {
  readonly broker: Broker;
  readonly program: Program;
  readonly batches: readonly Batch[];
  /** The batches of the earlier tests. */
  readonly earlier: readonly Batch[];
  /** The batches that the topic `orders` contains when the test begins. */
  readonly stored: readonly Batch[];
  /** The batches that the application has counted, unless the broker has gone back to a time before them. */
  readonly counted: readonly Batch[];
  /** Writes the batches to the topic `orders`. */
  readonly write: (batches: readonly Batch[]) => Promise<void>;
}

/** Values that begin with their key. */
export interface Outcome {
  readonly expected: readonly string[];
  readonly found: () => readonly string[] | Promise<readonly string[]>;
}

const valuesOf = (batches: readonly Batch[]): string[] => batches.flatMap(({ values }) => values);

async function consumes({ program, batches, earlier, write }: Test): Promise<Outcome> {
  await write(batches);
  // A record of an earlier test that arrives a second time is among them.
  return { expected: valuesOf(batches), found: () => program.printed('record').slice(valuesOf(earlier).length) };
}

async function send({ program, batches, earlier }: Test): Promise<void> {
  for (const { key, values } of batches) program.tell(['send', key, ...values].join(' '));
  const isSent = (count: number): boolean => count === earlier.length + batches.length;
  await until('the acknowledgements', () => program.printed('sent').length, isSent, PATIENCE_MS);
}

async function produces(test: Test): Promise<Outcome> {
  await send(test);
  return {
    expected: valuesOf([...test.stored, ...test.batches]),
    found: async () => (await test.broker.messages('orders')).map(({ value }) => String(value)),
  };
}

async function serializes(test: Test): Promise<Outcome> {
  await send(test);
  const found = async (): Promise<string[]> =>
    (await test.broker.messages('orders', { decoded: true })).map(
      ({ value, decoded }) => decoded?.error ?? (decoded?.value as { id: string } | undefined)?.id ?? String(value),
    );
  return { expected: valuesOf([...test.stored, ...test.batches]), found };
}

async function copies({ broker, batches, write }: Test): Promise<Outcome> {
  await write(batches);
  return { expected: valuesOf(batches), found: async () => (await broker.messages('results')).map(({ value }) => String(value)) };
}

async function counts({ broker, batches, counted, write }: Test): Promise<Outcome> {
  await write(batches);
  const expected = batches.flatMap(({ key, values }) => {
    const before = valuesOf(counted.filter((batch) => batch.key === key)).length;
    return values.map((_, index) => `${key}-${before + index + 1}`);
  });
  return { expected, found: async () => (await broker.messages('results')).map(({ key, value }) => `${key}-${value}`) };
}

export const TESTS: Readonly<Record<Role, (test: Test) => Promise<Outcome>>> = {
  'classic-earliest': consumes,
  'classic-latest': consumes,
  'consumer-earliest': consumes,
  'consumer-latest': consumes,
  share: consumes,
  producer: produces,
  transactional: produces,
  schemas: serializes,
  stream: copies,
  'stream-store': counts,
};

/** Only records with the same key have an order. */
const byKey = (values: readonly string[]): string[] => values.toSorted((one, other) => one.charCodeAt(0) - other.charCodeAt(0));

/** Waits for the expected number of values, and then `watchMs` for any more. Throws unless exactly the expected ones arrive. */
export async function compare(program: Program, { expected, found }: Outcome, watchMs: number): Promise<void> {
  const look = async (): Promise<readonly string[]> => {
    program.printed('ready');
    return found();
  };
  await lastAnswer(look, (values) => values.length >= expected.length, PATIENCE_MS);
  await pause(watchMs);
  const values = await look();
  if (isDeepStrictEqual(byKey(values), byKey(expected))) return;
  throw new Error(`expected [${byKey(expected).join(' ')}], but found [${byKey(values).join(' ')}]`);
}
