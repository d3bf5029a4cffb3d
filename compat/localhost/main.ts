/**
 * Runs the commands and the fixtures with fixed ports, while `localhost` has two addresses.
 *
 *   node build/compat/localhost/main.js CHECKOUT FOLDER
 *
 * `suites` creates the namespaces and the hosts file. The last line is `N passed, N failed`.
 */
import { execFile, execFileSync } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { runCommand } from '../../test/support/child-broker.ts';
import { openDockerApi } from '../../test/support/docker-api.ts';
import { Checks } from '../checks.ts';
import { until } from '../until.ts';

const [checkout = '', folder = ''] = process.argv.slice(2);
const BIN = resolve(checkout, 'build/bin');
const MAIN = join(BIN, 'main.cjs');
const CLIENT = resolve('compat/localhost/client');
const FIXED_PORTS = '--topic orders --port 9092 --control 9080 --schema-registry 8081';
const URLS = ['http://localhost:9080/', 'http://localhost:9080/metrics', 'http://localhost:8081/subjects'];
const ADVERTISED = 'broker 1 at 127.0.0.1:9092';
const WARNING = /Port 9092 is in use by another process on ::1/g;
const PATIENCE_MS = 180_000;

/** Returns the output, and rejects if the program fails. */
async function execute([program = '', ...args]: readonly string[]): Promise<string> {
  const env = { ...process.env, BLUMFELD_EXECUTABLE: MAIN, PYTHONPATH: resolve(checkout, 'clients/python/src') };
  const { stdout, stderr } = await promisify(execFile)(program, args, { cwd: folder, env, timeout: PATIENCE_MS });
  return stdout + stderr;
}

async function whileRunning(args: readonly string[], work: () => Promise<unknown>): Promise<void> {
  const command = runCommand(args, {}, folder, [], MAIN);
  try {
    await command.ready;
    await work();
  } finally {
    command.process.kill();
    await command.ended;
  }
}

const blumfeld = (words: string): string[] => [process.execPath, MAIN, ...words.split(' '), '--'];
const java = (name: string): string[] => ['java', '-XX:TieredStopAtLevel=1', 'Fixture', name];
const node = (code: string): string[] => [
  process.execPath,
  '--eval',
  `const runClient = async () => console.log((await util.promisify(child_process.execFile)('env', process.argv.slice(1))).stdout);
  const options = { port: 9092, topics: { orders: 1 }, control: 9080, schemaRegistry: 8081 };
  const load = (file) => require(path.join(${JSON.stringify(BIN)}, file));
  ${code}`,
];
const nodeFixture = (options: string): string[] =>
  node(`{ const { test, useBroker } = load('runners/node-test.cjs'); useBroker(${options}); test('client', runClient); }`);

/** Each of these has a broker on port 9092, while it runs the command in its further arguments. */
const RUNNERS: Readonly<Record<string, { readonly command: readonly string[]; readonly otherTargets: readonly string[] }>> = {
  run: { command: blumfeld(`run ${FIXED_PORTS}`), otherTargets: URLS },
  'run --brokers 3': { command: blumfeld(`run --brokers 3 ${FIXED_PORTS}`), otherTargets: ['9093', '9094', ...URLS] },
  check: { command: blumfeld('check --like production.json --port 9092'), otherTargets: [] },
  'Broker.start': {
    command: node("load('broker.cjs').Broker.start(options).then((broker) => runClient().finally(() => broker.stop()))"),
    otherTargets: URLS,
  },
  useBroker: { command: nodeFixture('options'), otherTargets: URLS },
  'useBroker in its own thread': { command: nodeFixture("{ ...options, env: 'BROKERS' }"), otherTargets: URLS },
  '@EmbeddedBlumfeld': { command: java('Broker'), otherTargets: [] },
  '@EmbeddedBlumfeld with a cluster': { command: java('Cluster'), otherTargets: ['9093'] },
};

/** Its port is a free one, but a test may still combine that with `localhost`. */
const PYTHON_FIXTURE = `import subprocess, sys, blumfeld
with blumfeld.Blumfeld(topics="orders") as kafka:
    subprocess.run([sys.argv[1], kafka.bootstrap_servers.split(":")[1]], check=True)`;

async function publishPort(): Promise<void> {
  const docker = await openDockerApi(folder);
  try {
    await docker.startKafka({ config: { HostConfig: { PortBindings: { '9093/tcp': [{ HostPort: '19092' }] } } } });
    await until('the broker answers', () => execute(['kcat', '-b', '127.0.0.1:19092', '-L']).catch(() => undefined));
    await execute([CLIENT, '19092']);
  } finally {
    await docker.end();
  }
}

const checks = new Checks();

async function check(name: string, work: () => Promise<unknown>): Promise<void> {
  if (!name.includes(process.env['ONLY'] ?? '')) return;
  await work().then(
    () => checks.check(name, undefined),
    (error: unknown) => checks.check(name, `${String(error)}${(error as { stdout?: string }).stdout ?? ''}`),
  );
}

// The checks take fixed ports, and remove an address.
const isIsolated =
  readFileSync('/etc/hosts', 'utf8') === readFileSync(join(folder, 'hosts'), 'utf8') &&
  Object.keys(networkInterfaces()).join() === 'lo';
if (!isIsolated) throw new Error('this suite needs its own namespaces; start it with `compat/run localhost`');
expect(await lookup('localhost', { all: true }), 'the addresses of localhost').to.have.length(2);
writeFileSync(join(folder, 'production.json'), JSON.stringify({ version: 1, topics: { orders: 1 } }));

for (const name of ['start', 'cluster']) {
  await check(name, () =>
    whileRunning(`${name} --temporary ${FIXED_PORTS}`.split(' '), () => execute([CLIENT, '9092', ...URLS])),
  );
}
for (const [name, { command, otherTargets }] of Object.entries(RUNNERS)) {
  await check(name, async () => expect(await execute([...command, CLIENT, '9092', ...otherTargets])).to.include(ADVERTISED));
}
await check('the library for Python', async () =>
  expect(await execute(['python3', '-B', '-c', PYTHON_FIXTURE, CLIENT])).to.include('broker 1 at 127.0.0.1:'),
);
await check('prove', () =>
  execute([...blumfeld('prove --topic orders --port 9092 --only refused-write --strikes 1 --outage 0'), CLIENT, '9092']),
);
await check('run --testcontainers', publishPort);
await check('start --host 127.0.0.1 leaves ::1 alone', () =>
  whileRunning(['start', '--temporary', '--host', '127.0.0.1'], async () =>
    expect(await execute(['ss', '-Hltn', 'sport = 9092']))
      .to.include('127.0.0.1')
      .and.not.include('::1'),
  ),
);

const IPV4_CLIENT = ['sh', '-c', 'echo order | kcat -b 127.0.0.1:9092 -P -t orders'];
const otherProgram = createServer((socket) => socket.destroy()).listen(9092, '::1');
await once(otherProgram, 'listening');
for (const [name, { command }] of Object.entries(RUNNERS)) {
  await check(`${name} warns once if another program has the port on ::1`, async () =>
    expect((await execute([...command, ...IPV4_CLIENT])).match(WARNING) ?? []).to.have.length(1),
  );
}
otherProgram.close();

execFileSync('ip', ['address', 'delete', '::1/128', 'dev', 'lo']);
for (const [name, { command }] of Object.entries(RUNNERS)) {
  await check(`${name} works without IPv6`, async () =>
    expect(await execute([...command, ...IPV4_CLIENT])).not.to.include('::1'),
  );
}
checks.end();
