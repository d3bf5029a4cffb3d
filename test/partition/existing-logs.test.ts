import assert from 'node:assert/strict';
import type { Log } from '../../src/log/log.ts';
import { runIgnoringDiskFailure } from '../../src/partition/existing-logs.ts';
import { type MetadataRecordDraft, writeMetadataRecord } from '../../src/wire/metadata-record.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { idOf } from '../support/small-broker.ts';
import { DirectoriesFixture, removalOf, topicRecords } from './directories-fixture.ts';
import { batchAt, ReplicaFixture } from './replica-fixture.ts';

/** `logs` has the number of records by folder, such as `a/0` or `b/0-future`. */
async function start(
  logs: Readonly<Record<string, number>>,
  records: readonly MetadataRecordDraft[],
  options: { offline?: string; topicId?: string | null; metadataLog?: Log } = {},
): Promise<DirectoriesFixture> {
  const { offline = '', topicId = idOf('orders'), metadataLog } = options;
  const fixture = await DirectoriesFixture.open();
  const { files } = fixture;
  for (const [folder, recordCount] of Object.entries(logs)) {
    const path = `/${folder.replace('/', '/orders-').replace('-future', `.${'0'.repeat(32)}-future`)}`;
    files.makeDirectory(path);
    files.writeFile(
      `${path}/${'0'.repeat(20)}.log`,
      Buffer.concat(Array.from({ length: recordCount }, (_, offset) => batchAt(offset, 0))),
    );
    if (topicId !== null) files.writeFile(`${path}/partition.metadata`, `version: 0\ntopic_id: ${topicId}`);
  }

  for (const name of offline) fixture.fail(name);
  fixture.record(records);
  await fixture.complete(fixture.partitions.start(fixture.broker.image, metadataLog));
  return fixture;
}

describe('A startup', () => {
  for (const [logs, recorded, offline, folders, assigned] of [
    [{ 'b/0': 2 }, 'a', '', 'b/0', ['b']],
    [{ 'a/0': 2, 'b/0': 1 }, 'a', '', 'a/0 b/0-stray', []],
    [{ 'a/0': 1, 'b/0': 2 }, 'b', '', 'a/0-stray b/0', []],
    [{ 'a/0': 2, 'b/0-future': 3 }, 'a', '', 'a/0-delete b/0', ['b']],
    [{ 'a/0': 2, 'b/0-future': 1 }, 'b', '', 'a/0-delete b/0', ['a', 'b']],
    [{ 'a/0': 1, 'b/0-future': 2 }, 'b', '', 'a/0-delete b/0', []],
    [{ 'c/0': 2, 'b/0-future': 2 }, 'b', '', 'b/0 c/0-delete', []],
    [{ 'a/0': 3, 'b/0-future': 2 }, 'b', 'a', 'a/0 b/0', []],
    [{ 'a/0': 2, 'b/0-future': 1 }, 'a', 'b', 'a/0 b/0-future', []],
    [{ 'a/0': 2, 'a/0-future': 1 }, 'c', '', 'a/0 a/0-delete', ['a']],
  ] as const) {
    it(`turns ${JSON.stringify(logs)} into ${folders} if ${recorded} is recorded and [${offline}] is offline`, async () => {
      const fixture = await start(logs, topicRecords('orders', [recorded]), { offline });
      assert.deepEqual([fixture.folders, fixture.partition().log.logEndOffset, fixture.assigned], [folders, 2, assigned]);
    });
  }

  it('does not resume a move from an offline directory', async () => {
    const fixture = await start({ 'a/0': 2, 'b/0-future': 1 }, topicRecords('orders', ['a']), { offline: 'a' });
    assert.deepEqual([fixture.folders, fixture.partition().isLeader], ['a/0 b/0-future', false]);
  });

  for (const suffix of ['', '-future']) {
    it(`fails if it cannot choose between two folders orders-0${suffix}`, async () => {
      await assert.rejects(
        start({ [`a/0${suffix}`]: 1, [`b/0${suffix}`]: 1 }, topicRecords('orders', ['c'])),
        /Duplicate log directories/,
      );
    });
  }

  for (const [what, replicas, topicId, folders] of [
    ['no topic id', [1], null, 'a/0'],
    ['another topic id', [1], idOf('earlier'), 'a/0 a/0-stray'],
    ['other replicas', [2], idOf('orders'), 'a/0-stray'],
  ] as const) {
    it(`leaves ${folders} for a log with ${what}`, async () => {
      assert.equal((await start({ 'a/0': 1 }, topicRecords('orders', ['a'], [...replicas]), { topicId })).folders, folders);
    });
  }

  for (const [what, highWatermark, records, folders] of [
    ['deletes the log of a topic whose deletion is committed', 5, [], 'a/0-delete'],
    ['keeps the log of a topic whose deletion is not committed', 3, [], 'a/0-stray'],
    ['keeps the log of a topic whose deletion is in a batch that is committed in part', 4, [], 'a/0-stray'],
    ['keeps the log of a deleted topic that exists again', 5, topicRecords('orders', ['a'], [2]), 'a/0-stray'],
  ] as const) {
    it(what, async () => {
      const metadataLog = await new ReplicaFixture().createLog();
      const [creation, removal] = [...topicRecords('orders', []), removalOf('orders')].map((record) =>
        writeMetadataRecord(record, 0),
      );
      for (const [baseOffset, value = null] of [Buffer.from('control'), null, creation, removal].entries()) {
        const record = { key: Buffer.from([0, 0, 0, 2]), value, timestamp: 1 };
        const batch = buildBatch({
          baseOffset,
          partitionLeaderEpoch: 0,
          control: baseOffset === 0,
          records: value === removal ? [record, record] : [record],
        });
        metadataLog.append(batch, { leaderEpoch: 0, origin: 'replication' });
      }
      await metadataLog.flush();
      metadataLog.setHighWatermark(highWatermark);

      assert.equal((await start({ 'a/0': 1 }, records, { metadataLog })).folders, folders);
    });
  }

  it('ignores no failures but those of disks', () =>
    assert.rejects(
      runIgnoringDiskFailure(() => Promise.reject(new Error('a defect'))),
      /a defect/,
    ));
});
