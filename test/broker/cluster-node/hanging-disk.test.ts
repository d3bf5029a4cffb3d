/** Three combined nodes, of which one has a disk whose syncs do not return. */
import { expect } from 'chai';
import type { RemoteController } from '../../../src/host/metadata/remote-controller.ts';
import { QuorumNetwork } from '../../../src/host/quorum/quorum-network.ts';
import type { ReplicaKey } from '../../../src/machine/quorum/messages.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import type { OpenFile, OpenMode } from '../../../src/world/files.ts';
import { NodeUnsyncedFiles } from '../../../src/world/node/node-unsynced-files.ts';
import { COMBINED, found, type Variables, VotingCluster } from '../../support/voting-cluster.ts';

class HangingFiles extends NodeUnsyncedFiles {
  /** The syncs of these paths hang. */
  hangs: RegExp | undefined;
  readonly hanging: (() => void)[] = [];

  release(): void {
    this.hangs = undefined;
    for (const end of this.hanging.splice(0)) end();
  }

  async synced(path: string): Promise<void> {
    if (this.hangs?.test(path) === true) await new Promise<void>((resolve) => void this.hanging.push(resolve));
  }

  override open(path: string, mode: OpenMode): OpenFile {
    return Object.assign(super.open(path, mode), { sync: () => this.synced(path) });
  }

  override async replaceFile(path: string, content: Buffer | string): Promise<void> {
    await this.synced(path);
    return super.replaceFile(path, content);
  }
}

describe('A node whose disk hangs', () => {
  let cluster: VotingCluster;
  let disks: HangingFiles[];
  afterEach(() => {
    for (const disk of disks) disk.release();
    return cluster.end();
  });

  const diskOf = (id: number): HangingFiles => disks[id - 1] ?? expect.fail(`no node ${id}`);
  const servicesOf = (id: number) => cluster.running.get(id)?.services ?? expect.fail(`node ${id} does not run`);

  async function start(variables: Variables): Promise<void> {
    disks = [1, 2, 3].map(() => new HangingFiles());
    cluster = await VotingCluster.of({
      roles: COMBINED,
      variables: () => ({ ...cluster.staticVoters(), ...variables }),
      files: diskOf,
    });
    await cluster.start(1, 2, 3);
  }

  async function create(id: number, name: string): Promise<void> {
    const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const answer = await cluster.ask('broker', id, 'createTopics', { topics, timeoutMs: 30_000 }, 7);
    // The next leader may have committed the first attempt.
    expect(answer.topics[0]?.errorCode).to.be.oneOf([ErrorCode.NONE, ErrorCode.TOPIC_ALREADY_EXISTS]);
  }

  it('gives up the leadership of the quorum, and catches up when the sync returns', async () => {
    await start({ KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '600' });
    const sick = await cluster.leader();
    const healthy = (sick % 3) + 1;
    diskOf(sick).hangs = /./;
    await create(healthy, 'orders');
    expect(await cluster.leader()).not.to.equal(sick);
    const producer = { transactionalId: null, transactionTimeoutMs: 1000, producerId: -1, producerEpoch: -1 };
    await found(async () => (await cluster.ask('broker', healthy, 'initProducerId', producer, 4)).errorCode === ErrorCode.NONE);
    const warning = new RegExp(`^${sick}: a sync in .*__cluster_metadata-0 has not returned for 900 ms`);
    await found(() => cluster.warnings.some((line) => warning.test(line)));

    diskOf(sick).release();
    await found(() => servicesOf(sick).image.topicsByName.has('orders'));
    await create(sick, 'payments');
  });

  it('has its broker fenced while it gets no metadata, and unfenced afterwards', async () => {
    await start({ KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '600' });
    const healthy = await cluster.leader();
    const sick = (healthy % 3) + 1;
    const isFenced = (): boolean | undefined => servicesOf(healthy).image.brokers.get(sick)?.fenced;
    diskOf(sick).hangs = /./;
    await create(healthy, 'orders');
    await found(() => isFenced() === true);
    diskOf(sick).release();
    await found(() => isFenced() === false && servicesOf(sick).image.topicsByName.has('orders'));
  });

  it('goes on as controller and broker while only the sync of a snapshot hangs', async () => {
    await start({ KAFKA_METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS: '1' });
    const sick = await cluster.leader();
    const { quorum } = (servicesOf(sick).controller as RemoteController).metadata;
    const disk = diskOf(sick);
    disk.hangs = /\.checkpoint\.part$/;
    for (let count = 0; disk.hanging.length === 0; count++) await create(sick, `topic-${count}`);
    const { snapshot } = quorum.log;
    await create(sick, 'orders');
    await create(sick, 'payments');
    expect([disk.hanging.length, quorum.log.snapshot]).to.deep.equal([1, snapshot]);
    disk.release();
    await found(() => quorum.log.snapshot !== snapshot);
  });

  it('keeps a bounded number of replies while quorum-state hangs', async () => {
    await start({});
    const sick = ((await cluster.leader()) % 3) + 1;
    const { quorum } = (servicesOf(sick).controller as RemoteController).metadata;
    diskOf(sick).hangs = /quorum-state/;
    const [voter, candidate] = [sick, (sick % 3) + 1].map((id) => ({ id, directoryId: ZERO_UUID })) as [ReplicaKey, ReplicaKey];
    const logEnd = { epoch: 0, endOffset: 0 };
    const request = { kind: 'vote', epoch: quorum.state.epoch + 1, voter, candidate, logEnd, isPreVote: false } as const;
    const replies = Array.from({ length: 1100 }, () => QuorumNetwork.getOrCreate(quorum).handleRequest(request));
    expect(quorum.state.messagesAwaitingStateSync.length).to.be.below(1010);
    expect((await replies.at(-1))?.errorCode).to.equal(ErrorCode.BROKER_NOT_AVAILABLE);
    diskOf(sick).release();
    expect((await replies[0])?.errorCode).to.equal(ErrorCode.NONE);
  });
});
