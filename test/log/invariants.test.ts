import { expect } from 'chai';
import { checkLogInvariants } from '../../src/log/invariants.ts';
import type { Log } from '../../src/log/log.ts';
import { batch, BATCH_BYTES, batchesAt, type Fixture, openLog, put, segmentPath, storedAt, turn } from './log-fixture.ts';

describe('The check of the invariants', () => {
  const broken = (log: Log, values: object): Log =>
    new Proxy(log, {
      get(_target, name): unknown {
        const member: unknown = Reflect.get(Object.hasOwn(values, name) ? values : log, name);
        return typeof member === 'function' ? member.bind(log) : member;
      },
    });
  const withEpochs = (...pairs: readonly (readonly number[])[]) => ({
    leaderEpochs: { entries: () => pairs.map(([epoch, startOffset]) => ({ epoch, startOffset })) },
  });
  const int32s = (...values: readonly number[]): Buffer => Buffer.from(Int32Array.from(values).buffer).swap32();

  /** A rolled segment with the offsets 0 and 1 and the timestamp 5, and an empty active one. */
  async function sound(): Promise<Fixture> {
    const fixture = await openLog({ indexIntervalBytes: 1 });
    for (let i = 0; i < 2; i++) put(fixture.log, batch({ timestamp: 5 }));
    fixture.log.roll();
    await fixture.log.flush();
    return fixture;
  }

  it('reports offsets and leader epochs that are out of order', async () => {
    const { log } = await sound();
    for (const [values, message] of [
      [{ logStartOffset: 1 }, 'start 1'],
      [{ lastStableOffset: 1 }, 'last stable 1'],
      [{ highWatermark: 3 }, 'high watermark 3'],
      [{ recoveryPoint: 3 }, 'recovery point 3'],
      [{ writtenOffset: 3 }, 'written 3'],
      [{ logEndOffset: 1, writtenOffset: 1, recoveryPoint: 1 }, 'files end at 2, beyond'],
      [{ logEndOffset: 3, writtenOffset: 3 }, 'files end at 2, before'],
      [withEpochs([1, 0], [1, 1]), 'epoch 1 at 1'],
      [withEpochs([1, 0], [2, 0]), 'epoch 2 at 0'],
      [withEpochs([1, 2], [2, 3]), 'epoch 2 begins beyond'],
    ] as const) {
      expect(() => checkLogInvariants(broken(log, values))).to.throw(message);
      if (message.startsWith('files'))
        expect(() => checkLogInvariants(broken(log, { ...values, failure: new Error() }))).not.to.throw();
    }
  });

  it('reports batches and index entries that do not fit', async () => {
    const first = storedAt(0, batch({ timestamp: 5 }));
    for (const [suffix, content, message] of [
      ['.log', Buffer.concat([first, batchesAt(1, 2)]), 'segment 2 begins before 3'],
      ['.log', batchesAt(0, 0), 'offset 0 after 1'],
      ['.log', batchesAt(0).fill(1, 70), 'bad checksum'],
      ['.index', int32s(0, BATCH_BYTES), 'not the end'],
      ['.index', int32s(1, 0), 'not the end'],
      ['.index', int32s(2, 1), 'not the end'],
      ['.index', int32s(1, BATCH_BYTES, 1, BATCH_BYTES), 'does not rise'],
      ['.timeindex', int32s(0, 5, 0, 0, 5, 1), 'does not rise'],
      ['.timeindex', int32s(0, 4, 0), 'is wrong'],
      ['.timeindex', int32s(0, 6, 0), 'is wrong'],
      ['.timeindex', int32s(0, 5, 2), 'is wrong'],
    ] as const) {
      const { log, files } = await sound();
      files.writeFile(segmentPath(0, suffix), content);
      expect(() => checkLogInvariants(log)).to.throw(message);
    }
  });

  it('allows index entries of the active segment without a batch only for queued batches', async () => {
    const { log } = await sound();
    put(log, batch({ count: 2, timestamp: 6 }));
    await turn();
    put(log, batch({ timestamp: 8 }));
    expect(() => checkLogInvariants(log)).not.to.throw();

    const { offsets, times } = log.segmentList()[1]?.indexes.inMemoryIndexes ?? expect.fail('no segment');
    times.truncateTo(0);
    times.maybeAppend(6, 2);
    expect(() => checkLogInvariants(log)).to.throw('time index');
    for (const [offset, position] of [
      [3, 1],
      [4, 0],
    ] as const) {
      offsets.truncateTo(0);
      offsets.append(offset, position);
      expect(() => checkLogInvariants(log)).to.throw('offset index');
    }
  });
});
