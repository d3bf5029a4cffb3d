/** Which offsets a loaded log reports as lost. Each case differs from another in one fact. */
import { expect } from 'chai';
import { handleMissingRecords, type StoredLogFacts } from '../../../src/log/lifecycle/missing-records.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { batchesAt, DIRECTORY, openLog, segmentPath } from '../log-fixture.ts';

type Facts = Partial<StoredLogFacts>;

interface Disk {
  /** The offsets in each segment. */
  readonly segments: readonly (readonly number[])[];
  readonly isCompacted?: boolean;
  readonly logStartOffset?: number;
  readonly firstEpochOffset?: number;
}

const USUAL_FACTS: StoredLogFacts = {
  cleanShutdown: true,
  fileNames: [],
  recoveryPoint: 0,
  highWatermark: 0,
  cleanerOffset: 0,
  isReplicated: () => false,
};

async function load({ segments, isCompacted, logStartOffset = 0, firstEpochOffset }: Disk, facts: Facts) {
  const files = new FakeFiles();
  files.makeDirectory(DIRECTORY);
  for (const offsets of segments) files.writeFile(segmentPath(offsets[0] ?? 0), batchesAt(...offsets));
  const { log } = await openLog({ cleanupPolicy: [isCompacted ? 'compact' : 'delete'] }, { files, logStartOffset });
  if (firstEpochOffset !== undefined) {
    log.leaderEpochs.clear();
    log.leaderEpochs.assign(0, firstEpochOffset);
  }

  const reports: string[] = [];
  await handleMissingRecords(log, { ...USUAL_FACTS, ...facts }, ({ kind, startOffset, endOffset }) => {
    reports.push(`${kind} ${startOffset}-${endOffset}`);
  });
  return { reports, log };
}

const leftFiles = (suffix: string, ...offsets: number[]): Facts => ({
  fileNames: offsets.map((offset) => segmentPath(offset, suffix).slice(DIRECTORY.length + 1)),
});

describe('A loaded log', () => {
  const ENDS: [title: string, facts: Facts, reports: string[], endOffset: number][] = [
    ['above its high watermark', { highWatermark: 1 }, [], 2],
    ['at its high watermark', { highWatermark: 2 }, [], 2],
    ['above its last sync', { recoveryPoint: 1, highWatermark: 4 }, ['unsyncedEnd 2-4'], 2],
    ['at its last sync', { recoveryPoint: 2, highWatermark: 4 }, ['unsyncedEnd 2-4'], 2],
    ['below its last sync', { recoveryPoint: 3, highWatermark: 4 }, ['skippedEnd 2-4'], 4],
    ['below it, with other replicas', { recoveryPoint: 3, highWatermark: 4, isReplicated: () => true }, ['replicatedEnd 2-4'], 2],
  ];
  for (const [title, facts, expectedReports, endOffset] of ENDS)
    it(`that ends ${title} goes on at ${endOffset}`, async () => {
      const { reports, log } = await load({ segments: [[0, 1]] }, facts);
      expect([reports, log.logEndOffset]).to.deep.equal([expectedReports, endOffset]);
    });

  const segments = [[0, 1], [4, 5], [8]];
  const COMPACTED = { segments, isCompacted: true };
  const GAPS: [title: string, disk: Disk, facts: Facts, reports: string[]][] = [
    ['each gap', { segments }, {}, ['gap 2-4', 'gap 6-8']],
    ['no gap that ends at its start', { segments, logStartOffset: 4 }, {}, ['gap 6-8']],
    ['no gap that ends before its start', { segments, logStartOffset: 8 }, {}, []],
    ['no gap of a compaction', COMPACTED, {}, []],
    ['only the gaps behind an earlier compaction', { segments }, { cleanerOffset: 7 }, ['gap 7-8']],
    ['each compacted segment whose index is left', COMPACTED, leftFiles('.index', 0, 2, 4, 7, 8), ['gap 2-4', 'gap 7-8']],
    ['no other segment for such an index', COMPACTED, leftFiles('.index', 6), ['gap 6-8']],
    ['such a segment at the end of a compaction', { segments }, { cleanerOffset: 8, ...leftFiles('.index', 6) }, ['gap 6-8']],
    ['no index that a crash may have left', COMPACTED, { cleanShutdown: false, ...leftFiles('.index', 2) }, []],
    ['no snapshot of producers', COMPACTED, leftFiles('.snapshot', 2), []],
    ['the offsets between its first epoch and its start', { segments: [[4]], firstEpochOffset: 1 }, {}, ['gap 1-4']],
    ['none of those after a crash', { segments: [[4]], firstEpochOffset: 1 }, { cleanShutdown: false }, []],
    ['nothing if its first epoch begins later', { segments: [[4, 5]], firstEpochOffset: 5 }, {}, []],
  ];
  for (const [title, disk, facts, expectedReports] of GAPS)
    it(`reports ${title}`, async () => expect((await load(disk, facts)).reports).to.deep.equal(expectedReports));
});
