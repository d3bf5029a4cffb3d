import { expect } from 'chai';
import { ProducerState } from '../../../src/log/producers/producer-state.ts';
import type { VerificationGuard } from '../../../src/log/producers/verification.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { MAX_TIMESTAMP_POSITION, PRODUCER_ID_POSITION, RecordBatch } from '../../../src/wire/record-batch.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { batch, type BatchOptions, marker, storedAt } from '../log-fixture.ts';

const MAX_SEQUENCE = 0x7fff_ffff;

class Fixture {
  readonly files = new FakeFiles();
  readonly state: ProducerState;
  private offset = 0;

  constructor(expirationMs = Number.MAX_SAFE_INTEGER, verifiesTransactions = false) {
    this.files.makeDirectory('/d');
    this.state = new ProducerState({
      files: this.files,
      directory: '/d',
      partitionName: 'topic-0',
      expirationMs,
      verifiesTransactions,
    });
  }

  private at(bytes: Buffer): RecordBatch {
    const placed = new RecordBatch(bytes);
    placed.setBaseOffset(this.offset);
    return placed;
  }

  /** Appends as a client; returns the first offset, 'duplicate', or the error. */
  send(o: BatchOptions, verificationGuard?: VerificationGuard): number | string {
    return this.add(this.at(batch({ producerId: 1, producerEpoch: 0, ...o })), 'client', 0, verificationGuard);
  }

  end(epoch: number, kind: 'commit' | 'abort', coordinatorEpoch = 0, transactionVersion = 0): number | string {
    return this.add(this.at(marker(1, epoch, kind, coordinatorEpoch)), 'coordinator', transactionVersion);
  }

  /**
   * Starts the verification of a transaction's first batch by producer 1. Returns the guard, undefined if none is needed, or the
   * name of the error.
   */
  verify(producerEpoch: number, baseSequence: number, bumpsEpochs = true, nowMs = 0): VerificationGuard | undefined | string {
    const result = this.state.startVerification(
      { producerId: 1, producerEpoch, baseSequence, supportsEpochBump: bumpsEpochs },
      nowMs,
    );
    return 'error' in result ? nameOf(result.error) : result.guard;
  }

  guard(producerEpoch: number, baseSequence: number, bumpsEpochs = true, nowMs = 0): VerificationGuard {
    const guard = this.verify(producerEpoch, baseSequence, bumpsEpochs, nowMs);
    if (guard === undefined || typeof guard === 'string') throw new Error(`no guard but ${guard}`);
    return guard;
  }

  private add(
    placed: RecordBatch,
    origin: 'client' | 'coordinator',
    transactionVersion = 0,
    verificationGuard?: VerificationGuard,
  ): number | string {
    const check = this.state.validateBatches([placed], { origin, transactionVersion, verificationGuard });
    if (check.kind === 'refused') return ErrorCode[check.error as never] ?? nameOf(check.error);
    if (check.kind === 'duplicate') return 'duplicate';
    if (check.stagedAppend !== undefined) this.state.apply(check.stagedAppend, () => undefined);
    this.offset = placed.lastOffset + 1;
    this.state.endOffset = this.offset;
    return placed.baseOffset;
  }
}

const nameOf = (code: number): string => Object.entries(ErrorCode).find(([, value]) => value === code)?.[0] ?? String(code);

describe('Producer state: sequences', () => {
  it('accepts the next sequence, and refuses gaps and old sequences', () => {
    const f = new Fixture();
    expect(f.send({ baseSequence: 0, count: 3 })).to.equal(0);
    expect(f.send({ baseSequence: 3 })).to.equal(3);
    expect(f.send({ baseSequence: 5 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
    expect(f.send({ baseSequence: 3 })).to.equal('duplicate');
    expect(f.send({ baseSequence: 0, count: 3 })).to.equal('duplicate');
    expect(f.send({ baseSequence: 0, count: 2 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });

  it('accepts any first sequence of an unknown producer', () => {
    const f = new Fixture();
    expect(f.send({ baseSequence: 17 })).to.equal(0);
    expect(f.send({ baseSequence: 18 })).to.equal(1);
  });

  it('wraps around after 2^31 - 1', () => {
    const f = new Fixture();
    expect(f.send({ baseSequence: MAX_SEQUENCE - 1, count: 4 })).to.equal(0);
    expect(f.state.get(1)?.lastSequence).to.equal(1);
    expect(f.send({ baseSequence: MAX_SEQUENCE - 1, count: 4 })).to.equal('duplicate');
    expect(f.send({ baseSequence: 2 })).to.equal(4);
    const exact = new Fixture();
    expect(exact.send({ baseSequence: MAX_SEQUENCE })).to.equal(0);
    expect(exact.send({ baseSequence: 0 })).to.equal(1);
  });

  it('starts again at sequence 0 with a higher epoch, and refuses a lower epoch', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0, producerEpoch: 3 });
    expect(f.send({ baseSequence: 4, producerEpoch: 4 })).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
    expect(f.send({ baseSequence: 0, producerEpoch: 4 })).to.equal(1);
    expect(f.send({ baseSequence: 1, producerEpoch: 3 })).to.equal('INVALID_PRODUCER_EPOCH');
    expect(f.state.get(1)?.batches).to.have.length(1);
  });

  it('removes idle producers, except those with an open transaction', () => {
    const f = new Fixture(1000);
    f.send({ baseSequence: 0, timestamp: 5000 });
    f.state.removeExpired(5999);
    expect(f.state.count).to.equal(1);
    f.state.removeExpired(6000);
    expect(f.state.count).to.equal(0);
    f.send({ baseSequence: 9, timestamp: 5000, transactional: true });
    f.state.removeExpired(60_000);
    expect(f.state.count).to.equal(1);
  });
});

describe('Producer state: transactions', () => {
  it('has an unstable offset from the first batch until the marker is below the high watermark', () => {
    const f = new Fixture();
    f.send({ producerId: 2, baseSequence: 0 });
    expect(f.state.firstUnstableOffset).to.equal(undefined);
    f.send({ baseSequence: 0, transactional: true });
    f.send({ baseSequence: 1, transactional: true });
    expect(f.state.firstUnstableOffset).to.equal(1);
    expect(f.end(0, 'commit')).to.equal(3);
    expect(f.state.firstUnstableOffset).to.equal(1);
    f.state.onHighWatermark(3);
    expect(f.state.firstUnstableOffset).to.equal(1);
    f.state.onHighWatermark(4);
    expect(f.state.firstUnstableOffset).to.equal(undefined);
  });

  it('refuses a non-transactional batch inside a transaction', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0, transactional: true });
    expect(f.send({ baseSequence: 1 })).to.equal('INVALID_TXN_STATE');
  });

  it('accepts the first batch of a transaction only with the guard of its verification', () => {
    const f = new Fixture(Number.MAX_SAFE_INTEGER, true);
    const first = { baseSequence: 0, transactional: true };
    expect(f.send(first)).to.equal('INVALID_TXN_STATE');
    const guard = f.guard(0, 0);
    expect(f.guard(0, 0)).to.equal(guard);
    expect(f.send(first)).to.equal('INVALID_TXN_STATE');
    expect(f.send(first, guard)).to.equal(0);
    expect(f.verify(0, 1), 'needs none once the transaction is open').to.equal(undefined);
    expect(f.send({ baseSequence: 1, transactional: true })).to.equal(1);
    expect(f.end(1, 'commit', 0, 2)).to.equal(2);
    expect(f.send({ producerEpoch: 1, baseSequence: 0, transactional: true }, guard)).to.equal('INVALID_TXN_STATE');
  });

  it('invalidates the guard when a marker is appended, unless the marker ends the previous transaction', () => {
    const f = new Fixture(Number.MAX_SAFE_INTEGER, true);
    const first = { baseSequence: 0, transactional: true };
    const late = f.guard(0, 0, false);
    f.end(0, 'abort');
    expect(f.send(first, late), 'the marker of a timeout').to.equal('INVALID_TXN_STATE');
    const next = f.guard(1, 0);
    f.end(1, 'abort', 0, 2);
    expect(f.send({ ...first, producerEpoch: 1 }, next), 'the end of the one before').to.equal(2);
  });

  it('refuses a batch while a batch with a lower sequence is being verified', () => {
    const f = new Fixture(Number.MAX_SAFE_INTEGER, true);
    const guard = f.guard(0, 3, false);
    f.guard(0, 0, false);
    expect(f.send({ baseSequence: 3, transactional: true }, guard)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
    expect(f.send({ baseSequence: 0, transactional: true, count: 3 }, guard)).to.equal(0);
    expect(f.send({ baseSequence: 3, transactional: true })).to.equal(3);
  });

  it('requires sequence 0 from an unknown producer in transaction version 2, but not in version 1', () => {
    const f = new Fixture(Number.MAX_SAFE_INTEGER, true);
    expect(f.send({ baseSequence: 5, transactional: true }, f.guard(0, 5, true))).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
    const older = new Fixture(Number.MAX_SAFE_INTEGER, true);
    expect(older.send({ baseSequence: 5, transactional: true }, older.guard(0, 5, false))).to.equal(0);
  });

  it('refuses an older epoch without a verification, and expires verifications like idle producers', () => {
    const f = new Fixture(1000, true);
    f.send({ producerEpoch: 4, baseSequence: 0 });
    expect(f.verify(3, 0)).to.equal('INVALID_PRODUCER_EPOCH');
    const guard = f.guard(4, 1, false, 100);
    f.state.removeExpired(1100);
    expect(f.send({ producerEpoch: 4, baseSequence: 1, transactional: true }, guard)).to.equal('INVALID_TXN_STATE');
  });

  it('refuses markers with an old producer or coordinator epoch, and in version 2 with the same producer epoch', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0, producerEpoch: 5, transactional: true });
    expect(f.end(4, 'abort')).to.equal('INVALID_PRODUCER_EPOCH');
    expect(f.end(5, 'abort', 0, 2)).to.equal('INVALID_PRODUCER_EPOCH');
    expect(f.end(6, 'abort', 3, 2)).to.equal(1);
    expect(f.end(6, 'abort', 3, 2)).to.equal(2);
    expect(f.end(6, 'abort', 2)).to.equal('TRANSACTION_COORDINATOR_FENCED');
    expect(f.send({ baseSequence: 0, producerEpoch: 5 })).to.equal('INVALID_PRODUCER_EPOCH');
  });
});

describe('Producer state: snapshots', () => {
  it('restores producers and open transactions from a snapshot', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0, count: 4 });
    f.send({ producerId: 2, baseSequence: 7, transactional: true });
    f.state.takeSnapshot();
    const again = new ProducerState({
      files: f.files,
      directory: '/d',
      partitionName: 'topic-0',
      expirationMs: Number.MAX_SAFE_INTEGER,
    });
    again.truncateAndReload(0, 5, 0);
    expect(again.endOffset).to.equal(5);
    expect(again.firstUnstableOffset).to.equal(4);
    expect(again.get(1)?.lastBatch).to.deep.include({ lastSequence: 3, lastOffset: 3, offsetDelta: 3 });
  });

  it('ignores a corrupt batch in the log with numbers that no append would accept', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0 });
    const damaged = batch({ producerId: 9, producerEpoch: 0, baseSequence: 0 });
    damaged.writeBigInt64BE(-2_982_127_133_712_646_000n, MAX_TIMESTAMP_POSITION);
    f.state.replay(new RecordBatch(damaged));
    expect(f.state.get(9)).to.equal(undefined);
    expect(f.state.takeSnapshot()).to.be.a('string');
  });

  it('removes a corrupt snapshot, and uses the previous one', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0 });
    f.state.takeSnapshot();
    f.send({ baseSequence: 1 });
    const path = f.state.takeSnapshot() ?? '';
    const bytes = f.files.readFile(path);
    bytes[20] = (bytes[20] ?? 0) ^ 1;
    f.files.writeFile(path, bytes);
    const again = new ProducerState({
      files: f.files,
      directory: '/d',
      partitionName: 'topic-0',
      expirationMs: Number.MAX_SAFE_INTEGER,
    });
    again.truncateAndReload(0, 9, 0);
    expect(again.endOffset).to.equal(1);
    expect(f.files.stat(path)).to.equal(undefined);
  });
});

describe('Producer state: repeated batches', () => {
  it('recognizes a batch only by the same epoch, first sequence and last sequence', () => {
    const f = new Fixture();
    const sent = { producerId: 0, producerEpoch: 5, baseSequence: 4, count: 3 };
    f.send(sent);
    expect(f.send({ ...sent, timestamp: 1 })).to.equal('duplicate');
    expect(f.send({ ...sent, producerEpoch: 4 })).to.equal('INVALID_PRODUCER_EPOCH');
    for (const change of [
      { producerEpoch: 6 },
      { count: 2 },
      { count: 4 },
      { baseSequence: 3, count: 4 },
      { baseSequence: 5, count: 2 },
    ])
      expect(f.send({ ...sent, ...change }), JSON.stringify(change)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });

  it('replays every batch without checks, even a repeated one or one of an older epoch', () => {
    const { state } = new Fixture(1000, true);
    for (const [offset, producerEpoch] of [5, 5, 4].entries()) {
      state.replay(
        new RecordBatch(storedAt(offset, batch({ producerId: 0, producerEpoch, baseSequence: 0, transactional: true }))),
      );
      expect([state.get(0)?.producerEpoch, state.get(0)?.lastBatch?.lastOffset]).to.deep.equal([producerEpoch, offset]);
    }
  });

  it('replays no batch with a base offset or producer id beyond 2^53', () => {
    for (const position of [0, PRODUCER_ID_POSITION]) {
      const { state } = new Fixture();
      state.replay(new RecordBatch(batch({ producerId: 1, producerEpoch: 0, baseSequence: 0 }).fill(1, position, position + 1)));
      expect(state.count).to.equal(0);
    }
  });

  it('allows one gap in the sequence of a known producer after a restore', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0 });
    f.state.allowSequenceGap(new Map());
    expect([5, 9, 6, 9].map((baseSequence) => f.send({ baseSequence }))).to.deep.equal([
      1,
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      2,
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
    ]);
  });

  it('allows a gap before the first batch of a producer only in the given epoch', () => {
    const results = [4, 5, 6].map((epoch) => {
      const f = new Fixture();
      f.state.allowSequenceGap(new Map([[1, 5]]));
      return f.send({ producerEpoch: epoch, baseSequence: 3, transactional: true }, f.guard(epoch, 3));
    });
    expect(results).to.deep.equal(['OUT_OF_ORDER_SEQUENCE_NUMBER', 0, 'OUT_OF_ORDER_SEQUENCE_NUMBER']);
  });

  it('also compares the timestamp with batches from before a restore', () => {
    for (const restore of [
      (state: ProducerState) => state.allowSequenceGap(new Map()),
      (state: ProducerState) => state.resetSequences(),
    ]) {
      const results = [99, 100, 101].map((timestamp) => {
        const f = new Fixture();
        f.send({ baseSequence: 0, timestamp: 100 });
        restore(f.state);
        return f.send({ baseSequence: 0, timestamp });
      });
      expect(results).to.deep.equal([1, 'duplicate', 1]);
    }
  });
});

describe('Producer state: membership in a transaction', () => {
  const FIRST = { producerEpoch: 5, baseSequence: 0, transactional: true };

  it('has an open transaction only for the epoch that began it', () => {
    const f = new Fixture(1000);
    expect(f.state.isEmpty).to.equal(true);
    f.send(FIRST);
    expect([4, 5, 6].filter((epoch) => f.state.hasOpenTransaction(1, epoch))).to.deep.equal([5]);
    f.end(5, 'commit');
    expect(f.state.hasOpenTransaction(1, 5)).to.equal(false);
    f.state.removeExpired(Number.POSITIVE_INFINITY);
    expect(f.state.isEmpty, 'before the marker is replicated').to.equal(false);
  });

  it('keeps a transaction from offset 0 in a snapshot, while idle producers expire', () => {
    const f = new Fixture(1000);
    f.send(FIRST);
    f.send({ producerId: 2, baseSequence: 0 });
    f.state.takeSnapshot();
    expect(f.state.takeSnapshot()).to.equal(undefined);
    f.state.truncateAndReload(0, 3, Number.POSITIVE_INFINITY);
    expect([f.state.count, f.state.firstUnstableOffset, f.state.get(1)?.lastSequence]).to.deep.equal([1, 0, 0]);
  });

  it('reports an older epoch before a missing verification, and keeps a guard across a plain batch', () => {
    const f = new Fixture(1000, true);
    const guard = f.guard(5, 1, false);
    f.send({ ...FIRST, transactional: false });
    expect(f.send({ ...FIRST, producerEpoch: 4 })).to.equal('INVALID_PRODUCER_EPOCH');
    expect(f.send({ ...FIRST, baseSequence: 1 }, guard)).to.equal(1);
  });

  it("requires a verification for a coordinator's records, too", () => {
    const batches = [new RecordBatch(batch({ producerId: 1, ...FIRST }))];
    const result = new Fixture(1000, true).state.validateBatches(batches, {
      origin: 'coordinator',
      transactionVersion: 0,
      verificationGuard: undefined,
    });
    expect(result).to.include({ error: ErrorCode.INVALID_TXN_STATE });
  });

  it('keeps the transactions of several producers apart in one replicated append', () => {
    const { state } = new Fixture();
    const fetched = [
      ...[2, 1, 3].map((producerId) => batch({ producerId, ...FIRST })),
      ...[2, 1].map((producerId) => marker(producerId, 5, 'abort')),
    ];
    const batches = fetched.map((bytes, offset) => new RecordBatch(storedAt(offset, bytes)));
    const result = state.validateBatches(batches, { origin: 'replication', transactionVersion: 0, verificationGuard: undefined });
    const completed: number[][] = [];
    if (result.kind !== 'valid' || result.stagedAppend === undefined) throw new Error('nothing is staged');

    state.apply(
      result.stagedAppend,
      ({ producerId, firstOffset }, stableOffset) => void completed.push([producerId, firstOffset, stableOffset]),
    );
    expect(completed).to.deep.equal([
      [2, 0, 1],
      [1, 1, 2],
    ]);
    expect([state.count, state.firstUnstableOffset]).to.deep.equal([3, 0]);
  });
});

describe('Producer state at the offset of its last snapshot', () => {
  it('keeps that snapshot, and writes no older one', () => {
    const f = new Fixture();
    f.send({ baseSequence: 0, count: 2 });
    f.state.takeSnapshot();
    for (const endOffset of [2, 1]) {
      f.state.endOffset = endOffset;
      f.state.takeInMemorySnapshot();
      f.state.dropInMemorySnapshot(0);
      expect([f.state.takeSnapshot(), f.state.snapshots.latestOffset]).to.deep.equal([undefined, 2]);
    }
  });

  it('is not reloaded if the log ends there, and has no entry for batches without a producer', () => {
    const f = new Fixture();
    f.send({ producerId: -1 });
    for (const baseSequence of [0, 1]) f.send({ baseSequence });
    f.state.takeSnapshot();
    f.state.truncateAndReload(0, 3, 0);
    expect(Array.from(f.state.entries(), ({ batches }) => batches.length)).to.deep.equal([2]);
  });
});
