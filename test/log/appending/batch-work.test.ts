import { expect } from 'chai';
import { RecordBatchWorkerThread } from '../../../src/log/appending/batch-thread.ts';
import { findFirstMatchingRecord, serveRecordBatchWorkerJobs } from '../../../src/log/appending/batch-work.ts';
import { EventLoopBudget } from '../../../src/log/appending/event-loop-budget.ts';
import { GZIP } from '../../../src/wire/compression/codec.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { createInlineThreads } from '../../../src/world/inline-threads.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';
import { NOW } from '../compaction/compacted-log.ts';
import { batch, openLog } from '../log-fixture.ts';
import { options, produced, record } from './validator-fixture.ts';

const MIB = 1024 * 1024;

function inlineThread(): RecordBatchWorkerThread {
  const clock = new VirtualClock();
  return new RecordBatchWorkerThread(createInlineThreads(clock, serveRecordBatchWorkerJobs), clock);
}

describe('Work on a large batch', () => {
  it('finds the first record within all bounds', () => {
    const records = decodeBatchRecords(
      new RecordBatch(produced({ records: [5, 6, 4, 5, 5].map((timestamp) => record('key', 'value', timestamp)) })),
    );
    const find = (minOffset: number) => findFirstMatchingRecord(records, { minTimestamp: 5, maxTimestamp: 5, minOffset });
    expect([1, 4, 5].map(find)).to.deep.equal([{ offset: 3, timestamp: 5 }, { offset: 4, timestamp: 5 }, 'none']);
  });

  it('is left to the thread only if the batch expands too much, and fails once the thread has ended', async () => {
    const thread = inlineThread();
    const records = [record(null, 'x'.repeat(2 * MIB))];
    const large = new RecordBatch(produced({ codec: GZIP, level: 1, records }));
    expect([...(await thread.decodeRecords(large))][0]?.value?.length).to.equal(2 * MIB);

    thread.end();
    const wanted = { minTimestamp: 0, maxTimestamp: NOW, minOffset: 0 };
    expect(await thread.findRecord(large, wanted).catch(String)).to.include('has ended');
    expect(await thread.validate(large.bytes, options())).to.equal(undefined);
    for (const bytes of [produced(), produced({ codec: GZIP }), legacyBatch([0, 1], 'gzip')])
      expect(await thread.findRecord(new RecordBatch(bytes), wanted)).to.include({ offset: 0 });
  });

  it('is used by an append only while the log has the same config', async () => {
    const { log } = await openLog({ compressionType: 'gzip' }, { batchThread: inlineThread() });
    const records = batch({ size: 70_000 });
    const o = { leaderEpoch: 0, origin: 'client' } as const;
    const loopWork = new EventLoopBudget();
    const prevalidated = await log.prevalidate(records, o);
    expect(log.append(records, { ...o, eventLoopBudget: loopWork, prevalidation: prevalidated })).to.include({
      ok: true,
      firstOffset: 0,
    });

    log.updateConfig({ ...log.config });
    expect(() => log.append(records, { ...o, eventLoopBudget: loopWork, prevalidation: prevalidated }))
      .to.throw()
      .that.satisfies(loopWork.isLargeBatchError);

    const withoutThread = await openLog({ compressionType: 'gzip' });
    expect(withoutThread.log.append(records, { ...o, eventLoopBudget: loopWork }).ok).to.equal(true);
  });
});
