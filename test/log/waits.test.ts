/** Changes a log during each wait of its operations. */
import assert from 'node:assert/strict';
import { checkLogInvariants } from '../../src/log/invariants.ts';
import { DEFAULT_LOG_CONFIG } from '../../src/log/log-config.ts';
import type { LogReadOptions } from '../../src/log/log-contract.ts';
import type { Log } from '../../src/log/log.ts';
import { TailCacheMemory } from '../../src/log/reading/tail-cache.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { controlReads } from './held-reads.ts';
import { batch, bytesOf, DIRECTORY, flipBits, offsetsIn, openDirectory, put, TOPIC_ID, turn } from './log-fixture.ts';

/** A scan of a single batch already waits for the disk. */
const VALUE_BYTES = 70_000;
const CONFIG = { ...DEFAULT_LOG_CONFIG, segmentBytes: 3.5 * VALUE_BYTES, fileDeleteDelayMs: 0, retentionMs: -1 };

/** Three segments of three batches each. */
async function openColdLog() {
  const files = new FakeFiles();
  const reads = controlReads(files);
  const damages: string[] = [];
  const { directory, clock } = await openDirectory(files, {
    tailCacheMemory: new TailCacheMemory(0),
    onDamage: (_path, _offset, reason) => void damages.push(reason),
  });

  const log = await directory.create('topic', 0, TOPIC_ID, CONFIG);
  for (let i = 0; i < 9; i++) put(log, batch({ size: VALUE_BYTES, producerId: 1, producerEpoch: 0, baseSequence: i }));
  await log.flush();
  log.setHighWatermark(9);
  return { files, reads, damages, directory, clock, log };
}

type ColdLog = Awaited<ReturnType<typeof openColdLog>>;

async function expire({ log, clock }: ColdLog, retentionBytes: number): Promise<void> {
  log.updateConfig({ ...CONFIG, retentionBytes });
  log.deleteOldSegments();
  await clock.advance(1);
  await turn();
}

async function read(log: Log, offset: number, options: Partial<LogReadOptions> = {}) {
  const result = await log.read(offset, { maxBytes: 100, minOneBatch: true, readBound: 'logEnd', ...options });
  return { offsets: offsetsIn(bytesOf(result.records)), sizeInBytes: result.sizeInBytes, nextOffset: result.nextOffset };
}

const READS: Record<string, (log: Log) => Promise<unknown>> = {
  'A read of bytes': (log) => read(log, 0),
  'A read of a file range': (log) => read(log, 0, { maxBytes: 2 * VALUE_BYTES, minFileRangeBytes: 1000 }),
  'A read of a batch above its limit': (log) => read(log, 0, { minFileRangeBytes: 1000 }),
  'A search for a timestamp': (log) => log.offsetForTimestamp(0),
  'A search for the greatest timestamp': (log) => log.offsetOfMaxTimestamp(),
};

const CHANGES: Record<string, (fixture: ColdLog) => unknown> = {
  'retention removes its segment': (fixture) => expire(fixture, 6 * VALUE_BYTES),
  'DeleteRecords passes its offset': ({ log }) => log.advanceLogStartOffset(2),
  'the log restarts at a later offset': ({ log }) => log.truncateFullyAndStartAt(20),
  'the partition is deleted': ({ directory }) => directory.delete('topic', 0),
  'other records replace the truncated ones': async ({ log }) => {
    await log.truncateTo(0);
    // The batch with offset 2 begins where that with offset 1 began before.
    const sizes = [10_000, batch({ size: VALUE_BYTES }).length - 2 * batch({ size: 10_000 }).length + 10_000, 10];
    for (const size of sizes) put(log, batch({ size, timestamp: 5 }));
    await log.flush();
  },
};

const outcomeOf = (work: Promise<unknown>) => work.catch((error: unknown) => (error as Error).name);

for (const [subject, run] of Object.entries(READS)) {
  describe(subject, () => {
    it('has no open file once a clean stop during any of its waits has ended', async () => {
      for (let waitIndex = 0; ; waitIndex++) {
        const { log, reads, directory, files } = await openColdLog();
        const held = reads.hold(waitIndex);
        const release = await Promise.race([held, outcomeOf(run(log)).then(() => undefined)]);
        if (release === undefined) return assert.ok(waitIndex > 0, 'it never waits');

        const openFileCount = directory.stop({ clean: true, brokerEpoch: 1 }).then(() => files.openFiles.size);
        await turn();
        release();
        assert.equal(await openFileCount, 0, `wait ${waitIndex}`);
      }
    });

    for (const [event, change] of Object.entries(CHANGES)) {
      it(`ends like a new one if ${event} during any of its waits`, async () => {
        for (let waitIndex = 0; ; waitIndex++) {
          const fixture = await openColdLog();
          const { log, reads, directory, damages } = fixture;
          const held = reads.hold(waitIndex);
          const outcome = outcomeOf(run(log));
          const release = await Promise.race([held, outcome.then(() => undefined)]);
          if (release === undefined) return assert.ok(waitIndex > 0, 'it never waits');

          await change(fixture);
          release();
          assert.deepEqual(await outcome, await outcomeOf(run(log)), `wait ${waitIndex}`);
          assert.deepEqual([directory.failure, damages], [undefined, []]);
          if (log.isClosed) assert.deepEqual([...fixture.files.openFiles], []);
          else if (log.logStartOffset === 0) assert.deepEqual((await read(log, 1)).offsets, [1]);
        }
      });
    }
  });
}

describe('A search that finds nothing in a segment', () => {
  const MAX_TIMESTAMP_POSITION = 35;

  for (const [subject, search] of [
    ['a timestamp', (log: Log) => log.offsetForTimestamp(1000)],
    ['the greatest timestamp', (log: Log) => log.offsetOfMaxTimestamp()],
  ] as const) {
    it(`opens no file again if the partition is deleted during the search for ${subject}`, async () => {
      const { log, reads, directory, files } = await openColdLog();
      await log.truncateTo(0);
      put(log, batch({ size: VALUE_BYTES, timestamp: 1000 }));
      await log.flush();
      // The index names a timestamp that the batch no longer has.
      flipBits(files, log.segmentList()[0]?.path ?? '', MAX_TIMESTAMP_POSITION + 6, 1);

      const held = reads.hold();
      const outcome = outcomeOf(search(log));
      const release = await held;
      await directory.delete('topic', 0);
      release();

      assert.deepEqual([await outcome, [...files.openFiles]], ['StorageFailure', []]);
    });
  }
});

describe('A scan of all batches', () => {
  async function scanDuring(fromOffset: number, change: (fixture: ColdLog) => unknown): Promise<number[]> {
    const fixture = await openColdLog();
    const changed = fixture.reads.hold().then(async (release) => {
      await change(fixture);
      release();
    });

    const offsets = [];
    for await (const { baseOffset } of fixture.log.readBatches(fromOffset)) offsets.push(baseOffset);
    await changed;
    return offsets;
  }

  it('skips no batch that its segment gets before a roll', async () => {
    const offsets = await scanDuring(8, ({ log }) => {
      put(log, batch());
      log.roll();
      put(log, batch());
      return log.flush();
    });
    assert.deepEqual(offsets, [8, 9, 10]);
  });

  it('returns no batch that a truncation has removed', async () => {
    assert.deepEqual(await scanDuring(0, ({ log }) => log.truncateTo(1)), [0]);
  });
});

describe('A truncation that replays the log', () => {
  it('writes nothing into a new partition of the same name', async () => {
    const { log, reads, directory, files } = await openColdLog();
    const held = reads.hold();
    const truncation = log.truncateTo(8);
    const release = await held;

    const successor = directory.delete('topic', 0).then(() => directory.create('topic', 0, 'AAUzRX3ZRWiZ95BSMdX_Dw', CONFIG));
    await turn();
    release();
    await Promise.all([truncation, successor]);

    const fileNames = files.list(DIRECTORY).map(({ name }) => name);
    assert.deepEqual(fileNames.sort(), ['00000000000000000000.log', 'partition.metadata']);
  });

  it('does not begin once the partition is deleted', async () => {
    const { log, directory, files } = await openColdLog();
    await directory.delete('topic', 0);
    await directory.create('topic', 0, 'AAUzRX3ZRWiZ95BSMdX_Dw', CONFIG);
    const filesBefore = files.list(DIRECTORY);

    await log.truncateFullyAndStartAt(20);
    assert.deepEqual(files.list(DIRECTORY), filesBefore);
  });

  it('leaves its last batch in the snapshot although retention is due', async () => {
    const fixture = await openColdLog();
    const { log, reads } = fixture;
    const held = reads.hold();
    const truncation = log.truncateTo(8);
    const release = await held;

    await expire(fixture, 0);
    release();
    await truncation;
    assert.equal(log.producerState.snapshots.read(8)?.[0]?.lastBatch?.lastOffset, 7);
  });

  it('ends before the next one begins', async () => {
    const { log, reads } = await openColdLog();
    const held = reads.hold();
    const first = log.truncateTo(8);
    const release = await held;

    const second = log.truncateTo(2);
    await turn();
    release();
    await Promise.all([first, second]);
    assert.equal(log.producerState.get(1)?.lastBatch?.lastOffset, 1);
    checkLogInvariants(log);
  });
});
