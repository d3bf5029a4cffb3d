import { expect } from 'chai';
import { ProducerEntry } from '../../../src/log/producers/producer-entry.ts';
import { encodeProducerSnapshot, parseProducerSnapshot } from '../../../src/log/producers/snapshot-format.ts';

function entryOf(producerId: number, currentTxnFirstOffset = -1): ProducerEntry {
  const entry = new ProducerEntry(producerId, 3, 7, 1000, currentTxnFirstOffset);
  for (let i = 0; i < 6; i++)
    entry.addBatch(3, { lastSequence: i * 2 + 1, lastOffset: 10 + i * 2, offsetDelta: 1, timestamp: 1000 + i });
  return entry;
}

describe('A producer snapshot', () => {
  it('has the state of each producer with only its last batch, ordered by producer id', () => {
    const [first, second] = parseProducerSnapshot(encodeProducerSnapshot([entryOf(9, 20), entryOf(2)])) ?? [];
    expect([first?.producerId, second?.producerId]).to.deep.equal([2, 9]);
    expect(second).to.deep.include({ producerEpoch: 3, coordinatorEpoch: 7, lastTimestamp: 1005, currentTxnFirstOffset: 20 });
    expect(second?.batches).to.deep.equal([{ lastSequence: 11, lastOffset: 20, offsetDelta: 1, timestamp: 1005 }]);
  });

  it('can store the timestamp of a corrupt marker', () => {
    const entry = entryOf(9);
    entry.lastTimestamp = -9_187_201_950_435_760_000;
    expect(parseProducerSnapshot(encodeProducerSnapshot([entry]))?.[0]?.lastTimestamp).to.equal(entry.lastTimestamp);
  });

  it('is undefined if the file is truncated or has another version', () => {
    const bytes = encodeProducerSnapshot([entryOf(1)]);
    for (let size = 0; size < bytes.length; size++)
      expect(parseProducerSnapshot(bytes.subarray(0, size)), String(size)).to.equal(undefined);
    bytes.writeInt16BE(2, 0);
    expect(parseProducerSnapshot(bytes)).to.equal(undefined);
  });
});

describe('The entries of a producer snapshot', () => {
  it('have no batch for a producer that is known only from markers', () => {
    expect(parseProducerSnapshot(encodeProducerSnapshot([new ProducerEntry(1, 0)]))?.[0]?.batches).to.deep.equal([]);
  });

  it('are required, even if the checksum is valid', () => {
    expect(parseProducerSnapshot(Buffer.from('000100000000', 'hex'))).to.equal(undefined);
  });
});
