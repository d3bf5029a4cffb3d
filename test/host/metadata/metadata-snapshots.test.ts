/**
 * Snapshots of the metadata log: when they are taken, what they contain, the deletion of old data, and startup from snapshots.
 */
import { mock } from 'node:test';
import { expect } from 'chai';
import { MetadataLog, type MetadataLogOptions } from '../../../src/host/metadata/metadata-log.ts';
import { readSnapshot, formatSnapshotName, listSnapshots } from '../../../src/host/metadata/metadata-snapshot.ts';
import { loadSnapshot, MetadataState } from '../../../src/host/metadata/metadata-state.ts';
import { decodeControlBatch, decodeMetadataBatch } from '../../../src/host/metadata/metadata-batch.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import { generateImageRecords } from '../../../src/machine/metadata/image-records.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { BrokerProperties } from '../../machine/metadata/cluster.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

const PATH = '/data';
const DIRECTORY = `${PATH}/__cluster_metadata-0`;
const HOUR_MS = 3_600_000;
const RULES = { maxBytesBetweenSnapshots: 1e9, maxIntervalMs: 0, retentionBytes: -1, retentionMs: -1 };

const topic = (name: string, numPartitions = 1) => ({ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] });
const creation = (...topics: ReturnType<typeof topic>[]) => ({ timeoutMs: 0, validateOnly: false, topics });

class Node {
  clock = new VirtualClock(1_700_000_000_000);
  files = new FakeFiles(() => this.clock.now());
  readonly random = new SeededRandom(1);
  log!: MetadataLog;
  directory!: LogDirectory;

  async start(o: Partial<MetadataLogOptions> = {}): Promise<MetadataLog> {
    const { files, clock, random } = this;
    const identity = { clusterId: 'AAAAAAAAAAAAAAAAAAAABQ', nodeId: 1, directoryId: 'BBBBBBBBBBBBBBBBBBBBBQ' };
    this.directory = await LogDirectory.open({ files, clock, random, path: PATH, identity });
    this.log = await MetadataLog.open({
      files,
      clock,
      random,
      directory: this.directory,
      getLogDirIds: () => [this.directory.directoryId],
      nodeId: 1,
      controllerEndpoint: { name: 'CONTROLLER', host: 'localhost', port: 9093 },
      endpoints: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
      rack: null,
      brokerConfigs: new BrokerProperties(),
      previousBrokerEpoch: this.directory.previousBrokerEpoch,
      ...o,
    });
    await this.log.submit('unfenceBroker', { brokerId: 1 });
    return this.log;
  }

  async stop(clean = true): Promise<void> {
    await this.log.stop();
    await this.directory.stop({ clean, brokerEpoch: this.log.brokerEpoch });
  }

  async create(...names: string[]): Promise<void> {
    for (const name of names) await this.log.submit('createTopics', creation(topic(name)));
  }

  names(): string[] {
    return this.files.list(DIRECTORY).map(({ name }) => name);
  }

  snapshots(): number[] {
    return listSnapshots(this.files, DIRECTORY).map(({ endOffset }) => endOffset);
  }

  pathOfNewest(): string {
    const newest = listSnapshots(this.files, DIRECTORY).at(-1);
    if (newest === undefined) throw new Error('no snapshot');
    return `${DIRECTORY}/${formatSnapshotName(newest)}`;
  }

  /** Advances the clock and waits for the jobs that become due. */
  async advance(ms: number): Promise<void> {
    await this.clock.advance(ms);
    for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve));
  }
}

describe('snapshots of the metadata log', () => {
  it('leave no timer behind if the disk fails during shutdown', async () => {
    const node = new Node();
    await node.start();
    node.files.failAfter(1, 'EIO');
    expect(await node.stop().catch((error: unknown) => error)).to.be.instanceOf(StorageFailure);
    await node.directory.stop({ clean: false, brokerEpoch: -1 });
    expect(node.clock.nextAt()).to.equal(undefined);
  });

  it('are taken after enough bytes, contain the image, and are loaded on the next startup', async () => {
    const node = new Node();
    const log = await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1500 } });
    expect(node.snapshots()).to.deep.equal([]);
    await node.create('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h');
    await node.advance(0);
    const [endOffset] = node.snapshots();
    expect(endOffset).to.be.greaterThan(0).and.at.most(log.log.logEndOffset);
    await node.create('z');
    const image = [...generateImageRecords(log.image)].filter(({ kind }) => kind === 'TopicRecord');
    await node.stop();
    const again = await node.start({ snapshotRules: RULES });
    expect([...generateImageRecords(again.image)].filter(({ kind }) => kind === 'TopicRecord')).to.deep.equal(image);
    expect([again.kraftVersion, again.leaderEpoch]).to.deep.equal([1, 2]);
    await node.stop();
  });

  it('replace no records while the newest one is still being synced', async () => {
    const node = new Node();
    const { log } = await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1, retentionBytes: 1 } });
    await node.advance(0);
    const offered = node.snapshots().at(-1);
    let endSync = (): void => undefined;
    const synced = new Promise<void>((resolve) => (endSync = resolve));
    const held = mock.method(node.files, 'syncDirectory', () => synced);
    await node.create('a');
    await node.advance(0);
    await node.advance(60_000);
    expect(node.snapshots().at(-1)).to.equal(log.logEndOffset);
    expect(log.logStartOffset).to.be.at.most(offered ?? 0);
    held.mock.restore();
    endSync();
    await node.stop();
  });

  it('start with a header of version, voters and last timestamp, and end with a footer', async () => {
    const node = new Node();
    const log = await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1 } });
    await node.clock.advance(5000);
    await node.create('a');
    await node.advance(0);
    const [id] = listSnapshots(node.files, DIRECTORY).slice(-1);
    if (id === undefined) throw new Error('no snapshot');
    const batches = readSnapshot(node.files, DIRECTORY, id);
    expect(
      batches.map(({ isControl, baseOffset, partitionLeaderEpoch }) => [isControl, baseOffset, partitionLeaderEpoch]),
    ).to.deep.equal([
      [true, 0, 1],
      [false, 3, 1],
      [true, 3 + [...generateImageRecords(log.image)].length, 1],
    ]);
    const [header, data, footer] = batches;
    if (header === undefined || data === undefined || footer === undefined) throw new Error('a batch is missing');
    expect(decodeControlBatch(header).map(({ record }) => record.kind)).to.deep.equal([
      'SnapshotHeader',
      'KRaftVersion',
      'KRaftVoters',
    ]);
    expect(decodeControlBatch(header)[0]?.record.value).to.deep.include({ lastContainedLogTimestamp: 1_700_000_005_000n });
    expect(decodeControlBatch(footer).map(({ record }) => record.kind)).to.deep.equal(['SnapshotFooter']);
    expect(decodeMetadataBatch(data)[0]?.record.value).to.deep.include({ name: 'metadata.version' });
    await node.stop();
  });

  it('leave the image at the last offset of the log that they contain, as in Apache Kafka', async () => {
    const node = new Node();
    await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1 } });
    await node.create('a');
    await node.advance(0);
    await node.stop();
    const ids = listSnapshots(node.files, DIRECTORY);
    expect(ids).to.not.have.length(0);
    for (const id of ids) {
      const state = new MetadataState();
      loadSnapshot(state, readSnapshot(node.files, DIRECTORY, id), id);
      for (const { offset, epoch } of [state.latestImage, state.committedImage])
        expect({ endOffset: offset + 1, epoch }).to.deep.equal(id);
    }
  });

  it('are taken once an hour, unless nothing was appended', async () => {
    const node = new Node();
    await node.start({ snapshotRules: { ...RULES, maxIntervalMs: HOUR_MS } });
    await node.advance(HOUR_MS - 1000);
    expect(node.snapshots()).to.deep.equal([]);
    await node.advance(61_000);
    expect(node.snapshots().length).to.equal(1);
    await node.advance(5 * HOUR_MS);
    expect(node.snapshots().length).to.equal(1);
    await node.create('a');
    await node.advance(HOUR_MS);
    expect(node.snapshots().length).to.equal(2);
    await node.stop();
  });

  it('replace older records and snapshots that exceed metadata.max.retention.bytes', async () => {
    const node = new Node();
    const options = {
      snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1000, retentionBytes: 12_000 },
      segments: { segmentBytes: 5000, segmentMs: 7 * 24 * HOUR_MS },
    };
    const log = await node.start(options);
    for (let i = 0; i < 60; i++) await node.create(`topic-${i}`);
    await node.advance(0);
    const before = node.snapshots();
    expect(before.length).to.be.greaterThan(3);
    await node.advance(60_000);
    const after = node.snapshots();
    expect(after.at(-1)).to.equal(before.at(-1));
    expect(after.length).to.be.lessThan(before.length);
    expect(log.log.logStartOffset).to.equal(after[0]);
    expect(log.log.segmentList()[0]?.baseOffset)
      .to.be.greaterThan(0)
      .and.at.most(after[0] ?? 0);
    expect(node.names().filter((name) => name.endsWith('.checkpoint.deleted')).length).to.equal(before.length - after.length);
    await node.advance(60_001);
    expect(node.names().filter((name) => name.endsWith('.deleted'))).to.deep.equal([]);
    await node.stop();
    const again = await node.start(options);
    expect(again.image.topicsByName.size).to.equal(60);
    await node.stop();
  });

  it('expire after metadata.max.retention.ms, except for the newest one', async () => {
    const node = new Node();
    await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1, retentionMs: 10 * HOUR_MS } });
    await node.create('a');
    await node.advance(HOUR_MS);
    await node.create('b');
    await node.advance(HOUR_MS);
    expect(node.snapshots().length).to.equal(3);
    await node.advance(9 * HOUR_MS);
    expect(node.snapshots().length).to.equal(1);
    await node.advance(90 * HOUR_MS);
    expect(node.snapshots().length).to.equal(1);
    await node.stop();
  });

  for (const [what, left] of [
    ['half of the file', 0.5],
    ['the footer', 0.99],
    ['the whole content', 0],
  ] as const) {
    it(`are ignored if ${what} is missing, and an older snapshot or the log contains the same records`, async () => {
      const node = new Node();
      await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 500 } });
      await node.create('a', 'b', 'c', 'd');
      await node.advance(0);
      await node.stop();
      while (node.snapshots().length > 0) {
        const before = node.snapshots();
        const newest = node.pathOfNewest();
        const bytes = node.files.readFile(newest);
        node.files.writeFile(newest, bytes.subarray(0, left * bytes.length));
        const again = await node.start({ snapshotRules: RULES });
        expect([...again.image.topicsByName.keys()].toSorted()).to.deep.equal(['a', 'b', 'c', 'd']);
        await node.stop();
        expect(node.snapshots()).to.deep.equal(before.slice(0, -1));
      }
    });
  }

  it('prevent startup if the only snapshot is damaged or truncated, but are not deleted', async () => {
    const node = new Node();
    const segments = { segmentBytes: 1000, segmentMs: 7 * 24 * HOUR_MS };
    const log = await node.start({ snapshotRules: { ...RULES, maxBytesBetweenSnapshots: 1, retentionMs: HOUR_MS }, segments });
    await node.create('a', 'b', 'c', 'd', 'e', 'f');
    await node.advance(2 * HOUR_MS);
    expect(node.snapshots().length).to.equal(1);
    expect(log.log.segmentList()[0]?.baseOffset).to.be.greaterThan(0);
    await node.stop();
    const refusal = async (damaged: Buffer): Promise<string> => {
      const path = node.pathOfNewest();
      const bytes = node.files.readFile(path);
      node.files.writeFile(path, damaged);
      const error: unknown = await node.start().catch((reason: unknown) => reason);
      await node.directory.stop({ clean: false, brokerEpoch: -1 });
      expect(node.pathOfNewest()).to.equal(path);
      node.files.writeFile(path, bytes);
      return error instanceof Error ? error.message.replace(`${path} is damaged: `, '') : 'it started';
    };
    const bytes = node.files.readFile(node.pathOfNewest());
    const flipped = Buffer.from(bytes);
    flipped.writeUInt8(flipped.readUInt8(bytes.length - 1) ^ 1, bytes.length - 1);
    expect(await refusal(flipped)).to.match(/^there is no valid batch at position \d+; restore it/);
    expect(await refusal(bytes.subarray(0, -1))).to.match(/^its end is missing; restore it/);
    await node.start();
    await node.stop();
  });

  it('are continued only up to a gap that a power failure has left between two segments', async () => {
    const node = new Node();
    const segments = { segmentBytes: 1_000_000, segmentMs: HOUR_MS };
    await node.start({ segments, snapshotRules: RULES });
    await node.create('kept');
    const first = `${DIRECTORY}/00000000000000000000.log`;
    const synced = Buffer.from(node.files.readFile(first));
    await node.create('lost');
    await node.clock.advance(2 * HOUR_MS);
    await node.create('after-the-gap');
    await node.stop(false);
    node.files.writeFile(first, synced);
    const warnings: string[] = [];
    const log = await node.start({ segments, report: (_level, message) => warnings.push(message) });
    expect([...log.image.topicsByName.keys()]).to.deep.equal(['kept']);
    expect(warnings.join()).to.contain('lacks the offsets');
    await node.stop();
  });

  for (const [when, clean, count] of [['after a clean stop', true, 3] as const, ['before two others', false, 4] as const])
    it(`do not start if a segment is missing ${when}`, async () => {
      const node = new Node();
      const options = { segments: { segmentBytes: 1_000_000, segmentMs: HOUR_MS }, snapshotRules: RULES };
      await node.start(options);
      for (let index = 1; index < count; index++) {
        await node.clock.advance(2 * HOUR_MS);
        await node.create(`topic-${index}`);
      }
      await node.stop(clean);
      const segments = node.names().filter((name) => name.endsWith('.log'));
      expect(segments).to.have.length(count);
      node.files.remove(`${DIRECTORY}/${segments[1]}`);
      expect(await node.start(options).catch(String)).to.match(/lacks the offsets .* restore its segments/);
      expect(node.names()).to.include(segments.at(-1));
    });

  it('leave no files behind after an interruption', async () => {
    const node = new Node();
    await node.start();
    await node.stop();
    node.files.writeFile(`${DIRECTORY}/00000000000000000005-0000000001-123.checkpoint.part`, 'half');
    node.files.writeFile(`${DIRECTORY}/00000000000000000004-0000000001.checkpoint.deleted`, 'old');
    await node.start();
    expect(node.names().filter((name) => name.includes('.checkpoint'))).to.deep.equal([]);
    await node.stop();
  });
});

describe('a change with more records than fit in a batch', () => {
  it('is written as one metadata transaction, which is aborted after a crash', async () => {
    const node = new Node();
    const log = await node.start();
    for (const name of ['a', 'b']) await log.submit('createTopics', creation(topic(name, 9000)));
    const before = log.log.logEndOffset;
    await node.stop();
    const again = await node.start();
    const kinds: string[] = [];
    for await (const batch of again.log.readBatches(before)) {
      if (batch.isControl) continue;
      const entries = decodeMetadataBatch(batch);
      expect(entries.length).to.be.at.most(10_000);
      kinds.push(entries.map(({ record }) => record.kind).at(-1) ?? '');
    }
    expect(kinds.filter((kind) => kind.endsWith('TransactionRecord'))).to.deep.equal([
      'BeginTransactionRecord',
      'EndTransactionRecord',
      'BeginTransactionRecord',
      'EndTransactionRecord',
    ]);
    expect(again.image.partition('b', 8999)).to.deep.include({ leader: 1, leaderEpoch: 2 });
    await node.stop();
    // Truncates the log within the batches that the last shutdown wrote, as after a power failure.
    const file = node.files.open(`${DIRECTORY}/00000000000000000000.log`, 'write');
    file.truncate(file.size() - 100_000);
    file.close();
    const third = await node.start();
    expect(third.image.partition('b', 8999)).to.deep.include({ leader: 1 });
    await node.stop();
  }).timeout(60_000);
});
