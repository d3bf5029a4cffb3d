/**
 * Walks between random versions of `blumfeld.json`, while kafkajs produces and consumes. After each
 * `start -d`, the Kafka equals a fresh one from the library, apart from what the command has named.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { avroRecord, describeTopics, fetchLatestSchema, useEditedProject } from '../support/edited-project.ts';
import { client, join } from '../support/kafkajs.ts';
import { numbersFrom, SEED, THOROUGH } from '../support/property.ts';

/** These hold records from the beginning, so no file may cost them one. */
const FILLED_TOPICS = ['a', 'b'];
/** A config that a wrong edit lets through takes effect before the next step. */
const QUICK_REMOVAL = {
  'log.initial.task.delay.ms': 0,
  'log.retention.check.interval.ms': 20,
  'log.cleaner.backoff.ms': 20,
  'log.roll.ms': 500,
  'auto.create.topics.enable': false,
  'min.insync.replicas': 1,
};
const TOPIC_CONFIGS = {
  'retention.ms': [1, 86_400_000, -1],
  'retention.bytes': [10, 1e9],
  'cleanup.policy': ['compact', 'delete', 'compact,delete'],
  'segment.ms': [100, 9000],
  'max.message.bytes': [5000, 9000],
};
const SETTINGS = { 'num.partitions': [2, 3], 'log.retention.ms': [1, -1], 'log.cleanup.policy': ['compact'] };
const SCHEMAS = [{ id: 'int' }, { id: 'int', note: ['null', 'string'] }, { id: 'string' }, { id: 'long', sum: 'int' }].map(
  (fields) => avroRecord('Order', fields),
);

function createRandomFiles(seed: number) {
  const below = numbersFrom(seed);
  const pick = <T>(items: readonly T[]) => items[below(items.length)] as T;
  const pickSome = (choices: Record<string, readonly unknown[]>) =>
    Object.fromEntries(
      Object.entries(choices).flatMap(([name, values]) => (below(3) === 0 ? [[name, pick(values) as string]] : [])),
    );

  let settings = {};
  return () => {
    if (below(3) === 0) settings = pickSome(SETTINGS);
    const topics = ['a', 'b', 'c', 'd']
      .filter(() => below(4) > 0)
      .map((name) => [name, { partitions: pick([-1, 1, 2, 3, 4]), configs: pickSome(TOPIC_CONFIGS) }] as const);
    return {
      topics: Object.fromEntries(topics),
      settings: { ...QUICK_REMOVAL, ...settings },
      schema: pick(SCHEMAS),
      isStopped: below(6) === 0,
    };
  };
}

/** Lists how a Kafka differs from a fresh one, each in the words with which the command has to name it. */
function listDifferences(topics: Awaited<ReturnType<typeof describeTopics>>, fresh: typeof topics): string[] {
  expect(Object.keys(topics)).to.include.members(Object.keys(fresh));
  return Object.entries(topics).flatMap(([name, values]) => {
    const freshValues = fresh[name];
    if (freshValues === undefined) return `topic ${name} has left the project`;

    return Object.entries(values)
      .filter(([key, value]) => value !== freshValues[key])
      .map(([key, value]) =>
        key === 'partitions'
          ? `topic ${name} keeps its ${value} partitions, not ${freshValues[key]};`
          : `topic ${name} keeps ${key}=${value}, because ${freshValues[key]} would`,
      );
  });
}

describe(`a walk between random versions of blumfeld.json (SEED=${SEED})`, function () {
  this.timeout(THOROUGH ? 1_800_000 : 300_000);
  const { write, run, start } = useEditedProject();

  for (const [brokers, stepCount] of [
    [1, THOROUGH ? 150 : 12],
    [2, THOROUGH ? 40 : 3],
  ] as const) {
    it(`gives what each file says, and loses no record, with ${brokers} brokers`, async () => {
      const base = { brokers, schemas: { 'orders-value': 'order.avsc' } };
      write('order.avsc', SCHEMAS[0]);
      const { servers } = await start({ ...base, topics: { a: 1, b: 2 }, settings: QUICK_REMOVAL });
      const kafka = client(...servers.split(','));

      const acknowledged: string[] = [];
      const producer = kafka.producer({ retry: { retries: 0 } });
      let sentCount = 0;
      const send = async () => {
        const value = `${sentCount++}`;
        await producer.connect();
        await producer.sendBatch({
          topicMessages: FILLED_TOPICS.map((topic) => ({ topic, messages: [{ key: 'same', value }] })),
          acks: -1,
        });
        acknowledged.push(...FILLED_TOPICS.map((topic) => `${topic} ${value}`));
      };
      await send();

      const retry = { retries: 1000, initialRetryTime: 20, maxRetryTime: 200 };
      const member = await join(kafka, 'running', { topics: FILLED_TOPICS, retry });
      const stop = new AbortController();
      const producing = (async () => {
        // A restart fails some sends, which promise nothing.
        while (!stop.signal.aborted) await Promise.allSettled([send(), sleep(50)]);
      })();

      try {
        const nextFile = createRandomFiles(SEED + brokers);
        const namedLines: string[] = [];
        for (let step = 0; step < stepCount; step++) {
          const { topics, settings, schema, isStopped } = nextFile();
          if (isStopped) await run('stop');
          write('order.avsc', schema);
          const { lines, registry } = await start({ ...base, topics, settings });
          namedLines.push(...lines);

          const fresh = await Broker.start({ port: 0, topics, settings });
          const freshTopics = await describeTopics(fresh.bootstrapServers).finally(() => fresh.stop());
          const differences = listDifferences(await describeTopics(servers), freshTopics);
          const unnamed = differences.filter((text) => !namedLines.some((line) => line.startsWith(text)));
          expect(
            unnamed,
            `step ${step} to ${JSON.stringify({ topics, settings })}, after\n${namedLines.join('\n')}`,
          ).to.deep.equal([]);
          expect((await fetchLatestSchema(registry, 'orders-value')).schema).to.equal(schema);

          if (step % 4 === 0) expect((await start({ ...base, topics, settings })).lines).to.deep.equal([]);
        }

        stop.abort();
        await producing;
        await send();
      } finally {
        stop.abort();
        await producing;
        await Promise.all([producer.disconnect(), member.stop()]);
      }

      const stored = [];
      for (const topic of FILLED_TOPICS) {
        const { stdout } = await run(`consume ${topic} --from beginning --until end`);
        stored.push(...stdout.split('\n').map((value) => `${topic} ${value}`));
      }
      expect(new Set(acknowledged).difference(new Set(stored))).to.deep.equal(new Set());
      expect(member.received).to.not.have.length(0);
    });
  }
});
