/** A broker stops while it calls another node, which does not respond. */
import assert from 'node:assert/strict';
import type { RemoteBrokerClient } from '../../src/host/coordinators.ts';
import type { Broker } from '../../src/library/broker.ts';
import { AcknowledgeType } from '../../src/partition/share/acknowledge.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../../src/wire/topic-name.ts';
import type { GivenClock } from '../../src/world/clock.ts';
import type { Connection, Network } from '../../src/world/network.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { NodeNetwork } from '../../src/world/node/node-network.ts';
import { address } from '../support/plain-client.ts';
import { batchOf, FakeConnection } from '../support/small-broker.ts';
import { SmallCluster } from '../support/small-cluster.ts';

class WatchedNetwork extends NodeNetwork {
  attemptCount = 0;
  /** Attempts to connect to this port never end. */
  silentPort: number | undefined;
  silentAttemptCount = 0;

  override connectTo(...args: Parameters<Network['connectTo']>): Promise<Connection> {
    this.attemptCount++;
    if (args[1] !== this.silentPort) return super.connectTo(...args);

    this.silentAttemptCount++;
    return new Promise(() => undefined);
  }
}

/** `pendingTimers` gets an error for each timer, whose stack shows who has set it. */
function createWatchedClock(pendingTimers: Set<Error>): GivenClock {
  const clock: GivenClock = new NodeClock();
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    endOfTurn: (run) => clock.endOfTurn(run),
    after: (delayMs, run) => {
      const origin = new Error(`a timer of ${delayMs} ms`);
      pendingTimers.add(origin);
      const timer = clock.after(delayMs, () => {
        pendingTimers.delete(origin);
        return run();
      });
      return {
        cancel: () => {
          pendingTimers.delete(origin);
          timer.cancel();
        },
      };
    },
  };
}

describe('A broker that stops', () => {
  let cluster: SmallCluster;
  let stopping: Broker;
  let silent: Broker;
  let successor: Broker;
  let network: WatchedNetwork;
  let pendingTimers: Set<Error>;
  let loggedErrors: string[];

  beforeEach(async () => {
    network = new WatchedNetwork();
    pendingTimers = new Set();
    loggedErrors = [];
    const log = { error: (message: string) => void loggedErrors.push(message), warn() {}, info() {}, debug() {} };
    const world = { network, clock: createWatchedClock(pendingTimers) };
    // A stop that waits for a connection attempt takes longer than a test may.
    const settings = { 'socket.connection.setup.timeout.ms': '600000' };

    cluster = await SmallCluster.start(0);
    stopping = await cluster.join(1, settings, undefined, world, log);
    silent = await cluster.join(2);
    successor = await cluster.join(3);
    network.silentPort = address(silent.bootstrapServers).port;
  });
  afterEach(() => cluster.stop());

  async function createTopic(name: string, brokerIds: number[], configs: { name: string; value: string }[] = []) {
    const topic = { name, numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds }], configs };
    const { topics } = await cluster.ask(3, 'createTopics', { topics: [topic], timeoutMs: 5000 }, 7);
    await cluster.until(() => [stopping, silent, successor].every(({ services }) => services.image.topicsByName.has(name)));
    await cluster.until(() => brokerIds.every((id) => cluster.brokers.get(id)?.services.partitions.find(name, 0) !== undefined));
    return topics[0]?.topicId ?? '';
  }

  async function stopDuringCall(): Promise<void> {
    await cluster.until(() => network.silentAttemptCount > 0);
    await stopCleanly();
  }

  async function stopCleanly(): Promise<void> {
    await stopping.stop();
    await new Promise(setImmediate);

    assert.deepEqual({ loggedErrors, timers: [...pendingTimers].map(({ stack }) => stack) }, { loggedErrors: [], timers: [] });
  }

  it('leaves a dead letter that it could not write to the next leader', async () => {
    const groupId = 'workers';
    const configs = [{ name: 'errors.deadletterqueue.topic.name', value: 'dlq.orders', configOperation: 0 }];
    const resources = [{ resourceType: ConfigResourceType.GROUP, resourceName: groupId, configs }];
    await cluster.controller.services.controller.submit('incrementalAlterConfigs', { validateOnly: false, resources });
    await createTopic('dlq.orders', [2], [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }]);
    await createTopic(SHARE_STATE_TOPIC, [3]);
    const topicId = await createTopic('orders', [1, 3]);
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
    await cluster.ask(1, 'produce', { acks: -1, timeoutMs: 5000, topicData }, 9);
    const state = await successor.services.shareState();
    await state.initialize({ groupId, topics: [{ topicId, partitions: [{ partition: 0, stateEpoch: 0, startOffset: 0 }] }] });

    const orders = { topicId, topic: 'orders', index: 0 };
    const limits = { isRecordLimitStrict: false, batchSize: 1, maxRecords: 1, minBytes: 1, maxBytes: 1000, maxWaitMs: 60_000 };
    const fetch = { ...limits, groupId, memberId: 'anna', partitions: [orders], connection: new FakeConnection() };
    const shares = await stopping.services.sharePartitions();
    await shares.fetch(fetch);
    const rejection = { firstOffset: 0, lastOffset: 0, types: [AcknowledgeType.REJECT] };
    assert.equal(await shares.acknowledge(groupId, 'anna', orders, [rejection]), undefined);
    await stopDuringCall();

    await cluster.until(() => successor.services.partitions.find('orders', 0)?.isLeader === true);
    await (await successor.services.sharePartitions()).fetch({ ...fetch, maxWaitMs: 0 });
    await cluster.until(() => silent.services.partitions.find('dlq.orders', 0)?.highWatermark === 1);
  });

  it('does not wait for the connection to a leader', async () => {
    await createTopic('orders', [2, 1]);
    await stopDuringCall();
  });

  it('does not repeat a request to a share coordinator', async () => {
    const topicId = await createTopic(SHARE_STATE_TOPIC, [2]);
    silent.faults.on('ReadShareGroupState', { clientId: '1' }).error('COORDINATOR_LOAD_IN_PROGRESS').times(100);
    network.silentPort = undefined;
    const state = await stopping.services.shareState();
    const response = state.read({ groupId: 'workers', topics: [{ topicId, partitions: [{ partition: 0, leaderEpoch: 0 }] }] });
    await cluster.until(() =>
      [...pendingTimers].some(({ stack = '' }) => /of (400|800|1000) ms.*share-state-client/s.test(stack)),
    );

    await stopCleanly();
    assert.equal((await response).results[0]?.partitions[0]?.errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE);
  });

  it('leaves a transaction marker that it could not write to the next coordinator', async () => {
    await createTopic(TRANSACTION_TOPIC, [1, 3]);
    await createTopic('orders', [2]);
    const transactionalId = 'shop';
    const { producerId, producerEpoch } = await cluster.ask(
      1,
      'initProducerId',
      { transactionalId, transactionTimeoutMs: 60_000 },
      2,
    );
    const producer = { transactionalId, producerId, producerEpoch };
    const transactions = [{ ...producer, verifyOnly: false, topics: [{ name: 'orders', partitions: [0] }] }];
    await cluster.ask(1, 'addPartitionsToTxn', { transactions }, 4);
    assert.equal((await cluster.ask(1, 'endTxn', { ...producer, committed: true }, 3)).errorCode, ErrorCode.NONE);

    await stopDuringCall();
    await cluster.until(() => silent.services.partitions.find('orders', 0)?.highWatermark === 1);
  });

  it('opens no connection afterwards', async () => {
    await createTopic('orders', [3]);
    const remoteBrokers = stopping.timed.remoteBrokers as RemoteBrokerClient;
    await stopping.stop();
    const { attemptCount } = network;

    const responses = await Promise.all([
      remoteBrokers.produce(3, { acks: -1, timeoutMs: 0, topicData: [] }),
      remoteBrokers.listOffsets(3, { replicaId: 1, topics: [] }),
      remoteBrokers.getShareStatePeer(3).request('readShareGroupState', { groupId: 'workers', topics: [] }),
    ]);
    assert.deepEqual([responses, network.attemptCount], [[undefined, undefined, undefined], attemptCount]);
  });
});
