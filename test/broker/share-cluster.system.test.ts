/**
 * Share groups in a cluster. The records, the state of the group and the dead-letter queue have different leaders, which move.
 */
import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { client, eventually } from '../support/kafkajs.ts';
import { address, NoAnswer, PlainClient } from '../support/plain-client.ts';
import { randomOf, SEED } from '../support/property.ts';

const ACCEPT = 1;
const REJECT = 3;
const TOPIC = 'orders';
const GROUP = 'workers';
const QUEUE = 'dlq.orders';
const STATE = '__share_group_state';
const PARTITIONS = 3;
const BROKERS = 3;
const SETTINGS = {
  'num.partitions': '1',
  'offsets.topic.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'errors.deadletterqueue.auto.create.topics.enable': 'true',
  'group.share.min.record.lock.duration.ms': '1000',
  'group.share.record.lock.duration.ms': '1000',
};

async function ask<N extends ApiName>(broker: string, name: N, request: ApiTypes[N]['requestDraft'], version: number) {
  const asking = new PlainClient(address(broker));
  try {
    return await asking.call(name, request, version, 'test');
  } finally {
    asking.close();
  }
}

/** Starts a cluster with records, and a group that begins with the first record. */
async function startGroup(records: number, more: Readonly<Record<string, string>> = {}): Promise<Cluster> {
  const topics = { [TOPIC]: { partitions: PARTITIONS, replicas: BROKERS } };
  const cluster = await Cluster.start({ brokers: BROKERS, topics, settings: SETTINGS });
  const configs = Object.entries({ 'share.auto.offset.reset': 'earliest', ...more }).map(([name, value]) => {
    return { name, value, configOperation: 0 };
  });
  const resources = [{ resourceType: ConfigResourceType.GROUP, resourceName: GROUP, configs }];
  await cluster.controller.services.controller.submit('incrementalAlterConfigs', { validateOnly: false, resources });
  const producer = client(...cluster.bootstrapServers.split(',')).producer();
  await producer.connect();
  const messages = Array.from({ length: records }, (_unused, i) => ({ value: String(i), partition: i % PARTITIONS }));
  await producer.send({ topic: TOPIC, messages });
  await producer.disconnect();
  await join(cluster);
  return cluster;
}

/** Returns the coordinator as `host:port`. */
async function coordinatorIn({ bootstrapServers }: Cluster): Promise<string> {
  const [first = ''] = bootstrapServers.split(',');
  const { coordinators } = await eventually(
    () => ask(first, 'findCoordinator', { keyType: 0, coordinatorKeys: [GROUP] }, 4),
    (found) => found.coordinators[0]?.errorCode === ErrorCode.NONE,
  );
  return `${coordinators[0]?.host}:${coordinators[0]?.port}`;
}

/** Joins the group, since a group without members has no state and gets no records. */
async function join(cluster: Cluster): Promise<void> {
  const request = { groupId: GROUP, memberId: 'member-0', memberEpoch: 0, subscribedTopicNames: [TOPIC] };
  await eventually(
    async () => ask(await coordinatorIn(cluster), 'shareGroupHeartbeat', request, 1),
    ({ errorCode }) => errorCode === ErrorCode.NONE,
  );
}

/** Returns the number of records that are not acknowledged yet; NaN while the coordinator does not know it. */
async function lagOf(cluster: Cluster): Promise<number> {
  const topics = [{ topicName: TOPIC, partitions: Array.from({ length: PARTITIONS }, (_unused, index) => index) }];
  const request = { groups: [{ groupId: GROUP, topics }] };
  const { groups } = await ask(await coordinatorIn(cluster), 'describeShareGroupOffsets', request, 1);
  const lags = groups.flatMap((group) => group.topics.flatMap(({ partitions }) => partitions.map(({ lag }) => Number(lag))));
  return lags.length === PARTITIONS && lags.every((lag) => lag >= 0) ? lags.reduce((sum, lag) => sum + lag) : Number.NaN;
}

/** The records that the members have received, identified as `partition:offset`. */
class Records {
  /** Records for which an acknowledgement was sent. `done` contains the records whose acknowledgement succeeded. */
  readonly asked = new Set<string>();
  readonly done = new Set<string>();
  /** Records that were delivered again although their acknowledgement had succeeded. */
  readonly again: string[] = [];
}

/** A member that acknowledges all records of one partition in the same way, and follows the partition's leader. */
class Sharer {
  readonly #cluster: Cluster;
  readonly #records: Records;
  readonly #index: number;
  readonly #memberId: string;
  readonly #answer: number;
  #session: { readonly leader: number; readonly broker: PlainClient; epoch: number } | undefined;

  constructor(cluster: Cluster, records: Records, index: number, memberId: string, answer: number) {
    this.#cluster = cluster;
    this.#records = records;
    this.#index = index;
    this.#memberId = memberId;
    this.#answer = answer;
  }

  async shareSome(): Promise<void> {
    try {
      if (!(await this.#share())) this.close();
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      this.close();
    }
  }

  /** Fetches and acknowledges records. Returns false if the session has ended. */
  async #share(): Promise<boolean> {
    const { image } = this.#cluster.controller.services;
    const leader = image.partition(TOPIC, this.#index)?.leader ?? -1;
    if (this.#session?.leader !== leader) {
      this.close();
      const found = this.#cluster.brokers.find(({ id }) => id === leader);
      if (found === undefined) return false;
      this.#session = { leader, broker: new PlainClient(address(found.bootstrapServers)), epoch: 0 };
    }
    const session = this.#session;
    const ids = { groupId: GROUP, memberId: this.#memberId };
    const topicId = image.topicsByName.get(TOPIC)?.id ?? '';
    const topicsWith = (acknowledgementBatches: { firstOffset: bigint; lastOffset: bigint; acknowledgeTypes: number[] }[]) => [
      { topicId, partitions: [{ partitionIndex: this.#index, acknowledgementBatches }] },
    ];
    const limits = { maxWaitMs: 50, minBytes: 1, maxBytes: 1_000_000, maxRecords: 5, batchSize: 5, shareAcquireMode: 1 };
    const wanted = { ...ids, ...limits, shareSessionEpoch: session.epoch++, topics: topicsWith([]), forgottenTopicsData: [] };
    const fetched = await session.broker.call('shareFetch', wanted, 2, 'test');
    const acquired = fetched.responses.flatMap(({ partitions }) => partitions.flatMap(({ acquiredRecords }) => acquiredRecords));
    const names = acquired.flatMap(({ firstOffset, lastOffset }) =>
      Array.from({ length: Number(lastOffset - firstOffset) + 1 }, (_unused, i) => `${this.#index}:${Number(firstOffset) + i}`),
    );
    this.#records.again.push(...names.filter((name) => this.#records.done.has(name)));
    if (acquired.length === 0) return fetched.errorCode === ErrorCode.NONE;
    const batches = acquired.map(({ firstOffset, lastOffset }) => {
      return { firstOffset, lastOffset, acknowledgeTypes: [this.#answer] };
    });
    for (const name of names) this.#records.asked.add(name);
    const acknowledged = { ...ids, shareSessionEpoch: session.epoch++, topics: topicsWith(batches) };
    const { errorCode, responses } = await session.broker.call('shareAcknowledge', acknowledged, 2, 'test');
    const isDone = errorCode === ErrorCode.NONE && responses[0]?.partitions[0]?.errorCode === ErrorCode.NONE;
    if (isDone) for (const name of names) this.#records.done.add(name);
    return isDone;
  }

  close(): void {
    this.#session?.broker.close();
    this.#session = undefined;
  }
}

describe('A share group in a cluster', function () {
  this.timeout(60_000);

  it('copies all rejected records to its dead-letter queue, even if the leader of the queue moves', async () => {
    const count = 30;
    await using cluster = await startGroup(count, { 'errors.deadletterqueue.topic.name': QUEUE });
    const { image } = cluster.controller.services;
    const records = new Records();
    const members = Array.from({ length: PARTITIONS }, (_unused, index) => {
      return new Sharer(cluster, records, index, `member-${index}`, REJECT);
    });
    for (let turn = 0; records.done.size < count; turn++) {
      const moved = image.topicsByName.has(QUEUE) ? cluster.moveLeader(QUEUE, 0, (turn % BROKERS) + 1) : undefined;
      await Promise.all([moved, ...members.map((member) => member.shareSome())]);
    }
    for (const member of members) member.close();
    const queued = await eventually(
      async () =>
        new Set(
          (await cluster.messages(QUEUE)).map(({ headers }) => {
            return `${String(headers['__dlq.errors.partition'])}:${String(headers['__dlq.errors.offset'])}`;
          }),
        ),
      ({ size }) => size >= count,
    );
    expect(queued).to.deep.equal(records.done);
  });

  it('does not block other requests to the broker that leads its dead-letter queue', async () => {
    await using cluster = await startGroup(300, { 'errors.deadletterqueue.topic.name': QUEUE });
    const records = new Records();
    const member = new Sharer(cluster, records, 0, 'member-0', REJECT);
    for (let index = 0; index < PARTITIONS; index++) await cluster.moveLeader(TOPIC, index, index === 0 ? 1 : 2);
    await cluster.moveLeader('__consumer_offsets', 0, 1);
    for (const index of [1, 2]) {
      const read = new Records();
      const other = new Sharer(cluster, read, index, `member-${index}`, ACCEPT);
      while (read.done.size === 0) await other.shareSome();
      other.close();
    }
    while (!cluster.controller.services.image.topicsByName.has(QUEUE)) await member.shareSome();
    await cluster.moveLeader(QUEUE, 0, 2);
    const before = records.done.size;
    await eventually(
      async () => (await cluster.messages(QUEUE)).length,
      (count) => count === before,
    );
    const late = cluster.faults.on('Produce', { topic: QUEUE, clientId: '1' }).delay(3000).once();
    while (late.hits.length === 0) await member.shareSome();
    // Broker 1 coordinates the group, and asks broker 2 for the end offsets of its partitions.
    expect(await lagOf(cluster)).to.be.greaterThan(0);
    expect(cluster.brokers[1]?.services.partitions.find(QUEUE, 0)?.log.logEndOffset).to.equal(before);
    // This function waits for the delayed write.
    expect(await cluster.messages(QUEUE)).to.have.length.above(before);
    member.close();
  });

  it('loses no records, and delivers none again after its acknowledgement, while all leaders move', async () => {
    const count = 90;
    await using cluster = await startGroup(count);
    const random = randomOf(SEED);
    const below = (bound: number): number => Math.floor(random() * bound);
    const records = new Records();
    const members = Array.from({ length: 2 * PARTITIONS }, (_unused, at) => {
      return new Sharer(cluster, records, at % PARTITIONS, `member-${at}`, ACCEPT);
    });
    let isOver = false;
    const sharing = members.map(async (member) => {
      while (!isOver) await member.shareSome();
      member.close();
    });
    await eventually(() => Promise.resolve(records.done.size), Boolean);
    for (let moves = 0; moves < 20; moves++) {
      if (below(2) === 0) await cluster.moveLeader(STATE, 0, 1 + below(BROKERS));
      else await cluster.moveLeader(TOPIC, below(PARTITIONS), 1 + below(BROKERS));
    }
    await eventually(
      () => lagOf(cluster),
      (lag) => lag === 0,
    );
    isOver = true;
    await Promise.all(sharing);
    expect(records.again, `SEED=${SEED}`).to.deep.equal([]);
    expect(records.asked.size, `SEED=${SEED}`).to.equal(count);
  });
});
