/** Runs `blumfeld check` around a script, in which kafkajs is the application and its tests. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Verdict } from '../../src/cli/check/verdict.ts';
import type { Risk } from '../../src/lab/needs-and-risks/risks.ts';
import { MAIN, runCommand } from './child-broker.ts';
import { profileWriter } from './profiles.ts';

const CLIENTS = `
const { Broker, Cluster } = require(${JSON.stringify(`${dirname(MAIN)}/broker.cjs`)});
const { env } = process;
let sasl = env.KAFKA_SASL_USERNAME && { mechanism: 'plain', username: env.KAFKA_SASL_USERNAME, password: env.KAFKA_SASL_PASSWORD };
let address = env.KAFKA_BOOTSTRAP_SERVERS;
let clientId = 'billing';
const asTest = async (act) => { clientId = 'test'; await act(); clientId = 'billing'; };
async function open(kind, options) {
  const kafka = new (require('kafkajs').Kafka)({ clientId, brokers: address.split(','), sasl, logLevel: 0, retry: { initialRetryTime: 30, retries: 12 } });
  const client = kafka[kind](options);
  await client.connect();
  return client;
}
const write = async (topic, value = 'a') => (await open('producer')).send({ topic, messages: [{ value }] });
const create = async (topic) => (await open('admin')).createTopics({ topics: [{ topic, numPartitions: 1 }], waitForLeaders: false });
async function read(topic, groupId) {
  const consumer = await open('consumer', { groupId, maxWaitTimeInMs: 50 });
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((resolve) => consumer.run({ eachMessage: async () => resolve() }));
  await consumer.disconnect();
}`;

export const SERVICE =
  "await asTest(() => write('orders')); await read('orders', 'billing'); await write('invoices'); await asTest(() => read('invoices', 'test-reader'));";
export const allow = (operation: string, resourceType: string, resourceName: string) => ({
  principal: 'User:billing',
  operation,
  resourceType,
  resourceName,
});
export const ACLS = [allow('READ', 'TOPIC', 'orders'), allow('WRITE', 'TOPIC', 'invoices'), allow('READ', 'GROUP', 'billing')];
export const TOPICS = { orders: 3, invoices: { configs: { 'max.message.bytes': 1000 } } };
export const ADMINISTRATOR = {
  release: 'kafka:4.1',
  settings: { 'auto.create.topics.enable': false },
  topics: TOPICS,
  acls: ACLS,
};
export const LOGIN = {
  topics: TOPICS,
  rights: { cluster: [], topics: { orders: ['READ', 'DESCRIBE'], invoices: ['WRITE', 'DESCRIBE'] }, groups: {} },
  unknown: { acls: 'refused', 'topics.orders.configs': 'refused' },
};
export const AS_BILLING = ['--principal', 'billing'];

export const runScript = (args: readonly string[], script: string) =>
  runCommand([
    ...args,
    '--',
    process.execPath,
    // Node.js warns of a negative timeout in kafkajs.
    '--no-warnings',
    '-e',
    `${CLIENTS}\n(async () => { ${script}; process.exit(); })().catch((error) => { console.error(error.message); process.exit(7); })`,
  ]).ended;

/** Runs without the delays. PROFILE in the script stands for the file. */
export async function checkWithFile(file: string, script: string, flags: readonly string[] = AS_BILLING) {
  const ended = await runScript(
    ['check', '--like', file, '--worst-case=0', `--report=${file}.out`, ...flags],
    script.replace('PROFILE', JSON.stringify(file)),
  );
  const report = JSON.parse(readFileSync(`${file}.out`, 'utf8')) as { verdict: Verdict; risks: Risk[] };
  return { ...ended, ...report.verdict, risks: report.risks, lacking: report.verdict.lacks.map(({ text }) => text) };
}

/** Call it in a suite. */
export function checker() {
  const writeProfile = profileWriter();
  const check = (profile: object, script: string, flags?: readonly string[]) =>
    checkWithFile(writeProfile(profile), script, flags);
  return { writeProfile, check };
}
