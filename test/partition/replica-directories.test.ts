/** The directories of replicas. Errors follow Apache Kafka's ReplicaManager.alterReplicaLogDirs and LogManager. */
import assert from 'node:assert/strict';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { idOf } from '../support/small-broker.ts';
import { appendEpochs, changeOf, DirectoriesFixture, removalOf, topicRecords } from './directories-fixture.ts';
import { BATCH_BYTES, batchAt, DISK_FAILURE, observe } from './replica-fixture.ts';

const { NONE, KAFKA_STORAGE_ERROR, NOT_LEADER_OR_FOLLOWER } = ErrorCode;

describe('A new replica', () => {
  for (const { assigned = '', offline = '', cordoned = '', requested = '', expected } of [
    { expected: 'a' },
    { assigned: 'b', offline: 'c', expected: 'b' },
    { assigned: 'removed', expected: 'a' },
    { assigned: 'b', offline: 'b', expected: NOT_LEADER_OR_FOLLOWER },
    { offline: 'a', cordoned: 'b', expected: 'c' },
    { cordoned: 'abc', expected: 'a' },
    { offline: 'abc', expected: KAFKA_STORAGE_ERROR },
    { requested: 'c', expected: 'c' },
    { requested: 'c', offline: 'c', expected: KAFKA_STORAGE_ERROR },
  ]) {
    it(`gets the directory or error ${expected} with ${JSON.stringify({ assigned, offline, cordoned, requested })}`, async () => {
      const fixture = await DirectoriesFixture.open();
      for (const name of requested) assert.equal(await fixture.move(name), NOT_LEADER_OR_FOLLOWER);
      for (const name of offline) fixture.fail(name);
      for (const name of cordoned) fixture.directory(name).isCordoned = true;
      await fixture.apply(...topicRecords('orders', [assigned]));

      assert.equal(fixture.partition().unavailabilityError || fixture.folders.charAt(0), expected);
      assert.deepEqual(fixture.assigned, typeof expected === 'string' && expected !== assigned ? [expected] : []);

      await fixture.apply(removalOf('orders'));
      assert.match(fixture.folders, /^$|-delete$/);
    });
  }

  it('goes to the emptiest directory once a request has been fulfilled', async () => {
    const fixture = await DirectoriesFixture.open();
    await fixture.move('c');
    await fixture.apply(...topicRecords('orders', ['']));
    await fixture.move('c');
    await fixture.apply(removalOf('orders'), ...topicRecords('orders', ['', '', '', '']));
    assert.equal(fixture.folders, 'a/0 a/3 b/1 c/0-delete c/2');
    assert.deepEqual(
      [...fixture.partitions.listInDirectory(fixture.directory('a'))].map(({ index }) => index),
      [0, 3],
    );
  });

  it('is reported as lost if its disk fails, but not after a defect', async () => {
    const fixture = await DirectoriesFixture.open();
    fixture.directory('a').create = () => {
      fixture.fail('a');
      return Promise.reject(DISK_FAILURE);
    };
    await fixture.apply(...topicRecords('orders', ['']));
    assert.deepEqual([fixture.partition().unavailabilityError, fixture.assigned], [KAFKA_STORAGE_ERROR, ['lost']]);

    fixture.directory('b').create = () => Promise.reject(new Error('a defect'));
    await assert.rejects(fixture.apply(...topicRecords('other', [''])), /a defect/);
  });
});

describe('A move to another directory', () => {
  let fixture: DirectoriesFixture;

  beforeEach(async () => {
    fixture = await DirectoriesFixture.open();
    await fixture.apply(...topicRecords('orders', ['a'], [2, 1]));
    appendEpochs(fixture.partition().log, [0, 0, 0]);
    await fixture.broker.turn();
  });

  const futureEndOffset = (): number | undefined => fixture.directory('b').future('orders', 0)?.logEndOffset;

  /** Starts a move that has copied all records. The returned function lets the controller respond. */
  async function moveUntilAssignment(): Promise<(error: ErrorCode | undefined) => Promise<void>> {
    let respond = (_error: ErrorCode | undefined): void => {};
    const response = new Promise<ErrorCode | undefined>((resolve) => (respond = resolve));
    fixture.respondToAssignment = () => response;
    await fixture.move('b');
    return (error) => {
      respond(error);
      return fixture.broker.turn();
    };
  }

  /** Runs `change` once, between the last sync of the future log and the replacement. */
  async function moveWithLateChange(change: () => unknown): Promise<void> {
    const respond = await moveUntilAssignment();
    const changes = [change];
    Object.assign(fixture.directory('b').future('orders', 0) ?? {}, { flush: async () => changes.pop()?.() });
    await respond(NONE);
  }

  async function readEpochs(): Promise<number[]> {
    const epochs: number[] = [];
    for await (const batch of fixture.partition().log.readBatches()) epochs.push(batch.partitionLeaderEpoch);
    return epochs;
  }

  it('is refused for a long name, and for an unknown, cordoned or offline directory', async () => {
    assert.equal(await fixture.partitions.alterLogDir('x'.repeat(249), 0, '/b'), ErrorCode.INVALID_TOPIC_EXCEPTION);
    assert.equal(await fixture.move('d'), ErrorCode.LOG_DIR_NOT_FOUND);

    fixture.directory('c').isCordoned = true;
    assert.equal(await fixture.move('c'), ErrorCode.INVALID_REPLICA_ASSIGNMENT);

    fixture.fail('c');
    assert.deepEqual(
      [await fixture.move('c'), await fixture.move('b'), await fixture.move('a')],
      [KAFKA_STORAGE_ERROR, KAFKA_STORAGE_ERROR, NONE],
    );
  });

  for (const failure of [KAFKA_STORAGE_ERROR, NOT_LEADER_OR_FOLLOWER]) {
    it(`is refused for a replica that is offline with error ${failure}`, async () => {
      fixture.partition().fail(failure);
      assert.equal(await fixture.move('b'), failure);
    });
  }

  it('is refused if the future log cannot be created, but hides no defect', async () => {
    fixture.directory('b').createFuture = () => Promise.reject(DISK_FAILURE);
    assert.equal(await fixture.move('b'), KAFKA_STORAGE_ERROR);

    fixture.directory('b').createFuture = () => Promise.reject(new Error('a defect'));
    await assert.rejects(fixture.move('b'), /a defect/);
  });

  for (const [response, folders, assigned] of [
    [NONE, 'a/0-delete b/0', ['b']],
    [undefined, 'a/0 b/0-future', ['b']],
    [NOT_LEADER_OR_FOLLOWER, 'a/0 b/0-delete', ['b', 'a']],
    [ErrorCode.UNKNOWN_SERVER_ERROR, 'a/0 b/0-delete', ['b', 'a']],
  ] as const) {
    it(`leaves ${folders} if the controller responds with ${response}`, async () => {
      const respond = await moveUntilAssignment();
      assert.equal(fixture.partition().log.isCleanable, false);
      await respond(response);
      assert.deepEqual([fixture.folders, fixture.assigned, fixture.partition().log.isCleanable], [folders, assigned, true]);
    });
  }

  for (const [what, interrupt, folders, assigned] of [
    ['the same request', () => fixture.move('b'), 'a/0-delete b/0', ['b']],
    ['its own metadata change', () => fixture.apply(changeOf({ directories: [idOf('a'), idOf('b')] })), 'a/0-delete b/0', ['b']],
    ['a move back', () => fixture.move('a'), 'a/0 b/0-delete', ['b', 'a']],
    ['the deletion of the topic', () => fixture.apply(removalOf('orders')), 'a/0-delete b/0-delete', ['b']],
    ['a failure of its source', () => fixture.fail('a'), 'a/0 b/0-future', ['b', 'a']],
    ['a failure of its destination', () => fixture.fail('b'), 'a/0 b/0-future', ['b', 'a']],
    ['a failure of another directory', () => fixture.fail('c'), 'a/0-delete b/0', ['b']],
    ['a shutdown', () => fixture.complete(Promise.resolve(observe(fixture.partitions.stop()))), 'a/0 b/0-future', ['b']],
  ] as const) {
    it(`leaves ${folders} if ${what} comes just before the replacement`, async () => {
      await moveWithLateChange(interrupt);
      await fixture.complete(fixture.partitions.movesSettled());
      assert.deepEqual([fixture.folders, fixture.assigned], [folders, assigned]);
    });
  }

  it('that was requested twice does not apply to the next topic of that name', async () => {
    await moveWithLateChange(() => fixture.partitions.alterLogDir('orders', 0, '/b'));
    await fixture.apply(removalOf('orders'), ...topicRecords('orders', ['c']));
    assert.equal(fixture.partition().log.directory, '/c/orders-0');
  });

  it('keeps the log start offset if compaction has removed the first batches', async () => {
    await fixture.partition().truncate(0);
    fixture.partition().log.append(batchAt(3, 0), { leaderEpoch: 0, origin: 'replication' });
    await fixture.broker.turn();
    await fixture.move('b');
    assert.deepEqual([fixture.folders, fixture.partition().log.logStartOffset], ['a/0-delete b/0', 0]);
  });

  it('gives way after each step, even without a rate limit', async () => {
    await fixture.partitions.alterLogDir('orders', 0, '/b');
    await new Promise(setImmediate);
    assert.deepEqual([futureEndOffset(), fixture.assigned], [3, []]);
  });

  it('hides no defect', async () => {
    const respond = await moveUntilAssignment();
    fixture.directory('b').promoteFutureLog = () => assert.fail('a defect');
    await Promise.all([assert.rejects(fixture.partitions.movesSettled(), /a defect/), respond(NONE)]);
  });

  it('appends nothing after it has ended during a read', async () => {
    const { log } = fixture.partition();
    const read = log.read.bind(log);
    log.read = async (offset, options) => {
      void fixture.partitions.stop();
      await new Promise<void>((resolve) => fixture.broker.clock.endOfTurn(resolve));
      return read(offset, options);
    };
    await fixture.move('b');
    assert.equal(futureEndOffset(), 0);
  });

  it('is not affected by the refusal of a move that it has replaced', async () => {
    const respond = await moveUntilAssignment();
    fixture.respondToAssignment = async () => NONE;
    await fixture.move('c');
    await respond(NOT_LEADER_OR_FOLLOWER);
    assert.equal(fixture.folders, 'a/0-delete b/0-delete c/0');
  });

  it('keeps its assignment when the metadata shows that of a move that it has replaced', async () => {
    const respond = await moveUntilAssignment();
    fixture.respondToAssignment = () => new Promise(() => undefined);
    await fixture.move('c');
    await respond(NONE);
    await fixture.apply(changeOf({ directories: [idOf('a'), idOf('b')] }));
    assert.deepEqual(fixture.assigned, ['b', 'a', 'c']);
  });

  it('is not affected by the disk failure of a move that it has replaced', async () => {
    await moveWithLateChange(async () => {
      fixture.bytesPerSecond = 0;
      appendEpochs(fixture.partition().log, [0]);
      await fixture.partitions.alterLogDir('orders', 0, '/c');
      throw DISK_FAILURE;
    });
    assert.equal(fixture.partition().log.isCleanable, false);
    await fixture.move('a');
    assert.doesNotMatch(fixture.folders, /future/);
  });

  it('copies a batch per second at that rate, and tells the controller nothing if it is cancelled', async () => {
    fixture.bytesPerSecond = BATCH_BYTES;
    await fixture.move('b');
    await fixture.broker.advance(999);
    assert.equal(futureEndOffset(), 1);
    await fixture.broker.advance(1);
    assert.equal(futureEndOffset(), 2);

    await fixture.move('a');
    const settled = observe(fixture.partitions.movesSettled());
    await fixture.broker.advance(100);
    assert.deepEqual([settled.isDone, fixture.assigned], [true, []]);
  });

  it('copies nothing at the rate 0, and makes the next move wait', async () => {
    fixture.bytesPerSecond = 0;
    await fixture.apply(...topicRecords('other', ['a']));
    await fixture.move('b');
    await fixture.complete(fixture.partitions.alterLogDir('other', 0, '/c'));
    assert.deepEqual([futureEndOffset(), fixture.assigned], [0, []]);

    fixture.bytesPerSecond = Number.MAX_SAFE_INTEGER;
    await fixture.broker.advance(100);
    assert.deepEqual(fixture.assigned, ['b', 'c']);
  });

  for (const isInMemory of [true, false]) {
    it(`includes a last batch that is ${isInMemory ? 'still' : 'no longer'} in memory`, async () => {
      const { log } = fixture.partition();
      if (!isInMemory) log.readIncludingQueued = () => undefined;
      await moveWithLateChange(() => {
        appendEpochs(log, [1]);
        return isInMemory ? undefined : log.flush();
      });
      assert.deepEqual([fixture.folders, await readEpochs()], ['a/0-delete b/0', [0, 0, 0, 1]]);
    });
  }

  it('follows a log start offset that overtakes it, even into a batch', async () => {
    const respond = await moveUntilAssignment();
    const { log } = fixture.partition();
    log.append(batchAt(3, 1, 3), { leaderEpoch: 1, origin: 'replication' });
    await fixture.broker.turn();
    log.setHighWatermark(6);
    log.advanceLogStartOffset(4);
    await respond(NONE);
    assert.deepEqual([fixture.folders, fixture.partition().log.logStartOffset, await readEpochs()], ['a/0-delete b/0', 4, [1]]);
  });

  it('takes the cleaner offset along, and removes the partition from the old checkpoints', async () => {
    await fixture.complete(fixture.directory('a').setCleanedOffset(fixture.partition().log, 2));
    await fixture.complete(fixture.directory('a').checkpoint());
    await fixture.move('b');
    assert.equal(fixture.directory('b').getCleanedOffset(fixture.partition().log), 2);
    assert.doesNotMatch(String(fixture.files.readFile('/a/replication-offset-checkpoint')), /orders/);
  });

  describe('drops the records that the replica loses', () => {
    for (const [offset, appended, expected] of [
      [1, [], [0]],
      [1, [1, 1, 1], [0, 1, 1, 1]],
      [0, [0], [0]],
      [9, [1], [1]],
    ] as const) {
      it(`by a truncation to ${offset} before ${appended.length} more appends`, async () => {
        await moveWithLateChange(async () => {
          await fixture.partition().truncate(offset);
          appendEpochs(fixture.partition().log, appended);
          await fixture.partition().log.flush();
        });
        assert.deepEqual([fixture.folders, await readEpochs()], ['a/0-delete b/0', expected]);
      });
    }

    it('by a truncation that is still running', async () => {
      await moveWithLateChange(() => void fixture.partition().truncate(1));
      assert.deepEqual([fixture.folders, await readEpochs()], ['a/0-delete b/0', [0]]);
    });

    it('by a truncation during a read', async () => {
      const { log } = fixture.partition();
      const read = log.read.bind(log);
      log.read = async (offset, options) => {
        log.read = read;
        const result = await read(offset, options);
        await fixture.partition().truncate(1);
        return result;
      };
      await fixture.move('b');
      assert.deepEqual([fixture.folders, await readEpochs()], ['a/0-delete b/0', [0]]);
    });

    it('by a reset to an offset below its start', async () => {
      fixture.partition().adoptLeaderHighWatermark(3);
      fixture.partition().log.advanceLogStartOffset(2);
      await moveWithLateChange(() => fixture.partition().clear());
      assert.deepEqual([fixture.folders, fixture.partition().log.logEndOffset], ['a/0-delete b/0', 0]);
    });
  });
});
