/** Tests that all batches of one turn of the event loop are written together, and that several requests share a sync. */
import { expect } from 'chai';
import { LeaderEpochs } from '../../../src/log/leader-epochs.ts';
import { LogWriter } from '../../../src/log/appending/log-writer.ts';
import type { Segment } from '../../../src/log/segments/segment.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { FilesInMemory } from '../../support/files-in-memory.ts';
import { batch, BATCH_BYTES, DIRECTORY, marker, openLog, put, turn, watchDisk } from '../log-fixture.ts';

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A writer with a fake segment that records all calls. The test decides when a sync ends. */
class Bench {
  readonly events: string[] = [];
  readonly syncs: { end: () => void; fail: (error: Error) => void }[] = [];
  readonly failures: StorageFailure[] = [];
  failing: StorageFailure | undefined;
  readonly #turns: (() => void)[] = [];
  readonly segment: { size: number; baseOffset: number };
  readonly writer: LogWriter;
  #offset = 0;

  constructor() {
    const file = {
      write: (chunks: readonly Buffer[], position: number) => {
        if (this.failing !== undefined) throw this.failing;
        this.events.push(`write ${Buffer.concat(chunks).toString()} at ${position}`);
      },
    };
    const segment = {
      baseOffset: 0,
      size: 0,
      path: '/data/0.log',
      handles: { isOpen: () => true, getFile: () => file },
      sync: () =>
        new Promise<void>((resolve, reject) => {
          this.events.push('sync');
          this.syncs.push({ end: resolve, fail: reject });
        }),
    };
    this.segment = segment;
    const files = new FilesInMemory();
    this.writer = new LogWriter({
      clock: new VirtualClock(0, (run) => this.#turns.push(run)),
      files,
      getDirectory: () => '/data',
      leaderEpochs: new LeaderEpochs(files, '/data'),
      segments: { active: segment as unknown as Segment },
      onWritten: () => void this.events.push(`written ${this.writer.writtenOffset}`),
      onFailure: (failure) => void this.failures.push(failure),
    });
  }

  enqueue(text: string): void {
    this.segment.size += text.length;
    this.writer.enqueue(Buffer.from(text), ++this.#offset);
  }

  async turn(): Promise<void> {
    for (const run of this.#turns.splice(0)) run();
    await settled();
  }

  async endSync(): Promise<void> {
    this.syncs.shift()?.end();
    for (let i = 0; i < 5; i++) await settled();
  }
}

describe('LogWriter', () => {
  it('writes all batches of a turn together, and reports them only afterwards', async () => {
    const bench = new Bench();
    for (const text of ['a', 'b', 'c']) bench.enqueue(text);
    expect(bench.events).to.deep.equal([]);
    expect([bench.writer.queuedEndOffset, bench.writer.fileEndOffset, bench.writer.writtenSize]).to.deep.equal([3, 0, 0]);
    await bench.turn();
    bench.enqueue('d');
    await bench.turn();
    expect(bench.events).to.deep.equal(['write abc at 0', 'written 3', 'write d at 3', 'written 4']);
    expect(bench.writer.recoveryPoint).to.equal(0);
  });

  it('serves all requests that arrive during a sync with one further sync', async () => {
    const bench = new Bench();
    bench.enqueue('a');
    const done: string[] = [];
    const flush = (name: string): void => void bench.writer.flush().then(() => done.push(name));
    flush('first');
    bench.enqueue('b');
    flush('second');
    bench.enqueue('c');
    flush('third');
    await settled();
    expect(bench.events.filter((event) => event === 'sync').length).to.equal(1);
    await bench.endSync();
    expect([done, bench.writer.recoveryPoint]).to.deep.equal([['first'], 1]);
    await bench.endSync();
    expect([done, bench.writer.recoveryPoint]).to.deep.equal([['first', 'second', 'third'], 3]);
    expect(bench.events.filter((event) => event === 'sync').length).to.equal(2);
    expect(bench.writer.isIdle).to.equal(true);
  });

  it('reports batches only after their sync if flush.messages requires it', async () => {
    const bench = new Bench();
    bench.writer.flushMessages = 2;
    bench.enqueue('a');
    await bench.turn();
    expect(bench.events).to.deep.equal(['write a at 0', 'written 1']);
    bench.enqueue('b');
    await bench.turn();
    expect(bench.events.slice(2)).to.deep.equal(['write b at 1', 'sync']);
    expect(bench.writer.writtenOffset).to.equal(1);
    await bench.endSync();
    expect(bench.events.slice(4)).to.deep.equal(['written 2']);
  });

  it('never retries a failed write or sync', async () => {
    for (const kind of ['write', 'sync']) {
      const bench = new Bench();
      const failure = new StorageFailure(kind, '/data/0.log', 'EIO');
      bench.enqueue('a');
      if (kind === 'write') bench.failing = failure;
      const refused = bench.writer.flush().catch((error: unknown) => error);
      bench.syncs.shift()?.fail(failure);
      expect(await refused).to.equal(failure);
      bench.failing = undefined;
      const events = bench.events.length;
      bench.enqueue('b');
      await bench.turn();
      expect(await bench.writer.flush().catch((error: unknown) => error)).to.equal(failure);
      expect([bench.events.length, bench.failures]).to.deep.equal([events, [failure]]);
      expect(bench.writer.recoveryPoint).to.equal(0);
    }
  });

  it('rejects pending flushes when the log is closed uncleanly', async () => {
    const bench = new Bench();
    bench.enqueue('a');
    const refused = bench.writer.flush().catch((error: unknown) => error);
    bench.writer.abort();
    expect(await refused).to.be.instanceOf(StorageFailure);
    bench.enqueue('b');
    await bench.turn();
    expect(bench.events).to.deep.equal(['write a at 0', 'written 1', 'sync']);
  });
});

describe('The syncs of a log', () => {
  const SYNCS = /^sync/;

  /** A log with one synced record. */
  async function synced() {
    const disk = watchDisk();
    const { log } = await openLog({}, { files: disk.files });
    put(log, batch());
    await log.flush();
    disk.take();
    return { disk, log };
  }

  it('cover only the active segment, and only if it has new records', async () => {
    const { disk, log } = await synced();
    await log.flush();
    expect(disk.take()).to.deep.equal([]);
    put(log, batch());
    await log.flush();
    expect(disk.take(SYNCS)).to.deep.equal(['sync 0.log']);
  });

  it('cover a rolled segment once, with its indexes and the directory', async () => {
    const { disk, log } = await synced();
    log.roll();
    await turn();
    expect(disk.take(SYNCS)).to.have.members(['sync 0.log', 'sync 0.index', 'sync 0.timeindex', 'sync topic-0']);
    log.roll();
    put(log, batch());
    await log.flush();
    expect(disk.take(SYNCS)).to.deep.equal(['sync 1.log']);
  });

  it('continue with a segment that is rolled meanwhile, and leave later records above the recovery point', async () => {
    const { disk, log } = await synced();
    const resume = disk.pause();
    for (let i = 0; i < 2; i++) {
      log.roll();
      put(log, batch());
    }
    await turn();
    resume();
    await turn();
    expect(log.recoveryPoint).to.equal(2);
    expect(disk.take(SYNCS)).to.include('sync 1.index').and.not.include('sync 2.log');
  });

  for (const [flushMessages, expectedSyncs] of [
    [1, ['sync 0.log']],
    [2, ['sync 0.log']],
    [3, []],
  ] as const) {
    it(`precede the next segment only if one is due, with two records and flush.messages=${flushMessages}`, async () => {
      const disk = watchDisk();
      const { log } = await openLog({ flushMessages, segmentBytes: 2 * BATCH_BYTES }, { files: disk.files });
      disk.take();

      for (let i = 0; i < 3; i++) put(log, batch());
      const operations = disk.take(/^sync 0\.log|2\.log/);
      const nextSegmentIndex = operations.findIndex((operation) => operation.endsWith('2.log'));
      expect(nextSegmentIndex).to.not.equal(-1);
      expect(operations.slice(0, nextSegmentIndex)).to.deep.equal(expectedSyncs);
    });
  }

  it('make a flush wait for a running sync, and for the directory of a restarted log', async () => {
    const { disk, log } = await synced();
    log.roll();
    await log.flush();
    expect(disk.take(SYNCS)).to.include('sync topic-0');
    await log.truncateFullyAndStartAt(1);
    await turn();
    disk.take();
    await log.flush();
    expect(disk.take(SYNCS)).to.have.members(['sync 1.log', 'sync topic-0']);
  });

  it('do not advance the recovery point over records that are truncated meanwhile', async () => {
    const { disk, log } = await synced();
    put(log, batch());
    const resume = disk.pause();
    const flushed = log.flush();
    await log.truncateTo(1);
    resume();
    await flushed;
    expect(log.recoveryPoint).to.equal(1);
  });

  it('cover a truncation, and the removal of later segments', async () => {
    const { disk, log } = await synced();
    put(log, batch());
    log.roll();
    put(log, batch());
    await log.flush();
    disk.take();

    await log.truncateTo(1);
    await log.flush();
    expect(disk.take(SYNCS)).to.include.members(['sync 0.log', 'sync topic-0']);
  });

  it('cover a truncation before the next segment exists', async () => {
    const { disk, log } = await synced();
    put(log, batch());
    const resume = disk.pause();
    await log.truncateTo(1);
    disk.take();

    log.roll();
    expect(disk.take(/^sync 0\.log|1\.log/)[0]).to.equal('sync 0.log');
    resume();
  });

  it('cover both rolls of a segment that was truncated in between', async () => {
    for (let stepCount = 0; stepCount < 6; stepCount++) {
      const { disk, log } = await synced();
      put(log, batch());
      let resume = disk.pause();
      log.roll();
      await log.truncateTo(1);

      for (let step = 0; step < stepCount; step++) {
        const resumeStep = resume;
        resume = disk.pause();
        resumeStep();
        await turn();
      }

      put(log, batch());
      log.roll();
      const operations = disk.take(/^(write|sync) 0\.timeindex/);
      resume();
      await log.flush();
      operations.push(...disk.take(/^(write|sync) 0\.timeindex/));
      expect(operations.at(-1), `after ${stepCount} steps`).to.equal('sync 0.timeindex');
    }
  });

  it('cover the transaction index of a segment that is rolled meanwhile, before the recovery point passes it', async () => {
    const { disk, log } = await synced();
    put(log, batch({ producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }));
    log.append(marker(1, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
    const flushed = log.flush();
    log.roll();
    await flushed;
    expect(log.recoveryPoint).to.equal(3);
    expect(disk.take(SYNCS)).to.include.members(['sync 0.txnindex', 'sync topic-0']);
  });

  it('cover the indexes of a segment that is rolled while the directory is synced', async () => {
    const disk = watchDisk();
    const { log } = await openLog({}, { files: disk.files });
    put(log, batch(), -1);
    disk.files.syncDirectory = async () => log.roll();
    await log.flush();
    await turn();
    expect(disk.take(SYNCS)).to.include('sync 0.timeindex');
  });

  it('still cover a rolled segment after the deletion of another one', async () => {
    const { disk, log } = await synced();
    log.roll();
    put(log, batch());
    log.roll();
    log.setHighWatermark(2);
    log.advanceLogStartOffset(1);
    log.deleteOldSegments();
    await log.flush();
    expect(disk.take(SYNCS)).to.include('sync 1.index');
  });

  it('end before an unclean close does', async () => {
    const { disk, log } = await synced();
    const resume = disk.pause();
    log.roll();
    const closed = log.close({ isClean: false }).then(() => 'closed');
    expect(await Promise.race([closed, turn()])).to.equal(undefined);
    resume();
    await closed;
  });

  for (const leaderEpoch of [-1, 0]) {
    it(`cover the directory once with the first records, of leader epoch ${leaderEpoch}, after a clean restart`, async () => {
      const disk = watchDisk();
      await (await openLog({}, { files: disk.files })).log.close({ isClean: true });
      const { log } = await openLog({}, { files: disk.files, cleanShutdown: true });
      disk.take();
      for (const count of [1, 0]) {
        put(log, batch(), leaderEpoch);
        await log.flush();
        expect(disk.take(/^sync topic-0/)).to.have.length(count);
      }
    });
  }

  it('do not advance the recovery point after a failure', async () => {
    const { log } = await synced();
    put(log, batch());
    log.roll();
    log.fail(new StorageFailure('write', DIRECTORY, 'EIO'));
    await turn();
    expect(log.recoveryPoint).to.equal(1);
  });

  it('skip segments that are deleted meanwhile', async () => {
    const first = await openLog({ segmentBytes: BATCH_BYTES });
    for (let i = 0; i < 3; i++) put(first.log, batch());
    await first.log.flush();
    const disk = watchDisk(first.files);
    const { log } = await openLog({}, { files: disk.files });
    const resume = disk.pause();
    const flushed = log.flush();
    await log.truncateFullyAndStartAt(0);
    resume();
    await flushed;
    expect(disk.take(/^sync.*\.log/)).to.deep.equal(['sync 0.log']);
  });

  it('cover the records of a killed process at the opening, if flush.messages requires it', async () => {
    const { disk } = await synced();
    const recoveryPointWith = async (flushMessages: number): Promise<number> =>
      (await openLog({ flushMessages }, { files: disk.files.copy() })).log.recoveryPoint;
    expect(await Promise.all([1, 2].map(recoveryPointWith))).to.deep.equal([1, 0]);
  });

  it('cover the snapshot and the indexes at a clean close, and nothing at an unclean one', async () => {
    const { disk, log } = await synced();
    await log.close({ isClean: true });
    expect(disk.take(SYNCS)).to.include.members(['sync 1.snapshot', 'sync 0.index', 'sync topic-0']);
    await log.close({ isClean: true });
    expect([disk.take(), disk.files.openFiles.size]).to.deep.equal([[], 0]);

    const again = await openLog({}, { files: disk.files, cleanShutdown: true });
    put(again.log, batch());
    await again.log.close({ isClean: true });
    expect(disk.take(SYNCS), 'with unchanged indexes').to.include('sync 2.snapshot');

    const rolled = await synced();
    rolled.log.roll();
    await rolled.log.close({ isClean: true });
    expect(rolled.disk.take(SYNCS), 'without a new snapshot').to.include('sync 1.index');
  });
});

describe('LogWriter: its queue', () => {
  it('writes exactly the queued bytes, wherever they lie in memory', async () => {
    const bench = new Bench();
    const lower = Buffer.alloc(8, 'abcdefgh');
    const upper = Buffer.alloc(8, 'ABCDEFGH');
    for (const [memory, position] of [
      [lower, 0],
      [lower, 1],
      [lower, 4],
      [lower, 2],
      [upper, 3],
    ] as const) {
      bench.writer.enqueue(memory.subarray(position, position + 1), ++bench.segment.size);
    }
    expect(bench.writer.isIdle).to.equal(false);
    await bench.turn();
    expect(bench.events).to.deep.equal(['write abecD at 0', 'written 5']);
  });

  it('is unused only until the first append, truncation or sync', () => {
    for (const use of [
      (bench: Bench) => bench.enqueue('a'),
      ({ writer }: Bench) => writer.reset(0, 0),
      ({ writer }: Bench) => void writer.flush(),
    ]) {
      const bench = new Bench();
      bench.writer.reset(0, 0);
      bench.writer.markDirectoryDirty();
      expect(bench.writer.isUnused).to.equal(true);
      use(bench);
      expect(bench.writer.isUnused).to.equal(false);
    }
  });

  it('is not idle during a sync', () => {
    const bench = new Bench();
    bench.enqueue('a');
    void bench.writer.flush();
    expect(bench.writer.isIdle).to.equal(false);
  });

  it('does not take a bug for a failure of the disk', () => {
    expect(() => new Bench().writer.fail(new TypeError('bug'))).to.throw(TypeError);
  });
});
