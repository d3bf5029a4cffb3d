import { expect } from 'chai';
import type { CompactionRequest } from '../../../src/log/compaction/thread-messages.ts';
import { serveCompaction } from '../../../src/log/compaction/thread-worker.ts';
import { BATCH_BYTES, batchesAt, DIRECTORY, segmentWith, turn } from '../log-fixture.ts';

describe('The worker of a compaction thread', () => {
  it('reports every four reads, waits after four unanswered reports, and can then be aborted', async () => {
    const { files, size } = segmentWith(batchesAt(...Array(30).keys()));
    const reports: object[] = [];
    let send = (_request: CompactionRequest): void => undefined;
    serveCompaction({ post: (report) => void reports.push(report), onMessage: (listener) => void (send = listener) }, files);
    const reportsAfter = async (request: CompactionRequest): Promise<object[]> => {
      send(request);
      await turn();
      return reports.splice(0);
    };
    const segments = [{ baseOffset: 0, size, position: 0, endOffset: 30 }];
    const job = {
      directory: DIRECTORY,
      segments,
      firstDirtyOffset: 0,
      endOffset: 30,
      abortedTransactions: [],
      maxKeys: 9,
      loadFactor: 0.9,
      readBufferBytes: BATCH_BYTES,
      maxRecordBytes: 100,
    };

    const worked = { kind: 'progress', bytes: 4 * BATCH_BYTES };
    expect(await reportsAfter({ kind: 'buildOffsetMap', job })).to.deep.equal([worked, worked, worked, worked]);
    expect(await reportsAfter({ kind: 'acknowledgeProgress' })).to.deep.equal([worked]);
    expect(await reportsAfter({ kind: 'abort' })).to.deep.equal([{ kind: 'aborted' }]);
  });
});
