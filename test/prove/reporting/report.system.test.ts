/** The forms of the report that other programs read, and the bugs that users accept. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parseAcceptedFailures, isAcceptedFailure } from '../../../src/prove/judging/accepted.ts';
import { formatJunitReport } from '../../../src/prove/reporting/junit.ts';
import type { Baseline } from '../../../src/prove/comparing/baseline.ts';
import type { EventOutcome } from '../../../src/prove/proof.ts';
import { type ProofEvent, PROOF_EVENTS } from '../../../src/prove/events/events.ts';
import { formatLastStrikeOrRaces } from '../../../src/prove/judging/evidence.ts';
import { suggestRemedy } from '../../../src/prove/reporting/remedy.ts';
import { formatOutcomeJson } from '../../../src/prove/reporting/report.ts';
import type { RunResult } from '../../../src/prove/running/run.ts';

const INVOICE = { topic: 'invoices', key: 'a', value: '1 < 2' };
const SURVIVED: EventOutcome = {
  event: 'killed',
  about: 'the process was killed',
  verdict: 'survived',
  note: undefined,
  lost: [],
  doubled: [],
  wrong: [],
  order: [],
  struck: undefined,
  strikes: { tried: 1, hit: 1 },
  stuck: undefined,
  exits: [],
  evidence: [],
  remedy: undefined,
  outputLines: [],
  durationMs: 1500,
};
const LOST: EventOutcome = { ...SURVIVED, verdict: 'failed', lost: [INVOICE] };

/** The advice for an application that loses a record and sends these requests. */
function adviceFor(event: string, ...apis: readonly string[]): string {
  const requests = apis.map((api, timeMs) => ({ api, timeMs, correlationId: timeMs, durationMs: 0 }));
  const inputPartitionCountByTopic = new Map(apis.includes('Fetch') ? [['orders', 1]] : []);
  return adviceWith(event, { requests, inputPartitionCountByTopic });
}

function adviceWith(event: string, parts: object): string {
  const run = { strikeHits: [], exitCodes: [], isTest: false, ...parts } as unknown as RunResult;
  return suggestRemedy(PROOF_EVENTS.find(({ name }) => name === event) as ProofEvent, LOST, run);
}

describe('The report of a proof', () => {
  it('accepts the kinds of bugs that an earlier report contains, and no others', () => {
    const accepted = parseAcceptedFailures(
      `\uFEFF${formatOutcomeJson(LOST, [])}\r\n\r\n${formatOutcomeJson({ ...SURVIVED, event: 'bad-record' }, [])}\n`,
    );
    expect(isAcceptedFailure({ ...LOST, lost: [INVOICE, INVOICE] }, accepted)).to.equal(true);
    expect(isAcceptedFailure({ ...LOST, order: [INVOICE] }, accepted)).to.equal(false);
    expect(isAcceptedFailure({ ...SURVIVED, verdict: 'failed', stuck: new Map([['orders-0', 1]]) }, accepted)).to.equal(false);
    expect(isAcceptedFailure({ ...LOST, event: 'bad-record' }, accepted)).to.equal(false);
    expect(() => parseAcceptedFailures(`${formatOutcomeJson(LOST, [])}\n{"event":"killed"}`)).to.throw(
      'line 2 is not a line of blumfeld prove --json',
    );
  });

  it('tells a producer nothing about commits, and a job that has succeeded to flush', () => {
    for (const { name } of PROOF_EVENTS.filter(({ needsInput, isWorstCase }) => !needsInput && !isWorstCase)) {
      expect(adviceFor(name, 'Produce'), name).not.to.match(/commit|offset/i);
    }

    const run = { requests: [], strikeHits: [], exitCodes: [0], isTest: true, isProducer: true } as unknown as RunResult;
    const event = PROOF_EVENTS.find(({ name }) => name === 'broker-restarts') as ProofEvent;
    expect(suggestRemedy(event, LOST, run)).to.include('Flush the producer before the process ends');
  });

  it('shows the last commit before the event, and the requests around it', () => {
    const apis = ['OffsetCommit', 'OffsetCommit', 'Heartbeat', 'Produce', 'Produce', 'Produce', 'JoinGroup'];
    const answered = { clientId: 'a', error: 'NONE', durationMs: 1 };
    const requests = apis.map((api, n) => ({ ...answered, api, correlationId: n, timeMs: n, topics: [`t${n}`] }));
    const lines = formatLastStrikeOrRaces({
      requests,
      strikeHits: [{ hit: requests[5], strike: { strikePoint: {} } }],
    } as unknown as RunResult);
    expect(lines.map((line) => line.slice(line.indexOf('  ')).trim())).to.deep.equal([
      'OffsetCommit',
      'Produce t3',
      'Produce t4',
      'Produce t5   <- here',
      'JoinGroup t6',
    ]);
  });

  it('advises groups to read new partitions from their beginning, and applications without a group to subscribe', () => {
    const adviseGroup = (laggingName: string, offset: number): string =>
      adviceWith('more-partitions', {
        requests: [{ api: 'JoinGroup' }],
        inputPartitionCountByTopic: new Map([['orders', 3]]),
        observations: { newPartitionNames: ['orders-2'] },
        remainingLag: new Map([[laggingName, 1]]),
        readStarts: [{ partitionName: 'orders-2', offset }],
      });
    expect(adviseGroup('orders-2', 3)).to.include('auto.offset.reset=earliest');
    expect(adviseGroup('orders-2', 0)).not.to.include('auto.offset.reset');
    expect(adviseGroup('orders-0', 0)).to.include('were there before have stalled');
    expect(adviceFor('more-partitions', 'Fetch', 'OffsetCommit')).to.include('Subscribe to the topic');
  });

  it('advises applications that commit nothing to use a group, and others to wait for their writes', () => {
    expect(adviceFor('killed', 'Fetch', 'Produce')).to.match(/^Commit offsets in a group/);
    expect(adviceFor('killed', 'Produce', 'OffsetCommit')).to.match(/^Probably a record counted as done/);
    expect(adviceFor('refused-write', 'Fetch', 'Produce')).to.match(/^Handle the errors of each write/);
  });

  it("leads from a stall in rough weather to the manual's defects of clients, and promises no mended release", () => {
    const run = {
      requests: [],
      exitCodes: [],
      strikeHits: [{ strike: { weatherFaults: [] }, weatherHits: [] }],
    } as unknown as RunResult;
    const event = PROOF_EVENTS.find(({ name }) => name === 'rough-weather') as ProofEvent;

    expect(suggestRemedy(event, { ...SURVIVED, verdict: 'failed', halt: 'stuck' }, run))
      .to.include('docs/reference/prove-events.md#defects-of-clients')
      .and.not.to.include('try the latest release');
    expect(readFileSync('docs/reference/prove-events.md', 'utf8')).to.include('\n## Defects of clients\n');
  });

  it('is a JUnit report with text that XML allows', () => {
    const printed = ['\u001b[31mno\u0000'];
    const outcomes = [
      SURVIVED,
      { ...LOST, event: 'lost-answer', outputLines: printed, exits: [1] },
      { ...LOST, event: 'bad-record' },
    ];
    const isKnown = ({ event }: EventOutcome): boolean => event === 'bad-record';
    const report = formatJunitReport('node "a&b".js', { baseline: { notes: [] }, outcomes, isKnownFailure: isKnown });
    expect(report).to.match(
      /^<\?xml version="1.0" encoding="UTF-8"\?>\n<testsuite .*tests="3" failures="1" skipped="1" time="4.500" errors="0">/,
    );
    expect(report).to.include('classname="node &quot;a&amp;b&quot;.js" name="killed" time="1.500"/>');
    expect(report)
      .to.include('<failure message="1 lost">')
      .and.to.include('invoices a 1 &lt; 2')
      .and.to.include('\uFFFD[31mno\uFFFD');
    expect(report).to.include('<skipped message="known"/>');
  });

  it('contains the notes in each form', () => {
    const outcome = { ...SURVIVED, note: 'the process stayed' };
    const baseline = { notes: ['invoices: written without acks=all'] } as unknown as Baseline;
    const proof = { baseline, outcomes: [outcome], isKnownFailure: () => false };
    expect(JSON.parse(formatOutcomeJson(outcome, baseline.notes)))
      .to.include({ note: outcome.note })
      .and.to.deep.include(baseline);
    expect(formatJunitReport('npm test', proof))
      .to.include('<system-out>the process stayed</system-out></testcase>')
      .and.to.include('<system-out>invoices: written without acks=all</system-out>\n</testsuite>');
  });
});
