import { expect } from 'chai';
import { ProducerAppendInfo } from '../../../src/log/producers/producer-append.ts';
import { ProducerEntry } from '../../../src/log/producers/producer-entry.ts';
import type { AppendOrigin } from '../../../src/log/appending/validator-contract.ts';
import type { TransactionVerification } from '../../../src/log/producers/verification.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { assembleBatch, buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { MAX_PRODUCER_EPOCH } from '../../../src/wire/special-values.ts';
import { batch, marker, storedAt } from '../log-fixture.ts';
import { record } from '../appending/validator-fixture.ts';

const { INVALID_PRODUCER_EPOCH, NONE, OUT_OF_ORDER_SEQUENCE_NUMBER, TRANSACTION_COORDINATOR_FENCED } = ErrorCode;
const MAX_SEQUENCE = 0x7fff_ffff;

const data = (producerEpoch: number, baseSequence: number, transactional = false): Buffer =>
  batch({ producerId: 0, producerEpoch, baseSequence, transactional });

/** The coordinator epoch is 3. */
function producer(epoch: number, lastSequence: number, currentTxnFirstOffset = -1): ProducerEntry {
  const entry = new ProducerEntry(0, epoch, 3, 0, currentTxnFirstOffset);
  entry.addBatch(epoch, { lastSequence, lastOffset: 0, offsetDelta: 0, timestamp: 0 });
  return entry;
}

const appendTo = (
  entry?: ProducerEntry,
  origin: AppendOrigin = 'client',
  verification?: TransactionVerification,
): ProducerAppendInfo => new ProducerAppendInfo(0, entry, origin, 'topic-0', verification);

const add = (append: ProducerAppendInfo, bytes: Buffer, transactionVersion = 0) =>
  append.add(new RecordBatch(storedAt(10, bytes)), transactionVersion, false);

function errorOf(append: ProducerAppendInfo, bytes: Buffer, transactionVersion = 0): number {
  const result = add(append, bytes, transactionVersion);
  return result !== undefined && 'error' in result ? result.error : NONE;
}

describe('The append of a producer', () => {
  const acceptedSequences = (begin: () => ProducerAppendInfo, epoch: number): number[] =>
    [0, 1, 6, 7, 8, 9, MAX_SEQUENCE].filter((sequence) => errorOf(begin(), data(epoch, sequence)) === NONE);

  for (const epoch of [0, 5]) {
    it(`continues the sequence of epoch ${epoch}, and begins the next epoch at 0`, () => {
      expect(acceptedSequences(() => appendTo(producer(epoch, 7)), epoch)).to.deep.equal([8]);
      expect(acceptedSequences(() => appendTo(producer(epoch, 7)), epoch + 1)).to.deep.equal([0]);
      expect(acceptedSequences(() => appendTo(producer(epoch, MAX_SEQUENCE)), epoch)).to.deep.equal([0]);
    });
  }

  it('continues the sequence of its own earlier batches, and begins at 0 after a marker with a new epoch', () => {
    const after = (bytes: Buffer, entry?: ProducerEntry) => (): ProducerAppendInfo => {
      const append = appendTo(entry);
      add(append, bytes);
      return append;
    };
    expect(acceptedSequences(after(data(5, 8), producer(5, 7)), 5)).to.deep.equal([9]);
    expect(acceptedSequences(after(marker(0, 6, 'abort', 3), producer(5, 7)), 6)).to.deep.equal([0]);
    expect(errorOf(after(data(5, 0))(), data(5, 7)), 'of an unknown producer').to.equal(NONE);
  });

  for (const [origin, olderEpoch, gap, olderCoordinator] of [
    ['client', INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER, TRANSACTION_COORDINATOR_FENCED],
    ['coordinator', INVALID_PRODUCER_EPOCH, NONE, TRANSACTION_COORDINATOR_FENCED],
    ['replication', NONE, NONE, NONE],
  ] as const) {
    it(`applies the checks of the origin ${origin}`, () => {
      const check = (bytes: Buffer): number => errorOf(appendTo(producer(5, 7), origin), bytes);
      expect([data(4, 8), data(5, 9)].map(check)).to.deep.equal([olderEpoch, gap]);
      expect([2, 3, 4].map((epoch) => check(marker(0, 5, 'commit', epoch)))).to.deep.equal([olderCoordinator, NONE, NONE]);
    });
  }

  for (const [transactionVersion, firstOffset, epochs] of [
    [1, 0, [5, 6]],
    [1, -1, [5, 6]],
    [2, 0, [6]],
    [2, -1, [5, 6]],
  ] as const) {
    it(`accepts markers of epochs ${epochs.join()} at epoch 5, in version ${transactionVersion} with first offset ${firstOffset}`, () => {
      const isAccepted = (epoch: number): boolean =>
        errorOf(appendTo(producer(5, 7, firstOffset)), marker(0, epoch, 'commit', 3), transactionVersion) === NONE;
      expect([4, 5, 6].filter(isAccepted)).to.deep.equal(epochs);
    });
  }

  it('ends a transaction without a new epoch if there is no higher one', () => {
    expect(errorOf(appendTo(producer(MAX_PRODUCER_EPOCH, 7, 0)), marker(0, MAX_PRODUCER_EPOCH, 'abort', 3), 2)).to.equal(NONE);
  });

  it('tells a wrong first sequence of a new epoch from a gap', () => {
    expect(add(appendTo(producer(5, 7)), data(6, 8)))
      .to.have.property('message')
      .that.includes('for new epoch');
    expect(add(appendTo(producer(5, 7)), data(5, 9)))
      .to.have.property('message')
      .that.includes('7 (current end sequence number)');
  });

  it('names the rule of the transaction version when it refuses a marker', () => {
    const refusalIn = (version: number) => add(appendTo(producer(5, 7)), marker(0, 4, 'abort', 3), version);
    expect(refusalIn(1)).to.have.property('message').that.includes('is < the last seen epoch 5');
    expect(refusalIn(2)).to.have.property('message').that.includes('is <= the last seen epoch 5');
  });

  for (const kind of ['commit', 'abort'] as const) {
    it(`completes a transaction from offset 0 with the first ${kind} marker only`, () => {
      const append = appendTo(producer(5, 7, 0));
      expect(add(append, data(5, 8, true))).to.equal(undefined);
      expect(add(append, marker(0, 5, kind, 3))).to.deep.equal({
        producerId: 0,
        firstOffset: 0,
        lastOffset: 10,
        isAborted: kind === 'abort',
      });
      expect(add(append, marker(0, 5, kind, 3))).to.equal(undefined);
    });
  }

  it('ignores a control batch without a complete marker', () => {
    const header = {
      baseOffset: 0,
      partitionLeaderEpoch: 0,
      control: true,
      transactional: true,
      producerId: 0,
      producerEpoch: 5,
    };
    const emptied = assembleBatch(Buffer.alloc(0), {
      ...header,
      count: 0,
      lastOffsetDelta: 0,
      baseTimestamp: -1,
      maxTimestamp: 0,
    });
    const incomplete = [record(null, 'marker'), record('type', null)].map((part) => buildBatch({ ...header, records: [part] }));
    for (const bytes of [emptied, ...incomplete]) expect(add(appendTo(producer(5, 7, 0)), bytes)).to.equal(undefined);
  });

  it('accepts no sequence above the lowest one that is being verified', () => {
    const verification = { startedMs: 0, supportsEpochBump: false, lowestSequence: 8, epoch: 5 };
    const bumping = { ...verification, supportsEpochBump: true };
    expect(acceptedSequences(() => appendTo(undefined, 'client', verification), 5)).to.deep.equal([0, 1, 6, 7, 8]);
    expect(acceptedSequences(() => appendTo(undefined, 'client', bumping), 5)).to.deep.equal([0]);
    expect(acceptedSequences(() => appendTo(producer(5, 7), 'client', bumping), 5)).to.deep.equal([8]);
  });
});
