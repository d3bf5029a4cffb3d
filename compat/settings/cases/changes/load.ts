/** A kafkajs producer that writes to all three brokers during a case. */
import { client, join, unique } from '../../../../test/support/kafkajs.ts';
import { create } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { lastAnswer, pause, until } from '../../../until.ts';

const INTERVAL_MS = 100;

/** With the broker's values, some cases would delete or refuse the records. */
const TOPIC_CONFIGS = { 'cleanup.policy': 'delete', 'retention.bytes': '-1', 'min.insync.replicas': '1' };

export async function startLoad(nodes: Nodes) {
  const topic = unique('load');
  await create(nodes, topic, [2, 1, 3], TOPIC_CONFIGS);
  const kafka = client(...nodes.bootstrap.split(','));
  const producer = kafka.producer({ retry: { retries: 2 } });
  await producer.connect();

  const acknowledged: string[] = [];
  const stopped = new AbortController();
  const writing = (async () => {
    for (let count = 0; !stopped.signal.aborted; count++) {
      const value = String(count);
      await producer.send({ topic, messages: [{ value }] }).then(
        () => acknowledged.push(value),
        () => undefined,
      );
      await pause(INTERVAL_MS);
    }
  })();

  return {
    async waitForProgress(): Promise<void> {
      const count = acknowledged.length;
      await until('the producer writes', () => acknowledged.length > count);
    },

    async stop(): Promise<void> {
      stopped.abort();
      await writing;
      await producer.disconnect();
    },

    /** Returns how many acknowledged records a new consumer does not get. */
    async countLost(): Promise<number> {
      const member = await join(kafka, unique('reader'), { topics: [topic], autoCommit: false });
      const countMissing = (): number => {
        const values = new Set(member.received.map(({ value }) => value?.toString()));
        return acknowledged.filter((value) => !values.has(value)).length;
      };
      const count = await lastAnswer(countMissing, (missing) => missing === 0);
      await member.stop();
      return count;
    },
  };
}
