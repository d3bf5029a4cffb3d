/** Starts a broker or cluster whose requests are reviewed. It stops after the test. */
import { buildReview } from '../../../src/lab/needs-and-risks/review.ts';
import { type ReviewNotes, ReviewObserver } from '../../../src/lab/needs-and-risks/review-observer.ts';
import { Broker } from '../../../src/library/broker.ts';
import type { Cluster } from '../../../src/library/cluster.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

export const TOPICS = { orders: { partitions: 1 }, invoices: { partitions: 1 } };

/** Call it within `describe`. */
export function useReviewedKafka() {
  const cleanups: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanups.splice(0).reverse()) await cleanUp();
  });

  return async (
    startPromise: Promise<Broker | Cluster> = Broker.start({ port: 0, logLevel: 'error', topics: TOPICS, requests: true }),
  ) => {
    const kafka = await startPromise;
    cleanups.push(() => kafka.stop());

    const nodes = kafka instanceof Broker ? [kafka] : [...kafka.brokers, ...kafka.controllers];
    const observers = nodes.map(({ timed: runningBroker }) => {
      const observer = new ReviewObserver(new NodeClock());
      if (runningBroker !== undefined) observer.observe(runningBroker);
      return observer;
    });

    return {
      kafka,
      getReview: () => buildReview(observers.map((observer) => JSON.parse(JSON.stringify(observer.getNotes())) as ReviewNotes)),
      connect: (): PlainClient => {
        const client = new PlainClient(address(nodes[0]?.bootstrapServers ?? ''));
        cleanups.push(() => client.close());
        return client;
      },
    };
  };
}

interface WriteOptions {
  readonly acks?: number;
  /** -1 for a producer without idempotence. */
  readonly baseSequence?: number;
  readonly recordCount?: number;
  readonly transactionalId?: string | null;
}

export async function writeRecords(client: PlainClient, topic: string, options: WriteOptions = {}): Promise<void> {
  const { acks = -1, baseSequence = 0, recordCount = 1, transactionalId = null } = options;
  const records = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: Array.from({ length: recordCount }, () => ({ key: null, value: null, timestamp: Date.now() })),
    ...(baseSequence >= 0 && { producerId: 1, producerEpoch: 0, baseSequence }),
  });

  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  await client.call('produce', { transactionalId, acks, timeoutMs: 10_000, topicData }, 3, 'billing');
}
