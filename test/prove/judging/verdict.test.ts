/** Judges made-up runs. `proof.system.test.ts` runs applications. */
import { expect } from 'chai';
import { findServiceRunProblem } from '../../../src/prove/comparing/baseline.ts';
import type { OutputRecord } from '../../../src/prove/comparing/comparison.ts';
import { type ProofEvent, PROOF_EVENTS } from '../../../src/prove/events/events.ts';
import { type ComparisonOptions, deriveExpectedResults } from '../../../src/prove/comparing/expected.ts';
import { buildComparisonNotes } from '../../../src/prove/reporting/notes.ts';
import { explainNothingToCompare } from '../../../src/prove/comparing/nothing-compared.ts';
import { createEmptyObservations } from '../../../src/prove/events/observed.ts';
import { describeWeatherFault, drawWeatherFaults } from '../../../src/prove/events/weather-faults.ts';
import { type EventOutcome, selectFailureOutputLines } from '../../../src/prove/proof.ts';
import { suggestRemedy } from '../../../src/prove/reporting/remedy.ts';
import { describeOutcomeImpact, getProofExitCode, formatProofReport } from '../../../src/prove/reporting/report.ts';
import { computeBaselineStats, type RunResult } from '../../../src/prove/running/run.ts';
import { judgeRun } from '../../../src/prove/judging/verdict.ts';

const ORDERS = Array.from({ length: 12 }, (_unused, index) => index + 1);
const keyOf = (order: number): string => `customer-${order % 3}`;
const CHOICES: ComparisonOptions = {
  input: ORDERS.map((order) => ({ topic: 'orders', key: Buffer.from(keyOf(order)), value: Buffer.from(String(order)) })),
  ignoredFields: new Map(),
  unorderedTopics: new Set(),
  comparisonModeByTopic: new Map(),
};

const runOf = (parts: Partial<RunResult>): RunResult =>
  ({
    outputs: [],
    outputCountBeforeInput: 0,
    inputPartitionCountByTopic: new Map([['orders', 3]]),
    requests: [],
    compactedTopics: new Set(),
    strikeHits: [{ strike: {}, hit: { api: 'Produce' } }],
    exitCodes: [],
    exitDetails: [],
    hasExhaustedRestarts: false,
    remainingLag: undefined,
    outputTail: '',
    isTest: false,
    ...parts,
  }) as RunResult;

const records = (orders: readonly number[], topic = 'invoices', more: object = {}): OutputRecord[] =>
  orders.map((order) => ({ topic, key: keyOf(order), value: JSON.stringify({ order, ...more }) }));
const written = (...outputs: readonly OutputRecord[][]): Partial<RunResult> => ({ outputs: outputs.flat() });
const printed = (after: readonly string[], before: readonly string[] = []): Partial<RunResult> => ({
  checkCommandRows: { linesBeforeInput: before, linesAfterInput: after },
});
const reading = (...topics: readonly string[]): Partial<RunResult> =>
  ({ requests: [{ api: 'Fetch', topics }] }) as unknown as RunResult;
const except = (...left: readonly number[]): number[] => ORDERS.filter((order) => !left.includes(order));

function proofOf(first: Partial<RunResult>, second = first, choices: Partial<ComparisonOptions> = {}) {
  const runs = [runOf(first), runOf(second)] as const;
  const all = { ...CHOICES, ...choices };
  const expected = deriveExpectedResults(...runs, all, undefined);
  const baseline = {
    expected,
    notes: buildComparisonNotes(expected, runs[0], all),
    stats: computeBaselineStats([], () => false),
    inconclusiveReason: explainNothingToCompare(runs, expected),
  };
  const after = (name: string, parts: Partial<RunResult>): EventOutcome => {
    const event = PROOF_EVENTS.find((one) => one.name === name) as ProofEvent;
    const run = runOf(parts);
    const judged = judgeRun(run, event, expected);
    const remedy = suggestRemedy(event, judged, run);
    return {
      ...judged,
      event: name,
      stuck: run.remainingLag,
      exits: run.exitCodes,
      strikes: { tried: 1, hit: 1 },
      evidence: [],
      outputLines: selectFailureOutputLines(run, event, judged),
      remedy,
    } as unknown as EventOutcome;
  };
  const report = (...outcomes: readonly EventOutcome[]): string =>
    formatProofReport({ baseline, outcomes, totalMs: 0, seed: 1, isKnownFailure: () => false, formatRerunCommand: () => '' });
  return { ...baseline, after, report };
}

describe('A dead letter in rough weather', () => {
  const requestCountByApi = new Map(['Metadata', 'Produce', 'Fetch', 'OffsetCommit'].map((api) => [api, 1]));
  const faults = drawWeatherFaults({ requestCountByApi, hasMembers: true }, 40, 1).flat();
  const deadLetters = records([4], 'orders-dlq');

  function hitBy(text: string, { fetchConnectionId = 2, transactionalId = null as string | null } = {}): Partial<RunResult> {
    const fault = faults.find((one) => describeWeatherFault(one).includes(text));
    return {
      strikeHits: [{ strike: {}, weatherHits: [{ fault }] }],
      requests: [
        { api: 'Produce', connectionId: 1, topics: ['invoices'], request: { transactionalId } },
        { api: 'Fetch', connectionId: fetchConnectionId, topics: ['orders'] },
      ],
    } as unknown as RunResult;
  }
  const judge = (weather: Partial<RunResult>) =>
    proofOf(written(records(ORDERS))).after('rough-weather', { ...written(records(except(4)), deadLetters), ...weather }).verdict;

  it('replaces a result if a write may have failed', () => {
    for (const text of ['Produce got', 'Produce lost', 'Metadata was lost', 'restarted'])
      expect(judge(hitBy(text)), text).to.equal('survived');
    expect(judge(hitBy('Fetch was lost', { fetchConnectionId: 1 }))).to.equal('survived');
    expect(judge(hitBy('removed its members', { transactionalId: 'billing' }))).to.equal('survived');
  });

  it('replaces none after other faults', () => {
    for (const text of ['each response', 'rebalance', 'Produce was delayed', 'OffsetCommit got', 'Fetch was lost'])
      expect(judge(hitBy(text)), text).to.equal('failed');
  });

  it('replaces no row of a sink that writes nothing else to the broker', () => {
    const rows = (orders: readonly number[]) => printed(orders.map((order) => `order-${order}`));
    const run = { ...rows(except(4)), ...written(deadLetters), ...hitBy('restarted') };
    expect(proofOf(rows(ORDERS)).after('rough-weather', run).lost).to.have.length(1);
  });
});

describe('A silent producer that lacks its last records', () => {
  const explain = (parts: Partial<RunResult>) => {
    const run = { ...written(records(except(11, 12))), isProducer: true, remainingLag: new Map(), ...parts };
    return proofOf(written(records(ORDERS)), undefined, { input: [] }).after('lost-answer', run).note;
  };

  it('may have dropped them, although a new process writes again', () => {
    expect(explain({})).to.match(/^2 results are missing.*hangs, or it has dropped them/);
  });

  it('has not finished if it should end, or keeps exiting', () => {
    expect(explain({ isTest: true })).to.include('has not finished');
    expect(explain({ hasExhaustedRestarts: true })).to.include('has not finished');
  });
});

describe('An application with nothing to compare', () => {
  it('is not judged if it writes nothing, or only what it writes at its start', () => {
    expect(proofOf({}).inconclusiveReason).to.match(/^the application wrote no record for its 12 input records.*--check COMMAND/);
    expect(proofOf({ ...written(records([1], 'status')), outputCountBeforeInput: 1 }).inconclusiveReason).to.include(
      'wrote no record',
    );
    expect(proofOf(written(records([1], 'status'))).inconclusiveReason).to.equal(undefined);
  });

  it('is not judged if all its input becomes dead letters', () => {
    for (const topic of ['orders.DLT', 'orders-dlq', 'ordersDeadLetter', 'order_errors'])
      expect(proofOf(written(records(ORDERS, topic))).inconclusiveReason).to.include(
        `only dead letters or retries for its 12 input records, to ${topic}`,
      );
    expect(proofOf(written(records([3, 4], 'payment-errors'))).inconclusiveReason).to.equal(undefined);
    expect(proofOf(written(records(ORDERS, 'deadlines'))).inconclusiveReason).to.equal(undefined);
  });

  it('is not judged if --check shows no change, even if it writes records', () => {
    const outputs = written(records(ORDERS));
    expect(proofOf({ ...outputs, ...printed(['', '(0 rows)']) }).inconclusiveReason).to.match(
      /^--check printed no row after a run without/,
    );
    expect(proofOf(printed(['0'], ['0'])).inconclusiveReason).to.include('had not printed before');
    expect(proofOf(printed(['a']), printed(['a'], ['a'])).inconclusiveReason).to.match(
      /rows of the first run are left.*--between/,
    );
  });

  it('is not judged if its runs without an event differ', () => {
    expect(proofOf(written(records(ORDERS)), written(records(except(4)))).inconclusiveReason).to.include(
      'wrote different records to invoices',
    );
  });

  it('can fail, but not survive, if all of its values are ignored', () => {
    const run = (seed: string, orders = ORDERS) =>
      written(orders.map((order) => ({ topic: 'invoices', key: keyOf(order), value: `base64:${seed}${order}` })));
    const { after, notes } = proofOf(run('a'), run('b'));
    expect(notes.join()).to.include('invoices: the values vary between runs, and are binary data');
    const outcomes = [after('killed', run('c'))];
    expect(outcomes[0]?.verdict).to.equal('not-judged');
    expect(getProofExitCode({ outcomes, isKnownFailure: () => false })).to.equal(2);
    expect(describeOutcomeImpact(after('killed', run('c', except(5))))).to.equal('1 lost');
  });

  it('is judged by its tests, if it has any', () => {
    expect(proofOf({ isTest: true, outputTail: '3 passing' }, undefined, { input: [] }).inconclusiveReason).to.equal(undefined);
    expect(proofOf({ isTest: true, outputTail: 'done' }, undefined, { input: [] }).inconclusiveReason).to.include(
      'wrote no record',
    );
  });
});

describe('The rows of --check', () => {
  const FORMS: Readonly<Record<string, (id: number, order: number, time: string) => string>> = {
    'columns with bars': (id, order, time) => ` ${id} | ${order} | Ann Lee | ${time}`,
    'columns with tabs': (id, order, time) => `${id}\t${order}\t${time}`,
    CSV: (id, order, time) => `${id},"Lee, Ann",${order},${time}`,
    JSON: (id, order, time) => JSON.stringify({ id, order, time }),
    'a log': (id, order, time) => `${time} #${id % 1} POST /invoices {"order": ${order}, "at": "${time}"}`,
  };
  for (const [form, rowOf] of Object.entries(FORMS))
    it(`show losses and copies, whatever their order, times and serial ids: ${form}`, () => {
      const run = (minute: number, orders: readonly number[]) =>
        printed(orders.map((order, index) => rowOf(index + 1, order, `2026-01-01 10:0${minute}:${10 + index}`)));
      for (const second of [ORDERS, ORDERS.toReversed()]) {
        const { after, inconclusiveReason } = proofOf(run(1, ORDERS), run(2, second));
        const cost = (orders: readonly number[]): string => describeOutcomeImpact(after('killed', run(3, orders)));
        expect(inconclusiveReason).to.equal(undefined);
        expect(cost([...ORDERS.slice(5), ...ORDERS.slice(0, 5)])).to.equal('survived, compared: 12 rows of --check');
        expect(cost(except(2, 7))).to.equal('2 lost');
        expect(cost([3, ...ORDERS])).to.equal('1 twice');
        expect(cost([3, ...except(7)])).to.equal('1 lost, 1 twice');
      }
    });

  it('show a wrong sum, with the row that it replaces', () => {
    const { after } = proofOf(printed(['ann|1', 'bob|2', 'eve|3']));
    const [wrong] = after('killed', printed(['ann|1', 'bob|4', 'eve|3'])).wrong;
    expect([wrong?.expected?.value, wrong?.found.value]).to.deep.equal(['bob | 2', 'bob | 4']);
  });

  it('count only if they are new, so that a log may grow', () => {
    const { after } = proofOf(printed(['a', 'b']), printed(['a', 'b', 'a', 'b'], ['a', 'b']));
    expect(describeOutcomeImpact(after('killed', printed(['a', 'b', 'a', 'b', 'a'], ['a', 'b', 'a', 'b'])))).to.equal('1 lost');
  });

  it('may have another date, and columns that the user ignores', () => {
    const run = (day: number, host: string) => printed(ORDERS.map((order) => `o${order}|2026-01-0${day}|${host}`));
    const { after } = proofOf(run(1, 'a'), undefined, { ignoredFields: new Map([['check', new Set(['value.3'])]]) });
    expect(after('killed', run(2, 'b'))).to.deep.include({ verdict: 'survived', ignored: ['check.value.3', 'check.value.2'] });
  });

  it('are not judged if only their number is left', () => {
    const run = (seed: string) => printed(ORDERS.map((order) => `${seed}${order}|paid`));
    expect(proofOf(run('a'), run('b')).after('killed', run('c')).verdict).to.equal('not-judged');
  });
});

describe('The order of records', () => {
  const late = records([...except(1), 1]);

  it('counts within a key, unless it varies without an event or the user ignores it', () => {
    const quiet = written(records(ORDERS));
    expect(describeOutcomeImpact(proofOf(quiet).after('killed', written(late)))).to.equal('1 out of order');
    expect(proofOf(quiet, written(records([...except(2), 2]))).after('killed', written(late)).verdict).to.equal('survived');
    expect(proofOf(quiet, quiet, { unorderedTopics: new Set(['invoices']) }).after('killed', written(late)).verdict).to.equal(
      'survived',
    );
  });

  it('does not count if records are tried again, but their loss does', () => {
    const loop = reading('orders', 'orders-retry');
    const { after } = proofOf({ ...loop, ...written(records(ORDERS), records([1], 'orders-retry')) });
    expect(after('killed', { ...loop, ...written(late, records([1, 1, 5], 'orders-retry')) }).verdict).to.equal('survived');
    expect(describeOutcomeImpact(after('killed', { ...loop, ...written(records(except(1))) }))).to.equal('1 lost');
    const onlyAfterErrors = proofOf({ ...loop, ...written(records(ORDERS)) });
    expect(onlyAfterErrors.after('refused-write', { ...loop, ...written(late, records([1], 'orders-retry')) }).verdict).to.equal(
      'survived',
    );
  });

  it('does not count if the input has several topics', () => {
    const input = CHOICES.input.map((one, index) => ({ ...one, topic: `orders-${index % 2}` }));
    expect(proofOf(written(records(ORDERS)), undefined, { input }).after('killed', written(late)).verdict).to.equal('survived');
  });
});

describe('A command that ends by itself', () => {
  const passed = (topic: string) => ({
    ...written(records(ORDERS, topic)),
    isTest: true,
    exitCodes: [0],
    outputTail: '3 passing',
  });
  const { after } = proofOf(passed('signups-a1'), passed('signups-b2'), { input: [] });
  const staying = { ...passed('signups-c3'), exitCodes: [], remainingLag: new Map() };

  it('is judged by its records if its tests pass, but the process stays', () => {
    expect(after('lost-answer', staying).verdict).to.equal('survived');
    expect(describeOutcomeImpact(after('lost-answer', { ...staying, ...written(records(except(4), 'signups-c3')) }))).to.equal(
      '1 lost',
    );
  });

  it('is not judged if it hangs after a refused write', () => {
    expect(after('refused-write', { ...staying, outputTail: '' }).verdict).to.equal('not-judged');
  });

  it('is advised to use idempotence if a write to a topic with a random name is there twice', () => {
    const requests = [{ api: 'Produce', topics: ['signups-c3'] }] as unknown as RunResult['requests'];
    const failed = { ...written(records([1, ...ORDERS], 'signups-c3')), isTest: true, exitCodes: [1], requests };
    expect(after('lost-answer', failed).remedy).to.include('enable.idempotence');
  });
});

describe('A verdict', () => {
  const { after, report } = proofOf(
    written(records(ORDERS, 'invoices', { at: 1 })),
    written(records(ORDERS, 'invoices', { at: 2 })),
  );
  const some = (orders: readonly number[]) => records(orders, 'invoices', { at: 3 });
  const stopped = { ...written(some([1, 2, 3])), remainingLag: new Map([['orders-0', 9]]) };

  it('names the input, what was compared, and the ignored fields', () => {
    expect(report(after('killed', written(some(ORDERS)))))
      .to.include('12 records from orders, 12 records to invoices, 1 event')
      .and.to.include(
        'compared   12 records of invoices\n  ignored    invoices.value.at\n  strikes    no bug found in 1 strike, with --seed 1; the broker could not see whether they hit any work\n  survived   killed',
      );
  });

  it('calls a consumer with uncommitted records stuck, and advises by that', () => {
    for (const event of ['refused-write', 'record-twice', 'killed']) {
      const outcome = after(event, stopped);
      expect([describeOutcomeImpact(outcome), outcome.lost]).to.deep.equal(['stuck, 9 input records not committed', []]);
      expect(outcome.remedy).to.match(/^The process runs, but no longer works/);
    }
  });

  const sent = (...requests: readonly object[]): Partial<RunResult> =>
    ({ requests: requests.map((one) => ({ topics: [], error: 'NONE', durationMs: 1, ...one })) }) as unknown as RunResult;
  const write = { api: 'Produce', topics: ['invoices'] };

  it('names the error that a stuck service still gets, but none that has passed', () => {
    const refused = ORDERS.map(() => ({ ...write, error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }));
    const commit = { api: 'OffsetCommit', request: { topics: [{ partitions: [{ partitionIndex: 0, committedOffset: 3 }] }] } };
    const adviceFor = (...requests: readonly object[]) => after('refused-write', { ...stopped, ...sent(...requests) }).remedy;
    const named = 'The last 12 Produce requests for invoices got OUT_OF_ORDER_SEQUENCE_NUMBER.';
    expect(adviceFor(write, commit, ...refused, commit))
      .to.include(named)
      .and.to.include('End it if');
    expect(findServiceRunProblem(runOf({ ...stopped, ...sent(...refused) }))).to.include(named);
    for (const passed of [[...refused, write], [...refused, commit], refused.slice(0, 1)])
      expect(adviceFor(...passed)).to.match(/^The process runs/);
  });

  it('shows the last lines of a stuck service, even after an earlier exit', () => {
    for (const earlier of [{}, { exitCodes: [1], exitDetails: [{ exitCode: 1, outputTail: 'crashed' }] }])
      expect(report(after('killed', { ...stopped, ...earlier, outputTail: 'waiting for a lock' }))).to.include(
        'The last lines of the stuck application:\n    waiting for a lock',
      );
  });

  it('suspects the recovery of a client only after a broken connection', () => {
    const cut = { ...stopped, ...sent({ ...write, durationMs: undefined }) };
    expect(after('lost-answer', cut).remedy).to.include('losing its only broker');
    expect(after('killed', cut).remedy).not.to.include('only broker');
    expect(after('refused-write', { ...stopped, ...sent(write) }).remedy).not.to.include('only broker');
  });

  it('hints at offset + 1 only if each partition with input stays one record behind', () => {
    const reasonFor = (...lags: readonly number[]) =>
      findServiceRunProblem(runOf({ remainingLag: new Map(lags.map((lag, index) => [`orders-${index}`, lag])) }));
    expect(reasonFor(1, 1, 1, 0))
      .to.include('has not committed all records')
      .and.to.include('offset + 1');
    expect(reasonFor(1, 0, 0)).not.to.include('offset + 1');
    expect(reasonFor(1, 1, 2)).not.to.include('offset + 1');
  });

  it('advises nothing that the requests show already', () => {
    const adviceFor = (event: string, ...requests: readonly object[]) =>
      after(event, { ...written(some([...ORDERS, 12])), ...sent(...requests) }).remedy;
    const fetch = (topic: string, isolationLevel: number) => ({ api: 'Fetch', topics: [topic], request: { isolationLevel } });
    expect(adviceFor('aborted-input', fetch('orders', 0), fetch('prices', 1))).to.match(/^Read with isolation/);
    expect(adviceFor('aborted-input', fetch('orders', 1), fetch('prices', 0))).to.match(/^The consumer already asks/);
    expect(adviceFor('aborted-input', { api: 'ShareFetch' })).to.include('share.isolation.level');
    expect(adviceFor('lost-answer', write)).to.match(/^Use an idempotent producer/);
    expect(adviceFor('lost-answer', { api: 'InitProducerId' }, write)).to.match(/^The application has an idempotent producer/);
    expect(adviceFor('killed', write)).to.match(/^Write in transactions/);
    expect(adviceFor('killed', { api: 'TxnOffsetCommit' })).to.include('not in the same transaction');
  });

  it('names a transaction marker that the application has passed on', () => {
    const reportFor = (value: string) =>
      report(after('aborted-input', written(some(ORDERS), [{ topic: 'orders-dlq', key: 'base64:AAAAAA==', value }])));
    expect(reportFor('base64:AAAAAAAA')).to.include('a marker that aborts a transaction').and.to.include('skip markers');
    expect(reportFor('base64:AAAAAA==')).to.include('1 wrong').and.not.to.include('marker');
  });

  it('blames results in memory if counts begin again, but not for any loss beside a copy', () => {
    const counts = (...all: readonly number[]) => written(all.map((count) => ({ topic: 'counts', key: 'a', value: `${count}` })));
    const proof = proofOf(counts(1, 2, 3, 4, 5));
    expect(proof.after('second-instance', counts(1, 2, 3, 1, 2)).remedy).to.match(/a result in memory was lost/);
    expect(proof.after('idle-week', counts(1, 1, 2, 5)).remedy).to.match(/^Handle the errors/);
  });

  it('says that an application exits at a bad record', () => {
    const ended = { ...stopped, exitCodes: [1, 1, 1, 1], hasExhaustedRestarts: true };
    expect(describeOutcomeImpact(after('bad-record', ended))).to.equal('exits at a bad record, 9 input records not committed');
    expect(after('bad-record', { ...written(some(ORDERS)), exitCodes: [1] }).note).to.include(
      'exited at the bad record with exit code 1',
    );
  });

  it('accepts a dead letter in place of a refused write, and of nothing else', () => {
    const parked = written(some(except(4)), records([4], 'orders-dlq'));
    expect(after('refused-write', parked).verdict).to.equal('survived');
    expect(describeOutcomeImpact(after('bad-record', parked))).to.equal('1 lost');
  });

  it('calls a new record wrong, whatever its topic and key, unless a strike explains it', () => {
    const cost = (event: string, topic: string, ...orders: number[]): string =>
      describeOutcomeImpact(after(event, written(some(ORDERS), records(orders, topic)))).replace(/, compared.*/, '');
    for (const topic of ['cancelled', 'orders-dlq']) {
      expect(cost('killed', topic, 4, 5)).to.equal('2 wrong');
      expect([cost('bad-record', topic, 4), cost('bad-record', topic, 4, 5)]).to.deep.equal(['survived', '1 wrong']);
    }
    for (const event of ['record-twice', 'lost-answer', 'refused-write'])
      expect([cost(event, 'orders-dlq', 4), cost(event, 'cancelled', 4)]).to.deep.equal(['survived', '1 wrong']);
    expect(after('killed', written(some(ORDERS), records([4, 4], 'cancelled'))).remedy).to.include('taken for an error');
  });

  it('has no evidence for any event in a run that shows nothing', () => {
    const run = runOf({ strikeHits: [], observations: createEmptyObservations() });
    expect(PROOF_EVENTS.filter((event) => event.verifyEventOccurred(run) === true)).to.deep.equal([]);
  });

  it('rests on the last values if updates are combined', () => {
    const counts = (...all: readonly number[]) =>
      written(all.map((count) => ({ topic: 'counts', key: 'a', value: String(count) })));
    const compacted = { ...counts(8, 12), compactedTopics: new Set(['counts']) };
    const chosen = new Map([['counts', 'last' as const]]);
    for (const proof of [
      proofOf(compacted),
      proofOf(counts(8, 12), counts(3, 8, 12)),
      proofOf(counts(8, 12), undefined, { comparisonModeByTopic: chosen }),
    ]) {
      expect(proof.after('killed', counts(5, 12)).verdict).to.equal('survived');
      expect(describeOutcomeImpact(proof.after('killed', counts(8, 14)))).to.equal('1 wrong');
    }
    expect(proofOf(counts(8, 12)).after('killed', counts(12)).verdict).to.equal('failed');
  });

  it('rests on the last values of a state store, even if it writes more records than it reads', () => {
    const state = { compactedTopics: new Set(['state']), ...reading('state') };
    const counts = (...all: readonly number[]) =>
      all.flatMap((count) => ORDERS.map((word) => ({ topic: 'counts', key: `word-${word}`, value: String(count) })));
    const run = (...all: readonly number[]) => ({ ...state, ...written(counts(...all), records([1], 'state')) });
    const proof = proofOf(run(2, 3, 5), run(4, 5));
    expect(proof.after('killed', run(1, 5))).to.include({ verdict: 'survived', compared: '12 last values of counts' });
    expect(describeOutcomeImpact(proof.after('killed', run(1, 6)))).to.equal('12 wrong');
    expect(proofOf(written(counts(2, 3, 5)), written(counts(3, 5))).inconclusiveReason).to.include('--compare TOPIC=last');
  });

  it('leaves out a topic whose records the application reads back and deletes', () => {
    const requests = ['Produce', 'Fetch'].map((api) => ({ api, topics: ['by-word'] })) as unknown as RunResult['requests'];
    const proof = proofOf({ requests, ...written(records(ORDERS)) });
    const outcome = proof.after('killed', { requests, ...written(records(ORDERS), records([4], 'by-word')) });
    expect(outcome).to.include({ verdict: 'survived', note: undefined });
  });

  it('lets one count include a bad record, and nothing else', () => {
    const counts = (...all: readonly number[]) =>
      written(all.map((count, index) => ({ topic: 'counts', key: keyOf(index), value: String(count) })));
    const proof = proofOf({ ...counts(6, 6), compactedTopics: new Set(['counts']) });
    expect(proof.after('bad-record', counts(7, 6)).verdict).to.equal('survived');
    expect(describeOutcomeImpact(proof.after('bad-record', counts(7, 7)))).to.equal('2 wrong');
    expect(describeOutcomeImpact(proof.after('bad-record', counts(7, 5)))).to.equal('1 wrong');
    expect(describeOutcomeImpact(proof.after('killed', counts(7, 6)))).to.equal('1 wrong');
  });

  it('expects no order of a share group, but all of its results', () => {
    const requests = [
      { api: 'ShareFetch', topics: ['orders'], request: { groupId: 'billing' } },
    ] as unknown as RunResult['requests'];
    const proof = proofOf({ requests, ...written(records(ORDERS)) });
    expect(proof.after('killed', written(records(ORDERS.toReversed()))).verdict).to.equal('survived');
    expect(describeOutcomeImpact(proof.after('killed', written(records(except(4)))))).to.equal('1 lost');
    expect(proof.notes).to.include('billing: order is not checked, because a share group promises none');
  });

  it('counts only the strikes of judged events, and the writes that they hit', () => {
    const outcome = { ...after('killed', written(some(ORDERS))), strikes: { tried: 8, hit: 7 }, writesHit: 3 };
    expect(report(outcome)).to.include('no bug found in 7 strikes, with --seed 1; 3 hit while a write was under way');
    expect(report({ ...outcome, verdict: 'failed' })).to.include('strikes    bugs found in 7 strikes');
    expect(report({ ...outcome, verdict: 'not-judged' })).not.to.include('no bug found');
    expect(report(outcome, { ...outcome, verdict: 'not-judged', isUnconfirmed: true })).to.include('no confirmed bug found in 7');
  });

  it('compares a running total whose earlier values vary, and ignores only fields whose last values vary', () => {
    const totals = (at: number, ...all: readonly number[]) =>
      written(all.map((total) => ({ topic: 'totals', key: 'tea', value: JSON.stringify({ total, at }) })));
    const proof = proofOf(totals(1, 2, 5, 9), totals(2, 4, 7, 9));
    expect(proof.after('killed', totals(3, 3, 5, 9))).to.deep.include({
      verdict: 'survived',
      compared: '1 last value of totals',
      ignored: ['totals.value.at'],
    });
    expect(describeOutcomeImpact(proof.after('killed', totals(3, 2, 3, 7)))).to.equal('1 wrong');
  });

  it('leaves out a topic that the application reads back, whatever its name, unless it is the only result', () => {
    const state = {
      compactedTopics: new Set(['state']),
      requests: [{ api: 'ListOffsets', topics: ['state'] }],
    } as unknown as RunResult;
    const proof = proofOf({ ...state, ...written(records(ORDERS), records([1, 2], 'state')) });
    expect(proof.after('killed', written(records(ORDERS), records([4], 'state'))).verdict).to.equal('survived');
    expect(proof.notes.join()).to.include('state: not compared, because the application reads it back');
    const alone = proofOf({ ...state, ...written(records([1, 2], 'state')) });
    expect(describeOutcomeImpact(alone.after('killed', written(records([4, 2], 'state'))))).to.equal('1 wrong');
  });

  it('calls committed input without a result lost, even if the application is also stuck', () => {
    const outcome = after('refused-write', { ...stopped, ...written(some([2, 3])) });
    expect(describeOutcomeImpact(outcome)).to.equal('stuck, 9 input records not committed, 1 lost');
    expect(outcome.lost[0]?.value).to.include('"order":1}');
  });

  it('allows a record that arrives twice as many results as other records have', () => {
    const run = (orders: readonly number[]) => printed(orders.flatMap((order) => [`head o${order}`, `line o${order}`]));
    const proof = proofOf(run(ORDERS));
    expect(proof.after('record-twice', run([1, ...ORDERS])).verdict).to.equal('survived');
    expect(describeOutcomeImpact(proof.after('record-twice', run([1, 2, ...ORDERS])))).to.equal('2 twice');
  });

  it('ignores an offset that the event has moved', () => {
    const run = (offset: number) => written(records([4], 'orders-dlq', { offset }), records(except(4)));
    expect(proofOf(run(3)).after('record-twice', run(4))).to.deep.include({
      verdict: 'survived',
      ignored: ['orders-dlq.value.offset'],
    });
  });

  it('comes with a note if the input has one partition, or if --ignore names no field', () => {
    const run = { ...written(records(ORDERS)), inputPartitionCountByTopic: new Map([['orders', 1]]) };
    const { notes } = proofOf(run, run, { ignoredFields: new Map([['invoices', new Set(['value.odrer'])]]) });
    expect(notes.join('\n'))
      .to.match(/^orders: all input is in one partition\. This weakens second-instance/m)
      .and.to.include('invoices.value.odrer: --ignore names it');
  });
});
