/**
 * Sends good and bad records to a topic that validates schema ids, and measures what the validation costs.
 *
 *   node build/compat/schemas/validation.js PYTHON JAVA
 *
 * The two commands send the values that they read from standard input, and print `accepted` or `refused WHY` for each.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { Kafka, logLevel } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { runCommand } from '../../test/support/child-broker.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { requestFrame } from '../../test/support/requests.ts';
import { cpuMsOf } from '../bench/brokers.ts';
import { checkAddedCpuTime } from '../bench/cpu-limit.ts';
import { spread } from '../bench/report.ts';
import { Checks } from '../checks.ts';

const RECORDS = 300;
const CHECKED = { 'confluent.value.schema.validation': 'true' };

const withId = (id: number, data: string): Buffer => {
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE(id, 1);
  return Buffer.concat([prefix, Buffer.from(data)]);
};

async function register(url: string | undefined, subject: string, type: string): Promise<number> {
  const request = { method: 'POST', body: JSON.stringify({ schema: JSON.stringify(type) }) };
  const response = await fetch(`${url}/subjects/${subject}/versions`, request);
  return ((await response.json()) as { readonly id: number }).id;
}

type Send = (servers: string, topic: string, values: readonly Buffer[]) => Promise<readonly string[]>;

const withKafkajs: Send = async (servers, topic, values) => {
  const producer = new Kafka({ brokers: [servers], logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  const results: string[] = [];
  for (const value of values) {
    const sent = producer.send({ topic, messages: [{ value }] });
    results.push(
      await sent.then(
        () => 'accepted',
        (error: Error) => `refused ${error.message}`,
      ),
    );
  }
  await producer.disconnect();
  return results;
};

const withProgram =
  (command: string): Send =>
  async (servers, topic, values) => {
    const [program = '', ...args] = command.split(' ');
    const env = { ...process.env, SERVERS: servers, TOPIC: topic };
    const child = endsWithThis(spawn(program, args, { env, stdio: ['pipe', 'pipe', 'inherit'] }));
    child.stdin.end(values.map((value) => `${value.toString('base64')}\n`).join(''));
    const results: string[] = [];
    for await (const line of createInterface({ input: child.stdout })) results.push(line);
    return results;
  };

async function stream(checks: Checks, name: string, send: Send): Promise<void> {
  await using broker = await Broker.start({
    port: 0,
    schemaRegistry: true,
    topics: { orders: { partitions: 1, configs: CHECKED } },
  });
  const good = [await register(broker.schemaRegistryUrl, 'orders-value', 'string')];
  good.push(await register(broker.schemaRegistryUrl, 'orders-value', 'bytes'));
  const other = await register(broker.schemaRegistryUrl, 'others-value', 'long');
  const values = Array.from({ length: RECORDS }, (_unused, index) => {
    const bad = [withId(999, `${index}`), withId(other, `${index}`), Buffer.from(`text ${index}`)];
    const isGood = (index * 7) % 5 < 3;
    return { isGood, bytes: isGood ? withId(good[index % 2] ?? 0, `${index}`) : (bad[index % 3] ?? Buffer.alloc(0)) };
  });
  const results = await send(
    broker.bootstrapServers,
    'orders',
    values.map(({ bytes }) => bytes),
  );
  const wrong = values.findIndex(({ isGood }, index) => (results[index] === 'accepted') !== isGood);
  checks.check(
    `${name}: all good records are accepted, and all others refused`,
    wrong < 0 ? undefined : `record ${wrong}: ${results[wrong] ?? 'no result'}`,
  );
  const stored = (await broker.messages('orders')).map(({ valueBytes }) => valueBytes?.toString('hex'));
  const expected = values.filter(({ isGood }) => isGood).map(({ bytes }) => bytes.toString('hex'));
  const isSame = stored.join() === expected.join();
  checks.check(`${name}: only good records are stored`, isSame ? undefined : `${stored.length} instead of ${expected.length}`);
}

/** Requests are sent 50 at a time, so that the cost of the connection is small. */
const ROUNDS = 15;
const GROUPS = 40;
const AT_ONCE = 50;
const BATCH = 150;
const MAX_COST_PERCENT = 10;

/** Prints the broker's CPU time for each record with and without validation, in batches of 150 records of 100 bytes. */
async function cost(checks: Checks): Promise<void> {
  const topics = ['--topic', 'plain:1', '--topic', `checked:1:1:${Object.entries(CHECKED)[0]?.join('=')}`];
  const child = runCommand(['start', '--port', '0', '--control', '0', '--temporary', '--schema-registry', '0', ...topics]);
  try {
    const url = /schema registry on ([^;\s]+)/.exec(await child.ready)?.[1];
    const id = await register(url, 'checked-value', 'string');
    const client = new PlainClient(address(`127.0.0.1:${await child.port()}`));
    const record = { key: null, value: withId(id, 'x'.repeat(95)), timestamp: Date.now() };
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: Array.from({ length: BATCH }, () => record) });
    const times = { plain: [] as number[], checked: [] as number[] };
    const load = async (name: keyof typeof times): Promise<void> => {
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      const request = requestFrame('produce', 9, 1, { acks: -1, timeoutMs: 30_000, topicData });
      const requests = Buffer.concat(Array.from({ length: AT_ONCE }, () => request));
      const before = cpuMsOf(child.process.pid ?? 0);
      for (let sent = 0; sent < GROUPS; sent++) {
        client.send(requests);
        for (let answered = 0; answered < AT_ONCE; answered++) await client.next();
      }
      times[name].push(((cpuMsOf(child.process.pid ?? 0) - before) * 1e6) / GROUPS / AT_ONCE / BATCH);
    };
    for (let round = 0; round < ROUNDS; round++) for (const name of ['plain', 'checked'] as const) await load(name);
    client.close();
    console.log(`CPU time of a record: ${spread(times.plain)} ns, with validation ${spread(times.checked)} ns`);
    const percents = times.checked.map((checked, round) => 100 * (checked / (times.plain[round] ?? Number.NaN) - 1));
    checkAddedCpuTime(checks, 'the CPU time that validation adds', percents, MAX_COST_PERCENT);
  } finally {
    child.process.kill('SIGTERM');
    await child.ended;
  }
}

const checks = new Checks();
const [python = '', java = ''] = process.argv.slice(2);
await stream(checks, 'kafkajs', withKafkajs);
await stream(checks, 'confluent-kafka for Python', withProgram(python));
await stream(checks, 'Java', withProgram(java));
await cost(checks);
checks.end();
