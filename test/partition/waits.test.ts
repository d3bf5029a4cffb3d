/** Changes a partition while its fetches, searches, replication and moves wait. */
import assert from 'node:assert/strict';
import { listOffsets } from '../../src/api/list-offsets.ts';
import type { Log } from '../../src/log/log.ts';
import { TailCacheMemory } from '../../src/log/reading/tail-cache.ts';
import { readPartition } from '../../src/partition/partition-read.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { truncateReplicaToMatchSourceLog } from '../../src/partition/replica-source.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlReads } from '../log/held-reads.ts';
import { baseOffsets, batch, marker } from '../log/log-fixture.ts';
import { SmallBroker } from '../support/small-broker.ts';
import { appendEpochs, DirectoriesFixture, removalOf, topicRecords } from './directories-fixture.ts';
import { reportGap } from './gap.ts';
import { batchAt, changeLeadership, fetchedPartition, readFromDisk, ReplicaFixture } from './replica-fixture.ts';

const { NONE, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_TOPIC_OR_PARTITION, OFFSET_OUT_OF_RANGE } = ErrorCode;

function fetch(partition: Partition, currentLeaderEpoch = -1) {
  const consumer = { replicaId: -1, replicaEpoch: -1, canReadFromAnyReplica: false, replication: undefined };
  const limits = { maxBytes: 10_000, minOneBatch: true };
  return readPartition(fetchedPartition({ currentLeaderEpoch }), partition, { ...consumer, readBound: 'highWatermark' }, limits);
}

const raiseEpoch = (partition: Partition): void => changeLeadership(partition, { leaderEpoch: partition.leaderEpoch + 1 });

describe('A request that waits for the disk', () => {
  for (const [event, change, sendsEpoch, errorCode] of [
    ['another broker leads', (p: Partition) => changeLeadership(p, { leader: 0, leaderEpoch: 9 }), false, NOT_LEADER_OR_FOLLOWER],
    ['its leader epoch ends', raiseEpoch, true, FENCED_LEADER_EPOCH],
    ['the same broker leads again', raiseEpoch, false, NONE],
    ['the topic is deleted', (p: Partition) => p.fail(UNKNOWN_TOPIC_OR_PARTITION), false, UNKNOWN_TOPIC_OR_PARTITION],
  ] as const) {
    it(`gets the error ${errorCode} for Fetch and ListOffsets if ${event} meanwhile`, async () => {
      const broker = new SmallBroker();
      await broker.createTopic('orders', 1);
      await broker.append('orders', ['a'], 0, 1000);
      const partition = broker.partition('orders');
      readFromDisk(partition.log);

      const currentLeaderEpoch = sendsEpoch ? partition.leaderEpoch : -1;
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: 0, currentLeaderEpoch }] }];
      const search = broker.ask('listOffsets', listOffsets, 7, { replicaId: -1, topics });
      const fetched = fetch(partition, currentLeaderEpoch);
      change(partition);
      await broker.turn();

      assert.equal((await fetched).data.errorCode, errorCode);
      assert.equal(search.answer.topics[0]?.partitions[0]?.errorCode, errorCode);
    });
  }
});

describe('A follower', () => {
  it("interrupts its request for the leader's offsets when it stops", async () => {
    const fixture = new ReplicaFixture();
    await fixture.replicate();
    fixture.leaderOffsets = () => new Promise(() => undefined);
    await fixture.respond([{ errorCode: OFFSET_OUT_OF_RANGE }]);
    void fixture.replication.stop();
    assert.equal(fixture.interruptions, 1);
  });

  it('fetches a damaged batch again after a pause, and warns once', async () => {
    const fixture = new ReplicaFixture();
    const partition = await fixture.replicate();
    const damaged = batchAt(0).fill(7, 65);
    for (const records of [damaged, damaged, batchAt(0)]) {
      await fixture.respond([{ records }]);
      await fixture.broker.advance(50);
      await fixture.broker.turn();
    }
    assert.deepEqual([partition.log.logEndOffset, fixture.logged.length], [1, 1]);
    assert.match(fixture.logged.join(), /orders-0 is not replicated from offset 0 on, because broker 0 sends a damaged batch/);
  });

  it("leaves the log alone if the topic is deleted while it waits for the leader's offsets", async () => {
    const fixture = new ReplicaFixture();
    const partition = await fixture.replicate({ epochs: [0] });
    fixture.leaderOffsets = async () => {
      partition.fail(UNKNOWN_TOPIC_OR_PARTITION);
      return { startOffset: 20, endOffset: 30 };
    };
    await fixture.respond([{ errorCode: OFFSET_OUT_OF_RANGE }]);
    assert.equal(partition.log.logEndOffset, 1);
  });
});

describe('A partition on a slow disk', () => {
  let fixture: DirectoriesFixture;
  let reads: ReturnType<typeof controlReads>;
  let log: Log;

  beforeEach(async () => {
    fixture = await DirectoriesFixture.open({ maxConcurrentMoves: 2 });
    reads = controlReads(fixture.files);
    await fixture.apply(...topicRecords('orders', ['a']));
    log = fixture.partition().log;
    log.setTailCacheMemory(new TailCacheMemory(0));
    log.producerState.verifiesTransactions = false;
    await appendSegment(batch({ producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }));
  });

  async function appendSegment(records: Buffer): Promise<void> {
    assert.ok(log.append(records, { leaderEpoch: 0, origin: 'coordinator' }).ok);
    log.roll();
    await log.flush();
  }

  /** Leaves only the record at offset 2. */
  async function commitAndExpire(): Promise<void> {
    if (log.logEndOffset === 1) await appendSegment(marker(1, 0, 'commit'));
    appendEpochs(log, [0]);
    await log.flush();
    log.updateConfig({ ...log.config, retentionBytes: 1, retentionMs: -1 });
    assert.equal(log.deleteOldSegments(), 2);
  }

  async function assertMovedWithoutOpenTransaction(): Promise<void> {
    fixture.bytesPerSecond = Number.MAX_SAFE_INTEGER;
    await fixture.broker.advance(1000);
    await fixture.complete(fixture.partitions.movesSettled());
    const moved = fixture.partition().log;
    assert.deepEqual([moved.directory, moved.lastStableOffset, await baseOffsets(moved)], ['/b/orders-0', 3, [2]]);
  }

  /** Holds the next call of an asynchronous method. Returns the function that lets it run. */
  function holdCall<K extends string>(object: Record<NoInfer<K>, (...input: never[]) => Promise<unknown>>, name: K) {
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    const method = object[name];
    object[name] = (...input) => {
      object[name] = method;
      return released.then(() => method.apply(object, input));
    };
    return release;
  }

  it('answers OFFSET_OUT_OF_RANGE if retention deletes the segment that a fetch reads', async () => {
    const held = reads.hold();
    const fetched = fetch(fixture.partition());
    const release = await held;
    await commitAndExpire();
    release();
    assert.equal((await fetched).data.errorCode, OFFSET_OUT_OF_RANGE);
  });

  it('has no open transaction after a move that was reading the marker when retention deleted it', async () => {
    await appendSegment(marker(1, 0, 'commit'));
    fixture.bytesPerSecond = 1000;
    await fixture.move('b');
    assert.equal(fixture.directory('b').future('orders', 0)?.logEndOffset, 1);

    const held = reads.hold();
    await fixture.broker.advance(100);
    const release = await held;
    await commitAndExpire();
    release();
    await fixture.broker.turn();
    await assertMovedWithoutOpenTransaction();
  });

  it('has no open transaction after a move whose last sync retention has overtaken', async () => {
    const confirmAssignment = holdCall(fixture, 'respondToAssignment');
    await fixture.move('b');
    const endSync = holdCall(fixture.directory('b').future('orders', 0) as Log, 'flush');
    confirmAssignment();
    await fixture.broker.turn();

    await commitAndExpire();
    endSync();
    await assertMovedWithoutOpenTransaction();
  });

  it('leaves no records to a new topic of the same name while its move renames the old folder', async () => {
    const rename = holdCall(log, 'close');
    await fixture.move('b');
    assert.notEqual(fixture.partition().log, log);

    const replacement = fixture.apply(removalOf('orders'), ...topicRecords('orders', ['a']));
    await fixture.broker.turn();
    rename();
    await replacement;
    assert.deepEqual([fixture.partition().log.logEndOffset, fixture.folders], [0, 'a/0 a/0-delete b/0-delete']);
  });

  it('never has two future logs, with which the broker would not start', async () => {
    const rename = holdCall(log, 'close');
    await fixture.move('b');
    fixture.bytesPerSecond = 0;
    const secondMove = fixture.move('c');
    await fixture.broker.turn();
    assert.equal(fixture.folders, 'a/0 b/0-future');

    rename();
    assert.equal(await secondMove, NONE);
    assert.equal(fixture.folders, 'a/0-delete b/0 c/0-future');
  });

  it('is not moved if its directory fails while the future log is created', async () => {
    const create = holdCall(fixture.directory('b'), 'createFuture');
    const move = fixture.move('b');
    await fixture.broker.turn();
    fixture.fail('a');
    create();
    assert.deepEqual([await move, fixture.folders], [ErrorCode.KAFKA_STORAGE_ERROR, 'a/0 b/0-delete']);
  });

  it('accepts the first batch of a transaction that was being verified during its move', async () => {
    const partition = fixture.partition();
    const producer = { producerId: 2, producerEpoch: 0, baseSequence: 0 };
    const verification = partition.startVerification({ ...producer, supportsEpochBump: true });
    await fixture.move('b');
    await fixture.complete(fixture.partitions.movesSettled());

    const verificationGuard = 'guard' in verification ? verification.guard : undefined;
    const records = batch({ ...producer, transactional: true });
    const result = partition.append(records, { requiredAcks: 1, origin: 'client', verificationGuard });
    assert.deepEqual([partition.log.directory, result.ok], ['/b/orders-0', true]);
  });

  it('is moved only after its gap is closed, which the copy would hide', async () => {
    reportGap(log, 0);
    await fixture.move('b');
    assert.equal(fixture.folders, 'a/0 b/0-future');

    log.clearGapOffset();
    await fixture.broker.advance(100);
    await fixture.complete(fixture.partitions.movesSettled());
    assert.equal(fixture.folders, 'a/0-delete b/0');
  });
});

describe('A future log with a gap from a power failure', () => {
  it('copies the records again from the gap', async () => {
    const fixture = new ReplicaFixture();
    const copy = await fixture.createLog({ epochs: [0, 0, 0] });
    reportGap(copy, 1);
    await truncateReplicaToMatchSourceLog(copy, await fixture.createLog({ epochs: [0, 0, 0] }));
    assert.deepEqual([copy.logEndOffset, copy.gapOffset], [1, undefined]);
  });
});
