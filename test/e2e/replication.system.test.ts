/** kafkajs with a cluster of three brokers and a controller. When a leader restarts, no record is lost or reordered. */
import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { client, eventually, join } from '../support/kafkajs.ts';

const PARTITIONS = 2;
const ROUNDS = 3;
const RECORDS_PER_ROUND = 20;

const TIMES = { 'broker.heartbeat.interval.ms': '100' };
const INTERNAL = {
  'offsets.topic.num.partitions': '3',
  'offsets.topic.replication.factor': '3',
  'default.replication.factor': '3',
};

function startController(): Promise<Broker> {
  const listener = { listeners: 'CONTROLLER://127.0.0.1:0', 'controller.listener.names': 'CONTROLLER' };
  return Broker.start({
    settings: { 'process.roles': 'controller', 'node.id': '100', 'min.insync.replicas': '2', ...listener, ...TIMES },
  });
}

/** Uses a free port for the first start, and the same port after a restart, so that clients find the broker again. */
async function startMember(controller: Broker, id: number, address?: string): Promise<Broker> {
  return Broker.start({
    clusterId: controller.services.clusterId,
    settings: {
      'process.roles': 'broker',
      'node.id': `${id}`,
      listeners: `PLAINTEXT://${address ?? `127.0.0.1:${await freePort()}`}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': controller.bootstrapServers,
      'min.insync.replicas': '2',
      ...TIMES,
      ...INTERNAL,
    },
  });
}

describe('a replicated topic', function () {
  this.timeout(60_000);
  let controller: Broker;
  const members = new Map<number, Broker>();

  before(async () => {
    controller = await startController();
    await Promise.all([1, 2, 3].map(async (id) => members.set(id, await startMember(controller, id))));
  });

  after(async () => {
    for (const member of members.values()) await member.stop();
    await controller.stop();
  });

  it('keeps every record of an idempotent producer, in order, while its leader restarts', async () => {
    const kafka = client(...[...members.values()].map(({ bootstrapServers }) => bootstrapServers));
    const admin = kafka.admin();
    await admin.connect();
    const topics = [{ topic: 'orders', numPartitions: PARTITIONS, replicationFactor: 3 }];
    // kafkajs asks any broker for the leaders, and gives up if that broker does not know the topic yet.
    await admin.createTopics({ topics, waitForLeaders: false });
    for (const { services } of members.values()) while (!services.image.topicsByName.has('orders')) await pause();
    const group = await join(kafka, 'readers', { topics: ['orders'] });
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    let sent = 0;
    const send = async (): Promise<void> => {
      for (let i = 0; i < RECORDS_PER_ROUND; i++) {
        // Each call sends to a single partition. After a leader change, kafkajs does not resend the records of a partition if the
        // new leader has already responded for another partition of the same call.
        for (let partition = 0; partition < PARTITIONS; partition++)
          await producer.send({ topic: 'orders', acks: -1, messages: [{ partition, value: `${sent}` }] });
        sent++;
      }
    };
    for (let round = 0; round < ROUNDS; round++) {
      const leader = await leaderOf(kafka);
      const sending = send();
      const stopped = members.get(leader);
      await stopped?.stop();
      await sending;
      members.set(leader, await startMember(controller, leader, stopped?.bootstrapServers));
      await eventually(
        () => partitionsOf(kafka),
        (partitions) => partitions.every(({ isr }) => isr.length === 3),
      );
    }
    // A rebalance can redeliver a record.
    const valuesOf = (partition: number): number[] => {
      const received = group.received.filter((record) => record.partition === partition);
      return [...new Map(received.map(({ offset, value }) => [offset, Number(value)])).values()];
    };
    await group.until(() => valuesOf(0).length + valuesOf(1).length >= sent * PARTITIONS);
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const values = valuesOf(partition);
      expect(values).to.deep.equal(Array.from({ length: sent }, (_, i) => i));
    }
    await Promise.all([group.stop(), producer.disconnect(), admin.disconnect()]);
  });
});

const pause = (): Promise<void> => new Promise((resolve) => void setTimeout(resolve, 5));

async function partitionsOf(kafka: Kafka) {
  const admin = kafka.admin();
  await admin.connect();
  const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] });
  await admin.disconnect();
  return topics[0]?.partitions ?? [];
}

async function leaderOf(kafka: Kafka): Promise<number> {
  const partitions = await eventually(
    () => partitionsOf(kafka),
    (found) => (found[0]?.leader ?? -1) >= 0,
  );
  return partitions[0]?.leader ?? -1;
}
