import { expect } from 'chai';
import { checkLogInvariants } from '../../../src/log/invariants.ts';
import type { Log } from '../../../src/log/log.ts';
import { BATCH_HEADER_BYTES, MAGIC_POSITION } from '../../../src/wire/record-batch.ts';
import { TOPIC_ID } from '../log-fixture.ts';
import {
  checkpoint,
  type CompactedFixture,
  contents,
  entries,
  fileNames,
  openCompacted,
  put,
  SETTINGS,
  startCleaner,
  turns,
} from './compacted-log.ts';

/** Writes two segments whose keys are overwritten later, and an active segment. */
async function dirty(fixture: CompactedFixture): Promise<void> {
  const { log } = fixture;
  await put(log, entries('a=1 b=1 c=1'));
  log.roll();
  await put(log, entries('a=2 b=2'));
  log.roll();
  await put(log, entries('a=3'));
}

describe('LogCleaner', () => {
  it('cleans on startup, writes the cleaner offset, and then waits for log.cleaner.backoff.ms', async () => {
    const fixture = await openCompacted({ minCleanableDirtyRatio: 0.1 });
    await dirty(fixture);
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await turns();
    expect(await contents(fixture.log)).to.deep.equal(['2:c=1', '3:a=2', '4:b=2', '5:a=3']);
    expect(checkpoint(fixture.files)).to.equal('0\n1\nkeyed 0 5\n');
    expect(cleaned).to.have.length(1);
    await put(fixture.log, entries('a=4'));
    fixture.log.roll();
    await put(fixture.log, entries('a=5'));
    await fixture.clock.advance(14_999);
    await turns();
    expect(cleaned).to.have.length(1);
    await fixture.clock.advance(1);
    await turns();
    expect(cleaned).to.have.length(2);
    expect(await contents(fixture.log)).to.deep.equal(['2:c=1', '4:b=2', '6:a=4', '7:a=5']);
    checkLogInvariants(fixture.log);
    await cleaner.stop();
  });

  it('skips a log that is not dirty enough, unless max.compaction.lag.ms has passed', async () => {
    const fixture = await openCompacted({ minCleanableDirtyRatio: 1, maxCompactionLagMs: 60_000 });
    await dirty(fixture);
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(60_000);
    await turns();
    expect(cleaned).to.deep.equal([]);
    await fixture.clock.advance(15_000);
    await turns();
    expect(cleaned).to.have.length(1);
    await cleaner.stop();
  });

  it('resets a cleaner offset that is outside the log', async () => {
    const fixture = await openCompacted({ minCleanableDirtyRatio: 1 });
    await dirty(fixture);
    await fixture.directory.setCleanedOffset(fixture.log, 7);
    const { cleaner } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await turns();
    expect(checkpoint(fixture.files)).to.equal('0\n1\nkeyed 0 0\n');
    await cleaner.stop();
  });

  it('aborts the compaction of a deleted log, and removes its cleaner offset', async () => {
    const fixture = await openCompacted();
    await dirty(fixture);
    await fixture.directory.setCleanedOffset(fixture.log, 1);
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await fixture.directory.delete('keyed', 0);
    await turns();
    expect(cleaned).to.deep.equal([]);
    expect(checkpoint(fixture.files)).to.equal('0\n0\n');
    await cleaner.stop();
    expect([...fixture.files.openFiles]).to.deep.equal([]);
  });

  it('replaces no segment if cleanup.policy loses compact while the thread finishes its job', async () => {
    const fixture = await openCompacted();
    const { log, files } = fixture;
    await dirty(fixture);
    const recordsBefore = await contents(log);
    // This is the thread's last step.
    files.setModified = () => log.updateConfig({ ...log.config, cleanupPolicy: ['delete'] });

    const { cleaner } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await turns();

    expect(log.config.cleanupPolicy).to.deep.equal(['delete']);
    expect(await contents(log)).to.deep.equal(recordsBefore);
    expect(fileNames(files).filter((name) => name.endsWith('.cleaned'))).to.deep.equal([]);
    await cleaner.stop();
  });

  it('lowers the cleaner offset when the log is truncated below it', async () => {
    const fixture = await openCompacted();
    await dirty(fixture);
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await turns();
    await fixture.log.truncateTo(4);
    await turns();
    expect(checkpoint(fixture.files)).to.equal('0\n1\nkeyed 0 4\n');
    expect(cleaned).to.have.length(1);
    await cleaner.stop();
  });

  for (const [what, bytes, at, reason] of [
    ['length', [0x7f, 0xff], 8, 'the batch is truncated or missing'],
    ['magic', [0x17], MAGIC_POSITION, 'its magic is 23'],
    ['key', [0x63], BATCH_HEADER_BYTES + 5, 'the checksum does not match'],
    ['base offset', [1], 7, 'its offsets are out of order with the batches around it'],
  ] as const) {
    it(`reports a log as uncleanable if a batch has a damaged ${what}`, async () => {
      const fixture = await openCompacted();
      await dirty(fixture);
      const path = fixture.log.segmentList()[0]?.path ?? '';
      const file = fixture.files.open(path, 'write');
      file.write([Buffer.from(bytes)], at);
      file.close();
      const { cleaner, uncleanable } = startCleaner(fixture);
      await fixture.clock.advance(100_000);
      await turns();
      expect(uncleanable.map(({ message }) => message)).to.deep.equal([
        `${path} has no record batch at position 0: ${reason} (at or after offset 0)`,
      ]);
      expect(fileNames(fixture.files).filter((name) => name.endsWith('.cleaned'))).to.deep.equal([]);
      await cleaner.stop();
    });
  }

  it('applies retention to compacted logs if cleanup.policy includes delete', async () => {
    const fixture = await openCompacted({ cleanupPolicy: ['compact', 'delete'], retentionMs: 1000, minCleanableDirtyRatio: 1 });
    await dirty(fixture);
    const { cleaner } = startCleaner(fixture);
    await fixture.clock.advance(15_000);
    await turns();
    expect(fixture.log.logStartOffset).to.equal(6);
    await cleaner.stop();
  });

  it('starts a thread for the first compaction, and ends it after an idle minute', async () => {
    const fixture = await openCompacted({ minCleanableDirtyRatio: 0.1 });
    let running = 0;
    let started = 0;
    const threads = {
      start: () => {
        const thread = fixture.threads.start();
        running++;
        started++;
        const end = (): Promise<void> => {
          running--;
          return thread.end();
        };
        return { ...thread, end };
      },
    };
    const { cleaner, cleaned } = startCleaner(fixture, {}, { threads });
    await fixture.clock.advance(100_000);
    expect(started).to.equal(0);
    await dirty(fixture);
    await fixture.clock.advance(15_000);
    await turns();
    expect([cleaned.length, running]).to.deep.equal([1, 1]);
    await fixture.clock.advance(44_000);
    await turns();
    expect(running).to.equal(1);
    await fixture.clock.advance(30_000);
    await turns();
    expect([started, running]).to.deep.equal([1, 0]);
    await dirty(fixture);
    await fixture.clock.advance(15_000);
    await turns();
    expect([cleaned.length, started, running]).to.deep.equal([2, 2, 1]);
    await cleaner.stop();
    expect(running).to.equal(0);
  });

  it('takes the directory offline if any disk operation fails', async () => {
    for (let at = 1; ; at += 3) {
      const fixture = await openCompacted();
      await dirty(fixture);
      const { cleaner, cleaned, uncleanable } = startCleaner(fixture);
      fixture.files.failAfter(at, 'EIO');
      await fixture.clock.advance(0);
      await turns();
      expect(uncleanable).to.deep.equal([]);
      const isDone = cleaned.length > 0 && fixture.directory.failure === undefined;
      if (!isDone) expect([at, fixture.directory.failure?.code, fixture.log.failure?.code]).to.deep.equal([at, 'EIO', 'EIO']);
      await cleaner.stop();
      if (!isDone) continue;
      expect(at).to.be.greaterThan(50);
      return;
    }
  });

  it('applies a new cleanup.policy immediately', async () => {
    const fixture = await openCompacted();
    await dirty(fixture);
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(0);
    fixture.log.updateConfig({ ...fixture.log.config, cleanupPolicy: ['delete'] });
    await turns();
    await fixture.clock.advance(60_000);
    await turns();
    expect(cleaned).to.deep.equal([]);
    expect(fileNames(fixture.files).filter((name) => /\.(?:cleaned|swap)$/.test(name))).to.deep.equal([]);
    fixture.log.updateConfig({ ...fixture.log.config, cleanupPolicy: ['compact'] });
    await fixture.clock.advance(15_000);
    await turns();
    expect(cleaned).to.have.length(1);
    await cleaner.stop();
  });

  it('applies new settings immediately, and restarts running compactions', async () => {
    const fixture = await openCompacted({ minCleanableDirtyRatio: 0.1 });
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await dirty(fixture);
    await cleaner.reconfigure({ ...SETTINGS, backoffMs: 60_000 });
    expect(cleaned).to.deep.equal([]);
    await fixture.clock.advance(0);
    await cleaner.reconfigure({ ...SETTINGS, threads: 2, backoffMs: 60_000 });
    expect(cleaned).to.deep.equal([]);
    await fixture.clock.advance(0);
    await turns();
    expect(cleaned).to.have.length(1);
    await put(fixture.log, entries('a=4'));
    fixture.log.roll();
    await put(fixture.log, entries('a=5'));
    await fixture.clock.advance(59_999);
    await turns();
    expect(cleaned).to.have.length(1);
    await fixture.clock.advance(1);
    await turns();
    expect(cleaned).to.have.length(2);
    checkLogInvariants(fixture.log);
    const last = cleaner.reconfigure(SETTINGS);
    await cleaner.stop();
    await last;
    await cleaner.reconfigure(SETTINGS);
    await dirty(fixture);
    await fixture.clock.advance(60_000);
    await turns();
    expect(cleaned).to.have.length(2);
  });

  it('cleans nothing while no key fits into the dedupe buffer, and starts to clean when the settings are corrected', async () => {
    for (const loadFactor of [0, -1, Number.NaN]) {
      const fixture = await openCompacted({ minCleanableDirtyRatio: 0.1 });
      await dirty(fixture);
      const { cleaner, cleaned, uncleanable } = startCleaner(fixture, { loadFactor });
      await fixture.clock.advance(0);
      await turns();
      expect(cleaned.map(({ endOffset }) => endOffset)).to.deep.equal([0]);
      expect(uncleanable).to.deep.equal([]);
      await cleaner.reconfigure(SETTINGS);
      await fixture.clock.advance(0);
      await turns();
      expect(checkpoint(fixture.files)).to.equal('0\n1\nkeyed 0 5\n');
      await cleaner.stop();
    }
  });
});

describe('The choice of the next log to compact', () => {
  it('prefers the highest dirty ratio, and does not wait between logs', async () => {
    const fixture = await openCompacted({ minCleanableDirtyRatio: 0.1 });
    const { directory } = fixture;
    for (const partition of [0, 1, 2]) {
      const log = await directory.create('keyed', partition, TOPIC_ID, fixture.log.config);
      await dirty({ ...fixture, log });
      if (partition !== 1) await directory.setCleanedOffset(log, 3);
    }
    const { cleaner, cleaned } = startCleaner(fixture);
    await fixture.clock.advance(0);
    await turns();
    expect([cleaned[0]?.partition, cleaned.length]).to.deep.equal([1, 3]);
    await cleaner.stop();
  });

  const obstacles: readonly (readonly [string, number, (log: Log) => unknown])[] = [
    ['without threads', 0, () => undefined],
    ['that is paused', 1, (log) => log.compactionGate.pause()],
    ['without committed segments', 1, (log) => log.setHighWatermark(2)],
  ];
  for (const [what, threads, prepare] of obstacles) {
    it(`skips an overdue log ${what}`, async () => {
      const fixture = await openCompacted({ maxCompactionLagMs: 1 });
      await dirty(fixture);
      await prepare(fixture.log);
      const { cleaner, cleaned } = startCleaner(fixture, { threads });
      await fixture.clock.advance(15_000);
      await turns();
      expect([cleaned, fixture.directory.getCleanedOffset(fixture.log)]).to.deep.equal([[], undefined]);
      await cleaner.stop();
    });
  }
});
