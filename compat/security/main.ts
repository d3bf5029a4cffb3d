/**
 * Runs clients in many languages on secured listeners of Apache Kafka and Blumfeld, and compares the results. Both brokers have
 * the same properties file.
 *
 *   node build/compat/security/main.js PROGRAMS JARS [apache-kafka]
 *
 * `suites` builds PROGRAMS. With `apache-kafka`, runs only that broker. There is a check for each
 * client and case. The last line is `N passed, N failed`.
 */
import { spawn } from 'node:child_process';
import { createWriteStream, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../test/support/own-children.ts';
import { PlainClient } from '../../test/support/plain-client.ts';
import { type Broker, type BrokerName, startBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { CLOSED, createAcls, createTopics, createUsers, deleteUser, READ_ONLY } from './access.ts';
import { CASES, type Case, type Step } from './cases.ts';
import { makeCertificates, STORE_PASSWORD } from './certificates.ts';
import { protocolOf, type SecuredDirectory, securedDirectory } from './properties.ts';

/** The number of programs that run at the same time. */
const AT_ONCE = 2;
const KEPT = join('build', 'security');
const TOKEN_SECONDS = 3600;
/** Expired tokens have expired this many seconds ago. */
const ISSUED_SECONDS = 120;

/** The result of each step in a case, by broker. */
type Got = Map<string, readonly string[]>;

const keyOf = (broker: string, { name }: Case, step: Step): string => `${broker}: ${name}: ${step}`;
const valueOf = ({ name }: Case): string => `record of ${name}`;

/** Returns an unsecured token, as used in development. */
function tokenOf({ user, tokenSeconds = TOKEN_SECONDS }: Case): string {
  const nowSeconds = Math.floor(Date.now() / 1000);
  const parts = [{ alg: 'none' }, { sub: user, iat: nowSeconds - ISSUED_SECONDS, exp: nowSeconds + tokenSeconds }];
  return `${parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`;
}

/** Returns the line of input that describes a case to a program. The texts in it must not need any escaping. */
function lineFor(client: string, broker: BrokerName, { ports }: SecuredDirectory, stores: string, one: Case): string {
  const protocol = one.protocol ?? protocolOf(one.listener);
  const fields = {
    id: `${broker}: ${one.name}`,
    steps: (one.steps ?? ['write', 'read']).join(),
    bootstrap: `localhost:${ports[one.listener]}`,
    protocol,
    mechanism: one.mechanism,
    user: one.user,
    password: one.password,
    token: one.mechanism === 'OAUTHBEARER' ? tokenOf(one) : undefined,
    trust: protocol.endsWith('SSL') ? join(stores, 'ca') : undefined,
    identity: one.identity === undefined ? undefined : join(stores, one.identity),
    storePassword: STORE_PASSWORD,
    topic: one.topic ?? `open-${client}`,
    group: one.group ?? `open-${client}-${CASES.indexOf(one)}`,
    value: valueOf(one),
  };
  return `${JSON.stringify(fields)}\n`;
}

async function ask(client: string, [program = '', ...args]: readonly string[], input: string): Promise<Got> {
  const got: Got = new Map();
  const child = endsWithThis(spawn(program, args));
  child.stderr.pipe(createWriteStream(join(KEPT, `${client}.log`)));
  child.stdin.on('error', () => undefined);
  child.stdin.end(input);
  for await (const text of createInterface({ input: child.stdout })) {
    if (!text.startsWith('{')) {
      console.log(`${client}: ${text}`);
      continue;
    }
    const line = JSON.parse(text) as { readonly id: string; readonly step: Step; readonly got: readonly string[] };
    got.set(`${line.id}: ${line.step}`, line.got);
  }
  return got;
}

/**
 * librdkafka adds a prefix, advice and sometimes another code to the reason for a failed TLS handshake. It adds none of them if
 * the broker answers before the client's first read, which happens on a busy machine. The reason is the same in both forms.
 */
const keepHandshakeReason = (text: string): string =>
  text.replace(
    /^_(?:SSL|TRANSPORT): (\S+) SSL handshake failed: (.*?)(?:: (?:broker certificate|connecting to) .*)? \(after /,
    '_TRANSPORT: $1 $2 (after ',
  );

/** Replaces ports, times, and the texts that depend on timing. */
const plain = (texts: readonly string[], ports: readonly number[]): string =>
  ports
    .reduce((text, port) => text.replaceAll(String(port), 'PORT'), texts.map(keepHandshakeReason).join('\n'))
    .replaceAll(/\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replaceAll(/\b\d+ ?ms\b/g, 'TIME')
    // librdkafka sometimes reports this error later, with another number of brokers.
    .replaceAll(/\d+\/\d+ brokers are down/g, 'brokers are down');

function faultOf(one: Case, got: Got, directories: ReadonlyMap<BrokerName, SecuredDirectory>): string | undefined {
  const faults: string[] = [];
  for (const step of one.steps ?? (['write', 'read'] as const)) {
    const answers = [...directories].map(([name, { ports }]) =>
      plain(got.get(keyOf(name, one, step)) ?? [], Object.values(ports)),
    );
    const [kafka, blumfeld = kafka] = answers;
    const isRefused = one.refused?.includes(step) === true;
    const expected = step === 'write' ? 'written' : valueOf(one);
    if (kafka === '' || (kafka === expected) === isRefused) faults.push(`${step}: not as expected at Apache Kafka\n${kafka}`);
    else if (kafka !== blumfeld) faults.push(`${step}: Apache Kafka\n${kafka}\n${step}: Blumfeld\n${blumfeld}`);
  }
  return faults.length === 0 ? undefined : faults.join('\n');
}

async function prepare(directory: SecuredDirectory, clients: readonly string[]): Promise<void> {
  const client = new PlainClient({ host: 'localhost', port: directory.port });
  try {
    await createTopics(client, [CLOSED, READ_ONLY, ...clients.map((name) => `open-${name}`)]);
    await createUsers(client);
    await deleteUser(client, 'carol');
    await createAcls(client);
  } finally {
    client.close();
  }
}

async function run(commands: ReadonlyMap<string, readonly string[]>, jars: string, names: readonly BrokerName[]): Promise<void> {
  const checks = new Checks();
  const folder = temporaryFolder('security');
  const brokers: Broker[] = [];
  mkdirSync(KEPT, { recursive: true });
  try {
    const stores = join(folder, 'stores');
    mkdirSync(stores);
    await makeCertificates(stores);
    const directories = new Map<BrokerName, SecuredDirectory>();
    for (const name of names) {
      const directory = await securedDirectory(join(folder, name.replace(' ', '-')), stores);
      directories.set(name, directory);
      brokers.push(await startBroker(directory, name, jars));
      await prepare(directory, [...commands.keys()]);
    }
    const wanted = new RegExp(process.env['CASE'] ?? '');
    const waiting = [...commands];
    const worker = async (): Promise<void> => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        const [client, command] = next;
        const begun = performance.now();
        const cases = CASES.filter(({ name, notFor }) => wanted.test(name) && notFor?.includes(client) !== true);
        const lines = cases.flatMap((one) => [...directories].map(([name, at]) => lineFor(client, name, at, stores, one)));
        const got = await ask(client, command, lines.join(''));
        writeFileSync(join(KEPT, `${client}.json`), `${JSON.stringify(Object.fromEntries(got), undefined, 2)}\n`);
        for (const one of cases) checks.check(`${client}: ${one.name}`, faultOf(one, got, directories));
        console.log(`-- ${client}: ${((performance.now() - begun) / 1000).toFixed(1)} s`);
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, worker));
  } catch (error) {
    checks.broke('the run', error);
  } finally {
    await Promise.all(brokers.map((broker) => broker.stop()));
    removeFolder(folder);
  }
  checks.end();
}

const [programs = '', jars = '', alone] = process.argv.slice(2);
const only = process.env['ONLY'];
const commands = new Map<string, readonly string[]>();
for (const line of programs.split('\n')) {
  const [name = '', ...command] = line.split(' ');
  if (only === undefined || name === only) commands.set(name, command);
}
await run(commands, jars, alone === undefined ? ['Apache Kafka', 'Blumfeld'] : ['Apache Kafka']);
