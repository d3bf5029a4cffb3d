/**
 * Checks that `explain` finds no fault in twenty healthy applications, which run at once against one broker.
 *
 *   node build/compat/console/healthy.js PROGRAMS [JARS]
 *
 * PROGRAMS is the output of `applications/programs`. With JARS, the broker is Apache Kafka. Each program takes the address of
 * the broker, and NAME:WORK_MS:STYLE for each consumer. That reads the topic NAME in the group NAME, and prints NAME for each
 * record.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import type { Explanation } from '../../src/inspect/explain/cause.ts';
import type { Question } from '../../src/inspect/explain/question.ts';
import { explainViaKafkaProtocol } from '../../src/inspect/explain/with-kafka.ts';
import { client } from '../../test/support/kafkajs.ts';
import { endChildren, endsWithThis } from '../../test/support/own-children.ts';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { lastAnswer, pause, until } from '../until.ts';
import { claimsProblem, claimsTopicProblem } from './claims.ts';

const PARTITIONS = 3;
const ROUNDS = 4;

/** The number of records that a topic gets in each second. */
const FLOWS = {
  steady: () => 6,
  fast: () => 60,
  bursty: (second: number) => (second % 13 === 0 ? 150 : 0),
  rare: (second: number) => (second % 9 === 0 ? 1 : 0),
};

interface Application {
  readonly library: string;
  /** The number of records that the topic has before the consumers start. */
  readonly backlog?: number;
  readonly flow?: keyof typeof FLOWS;
  readonly workMs?: number;
  readonly members?: number;
  readonly style?: 'new-protocol' | 'transactions' | 'assign' | 'latest';
  /** Whether the backlog is written in a transaction. */
  readonly hasMarkers?: boolean;
}

const APPLICATIONS: Readonly<Record<string, Application>> = {
  billing: { library: 'java', flow: 'steady' },
  archive: { library: 'java', backlog: 3000, workMs: 120 },
  reminders: { library: 'java', flow: 'rare' },
  thumbnails: { library: 'java', backlog: 6000, workMs: 70, members: 2, style: 'new-protocol' },
  ledger: { library: 'java', flow: 'steady', style: 'transactions' },
  replica: { library: 'java', flow: 'steady', style: 'assign' },
  imports: { library: 'librdkafka', flow: 'bursty', workMs: 50 },
  geocoding: { library: 'librdkafka', backlog: 300, workMs: 2000 },
  dashboard: { library: 'librdkafka', backlog: 30, flow: 'steady', style: 'latest' },
  complaints: { library: 'librdkafka' },
  clicks: { library: 'kafka-python', flow: 'fast' },
  reports: { library: 'kafka-python', backlog: 1500, workMs: 150 },
  newsletter: { library: 'kafkajs', backlog: 1500, workMs: 200 },
  webhooks: { library: 'kafkajs', flow: 'bursty', workMs: 20 },
  payouts: { library: 'kafkajs', backlog: 9, hasMarkers: true },
  search: { library: 'kafkajs', flow: 'steady', members: 3 },
  catalog: { library: 'kafka-go', backlog: 30 },
  shipping: { library: 'kafka-go', backlog: 900, flow: 'steady', workMs: 300 },
  metrics: { library: 'franz-go', flow: 'fast', members: 2 },
  exports: { library: 'franz-go', flow: 'bursty', workMs: 60 },
};
const ALL = Object.entries(APPLICATIONS);

const [programs = '', jars] = process.argv.slice(2);
const folder = temporaryFolder('healthy');
const own = jars === undefined ? await Broker.start({ port: 0, logLevel: 'error' }) : undefined;
const other = jars === undefined ? undefined : await startApacheKafka(await newDirectory(folder, FEW_INTERNAL_PARTITIONS), jars);
const servers = own?.bootstrapServers ?? other?.address ?? '';
const kafka = client(servers);
const admin = kafka.admin();
const producer = kafka.producer();
const remote = createKafkaClient(loadClientConfig({ servers, file: undefined }, {}));
const checks = new Checks();

const processed = new Map<string, number>();
const count = (name: string): unknown => processed.set(name, (processed.get(name) ?? 0) + 1);
let written = 0;
const records = (length: number) =>
  Array.from({ length }, () => ({ key: `${++written}`, value: `{"id":${written}}`, partition: written % PARTITIONS }));

async function writeBacklogs(): Promise<void> {
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: ALL.map(([topic]) => ({ topic, numPartitions: PARTITIONS })) });
  const transactional = kafka.producer({ transactionalId: 'backlog', retry: { retries: 20 } });
  await transactional.connect();
  const transaction = await transactional.transaction();
  for (const [topic, { backlog, hasMarkers }] of ALL)
    if (backlog !== undefined) await (hasMarkers === true ? transaction : producer).send({ topic, messages: records(backlog) });
  await transaction.commit();
  await transactional.disconnect();
}

const consumersOf = (wanted: string) =>
  ALL.filter(([, { library }]) => library === wanted).flatMap(([name, { members = 1, workMs = 0, style = 'usual' }]) =>
    Array.from({ length: members }, () => ({ name, workMs, style })),
  );

async function startConsumers(): Promise<void> {
  for (const [library = '', program = '', ...args] of programs.split('\n').map((line) => line.split(' '))) {
    const consumers = consumersOf(library).map(({ name, workMs, style }) => `${name}:${workMs}:${style}`);
    const child = endsWithThis(spawn(program, [...args, servers, ...consumers], { stdio: ['ignore', 'pipe', 'inherit'] }));
    createInterface({ input: child.stdout }).on('line', count);
  }
  await Promise.all(
    consumersOf('kafkajs').map(async ({ name, workMs }) => {
      const consumer = kafka.consumer({ groupId: name });
      await consumer.subscribe({ topics: [name], fromBeginning: true });
      await consumer.run({ autoCommitThreshold: 10, eachMessage: () => pause(workMs).then(() => void count(name)) });
    }),
  );
}

let isOver = false;

/** Another application with the same client id keeps failing at each topic in turn. */
async function keepWriting(): Promise<void> {
  for (let second = 0; !isOver; second++) {
    const all = ALL.map(([topic, { flow }]) => ({ topic, messages: records(flow === undefined ? 0 : FLOWS[flow](second)) }));
    await producer.sendBatch({ topicMessages: all.filter(({ messages }) => messages.length > 0) });
    const topic = ALL[second]?.[0];
    if (topic !== undefined) await producer.send({ topic, messages: [{ value: Buffer.alloc(1_100_000) }] }).catch(String);
    await pause(1000);
  }
}

/** Nothing tells a consumer that is still busy with its first poll from one that is stuck. */
async function hasStarted([groupId, { flow, backlog, members = 1, style }]: (typeof ALL)[number]): Promise<boolean> {
  const [group] = (await admin.describeGroups([groupId]).catch(() => undefined))?.groups ?? [];
  const isClassic = style !== 'assign' && style !== 'new-protocol';
  if (isClassic && (group?.state !== 'Stable' || group.members.length < members)) return false;
  if ((flow ?? backlog) === undefined) return true;
  const offsets = (await admin.fetchOffsets({ groupId })).flatMap(({ partitions }) => partitions);
  const commits = offsets.filter(({ offset }) => Number(offset) > 0).length;
  return commits >= members && processed.has(groupId);
}

async function judge(name: string, { library, flow }: Application): Promise<void> {
  const ways: ((question: Question) => Promise<Explanation>)[] = [(question) => explainViaKafkaProtocol(question, remote)];
  if (own !== undefined) ways.push((question) => own.explain(question));
  const before = processed.get(name) ?? 0;
  const answers: Explanation[] = [];
  for (let round = 0; round < ROUNDS; round++) answers.push(...(await Promise.all(ways.map((ask) => ask({ group: name })))));
  const topicAnswer = await explainViaKafkaProtocol({ topic: name }, remote);
  const isProcessing = flow === undefined || (await lastAnswer(() => processed.get(name) !== before, Boolean));
  const faults = [
    ...answers.filter(claimsProblem).map(({ text }) => text),
    ...(claimsTopicProblem(name, topicAnswer) ? [topicAnswer.text] : []),
    ...(isProcessing ? [] : ['the application has processed no record']),
  ];
  checks.check(`${name} (${library})`, faults.length === 0 ? undefined : faults.join('\n'));
  console.log(`  ${answers.at(-1)?.text}`);
}

try {
  await writeBacklogs();
  await startConsumers();
  const writing = keepWriting();
  for (const one of ALL) {
    await until(`${one[0]} commits`, () => hasStarted(one).then((yes) => yes || pause(1000).then(() => false)));
  }
  await Promise.all(ALL.map(([name, application]) => judge(name, application)));
  isOver = true;
  await writing;
} catch (error) {
  checks.broke('healthy applications', error);
}
endChildren();
await own?.stop();
await other?.kill();
removeFolder(folder);
checks.end();
// The consumers of kafkajs would try to reconnect.
process.exit();
