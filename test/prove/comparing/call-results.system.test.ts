/** Compares records with the ids that `--caller` prints. */
import { expect } from 'chai';
import {
  type CallsAndResults,
  compareCallResults,
  explainUnmatchedIds,
  learnCallResultKinds,
} from '../../../src/prove/comparing/call-results.ts';
import type { OutputRecord } from '../../../src/prove/comparing/comparison.ts';

type RecordBuilder = (id: number, index: number) => OutputRecord | OutputRecord[];

const BASELINE_IDS = Array.from({ length: 12 }, (_unused, index) => index + 1);
const buildRecord = (content: unknown, topic = 'orders'): OutputRecord => ({ topic, key: null, value: JSON.stringify(content) });
const buildOrder: RecordBuilder = (id) => buildRecord({ order: `order-${id}`, quantity: id % 3 });
const buildRun = (build: RecordBuilder, acceptedIds = BASELINE_IDS, writtenIds = acceptedIds): CallsAndResults => ({
  acceptedIds: acceptedIds.map(String),
  records: writtenIds.flatMap(build),
});

function listDefects(build: RecordBuilder, acceptedIds: number[], writtenIds: number[], buildInRun = build): string[] {
  const kinds = learnCallResultKinds([buildRun(build), buildRun(build)]);
  const { lost, doubled } = compareCallResults(kinds, buildRun(buildInRun, acceptedIds, writtenIds));
  return [...lost.map(({ topic, value }) => `${topic} ${value}`), ...doubled.map(() => 'twice')];
}

describe('The results of calls', () => {
  it('may exist or not for a refused call', () => {
    expect(listDefects(buildOrder, [1, 4], [1, 2, 4])).to.deep.equal([]);
  });

  it('are lost although a longer id or another field contains the id', () => {
    expect(listDefects(buildOrder, [1, 10, 11], [10, 11])).to.deep.equal(['orders (accepted call 1)']);
  });

  it('are found by ids that no earlier run had', () => {
    expect(listDefects(buildOrder, [701, 702], [701, 701])).to.deep.equal(['orders (accepted call 702)', 'twice']);
  });

  it('are not found by a serial number that equals the id without an event', () => {
    const build: RecordBuilder = (id, index) => buildRecord({ serial: index + 1, id });
    expect(listDefects(build, [1, 3, 4], [1, 3, 4])).to.deep.equal([]);
    expect(listDefects(build, [1, 2], [1, 1, 2])).to.deep.equal(['twice']);
  });

  it('are needed in each topic that has all ids without an event', () => {
    const build: RecordBuilder = (id) => [buildRecord({ id }), buildRecord({ id }, 'audit')];
    expect(listDefects(build, [5], [5], (id) => buildRecord({ id }))).to.deep.equal(['audit (accepted call 5)']);
  });

  it('may be divided among topics', () => {
    const build: RecordBuilder = (id) => buildRecord({ id }, id % 2 === 0 ? 'even' : 'odd');
    expect(listDefects(build, [1, 2, 3], [1, 2])).to.deep.equal(['odd or even (accepted call 3)']);
  });

  it('cannot be compared if the caller also prints responses, or if a text has several ids', () => {
    const runWithResponses = { ...buildRun(buildOrder), acceptedIds: ['OK1', 'OK2'] };
    const ambiguousRun = buildRun((id) => buildRecord(`order ${id} of customer 3`));

    expect([runWithResponses, ambiguousRun].flatMap((run) => learnCallResultKinds([run]))).to.deep.equal([]);
    expect(explainUnmatchedIds([runWithResponses]))
      .to.include('"OK1"')
      .and.include('-o /dev/null');
    expect(explainUnmatchedIds([ambiguousRun])).to.include('call-17');
  });
});
