import { expect } from 'chai';
import { CompactionThread, CompactionAborted } from '../../../src/log/compaction/compaction-thread.ts';
import { Throttle } from '../../../src/log/compaction/throttle.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import type { Thread } from '../../../src/world/threads.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

const JOB = {
  directory: '/data/keyed-0',
  segments: [],
  firstDirtyOffset: 0,
  endOffset: 0,
  abortedTransactions: [],
  maxKeys: 1,
  loadFactor: 0.9,
  readBufferBytes: 100,
  maxRecordBytes: 100,
};

/** A compaction thread whose messages the test sends. */
function scripted(bytesPerSecond = Number.MAX_VALUE) {
  const clock = new VirtualClock();
  const posted: string[] = [];
  let say: (message: unknown) => void = () => undefined;
  let die: (reason: Error) => void = () => undefined;
  let started = 0;
  const thread: Thread = {
    post: (message) => void posted.push((message as { kind: string }).kind),
    onMessage: (listener) => (say = listener),
    onEnd: (listener) => (die = listener),
    end: () => Promise.resolve(),
  };
  const threads = {
    start: () => {
      started++;
      return thread;
    },
  };
  const cleaner = new CompactionThread({ threads, clock, throttle: new Throttle(clock, bytesPerSecond) });
  return { clock, posted, cleaner, say: (m: unknown) => say(m), die: (e: Error) => die(e), starts: () => started };
}

const fateOf = async (work: Promise<unknown>): Promise<unknown> => {
  try {
    return await work;
  } catch (error) {
    return error;
  }
};

describe('CompactionThread', () => {
  it('starts a thread with the first job, and delays the thread if it exceeds the rate', async () => {
    const { clock, posted, cleaner, say, starts } = scripted(1000);
    expect(starts()).to.equal(0);
    const mapped = cleaner.buildOffsetMap(JOB);
    await clock.advance(1000);
    say({ kind: 'progress', bytes: 900 });
    expect(posted).to.deep.equal(['buildOffsetMap', 'acknowledgeProgress']);
    await clock.advance(400);
    say({ kind: 'progress', bytes: 2000 });
    expect(posted).to.deep.equal(['buildOffsetMap', 'acknowledgeProgress']);
    await clock.advance(1599);
    expect(posted).to.deep.equal(['buildOffsetMap', 'acknowledgeProgress']);
    await clock.advance(1);
    expect(posted).to.deep.equal(['buildOffsetMap', 'acknowledgeProgress', 'acknowledgeProgress']);
    const result = { latestOffset: 3, bytesRead: 2900 };
    say({ kind: 'offsetMapBuilt', result });
    expect(await mapped).to.deep.equal(result);
    expect(starts()).to.equal(1);
    await cleaner.end();
  });

  it('aborts the job immediately, even while the thread is throttled', async () => {
    const { clock, posted, cleaner, say } = scripted(1);
    const fate = fateOf(cleaner.buildOffsetMap(JOB));
    await clock.advance(1000);
    say({ kind: 'progress', bytes: 1_000_000 });
    expect(posted).to.deep.equal(['buildOffsetMap']);
    cleaner.abort();
    expect(posted).to.deep.equal(['buildOffsetMap', 'abort', 'acknowledgeProgress']);
    say({ kind: 'aborted' });
    expect(await fate).to.be.instanceOf(CompactionAborted);
    expect(clock.nextAt()).to.equal(undefined);
    cleaner.abort();
    expect(posted).to.have.length(3);
  });

  it('rejects with different errors after a disk failure, an error in the log and a failure of the thread', async () => {
    const { cleaner, say, die, starts } = scripted();
    const disk = fateOf(cleaner.buildOffsetMap(JOB));
    say({ kind: 'failed', message: 'read failed', storage: { path: '/data/x', code: 'EIO' } });
    const failure = await disk;
    expect(failure).to.be.instanceOf(StorageFailure);
    expect(failure).to.include({ path: '/data/x', code: 'EIO' });
    const log = fateOf(cleaner.buildOffsetMap(JOB));
    say({ kind: 'failed', message: 'no batch' });
    expect(String(await log)).to.equal('Error: no batch');
    const broken = fateOf(cleaner.buildOffsetMap(JOB));
    die(new Error('out of memory'));
    expect(String(await broken)).to.equal('Error: out of memory');
    void fateOf(cleaner.buildOffsetMap(JOB));
    expect(starts()).to.equal(2);
    await cleaner.end();
  });
});

describe('CompactionThread after an abort or its end', () => {
  it('no longer throttles the job', async () => {
    const { clock, posted, cleaner, say } = scripted(1);
    void cleaner.buildOffsetMap(JOB);
    await clock.advance(1000);
    cleaner.abort();
    say({ kind: 'progress', bytes: 1_000_000 });
    expect(posted).to.deep.equal(['buildOffsetMap', 'abort', 'acknowledgeProgress']);
  });

  it('ignores late events of the old thread', async () => {
    const listeners: ((event: Error) => void)[] = [];
    const listen = (listener: (event: Error) => void): void => void listeners.push(listener);
    const threads = {
      start: (): Thread => ({ post: () => undefined, onMessage: listen, onEnd: listen, end: async () => undefined }),
    };
    const clock = new VirtualClock();
    const cleaner = new CompactionThread({ threads, clock, throttle: new Throttle(clock, 1) });
    void fateOf(cleaner.buildOffsetMap(JOB));
    await cleaner.end();
    const oldListeners = listeners.splice(0);

    const fate = fateOf(cleaner.buildOffsetMap(JOB));
    for (const listener of oldListeners) listener(Object.assign(new Error('late'), { kind: 'failed' }));
    await cleaner.end();
    expect(await fate).to.be.instanceOf(CompactionAborted);
  });
});
