/** The log of a voter among others: a follower's writes, and what it finds after a power failure. */
import { expect } from 'chai';
import { BrokerProperties } from '../../machine/metadata/cluster.ts';
import { encodeControlBatch, encodeMetadataBatch } from '../../../src/host/metadata/metadata-batch.ts';
import { loadMetadata } from '../../../src/host/metadata/metadata-loading.ts';
import { formatSnapshotName, writeSnapshot } from '../../../src/host/metadata/metadata-snapshot.ts';
import { buildDynamicQuorumRecords, createVoter } from '../../../src/host/metadata/quorum-records.ts';
import type { ReplicatedLog } from '../../../src/host/quorum/replicated-log.ts';
import { SnapshotDownload } from '../../../src/host/quorum/snapshot-transfer.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { DamageListener } from '../../../src/log/log-contract.ts';
import { OffsetOutOfRange } from '../../../src/log/reading/offset-out-of-range.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

const DIRECTORY_ID = 'BBBBBBBBBBBBBBBBBBBBBQ';
const ENDPOINT = { name: 'CONTROLLER', host: 'localhost', port: 9093 };
const SNAPSHOT = { endOffset: 3, epoch: 4 };

const place = (baseOffset: number, leaderEpoch: number) => ({ baseOffset, leaderEpoch, nowMs: 0 });

const noOp = (offset: number, epoch: number): Buffer =>
  encodeMetadataBatch([{ kind: 'NoOpRecord', value: {} }], place(offset, epoch)).bytes;

/** Takes two offsets. */
const votersAt = (offset: number, ids: readonly number[]): Buffer =>
  encodeControlBatch(buildDynamicQuorumRecords(ids.map((id) => createVoter(id, DIRECTORY_ID, [ENDPOINT]))), place(offset, 1));

async function open(files: FakeFiles, segmentBytes = 1e6, onDamage: DamageListener = () => undefined): Promise<ReplicatedLog> {
  const identity = { clusterId: 'AAAAAAAAAAAAAAAAAAAABQ', nodeId: 1, directoryId: DIRECTORY_ID };
  const directory = await LogDirectory.open({
    files,
    clock: new VirtualClock(),
    random: new SeededRandom(1),
    path: '/data',
    identity,
    onDamage,
  });
  const listedVoters = [1, 2, 3].map((id) => ({ id, host: 'localhost', port: 9090 + id }));
  const segments = { segmentBytes, segmentMs: 1e9 };
  const brokerConfigs = new BrokerProperties();
  return (
    await loadMetadata({
      files,
      directory,
      nodeId: 1,
      brokerConfigs,
      controllerEndpoint: ENDPOINT,
      configuredVoters: listedVoters,
      segments,
    })
  ).log;
}

async function snapshotBytes(): Promise<Buffer> {
  const files = new FakeFiles();
  files.makeDirectory('/leader');
  await writeSnapshot(files, '/leader', { id: SNAPSHOT, lastTimestampMs: 0, kraftVersion: 0, voters: undefined, records: [] }, 0);
  return files.readFile(`/leader/${formatSnapshotName(SNAPSHOT)}`);
}

const download = (log: ReplicatedLog, bytes: Buffer): Promise<void> =>
  new SnapshotDownload(log).write({ kind: 'writeSnapshot', snapshot: SNAPSHOT, position: 0, isLast: true }, bytes);

const extentOf = ({ startOffset, endOffset, lastEpoch }: ReplicatedLog): readonly number[] => [startOffset, endOffset, lastEpoch];

describe('the replicated log', () => {
  it('names the voters of its last record, committed or not, and the earlier ones after a truncation', async () => {
    const files = new FakeFiles();
    const first = await open(files);
    first.appendAsFollower(Buffer.concat([votersAt(0, [1, 2]), votersAt(2, [1, 2, 3])]), 1);
    await first.sync();
    const log = await open(files.kill());
    const ids = (): unknown => log.voters?.voters.map(({ id }) => id);
    expect(ids()).to.deep.equal([1, 2, 3]);
    await log.truncateTo(2);
    expect(ids()).to.deep.equal([1, 2]);
    await log.truncateTo(0);
    expect(ids()).to.equal(undefined);
  });

  for (const [field, fieldPosition] of Object.entries({ 'base offset': 7, length: 9, magic: 16, timestamp: 30 })) {
    it(`returns the batches before one with a damaged ${field}, and then names its offset`, async () => {
      const files = new FakeFiles();
      const first = await open(files);
      const bytes = Buffer.concat([0, 1, 2, 3].map((offset) => noOp(offset, 1)));
      first.appendAsFollower(bytes, 1);
      await first.sync();

      const reportedOffsets: number[] = [];
      const log = await open(files.kill(), 1e6, (_path, offset) => void reportedOffsets.push(offset));
      const position = bytes.length / 2 + fieldPosition;
      const file = log.files.open(log.log.segmentList()[0]?.path ?? '', 'write');
      file.write([Buffer.of(bytes.readUInt8(position) ^ 1)], position);
      file.close();

      expect(await log.read(0, 1e6, 'logEnd')).to.deep.equal(bytes.subarray(0, bytes.length / 2));

      expect(await log.read(2, 1e6, 'logEnd')).to.have.length(0);
      expect(reportedOffsets).to.deep.equal([2]);
    });
  }

  for (const damagedOffset of [0, 2]) {
    it(`refuses to open if a replay would skip batch ${damagedOffset} for its base offset`, async () => {
      const files = new FakeFiles();
      const log = await open(files);
      log.appendAsFollower(Buffer.concat([0, 1, 2, 3].map((offset) => noOp(offset, 1))), 1);
      await log.sync();

      const file = files.open(log.log.segmentList()[0]?.path ?? '', 'write');
      file.write([Buffer.of(0x80)], damagedOffset * noOp(0, 1).length);
      file.close();

      const refusal = await open(files.kill()).then(() => 'it opened', String);
      expect(refusal).to.include(`__cluster_metadata-0 cannot be read at offset ${damagedOffset}`);
    });
  }

  it('returns no batches if the offset is deleted during the read', async () => {
    const log = await open(new FakeFiles());
    log.appendAsFollower(noOp(0, 1), 1);
    await log.sync();
    log.log.read = () => Promise.reject(new OffsetOutOfRange('deleted'));
    expect(await log.read(0, 1e6, 'logEnd')).to.have.length(0);
  });

  it('appends no batch of a later epoch than that of the fetch, and no incomplete batch', async () => {
    const log = await open(new FakeFiles());
    log.appendAsFollower(Buffer.concat([noOp(0, 1), noOp(1, 3)]), 2);
    log.appendAsFollower(Buffer.concat([noOp(1, 2), noOp(2, 2).subarray(0, -1)]), 2);
    expect(extentOf(log)).to.deep.equal([0, 2, 2]);
    expect(() => log.appendAsFollower(noOp(5, 2), 2)).to.throw('a batch at offset 5 for a log that ends at 2');
  });

  it('does not get truncated records back after a power failure', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const files = new FakeFiles();
      const log = await open(files);
      log.appendAsFollower(Buffer.concat([noOp(0, 1), noOp(1, 1), noOp(2, 1)]), 1);
      await log.sync();
      await log.truncateTo(1);
      expect((await open(files.crash(new SeededRandom(seed)))).endOffset, `seed ${seed}`).to.equal(1);
    }
  });

  for (const count of [2, 5]) {
    it(`has its own ${count} records or the leader's snapshot if the power fails during the download`, async () => {
      const bytes = await snapshotBytes();
      const random = new SeededRandom(count);
      const disks: FakeFiles[] = [];
      let isDownloading = false;
      const files: FakeFiles = new FakeFiles(() => 0, {
        beforeOperation: () => {
          if (isDownloading) disks.push(files.imagineCrash(random));
        },
      });
      // Each batch gets a segment of its own.
      const log = await open(files, noOp(0, 0).length);
      log.appendAsFollower(Buffer.concat(Array.from({ length: count }, (_, offset) => noOp(offset, 2))), 2);
      await log.sync();
      isDownloading = true;
      await download(log, bytes);
      isDownloading = false;
      const found = new Set<string>();
      for (const disk of disks) found.add(extentOf(await open(disk)).join());
      expect([...found]).to.have.members([`0,${count},2`, '3,3,4']);
      expect(extentOf(await open(files.crash(random)))).to.deep.equal([3, 3, 4]);
    });
  }

  it('downloads a snapshot while it writes its own one with the same id', async () => {
    const files = new FakeFiles();
    const log = await open(files);
    const contents = { id: SNAPSHOT, lastTimestampMs: 0, kraftVersion: 0, voters: undefined, records: [] };

    await Promise.all([download(log, await snapshotBytes()), writeSnapshot(files, log.log.directory, contents, 0)]);

    expect(extentOf(await open(files.kill()))).to.deep.equal([3, 3, 4]);
  });

  it('keeps its records, and can be opened again, if the downloaded snapshot is damaged', async () => {
    const files = new FakeFiles();
    const log = await open(files);
    log.appendAsFollower(noOp(0, 1), 1);
    await log.sync();
    const why = await download(log, (await snapshotBytes()).subarray(0, -1)).catch((error: Error) => error.message);
    expect(why).to.include('is damaged: its end is missing');
    expect(extentOf(await open(files.kill()))).to.deep.equal([0, 1, 1]);
  });
});
