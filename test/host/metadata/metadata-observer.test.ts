/**
 * A running broker that follows the metadata log of a controller: when it loads a snapshot, and how it finds out that it is up to
 * date.
 */
import { expect } from 'chai';
import { METADATA_TOPIC_ID } from '../../../src/log/directories/metadata-topic.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { FetchRequest, FetchResponseDraft } from '../../../src/wire/generated/fetch.ts';
import { AnsweringRelay } from '../../support/answering-relay.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { CONTROLLER_ID, SmallCluster } from '../../support/small-cluster.ts';

const FETCH_VERSION = 18;

const endOf = (answer: FetchResponseDraft): bigint => BigInt(answer.responses?.[0]?.partitions?.[0]?.snapshotId?.endOffset ?? 0);

const topicOf = (name: string) => {
  const configs = [{ name: 'cleanup.policy', value: 'compact' }];
  return { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs };
};

describe('an observer of the metadata log', () => {
  it("loads a snapshot if the leader's log starts after the observer's log ends", async () => {
    const to = { host: '127.0.0.1', port: 0 };
    const asked: FetchRequest[] = [];
    /** While this is set, the broker's fetches receive this response instead of the controller's. */
    let instead: FetchResponseDraft | undefined;
    const relay = await AnsweringRelay.start({ fetch: (request) => (asked.push(request), instead) }, to);
    const cluster = await SmallCluster.start(0, {
      'advertised.listeners': `CONTROLLER://${relay.address}`,
      'metadata.log.max.record.bytes.between.snapshots': '1',
    });
    to.port = address(cluster.controller.bootstrapServers).port;
    const { image, partitions } = (await cluster.join(1)).services;
    const create = (node: number, name: string) =>
      cluster.ask(node, 'createTopics', { topics: [topicOf(name)], timeoutMs: 5000 }, 7);
    await create(1, 'orders');
    const first = image.topicsByName.get('orders')?.id;

    // This error makes the broker wait, because the leader seems to be behind.
    const nothing = { partitionIndex: 0, errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH, highWatermark: -1n, records: null };
    instead = { responses: [{ topicId: METADATA_TOPIC_ID, partitions: [nothing] }] };
    const before = asked.length;
    await cluster.until(() => asked.length > before);
    await cluster.ask(CONTROLLER_ID, 'deleteTopics', { topics: [{ name: 'orders' }], timeoutMs: 5000 }, 6);
    await create(CONTROLLER_ID, 'orders');
    await create(CONTROLLER_ID, 'returns');
    expect(image.topicsByName.get('orders')?.id).to.equal(first);

    // Waits until the controller's snapshot includes all changes. Then `instead` is the response to a follower whose log ends too
    // early.
    const fromStart = structuredClone(asked.at(-1));
    if (fromStart === undefined) throw new Error('the broker has fetched nothing');
    Object.assign(fromStart.topics[0]?.partitions[0] ?? {}, { fetchOffset: 0n, lastFetchedEpoch: 0 });
    const client = new PlainClient(to);
    const { offset } = cluster.controller.services.image;
    for (let endOffset = 0n; endOffset <= offset; endOffset = endOf(instead))
      instead = await client.call('fetch', fromStart, FETCH_VERSION, 'test');
    client.close();
    await cluster.until(() => image.topicsByName.has('returns'));
    instead = undefined;
    expect(partitions.find('returns', 0)?.isLeader).to.equal(true);

    const second = image.topicsByName.get('orders')?.id;
    expect(second).to.not.equal(first);
    await cluster.until(() => partitions.find('orders', 0)?.topicId === second);
    expect(partitions.find('orders', 0)?.log.config.cleanupPolicy).to.deep.equal(['compact']);
    await create(CONTROLLER_ID, 'after');
    await cluster.until(() => image.topicsByName.has('after'));
    await cluster.stop();
    await relay.stop();
  });

  it('skips the brokers and leaders that are outdated when it fetches them', async () => {
    const to = { host: '127.0.0.1', port: 0 };
    let isCutOff = false;
    let refusedFetches = 0;
    const nothing = { partitionIndex: 0, errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH, highWatermark: -1n, records: null };
    const fetch = (): FetchResponseDraft | undefined => {
      if (!isCutOff) return undefined;

      refusedFetches++;
      return { responses: [{ topicId: METADATA_TOPIC_ID, partitions: [nothing] }] };
    };
    const relay = await AnsweringRelay.start({ fetch }, to);
    const cluster = await SmallCluster.start(0, { 'advertised.listeners': `CONTROLLER://${relay.address}` });
    to.port = address(cluster.controller.bootstrapServers).port;
    const { controller, image, partitions } = (await cluster.join(1)).services;
    await cluster.ask(1, 'createTopics', { topics: [topicOf('orders')], timeoutMs: 5000 }, 7);
    await controller.upToDate?.();

    const wanted = { partition: 0, currentLeaderEpoch: 0, fetchOffset: 0n, partitionMaxBytes: 1000 };
    const topics = [{ topicId: image.topicsByName.get('orders')?.id ?? '', partitions: [wanted] }];
    const waitingFetch = cluster.ask(1, 'fetch', { maxWaitMs: 60_000, minBytes: 1, topics }, FETCH_VERSION);

    isCutOff = true;
    await cluster.until(() => refusedFetches > 0);
    const active = cluster.controller.services;
    await active.controller.submit('fenceBroker', { brokerId: 1 });
    await cluster.until(() => active.image.brokers.get(1)?.fenced === false);

    const published: object[] = [];
    controller.onChange(() => {
      const leader = image.topicsByName.get('orders')?.partitions.get(0)?.leader;
      published.push({ fenced: image.brokers.get(1)?.fenced, leader });
    });
    isCutOff = false;
    await controller.upToDate?.();
    const leaderEpoch = partitions.find('orders', 0)?.leaderEpoch;
    const { responses } = await waitingFetch;
    const beforeStop = [...published];
    await cluster.stop();
    await relay.stop();

    expect(beforeStop).to.deep.equal([{ fenced: false, leader: 1 }]);
    expect(leaderEpoch).to.equal(2);
    expect(responses[0]?.partitions[0]?.currentLeader).to.include({ leaderId: 1, leaderEpoch: 2 });
  });

  it('is up to date only once it has applied all committed records', async () => {
    const to = { host: '127.0.0.1', port: 0 };
    let isBehind = false;
    let isAsked = false;
    const nothing = { partitionIndex: 0, errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH, highWatermark: -1n, records: null };
    /** Blocks only the fetches that follow the log. */
    const fetch = ({ maxWaitMs }: FetchRequest): FetchResponseDraft | undefined => {
      isAsked ||= maxWaitMs === 0;
      return isBehind && maxWaitMs > 0 ? { responses: [{ topicId: METADATA_TOPIC_ID, partitions: [nothing] }] } : undefined;
    };
    const relay = await AnsweringRelay.start({ fetch }, to);
    const cluster = await SmallCluster.start(0, { 'advertised.listeners': `CONTROLLER://${relay.address}` });
    to.port = address(cluster.controller.bootstrapServers).port;
    const { controller, image } = (await cluster.join(1)).services;
    isBehind = true;
    await cluster.ask(CONTROLLER_ID, 'createTopics', { topics: [topicOf('orders')], timeoutMs: 5000 }, 7);
    const before = image.topicsByName.has('orders');
    const after = controller.upToDate?.().then(() => image.topicsByName.has('orders'));
    await cluster.until(() => isAsked);
    isBehind = false;
    expect([before, await after]).to.deep.equal([false, true]);
    await cluster.stop();
    await relay.stop();
  });
});
