/**
 * A partition must accept requests as soon as Metadata returns its leader. The test uses a client without retries, and a slow
 * disk, which makes a premature response more likely.
 */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const ROUNDS = 10;
const LATEST = -1;

/**
 * Waits for a few turns of the event loop. The simulated disk takes this long for each sync, and the broker can answer requests
 * in the meantime.
 */
async function aFewTurns(): Promise<void> {
  for (let i = 0; i < 20; i++) await new Promise((resolve) => setImmediate(resolve));
}

describe('a new topic', function () {
  this.timeout(60_000);
  let broker: Broker;
  let admin: PlainClient;
  let client: PlainClient;

  before(async () => {
    const files = new FakeFiles(Date.now, { pause: aFewTurns });
    broker = await Broker.start({ port: 0, dataDir: '/data', world: { files } });
    admin = new PlainClient(address(broker.bootstrapServers));
    client = new PlainClient(address(broker.bootstrapServers));
  });
  after(async () => {
    admin.close();
    client.close();
    await broker.stop();
  });

  const ask = <N extends ApiName>(
    name: N,
    version: number,
    draft: ApiTypes[N]['requestDraft'],
  ): Promise<ApiTypes[N]['response']> => client.call(name, draft, version, 'early');

  const create = (name: string, numPartitions = 2): Promise<unknown> => {
    const topic = { name, numPartitions, replicationFactor: 1, assignments: [], configs: [] };
    return admin.call('createTopics', { topics: [topic], timeoutMs: 10_000, validateOnly: false }, 7, 'admin');
  };

  /** Polls Metadata until `count` partitions of the topic have a leader. */
  async function named(name: string, count: number, allowAutoTopicCreation = false): Promise<void> {
    for (;;) {
      const { topics } = await ask('metadata', 12, { topics: [{ name }], allowAutoTopicCreation });
      if (topics[0]?.partitions.filter(({ leaderId }) => leaderId >= 0).length === count) return;
    }
  }

  async function describedWith(name: string, count: number): Promise<void> {
    for (;;) {
      const { topics } = await ask('describeTopicPartitions', 0, {
        topics: [{ name }],
        responsePartitionLimit: 100,
        cursor: null,
      });
      if (topics[0]?.partitions.filter(({ leaderId }) => leaderId >= 0).length === count) return;
    }
  }

  async function produced(name: string, index: number): Promise<number | undefined> {
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: Buffer.from('first'), timestamp: Date.now() }],
    });
    const topicData = [{ name, partitionData: [{ index, records }] }];
    const { responses } = await ask('produce', 9, { transactionalId: null, acks: -1, timeoutMs: 10_000, topicData });
    return responses[0]?.partitionResponses[0]?.errorCode;
  }

  async function fetched(topic: string, partition: number): Promise<number | undefined> {
    const partitions = [{ partition, fetchOffset: 0n, partitionMaxBytes: 1000 }];
    const { responses } = await ask('fetch', 12, { maxWaitMs: 0, minBytes: 0, topics: [{ topic, partitions }] });
    return responses[0]?.partitions[0]?.errorCode;
  }

  async function listed(name: string, partitionIndex: number): Promise<number | undefined> {
    const topics = [{ name, partitions: [{ partitionIndex, timestamp: BigInt(LATEST) }] }];
    return (await ask('listOffsets', 7, { replicaId: -1, topics })).topics[0]?.partitions[0]?.errorCode;
  }

  /** Returns the error codes of the first Fetch, ListOffsets and Produce requests for the partition. */
  const first = async (name: string, index: number): Promise<(number | undefined)[]> => [
    await fetched(name, index),
    await listed(name, index),
    await produced(name, index),
  ];

  const WELL = [ErrorCode.NONE, ErrorCode.NONE, ErrorCode.NONE];

  it('accepts requests as soon as Metadata or DescribeTopicPartitions returns its leader', async () => {
    for (let i = 0; i < ROUNDS; i++) {
      const created = create(`named-${i}`);
      await (i % 2 === 0 ? named(`named-${i}`, 2) : describedWith(`named-${i}`, 2));
      expect(await first(`named-${i}`, 1), `round ${i}`).to.deep.equal(WELL);
      await created;
    }
  });

  it('accepts requests immediately after its auto-creation', async () => {
    for (let i = 0; i < ROUNDS; i++) {
      await named(`asked-for-${i}`, 1, true);
      expect(await first(`asked-for-${i}`, 0), `round ${i}`).to.deep.equal(WELL);
    }
  });

  it('accepts requests for added partitions as soon as they have a leader', async () => {
    await create('growing', 1);
    for (let count = 2; count < ROUNDS; count++) {
      const grown = admin.call(
        'createPartitions',
        { topics: [{ name: 'growing', count, assignments: null }], timeoutMs: 10_000, validateOnly: false },
        3,
        'admin',
      );
      await named('growing', count);
      expect(await first('growing', count - 1), `partition ${count - 1}`).to.deep.equal(WELL);
      await grown;
    }
  });

  it('accepts requests immediately after it is deleted and recreated', async () => {
    await create('again');
    for (let i = 0; i < ROUNDS; i++) {
      expect(await produced('again', 0)).to.equal(ErrorCode.NONE);
      const { topics } = await ask('metadata', 12, { topics: [{ name: 'again' }] });
      const deleted = admin.call('deleteTopics', { topics: [{ name: 'again' }], timeoutMs: 10_000 }, 6, 'admin');
      const created = deleted.then(() => create('again'));
      for (;;) {
        const now = await ask('metadata', 12, { topics: [{ name: 'again' }] });
        const [topic] = now.topics;
        if (topic?.errorCode === ErrorCode.NONE && topic.topicId !== topics[0]?.topicId) break;
      }
      expect(await first('again', 0), `round ${i}`).to.deep.equal(WELL);
      await created;
    }
  });

  it('accepts requests as __consumer_offsets as soon as FindCoordinator returns the coordinator', async () => {
    await create('consumed');
    const clients = Array.from({ length: 5 }, () => new PlainClient(address(broker.bootstrapServers)));
    try {
      const codes = await Promise.all(
        clients.map(async (each, i) => {
          const groupId = `group-${i}`;
          const found = await each.call('findCoordinator', { keyType: 0, coordinatorKeys: [groupId] }, 4, 'early');
          expect(found.coordinators[0]?.errorCode).to.equal(ErrorCode.NONE);
          const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: null }];
          const committed = await each.call('offsetCommit', { groupId, topics: [{ name: 'consumed', partitions }] }, 8, 'early');
          return committed.topics[0]?.partitions[0]?.errorCode;
        }),
      );
      expect(codes).to.deep.equal(clients.map(() => ErrorCode.NONE));
    } finally {
      for (const each of clients) each.close();
    }
  });
});
