/** Tests how fast a new replica catches up while replication is throttled, by the cluster's virtual clock. */
import assert from 'node:assert/strict';
import { Cluster } from '../../../src/library/cluster.ts';
import type { ApiName, ApiTypes } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

const RATE = 1_000_000;
const BATCH_BYTES = 100_000;
const BATCHES = 80;
const STEP_MS = 100;
const LEADER = 1;
const FOLLOWER = 2;

const batch = buildBatch({
  baseOffset: 0,
  partitionLeaderEpoch: -1,
  records: [{ key: null, value: Buffer.alloc(BATCH_BYTES), timestamp: 1 }],
});

describe('A replication throttle', function () {
  this.timeout(60_000);
  let cluster: Cluster;

  beforeEach(async () => {
    cluster = await Cluster.start({ brokers: 2, clock: 'virtual' });
    const assignments = [{ partitionIndex: 0, brokerIds: [LEADER] }];
    const topics = [{ name: 'orders', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    assert.equal((await ask(LEADER, 'createTopics', { topics, timeoutMs: 5000 }, 7)).topics[0]?.errorCode, ErrorCode.NONE);
  });
  afterEach(() => cluster.stop());

  const partition = () => cluster.brokers[0]?.services.image.topicsByName.get('orders')?.partitions.get(0);

  async function ask<N extends ApiName>(brokerId: number, name: N, request: ApiTypes[N]['requestDraft'], version: number) {
    const client = new PlainClient(address(cluster.brokers[brokerId - 1]?.bootstrapServers ?? ''));
    try {
      return await client.call(name, request, version, 'test');
    } finally {
      client.close();
    }
  }

  async function produce(batches: number): Promise<void> {
    for (let i = 0; i < batches; i++) {
      const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batch }] }];
      const answer = await ask(LEADER, 'produce', { transactionalId: null, acks: 1, timeoutMs: 5000, topicData }, 9);
      assert.equal(answer.responses[0]?.partitionResponses[0]?.errorCode, ErrorCode.NONE);
    }
  }

  async function throttle(side: 'leader' | 'follower', rate: number, replicas = '*'): Promise<void> {
    const brokerId = side === 'leader' ? LEADER : FOLLOWER;
    const resource = (resourceType: number, resourceName: string, name: string, value: string) => ({
      resourceType,
      resourceName,
      configs: [{ name: `${side}.replication.throttled.${name}`, configOperation: 0, value }],
    });
    const resources = [
      resource(ConfigResourceType.TOPIC, 'orders', 'replicas', replicas),
      resource(ConfigResourceType.BROKER, String(brokerId), 'rate', String(rate)),
    ];
    const { responses } = await ask(brokerId, 'incrementalAlterConfigs', { resources, validateOnly: false }, 1);
    assert.deepEqual(
      responses.map(({ errorCode }) => errorCode),
      [ErrorCode.NONE, ErrorCode.NONE],
    );
  }

  async function addReplica(): Promise<void> {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [LEADER, FOLLOWER] }] }];
    const answer = await ask(LEADER, 'alterPartitionReassignments', { topics, timeoutMs: 5000 }, 0);
    assert.equal(answer.responses[0]?.partitions[0]?.errorCode, ErrorCode.NONE);
  }

  /** Returns the time in milliseconds until the new replica is in sync; at most `patienceMs`. */
  async function caughtUpMs(patienceMs = 60_000): Promise<number> {
    const begunMs = cluster.time.monotonic();
    const passedMs = (): number => cluster.time.monotonic() - begunMs;
    while (partition()?.isr.length !== 2 && passedMs() < patienceMs) await cluster.time.advance(STEP_MS);
    return passedMs();
  }

  for (const side of ['leader', 'follower'] as const) {
    it(`of the ${side} limits an empty replica to the configured rate`, async () => {
      await produce(BATCHES);
      await throttle(side, RATE);
      await addReplica();
      const tookMs = await caughtUpMs();
      const expectedMs = (BATCHES * BATCH_BYTES * 1000) / RATE;
      assert.ok(Math.abs(tookMs - expectedMs) < 0.2 * expectedMs, `${tookMs} ms instead of ${expectedMs}`);
    });

    it(`of the ${side} stops limiting replicas as soon as it is removed`, async () => {
      await produce(BATCHES);
      await throttle(side, RATE / 100);
      await addReplica();
      assert.equal(await caughtUpMs(5000), 5000);
      await throttle(side, RATE * 1000);
      const tookMs = await caughtUpMs();
      assert.ok(tookMs <= 1000, `${tookMs} ms`);
    });

    it(`of the ${side} does not affect other replicas`, async () => {
      await produce(BATCHES);
      await throttle(side, RATE / 100, '0:9,1:1,1:2');
      await addReplica();
      const tookMs = await caughtUpMs();
      assert.ok(tookMs <= 1000, `${tookMs} ms`);
    });

    it(`of the ${side} does not slow down an in-sync replica`, async () => {
      await addReplica();
      await caughtUpMs();
      await throttle(side, RATE / 100);
      await produce(BATCHES);
      await cluster.time.advance(2000);
      assert.equal(partition()?.isr.length, 2);
      const replica = cluster.brokers[FOLLOWER - 1]?.services.partitions.find('orders', 0);
      assert.equal(replica?.log.logEndOffset, BATCHES);
    });
  }
});
