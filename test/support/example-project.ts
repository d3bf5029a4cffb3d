/** The project in which the manual's commands run: the README's blumfeld.json, and the files and clusters that the pages name. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import { KAFKA_TOOL_NAMES } from '../../src/cli/client-commands.ts';
import { Broker } from '../../src/library/broker.ts';
import { examplesIn } from './examples.ts';

/** The addresses of production, of staging and of the brokers of a cluster. */
export const REMOTE_ADDRESS = /\b(?:prod|staging|kafka\.example|kafka-1):\d+/g;

export const PROJECT_PARTS = examplesIn('README.md')
  .filter(({ language }) => language === 'jsonc')
  .map(({ text }) => JSON.parse(text) as object);

const PRODUCTION = {
  release: 'kafka:4.1',
  topics: { orders: 3, invoices: 1, 'shop.orders': 1 },
  acls: [{ principal: 'User:billing', operation: 'ALL', resourceType: 'TOPIC', resourceName: '*' }],
};

const ORDER_FIELDS = [
  { name: 'id', type: 'long' },
  { name: 'note', type: ['null', 'string'], default: null },
  { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' }, default: 0 },
];

const APPLICATION = `import { Kafka } from 'kafkajs';
const { KAFKA_BOOTSTRAP_SERVERS, KAFKA_SASL_USERNAME: username, KAFKA_SASL_PASSWORD: password } = process.env;
const brokers = (KAFKA_BOOTSTRAP_SERVERS ?? process.argv[2]).split(',');
const producer = new Kafka({ brokers, sasl: username && { mechanism: 'plain', username, password } }).producer();
await producer.connect();
await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
await producer.disconnect();`;

/** By page: the commands that bring about what its examples assume. The default is a running broker. */
export const PREPARATIONS: Readonly<Record<string, string>> = {
  'docs/troubleshooting.md': 'blumfeld start -d; seq 30 | blumfeld produce orders --partition 0',
  'docs/reference/older-releases.md': 'blumfeld start -d --like kafka:4.1',
  'docs/reference/schema-registry.md': 'blumfeld start -d --schema orders-value=order.avsc --schema-registry 0',
  'docs/reference/security.md': `blumfeld start -d --user alice:secret
    echo 'security.protocol=SASL_PLAINTEXT
      sasl.mechanism=PLAIN
      sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=alice password=secret;' > client.properties`,
};

/** Installs the package and its commands. */
export function installPackage(folder: string): void {
  const modules = join(folder, 'node_modules');
  mkdirSync(join(modules, '.bin'), { recursive: true });
  symlinkSync(resolve('.'), join(modules, 'blumfeld'));
  symlinkSync(resolve('node_modules/kafkajs'), join(modules, 'kafkajs'));
  symlinkSync(join(modules, '.bin'), join(folder, 'bin'));

  for (const name of ['blumfeld', ...KAFKA_TOOL_NAMES]) {
    const script = `#!/bin/sh\nexec node '${resolve('build/bin/main.cjs')}' ${name === 'blumfeld' ? '' : name} "$@"\n`;
    writeFileSync(join(modules, '.bin', name), script, { mode: 0o755 });
  }
  writeFileSync(join(folder, 'ca.pem'), rootCertificates[0] ?? '');
}

/** `port` takes the place of 9092. */
export function writeProject(folder: string, port: number): void {
  const application = `node application.mjs localhost:${port}`;
  const files = {
    'blumfeld.json': JSON.stringify(Object.assign({}, ...PROJECT_PARTS)).replace('9092', String(port)),
    'package.json': JSON.stringify({ scripts: { test: application, seed: application } }),
    'application.mjs': APPLICATION,
    'production.json': JSON.stringify(PRODUCTION),
    'order.avsc': JSON.stringify({ type: 'record', name: 'Order', fields: ORDER_FIELDS }),
    'customer.avsc': JSON.stringify({ type: 'record', name: 'shop.Customer', fields: [] }),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  for (const login of ['client', 'describe', 'admin']) writeFileSync(join(folder, `${login}.properties`), '');
}

/** Starts the cluster of the project's profile. Its clients need no login. */
export async function startRemote(folder: string): Promise<Broker> {
  const like = join(folder, 'production.json');
  const remote = await Broker.start({ port: 0, like, logLevel: 'error', settings: { 'super.users': 'User:ANONYMOUS' } });

  const change = { op: 'c', source: { table: 'orders' }, ts_ms: 1, before: null, after: { id: 1, customer: 'alice' } };
  await remote.produce('orders', JSON.stringify({ id: 1, status: 'paid', customer: 'alice' }));
  await remote.produce('shop.orders', JSON.stringify({ payload: change }));
  return remote;
}
