/** The only member of a group with one topic. A test decides each of its steps. */
import { alterConfigs } from '../../src/admin/configs.ts';
import type { Broker } from '../../src/library/broker.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { address, PlainClient } from './plain-client.ts';

const CLIENT_ID = 'sink';
const ACCEPT = 1;
const SHARE_FETCH_LIMITS = { maxWaitMs: 0, minBytes: 1, maxBytes: 1e6, maxRecords: 500, batchSize: 500, forgottenTopicsData: [] };

export class ScriptedMember {
  readonly #broker: Broker;
  readonly #plain: PlainClient;
  readonly #ids: { readonly groupId: string; readonly memberId: string };
  readonly #topic: string;
  readonly #isShare: boolean;
  #assignment = { topicId: '', partitions: [] as readonly number[] };
  #memberEpoch = 0;
  #sessionEpoch = 0;

  constructor(broker: Broker, groupId: string, topic: string, type: 'consumer' | 'share') {
    this.#broker = broker;
    this.#plain = new PlainClient(address(broker.bootstrapServers));
    this.#ids = { groupId, memberId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
    this.#topic = topic;
    this.#isShare = type === 'share';
  }

  async join(): Promise<void> {
    const { groupId } = this.#ids;
    if (this.#isShare) {
      const added = [['share.auto.offset.reset', 'earliest'] as const];
      await alterConfigs({ type: ConfigResourceType.GROUP, name: groupId }, { added }, (await this.#broker.laboratory).kafka);
    }
    await this.#plain.call('findCoordinator', { key: groupId, keyType: 0 }, 3, CLIENT_ID);

    const request = { ...this.#ids, memberEpoch: 0, subscribedTopicNames: [this.#topic] };
    await this.#broker.waitFor(async () => {
      const { memberEpoch, assignment } = await (this.#isShare
        ? this.#plain.call('shareGroupHeartbeat', request, 1, CLIENT_ID)
        : this.#plain.call('consumerGroupHeartbeat', { ...request, rebalanceTimeoutMs: 3e6, topicPartitions: [] }, 1, CLIENT_ID));
      this.#memberEpoch = memberEpoch;
      this.#assignment = assignment?.topicPartitions[0] ?? this.#assignment;
      return this.#assignment.partitions.length > 0;
    });
  }

  async leave(): Promise<void> {
    const api = this.#isShare ? 'shareGroupHeartbeat' : 'consumerGroupHeartbeat';
    await this.#plain.call(api, { ...this.#ids, memberEpoch: -1 }, 1, CLIENT_ID);
    this.#plain.close();
  }

  /** Commits in one request. The keys are partitions. */
  async commit(offsets: Readonly<Record<number, number>>): Promise<void> {
    const partitions = Object.entries(offsets).map(([partition, committedOffset]) => ({
      partitionIndex: Number(partition),
      committedOffset,
      committedMetadata: '',
    }));
    const request = { ...this.#ids, generationIdOrMemberEpoch: this.#memberEpoch, topics: [{ name: this.#topic, partitions }] };
    const { topics } = await this.#plain.call('offsetCommit', request, 9, CLIENT_ID);
    if (topics[0]?.partitions.some(({ errorCode }) => errorCode !== 0)) throw new Error('the commit was refused');
  }

  /** The keys are partitions. */
  async fetch(offsets: Readonly<Record<number, number>>): Promise<void> {
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
      partition: Number(partition),
      fetchOffset,
      partitionMaxBytes: 1000,
    }));
    await this.#plain.call('fetch', { maxWaitMs: 0, minBytes: 1, topics: [{ topic: this.#topic, partitions }] }, 12, CLIENT_ID);
  }

  /** Fetches as a share consumer until it holds this number of further records. */
  async acquire(recordCount: number): Promise<void> {
    const { topicId, partitions } = this.#assignment;
    const topics = [
      { topicId, partitions: partitions.map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] })) },
    ];

    let acquiredCount = 0;
    await this.#broker.waitFor(async () => {
      const request = { ...this.#ids, ...SHARE_FETCH_LIMITS, shareSessionEpoch: this.#sessionEpoch++, topics };
      const { responses } = await this.#plain.call('shareFetch', request, 1, CLIENT_ID);
      const ranges = responses.flatMap((topic) => topic.partitions).flatMap(({ acquiredRecords }) => acquiredRecords);
      for (const { firstOffset, lastOffset } of ranges) acquiredCount += Number(lastOffset - firstOffset) + 1;
      return acquiredCount >= recordCount;
    });
  }

  async accept(partitionIndex: number, firstOffset: number, lastOffset: number): Promise<void> {
    const acknowledgementBatches = [{ firstOffset, lastOffset, acknowledgeTypes: [ACCEPT] }];
    const topics = [{ topicId: this.#assignment.topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }];
    const request = { ...this.#ids, shareSessionEpoch: this.#sessionEpoch++, topics };
    const { responses } = await this.#plain.call('shareAcknowledge', request, 1, CLIENT_ID);
    if (responses[0]?.partitions[0]?.errorCode !== 0) throw new Error('the acknowledgement was refused');
  }
}
