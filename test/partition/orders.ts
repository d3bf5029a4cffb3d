/** A whole cluster with a virtual clock, for tests of replication. */
import { Cluster, type ClusterBroker } from '../../src/library/cluster.ts';
import type { PartitionImage } from '../../src/machine/metadata/topic-image.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { SharedVirtualClock } from '../../src/world/shared-time.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const silent = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };

const STEP_MS = 100;
const PATIENCE_MS = 10_000;

interface Position {
  readonly fetchOffset: number;
  readonly currentLeaderEpoch?: number;
  readonly lastFetchedEpoch?: number;
  readonly partitionMaxBytes?: number;
}

/** A cluster with one partition, orders-0, which has a replica on every broker. */
export class Orders {
  readonly cluster: Cluster;

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  static async start(brokers: number, configs: Readonly<Record<string, string>>, settings = {}): Promise<Orders> {
    const topics = { orders: { partitions: 1, replicas: brokers, configs } };
    const orders = new Orders(await Cluster.start({ brokers, clock: 'virtual', topics, settings, log: silent }));
    await orders.cluster.moveLeader('orders', 0, 1);
    return orders;
  }

  broker(id: number): ClusterBroker {
    const broker = this.cluster.brokers[id - 1];
    if (broker === undefined) throw new Error(`there is no broker ${id}`);
    return broker;
  }

  /** The partition in the controller's image, with the ISR and the ELR in ascending order. */
  get image(): PartitionImage {
    const image = this.cluster.controller.services.image.partition('orders', 0);
    if (image === undefined) throw new Error('orders-0 does not exist');
    const sorted = (ids: readonly number[]): readonly number[] => ids.toSorted((a, b) => a - b);
    return { ...image, isr: sorted(image.isr), elr: sorted(image.elr) };
  }

  logOf(id: number) {
    const partition = this.broker(id).services.partitions.find('orders', 0);
    if (partition === undefined) throw new Error(`broker ${id} has no replica`);
    return partition.log;
  }

  async batchesOf(id: number): Promise<string> {
    let hex = '';
    for await (const { bytes } of this.logOf(id).readBatches()) hex += bytes.toString('hex');
    return hex;
  }

  /** Advances the clock until the controller's image meets the condition. */
  async until(isSo: (partition: PartitionImage) => boolean): Promise<void> {
    for (let passedMs = 0; !isSo(this.image); passedMs += STEP_MS) {
      if (passedMs > PATIENCE_MS) throw new Error(`after ${PATIENCE_MS} ms orders-0 still is ${JSON.stringify(this.image)}`);
      await this.cluster.time.advance(STEP_MS);
    }
  }

  async kill(id: number): Promise<void> {
    await this.broker(id).kill();
    await this.until(({ isr, leader }) => !isr.includes(id) && leader !== id);
  }

  /** Sends a request, and leaves the clock alone. */
  async send<N extends ApiName>(id: number, name: N, version: number, request: ApiTypes[N]['requestDraft']) {
    const client = new PlainClient(address(this.broker(id).bootstrapServers));
    try {
      return await client.call(name, request, version, 'test');
    } finally {
      client.close();
    }
  }

  /** Advances the clock until the response arrives. */
  ask<N extends ApiName>(id: number, name: N, version: number, request: ApiTypes[N]['requestDraft']) {
    return this.during(this.send(id, name, version, request));
  }

  during<T>(work: Promise<T>): Promise<T> {
    const { time } = this.cluster;
    if (!(time instanceof SharedVirtualClock)) throw new Error('this cluster has no virtual clock');
    return time.advanceUntilSettled(work);
  }

  async produce(id: number, value: string, acks = -1): Promise<number | undefined> {
    return (await this.produceBatch(id, batchOf([value]), { acks }))?.errorCode;
  }

  async produceBatch(id: number, records: Buffer, more: Partial<ApiTypes['produce']['requestDraft']> = {}) {
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const { responses } = await this.ask(id, 'produce', 9, { acks: -1, timeoutMs: 1000, topicData, ...more });
    return responses[0]?.partitionResponses[0];
  }

  async fetch(id: number, version: number, at: Position) {
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, partitionMaxBytes: 100_000, ...at }] }];
    const { responses } = await this.ask(id, 'fetch', version, { maxWaitMs: 0, minBytes: 0, topics });
    return responses[0]?.partitions[0];
  }

  async endOfEpoch(id: number, leaderEpoch: number, currentLeaderEpoch: number) {
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, leaderEpoch, currentLeaderEpoch }] }];
    const answer = await this.ask(id, 'offsetForLeaderEpoch', 4, { topics });
    return answer.topics[0]?.partitions[0];
  }

  async latest(id: number, currentLeaderEpoch: number) {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1, currentLeaderEpoch }] }];
    return (await this.ask(id, 'listOffsets', 7, { replicaId: -1, topics })).topics[0]?.partitions[0];
  }
}
