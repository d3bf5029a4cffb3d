/** Metadata transactions (KIP-868). */
import { expect } from 'chai';
import { runToCompletion } from '../../../src/basics/stepwise.ts';
import { MetadataImage } from '../../../src/machine/metadata/image.ts';
import { MetadataChanges } from '../../../src/machine/metadata/metadata-change.ts';
import { MetadataReplay } from '../../../src/machine/metadata/replay.ts';
import type { MetadataRecord } from '../../../src/wire/metadata-record.ts';

const BEGIN = { kind: 'BeginTransactionRecord' } as MetadataRecord;
const END = { kind: 'EndTransactionRecord' } as MetadataRecord;
const ABORT = { kind: 'AbortTransactionRecord' } as MetadataRecord;
const topic = (name: string) => ({ kind: 'TopicRecord', value: { name, topicId: name } }) as MetadataRecord;

function replayed(...records: readonly MetadataRecord[]) {
  const replay = new MetadataReplay(new MetadataImage());
  runToCompletion(replay.replayAll(records, new MetadataChanges()));
  return { topics: [...replay.image.topicsByName.keys()], isOpen: replay.inTransaction };
}

describe('the replay of metadata', () => {
  it('applies the records of a transaction at its end, unless it is aborted', () => {
    expect(replayed(topic('a'), BEGIN, topic('b'))).to.deep.equal({ topics: ['a'], isOpen: true });
    expect(replayed(BEGIN, topic('a'), END, topic('b'))).to.deep.equal({ topics: ['a', 'b'], isOpen: false });
    expect(replayed(BEGIN, topic('a'), ABORT, topic('b'))).to.deep.equal({ topics: ['b'], isOpen: false });
  });

  it('throws if the markers are out of order', () => {
    expect(() => replayed(BEGIN, BEGIN)).to.throw('inside a transaction');
    for (const marker of [END, ABORT]) expect(() => replayed(marker)).to.throw('outside a transaction');
  });
});
