/** The metadata log of the only voter: formatting, restarts, and errors if this node must not lead the log. */
import { expect } from 'chai';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeControlBatch, encodeMetadataBatch } from '../../../src/host/metadata/metadata-batch.ts';
import { MetadataLog, type MetadataLogOptions } from '../../../src/host/metadata/metadata-log.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { MetadataChange } from '../../../src/machine/metadata/metadata-change.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../../src/wire/metadata-record.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { NodeRandom } from '../../../src/world/node/node-random.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { BrokerProperties } from '../../machine/metadata/cluster.ts';
import { writeUnknownMetadata } from '../../support/unknown-metadata.ts';

const files = new NodeFiles();
const random = new NodeRandom();
const topic = (name: string, partitions = 1) => ({
  name,
  numPartitions: partitions,
  replicationFactor: 1,
  assignments: [],
  configs: [],
});
const creation = (...names: string[]) => ({ timeoutMs: 0, validateOnly: false, topics: names.map((name) => topic(name)) });

describe('the metadata log', () => {
  let path = '';
  let clock: VirtualClock;
  beforeEach(() => {
    clock = new VirtualClock();
    path = mkdtempSync(join(tmpdir(), 'blumfeld-metadata-'));
  });
  afterEach(() => rmSync(path, { recursive: true, force: true }));

  async function open(
    nodeId = 1,
    more: Partial<MetadataLogOptions> = {},
  ): Promise<{ log: MetadataLog; directory: LogDirectory; stop(clean?: boolean): Promise<void> }> {
    const identity = { clusterId: 'AAAAAAAAAAAAAAAAAAAABQ', nodeId, directoryId: 'BBBBBBBBBBBBBBBBBBBBBQ' };
    const directory = await LogDirectory.open({ files, clock, random, path, identity });
    const drop = (): Promise<void> => directory.stop({ clean: false, brokerEpoch: -1 });
    try {
      const log = await MetadataLog.open({
        files,
        clock,
        random,
        directory,
        getLogDirIds: () => [directory.directoryId],
        nodeId,
        previousBrokerEpoch: directory.previousBrokerEpoch,
        controllerEndpoint: { name: 'CONTROLLER', host: 'localhost', port: 9093 },
        endpoints: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
        rack: null,
        brokerConfigs: new BrokerProperties(),
        ...more,
      });
      await log.submit('unfenceBroker', { brokerId: nodeId });
      const stop = async (clean = true): Promise<void> => {
        if (clean) await log.stop();
        await directory.stop({ clean, brokerEpoch: log.brokerEpoch });
      };
      return { log, directory, stop };
    } catch (error) {
      await drop();
      throw error;
    }
  }

  it('starts with a dynamic quorum of one voter and the supported features', async () => {
    const { log, stop } = await open();
    expect(Object.fromEntries(log.image.features)).to.deep.equal({
      'metadata.version': 33,
      'transaction.version': 2,
      'eligible.leader.replicas.version': 1,
      'share.version': 2,
      'streams.version': 1,
      'group.version': 1,
    });
    expect(log.image.configsOf(4, '').get('min.insync.replicas')).to.equal('1');
    expect([log.kraftVersion, log.leaderEpoch]).to.deep.equal([1, 1]);
    expect(log.image.brokers.get(1)).to.deep.include({ fenced: false, epoch: log.brokerEpoch });
    await stop();
    expect(readFileSync(join(path, '__cluster_metadata-0/quorum-state'), 'utf8')).to.equal(
      '{"leaderId":1,"leaderEpoch":1,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}',
    );
  });

  it('restores all metadata after a clean shutdown, with the next leader epoch', async () => {
    const first = await open();
    await first.log.submit('createTopics', creation('a', 'b'));
    const ids = [...first.log.image.topicsById.keys()];
    await first.stop();
    const second = await open();
    expect([...second.log.image.topicsById.keys()]).to.deep.equal(ids);
    expect(second.log.leaderEpoch).to.equal(2);
    expect(second.log.image.partition('a', 0)).to.deep.include({ leader: 1, leaderEpoch: 2, recovering: false });
    await second.stop();
  });

  it('restores all metadata after an unclean shutdown, and marks partitions as recovering', async () => {
    const first = await open();
    await first.log.submit('createTopics', creation('a'));
    await first.stop(false);
    const second = await open();
    expect(second.log.image.partition('a', 0)).to.deep.include({ leader: 1, isr: [1], recovering: true });
    await second.stop();
  });

  it('calls listeners before it replies, and only once for operations that are committed together', async () => {
    const { log, stop } = await open();
    const notified: MetadataChange[][] = [];
    const order: string[] = [];
    log.onChange(async (changes) => {
      await Promise.resolve();
      notified.push([...changes]);
      order.push('notified');
    });
    const replies = ['a', 'b', 'c'].map((name) => log.submit('createTopics', creation(name)).then(() => order.push('replied')));
    expect(log.image.topicsByName.size).to.equal(0);
    await Promise.all(replies);
    expect(order).to.deep.equal(['notified', 'replied', 'replied', 'replied']);
    expect(notified.map((changes) => changes.map(({ kind }) => kind))).to.deep.equal([
      ['topicCreated', 'topicCreated', 'topicCreated'],
    ]);
    await stop();
  });

  it('shows partitions only once they are prepared, and a recreated topic only after the old one is deleted', async () => {
    const { log, stop } = await open();
    const seen: string[] = [];
    const has = (): string => `${log.image.topicsByName.size} there`;
    log.beforeChange(async (changes, ahead) => {
      await new Promise((resolve) => setImmediate(resolve));
      for (const { kind } of changes) seen.push(`prepares ${kind}, ${has()}, ${ahead.topicsByName.size} ahead`);
    });
    log.onChange((changes) => void seen.push(...changes.map(({ kind }) => `${kind}, ${has()}`)));
    const deletion = { topics: [{ name: 'a', topicId: ZERO_UUID }], topicNames: [], timeoutMs: 1000 };
    await Promise.all([
      log.submit('createTopics', creation('a')),
      log.submit('deleteTopics', deletion),
      log.submit('createTopics', creation('a')),
    ]);
    expect(seen).to.deep.equal([
      'prepares topicCreated, 0 there, 1 ahead',
      'topicCreated, 1 there',
      'prepares topicDeleted, 1 there, 1 ahead',
      'topicDeleted, 0 there',
      'prepares topicCreated, 0 there, 1 ahead',
      'topicCreated, 1 there',
    ]);
    await stop();
  });

  describe('with a large operation', () => {
    const large = (partitions: number) => ({ ...creation(), topics: [topic('large', partitions)] });
    const sizeIn = (log: MetadataLog): number | undefined => log.image.topicsByName.get('large')?.partitions.size;
    const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
    beforeEach(() => Object.assign(clock, { maxItemsPerSlice: 10 }));

    it('decides, encodes and applies it in slices, and shows all of it at once', async () => {
      const { log, stop } = await open();
      const before = log.log.logEndOffset;
      const created = log.submit('createTopics', large(500));
      const sizes = new Set<number | undefined>();
      let turnsBeforeAppend = 0;
      while (sizeIn(log) === undefined) {
        if (log.log.logEndOffset === before) turnsBeforeAppend++;
        await turn();
        sizes.add(sizeIn(log));
      }
      await created;
      // Each partition is placed, becomes a record, and is encoded.
      expect(turnsBeforeAppend).to.be.at.least((3 * 500) / 10);
      expect([...sizes]).to.deep.equal([undefined, 500]);
      await stop();
    });

    it('decides later operations after it, in their order', async () => {
      const { log, stop } = await open();
      const first = log.submit('createTopics', large(300));
      await turn();
      const [[created], [refused], [deleted], [again]] = await Promise.all([
        first,
        log.submit('createTopics', large(1)),
        log.submit('deleteTopics', { topics: [], topicNames: ['large'], timeoutMs: 0 }),
        log.submit('createTopics', large(200)),
      ]);
      expect(refused?.errorCode).to.equal(ErrorCode.TOPIC_ALREADY_EXISTS);
      expect(deleted).to.include({ errorCode: ErrorCode.NONE, topicId: created?.topicId });
      expect([log.image.topicsByName.get('large')?.id, sizeIn(log)]).to.deep.equal([again?.topicId, 200]);
      await stop();
    });

    it('goes on after a waiting operation has thrown', async () => {
      const { log, stop } = await open();
      const outcomes = await Promise.allSettled([
        log.submit('createTopics', large(100)),
        log.submitInternalChange(() => expect.fail('a broken invariant')),
        log.submit('createTopics', creation('a')),
      ]);
      expect(outcomes.map(({ status }) => status)).to.deep.equal(['fulfilled', 'rejected', 'fulfilled']);
      await stop();
    });

    it('finishes it before a clean shutdown', async () => {
      const first = await open();
      const created = first.log.submit('createTopics', large(300));
      await turn();
      await first.stop();
      expect((await created)[0]?.errorCode).to.equal(ErrorCode.NONE);
      const second = await open();
      expect(sizeIn(second.log)).to.equal(300);
      await second.stop();
    });

    it('fails it, and keeps none of it, if the log is closed in the middle', async () => {
      const first = await open();
      const outcome = Promise.allSettled([first.log.submit('createTopics', large(3000))]);
      await turn();
      await first.stop(false);
      expect((await outcome)[0].status).to.equal('rejected');
      const second = await open();
      expect(sizeIn(second.log)).to.equal(undefined);
      await second.stop();
    });
  });

  it('bases decisions on uncommitted records, and delays error replies until these records are committed', async () => {
    const { log, stop } = await open();
    const [first, second] = await Promise.all([
      log.submit('createTopics', creation('a')),
      log.submit('createTopics', creation('a')),
    ]);
    expect([first[0]?.errorCode, second[0]?.errorCode]).to.deep.equal([0, ErrorCode.TOPIC_ALREADY_EXISTS]);
    expect(log.image.topicsByName.has('a')).to.equal(true);
    await stop();
  });

  const quorum = (maxVersionLevel: number, validateOnly = false) => ({
    timeoutMs: 0,
    featureUpdates: [{ feature: 'kraft.version', maxVersionLevel, allowDowngrade: false, upgradeType: 1 }],
    validateOnly,
  });

  it('permanently upgrades a static quorum to a dynamic quorum', async () => {
    await (await open()).stop();
    rmSync(join(path, '__cluster_metadata-0'), { recursive: true });
    mkdirSync(join(path, '__cluster_metadata-0'));
    const voters = [{ voterId: 1 }];
    const leader = { kind: 'LeaderChange', value: { version: 0, leaderId: 1, voters, grantingVoters: voters } } as const;
    const batch = encodeControlBatch([leader], { baseOffset: 0, leaderEpoch: 1, nowMs: 0 });
    writeFileSync(join(path, '__cluster_metadata-0/00000000000000000000.log'), batch);
    const { log, stop } = await open();
    expect(log.kraftVersion).to.equal(0);
    expect((await log.submit('updateFeatures', quorum(1, true))).error).to.equal(ErrorCode.NONE);
    expect(log.kraftVersion).to.equal(0);
    const endOffset = log.log.logEndOffset;
    const replies = await Promise.all([log.submit('updateFeatures', quorum(1)), log.submit('updateFeatures', quorum(1))]);
    expect(replies.map(({ error }) => error)).to.deep.equal([ErrorCode.NONE, ErrorCode.NONE]);
    expect(log.kraftVersion).to.equal(1);
    // The records are KRaftVersion and Voters, and a NoOp for each request.
    expect(log.log.logEndOffset - endOffset).to.equal(4);
    expect(log.image.offset).to.equal(log.log.logEndOffset - 1);
    await stop();
    const again = await open();
    expect(again.log.kraftVersion).to.equal(1);
    await again.stop();
    expect(readFileSync(join(path, '__cluster_metadata-0/quorum-state'), 'utf8')).to.match(/"data_version":1/);
  });

  it('registers its directories and accepts directory assignments only once metadata.version supports them', async () => {
    await (await open()).stop();
    rmSync(join(path, '__cluster_metadata-0'), { recursive: true });
    mkdirSync(join(path, '__cluster_metadata-0'));
    const records: MetadataRecordDraft[] = [
      { kind: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 14 }, version: 0 },
    ];
    const { bytes } = encodeMetadataBatch(records, { baseOffset: 0, leaderEpoch: 1, nowMs: 0 });
    writeFileSync(join(path, '__cluster_metadata-0/00000000000000000000.log'), bytes);
    const { log, directory, stop } = await open();
    const before = log.image.brokers.get(1);
    expect(before?.logDirs).to.deep.equal([]);
    const topicId = (await log.submit('createTopics', creation('a')))[0]?.topicId ?? '';
    const assignment = { topicId, partitionIndex: 0, directoryId: directory.directoryId };
    const assign = () => log.submit('assignReplicasToDirs', { brokerId: 1, assignments: [assignment] });
    expect(await assign()).to.deep.equal([ErrorCode.UNSUPPORTED_VERSION]);
    const featureUpdates = [{ feature: 'metadata.version', maxVersionLevel: 33, allowDowngrade: false, upgradeType: 1 }];
    const { error } = await log.submit('updateFeatures', { timeoutMs: 0, featureUpdates, validateOnly: false });
    expect(error).to.equal(ErrorCode.NONE);
    expect(await assign()).to.deep.equal([ErrorCode.NONE]);
    expect(log.image.brokers.get(1)).to.deep.equal({ ...before, logDirs: [directory.directoryId] });
    expect(log.image.partition('a', 0)?.directories).to.deep.equal([directory.directoryId]);
    await stop();
  });

  it('rejects operations after it is stopped', async () => {
    const { log, stop } = await open();
    await stop();
    const refusal = await log.submit('createTopics', creation('a')).catch((error: unknown) => error);
    expect(refusal).to.be.instanceOf(Error);
  });

  async function refusal(nodeId = 1, more: Partial<MetadataLogOptions> = {}): Promise<string> {
    try {
      const { stop } = await open(nodeId, more);
      await stop();
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
    return 'it opened';
  }

  it('fails to open if the quorum has other voters', async () => {
    const { log, stop } = await open();
    const endOffset = log.log.logEndOffset;
    await stop(false);
    const voters = [1, 2].map((voterId) => ({
      voterId,
      voterDirectoryId: 'BBBBBBBBBBBBBBBBBBBBBQ',
      endpoints: [{ name: 'CONTROLLER', host: 'localhost', port: 9093 }],
      kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
    }));
    const place = { baseOffset: endOffset, leaderEpoch: 1, nowMs: 0 };
    const file = join(path, '__cluster_metadata-0/00000000000000000000.log');
    const batch = encodeControlBatch([{ kind: 'KRaftVoters', value: { version: 0, voters } }], place);
    writeFileSync(file, Buffer.concat([readFileSync(file), batch]));
    expect(await refusal()).to.match(/other voters 2: this node must not become the only controller/);
  });

  it('fails to open if metadata.version is unknown, and leaves no timer behind', async () => {
    await writeUnknownMetadata(path);
    expect(await refusal()).to.match(/has metadata\.version 99, and versions 7 to 33 are supported/);
    expect(clock.nextAt()).to.equal(undefined);
  });

  it('fails to open if the directory belongs to another node', async () => {
    const { stop } = await open();
    await stop();
    expect(await refusal(2)).to.match(/node/);
  });

  it('fails to open if segments are too small for a batch, and names the setting', async () => {
    const why =
      /^internal\.metadata\.log\.segment\.bytes is 100, and a batch of metadata takes \d+ bytes: remove that setting, or set it to 8388608$/;
    expect(await refusal(1, { segments: { segmentBytes: 100, segmentMs: 1e9 } })).to.match(why);
  });

  it('fails to open if the quorum-state file is invalid', async () => {
    const { stop } = await open();
    await stop();
    writeFileSync(join(path, '__cluster_metadata-0/quorum-state'), 'nonsense');
    expect(await refusal()).to.match(/is not a quorum state/);
  });
});
