/** Judges made-up runs in which a service has written dead letters for refused writes. */
import { expect } from 'chai';
import { withExpectedCalls } from '../../../src/prove/comparing/call-baseline.ts';
import type { OutputRecord } from '../../../src/prove/comparing/comparison.ts';
import { deriveExpectedResults } from '../../../src/prove/comparing/expected.ts';
import { PROOF_EVENTS, type ProofEvent } from '../../../src/prove/events/events.ts';
import { type Judgement, judgeRun } from '../../../src/prove/judging/verdict.ts';
import type { RunResult } from '../../../src/prove/running/run.ts';
import { randomOf, SEED } from '../../support/property.ts';

const REFUSED_WRITE = PROOF_EVENTS.find(({ name }) => name === 'refused-write') as ProofEvent;
const IDS = Array.from({ length: 12 }, (_unused, index) => index + 1);
const except = (...left: readonly number[]): number[] => IDS.filter((id) => !left.includes(id));

// The small numbers of the other fields are also ids.
const keyOf = (id: number): string => `customer-${id % 3}`;
const orderOf = (id: number) => ({ id, quantity: 1 + (id % 4), reference: `ref-${id * 7}` });
const textOf = (id: number): string => JSON.stringify(orderOf(id));
const record = (topic: string, key: string | null, value: unknown): OutputRecord => ({
  topic,
  key,
  value: typeof value === 'string' ? value : JSON.stringify(value),
});

type Results = (id: number) => OutputRecord[];
const invoice: Results = (id) => [record('invoices', keyOf(id), { order: id, total: 2 * orderOf(id).quantity })];
const RESULTS: Readonly<Record<string, Results>> = {
  invoice,
  'text without a key': (id) => [record('invoices', null, `invoice-${id} paid`)],
  'the id as the key': (id) => [record('invoices', String(id), { paid: true })],
  'two topics': (id) => [...invoice(id), record('receipts', null, { of: orderOf(id).reference })],
  'a line for each item': (id) =>
    Array.from({ length: orderOf(id).quantity }, (_unused, line) => record('lines', keyOf(id), { order: id, line })),
};

const letter = (key: string | null, value: unknown): OutputRecord => record('orders.DLT', key, value);
const copy = (id: number): OutputRecord => letter(keyOf(id), textOf(id));
const LETTERS: Readonly<Record<string, (id: number, results: Results) => OutputRecord>> = {
  copy,
  'a further field': (id) => letter(keyOf(id), { ...orderOf(id), error: 'refused', attempts: 3 }),
  envelope: (id) => letter(null, { original: orderOf(id), partition: 1, offset: 13 - id }),
  'an envelope with a number of its own': (id) => letter(null, { id: 13 - id, total: 2, failed: textOf(id) }),
  'text in an envelope': (id) => letter(null, { key: keyOf(id), payload: textOf(id), offset: String(13 - id) }),
  'Base64 in an envelope': (id) => letter(null, { payload: Buffer.from(textOf(id)).toString('base64') }),
  "the bytes from Spring's JsonSerializer": (id) => letter(null, `"${Buffer.from(textOf(id)).toString('base64')}"`),
  'a message': (id) => letter(null, `gave up on ${orderOf(id).reference} after 3 tries`),
  'the refused result': (id, results) => ({ ...(results(id)[0] as OutputRecord), topic: 'invoices-dlq' }),
};

const runOf = (outputs: readonly OutputRecord[], more: object = {}): RunResult =>
  ({
    outputs,
    requests: [],
    compactedTopics: new Set(),
    strikeHits: [{ strike: {} }],
    exitCodes: [],
    isTest: false,
    ...more,
  }) as unknown as RunResult;

function expectedOf(run: RunResult, inputIds: readonly number[]) {
  const input = inputIds.map((id) => ({ topic: 'orders', key: Buffer.from(keyOf(id)), value: Buffer.from(textOf(id)) }));
  const options = { input, ignoredFields: new Map(), unorderedTopics: new Set<string>(), comparisonModeByTopic: new Map() };
  return deriveExpectedResults(run, run, options, false);
}

const judge = (results: Results, storedIds: readonly number[], letters: readonly OutputRecord[], inputIds = IDS): Judgement =>
  judgeRun(runOf([...storedIds.flatMap(results), ...letters]), REFUSED_WRITE, expectedOf(runOf(IDS.flatMap(results)), inputIds));

describe('A dead letter', () => {
  it('does not excuse the next order if its own write was stored', () => {
    const { verdict, lost } = judge(invoice, except(5), [copy(4)]);
    expect([verdict, lost]).to.deep.equal(['failed', invoice(5)]);
  });

  it('excuses exactly its own results, whatever form it has', () => {
    const random = randomOf(SEED);
    for (const [resultForm, results] of Object.entries(RESULTS))
      for (const [letterForm, letterOf] of Object.entries(LETTERS))
        for (const lossChance of [0, 0.2]) {
          const letterIds = IDS.filter(() => random() < 0.4);
          const missingIds = IDS.filter((id) => random() < (letterIds.includes(id) ? 0.5 : lossChance));
          const lostIds = missingIds.filter((id) => !letterIds.includes(id));
          const letters = letterIds.map((id) => letterOf(id, results));

          const { verdict, lost } = judge(results, except(...missingIds), letters);
          const about = `SEED=${SEED}: ${resultForm}, ${letterForm}, letters ${letterIds.join()}, missing ${missingIds.join()}`;
          expect(verdict, about).to.equal(lostIds.length === 0 ? 'survived' : 'failed');
          expect(lost, about).to.have.length(lostIds.flatMap(results).length);
        }
  });

  it('leaves the run without a verdict if it does not show its record', () => {
    for (const key of [null, keyOf(4)]) {
      const { verdict, note } = judge(invoice, except(4), [letter(key, { error: 'refused', offset: 4 })]);
      expect(verdict).to.equal('not-judged');
      expect(note).to.match(/^1 result is missing.*orders\.DLT.*Copy the key and value/);
    }
  });

  it('leaves the run without a verdict if the results do not show their input', () => {
    const count: Results = (id) => [record('counts', keyOf(id), { count: Math.ceil(id / 3) })];
    expect(judge(count, except(10), [copy(4)]).verdict).to.equal('not-judged');
    expect(judge(count, except(10), [copy(5)]).verdict).to.equal('failed');
  });

  it('is no loss if another field of a few results has ids by chance', () => {
    const alert: Results = (id) => (id > 10 ? [record('alerts', null, { level: id - 10, order: id })] : []);
    expect(judge(alert, except(11), [copy(11)]).verdict).to.equal('not-judged');
  });

  it('without its record excuses no other key, and not two records', () => {
    expect(judge(invoice, except(5), [letter(keyOf(4), 'refused')]).verdict).to.equal('failed');
    expect(judge(invoice, except(4, 5), [letter(null, 'refused')]).verdict).to.equal('failed');
  });

  it('excuses one of two equal orders', () => {
    const twice = [...IDS, 4];
    const expected = expectedOf(runOf(twice.flatMap(invoice)), twice);
    const judgeWith = (ids: readonly number[]) => judgeRun(runOf([...ids.flatMap(invoice), copy(4)]), REFUSED_WRITE, expected);
    expect([judgeWith(IDS).verdict, judgeWith(except(4)).verdict]).to.deep.equal(['survived', 'failed']);
  });

  it('of a producer without input excuses the record that it contains', () => {
    const letters = [letter(null, { failed: invoice(4)[0]?.value })];
    expect(judge(invoice, except(4), letters, []).verdict).to.equal('survived');
    expect(judge(invoice, except(5), letters, []).verdict).to.equal('failed');
  });
});

describe('An accepted call', () => {
  const calls = { calls: { acceptedIds: IDS.map((id) => `call-${id}`) } };
  const step = (id: number, type: string): OutputRecord => record('orders', null, { id: `call-${id}`, type });
  const steps: Results = (id) => [step(id, 'created'), step(id, 'paid')];
  function judgeCalls(outputs: readonly OutputRecord[]): string[] {
    const quiet = runOf(IDS.flatMap(steps), calls);
    const expected = withExpectedCalls(expectedOf(quiet, []), [quiet, quiet]);
    const { verdict, lost } = judgeRun(runOf(outputs, calls), REFUSED_WRITE, expected);
    return [verdict, ...lost.map(({ value }) => String(value))];
  }

  it('is not excused by two dead letters of another call', () => {
    const letters = steps(4).map(({ value }) => letter(null, value));
    expect(judgeCalls([...except(4).flatMap(steps), ...letters])).to.deep.equal(['survived']);
    expect(judgeCalls([...except(4, 5).flatMap(steps), ...letters])).to.deep.equal(['failed', '(accepted call call-5)']);
  });

  it('with a number as its id is not excused by a quantity', () => {
    const numbered = { calls: { acceptedIds: IDS.map(String) } };
    const order = (id: number): OutputRecord => record('orders', null, { id, quantity: 5 });
    const quiet = runOf(IDS.map(order), numbered);
    const expected = withExpectedCalls(expectedOf(quiet, []), [quiet, quiet]);
    const judgeWithout = (id: number) =>
      judgeRun(runOf([...except(id).map(order), letter(null, order(4).value)], numbered), REFUSED_WRITE, expected).verdict;
    expect([judgeWithout(4), judgeWithout(5)]).to.deep.equal(['survived', 'failed']);
  });

  it('has lost a record, even if its other record is there twice', () => {
    const outputs = [...except(4).flatMap(steps), step(4, 'created'), step(4, 'created')];
    expect(judgeCalls(outputs)).to.deep.equal(['failed', '(accepted call call-4)']);
  });
});
