/**
 * Tests a broker that runs in Wine or in an emulator, with clients that run on this machine.
 * `node build/compat/windows/main.js COMMAND...`, where COMMAND runs `blumfeld` in any folder.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import { loadConsole } from '../../packaging/trial.ts';
import { client, CompressionTypes, join as joinGroup } from '../../test/support/kafkajs.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { until } from '../until.ts';

const DATA = 'Kafka data/first broker';
const LOCAL = ['--host', '127.0.0.1', '--port', '0', '--control', '0'];
const START = ['start', ...LOCAL, '--data-dir', DATA, '--override', 'log.cleaner.backoff.ms=50'];
const CODECS = ['None', 'GZIP', 'Snappy', 'LZ4', 'ZSTD'] as const;

interface Running {
  readonly child: ChildProcess;
  output(): string;
}

interface Ready extends Running {
  readonly line: string;
  readonly kafka: Kafka;
}

const [program = '', ...firstArguments] = process.argv.slice(2);
const checks = new Checks();
const folder = temporaryFolder('other system');
const children: ChildProcess[] = [];
const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null;

/** In Wine, Node.js cannot write to a pipe of Linux, so the output goes to a file. */
function runProgram(...args: string[]): Running {
  const path = join(folder, `output-${children.length}.txt`);
  const file = openSync(path, 'a');
  const child = spawn(program, args, { cwd: folder, stdio: ['ignore', file, file] });
  closeSync(file);
  children.push(child);
  return { child, output: () => readFileSync(path, 'utf8') };
}

const run = (...args: string[]): Running => runProgram(...firstArguments, ...args);

async function finished(...args: string[]): Promise<{ readonly code: number | null; readonly output: string }> {
  const running = run(...args);
  await until(`the end of blumfeld ${args[0]}`, () => hasEnded(running.child));
  return { code: running.child.exitCode, output: running.output() };
}

async function started(...args: string[]): Promise<Ready> {
  const running = run(...args);
  const [line, servers = ''] = await until('the ready line', () => {
    if (hasEnded(running.child)) throw new Error(`the broker ended: ${running.output()}`);
    return /^blumfeld is ready on (\S+), .*(?=\r?\n)/m.exec(running.output()) ?? undefined;
  });
  return { ...running, line, kafka: client(...servers.split(',')) };
}

async function kill(child: ChildProcess): Promise<void> {
  if (hasEnded(child)) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

async function control({ line }: Ready, method: string, path: string): Promise<void> {
  const [, url, token] = /control at (\S+)\/\?token=(\S+)/.exec(line) ?? [];
  const response = await fetch(`${url}/api/${path}`, { method, headers: { authorization: `Bearer ${token}` } });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
}

async function create(
  { kafka }: Ready,
  topic: string,
  configs: Record<string, string> = {},
  replicationFactor = 1,
): Promise<void> {
  const admin = kafka.admin();
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor, configEntries }] });
  await admin.disconnect();
}

async function write({ kafka }: Ready, topic: string, value: string, compression = CompressionTypes.None): Promise<void> {
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, compression, messages: [{ key: 'key', value }] });
  await producer.disconnect();
}

/** Returns the values up to the topic's end, which a new consumer group reads. */
async function read({ kafka }: Ready, topic: string): Promise<string[]> {
  const admin = kafka.admin();
  const [end] = await admin.fetchTopicOffsets(topic);
  await admin.disconnect();
  const member = await joinGroup(kafka, `readers-${performance.now()}`, { topics: [topic] });
  try {
    await until(`the end of ${topic}`, () => Number(member.received.at(-1)?.offset) + 1 === Number(end?.high));
    return member.received.map(({ value }) => String(value));
  } finally {
    await member.stop();
  }
}

async function check(name: string, test: () => Promise<void>): Promise<void> {
  await test().then(
    () => checks.check(name, undefined),
    (error: unknown) => checks.broke(name, error),
  );
}

async function singleBroker(): Promise<void> {
  let broker = await started(...START);
  await check('it stores records of each compression type in a directory whose name has spaces', async () => {
    // The broker has to decompress each batch, and to compress it again.
    await create(broker, 'orders', { 'compression.type': 'zstd' });
    for (const codec of CODECS) await write(broker, 'orders', codec, CompressionTypes[codec]);
    expect(await read(broker, 'orders')).to.deep.equal(CODECS);
    expect(existsSync(join(folder, DATA, 'orders-0/00000000000000000000.log'))).to.equal(true);
  });
  await check('it serves the console', () => loadConsole(broker.line));
  await check('a second broker refuses the directory', async () => {
    const { code, output } = await finished(...START);
    expect(output).to.match(/first broker.* in use/);
    expect(code).to.equal(1);
  });
  await check('it compacts a topic', async () => {
    await create(broker, 'state', { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' });
    await write(broker, 'state', 'old');
    await until('the removal of the old value', async () => {
      await write(broker, 'state', 'new');
      return !(await read(broker, 'state')).includes('old');
    });
  });
  await check('it restores a snapshot', async () => {
    await control(broker, 'PUT', 'snapshots/before');
    await write(broker, 'orders', 'later');
    await control(broker, 'POST', 'snapshots/before/restore');
    expect(await read(broker, 'orders')).to.deep.equal(CODECS);
  });
  await check('it deletes a topic whose files are open, and creates it again', async () => {
    const admin = broker.kafka.admin();
    await admin.deleteTopics({ topics: ['state'] });
    await admin.disconnect();
    await create(broker, 'state');
    await write(broker, 'state', 'again');
    expect(await read(broker, 'state')).to.deep.equal(['again']);
  });
  await check('it keeps the acknowledged records after a kill', async () => {
    await write(broker, 'orders', 'last');
    await kill(broker.child);
    broker = await started(...START);
    expect(await read(broker, 'orders')).to.deep.equal([...CODECS, 'last']);
  });
  await kill(broker.child);
  await check('`verify` finds no damage in the directory', async () => {
    const { code, output } = await finished('verify', DATA);
    expect(code, output).to.equal(0);
  });
}

async function removals(): Promise<void> {
  const data = 'Kafka data/second broker';
  const broker = await started('start', ...LOCAL, '--data-dir', data, '--override', 'log.segment.delete.delay.ms=0');
  await create(broker, 'rolled', { 'segment.ms': '1' });
  const values = ['one', 'two', 'three'];
  for (const value of values) await write(broker, 'rolled', value);
  await control(broker, 'POST', 'fork');
  for (let round = 0; round < 3; round++) {
    await control(broker, 'PUT', 'snapshots/same');
    await control(broker, 'POST', 'snapshots/same/restore');
  }
  await until(
    'the removal of the replaced logs',
    () => !readdirSync(join(folder, data)).some((name) => name.endsWith('-delete')),
  );
  expect(await read(broker, 'rolled')).to.deep.equal(values);
  await kill(broker.child);
}

async function scannedFolder(): Promise<void> {
  const deleted = `scanned/gone-0.${'0'.repeat(32)}-delete`;
  await kill((await started('start', ...LOCAL, '--data-dir', 'scanned')).child);
  mkdirSync(join(folder, deleted));
  const script = `fs.openSync('${deleted}/file', 'w'); setInterval(() => undefined, 1000)`;
  const scanner = runProgram('node', '-e', script);
  await until('the open file', () => existsSync(join(folder, deleted, 'file')));
  const broker = await started('start', ...LOCAL, '--data-dir', 'scanned', '--override', 'log.segment.delete.delay.ms=0');
  await until('the refusal', () => broker.output().includes('-delete'));
  expect(broker.output()).to.include('-delete cannot be removed yet');
  await create(broker, 'orders');
  await write(broker, 'orders', 'one');
  await kill(scanner.child);
  await until('the removal', () => !existsSync(join(folder, deleted)));
  await kill(broker.child);
}

async function commands(): Promise<void> {
  const result = join(folder, 'args.json');
  // The exit code ends `prove` before its first run.
  const script = "require('fs').writeFileSync('args.json', JSON.stringify(process.argv.slice(2))); process.exit(7);";
  writeFileSync(join(folder, 'args.cjs'), script);
  writeFileSync(join(folder, 'like-npm.cmd'), '@node args.cjs %*\r\n');
  const passes = (name: string, args: string[], expected: string[]): Promise<void> =>
    check(name, async () => {
      rmSync(result, { force: true });
      const { output } = await finished(...args);
      expect(existsSync(result), output).to.equal(true);
      expect(JSON.parse(readFileSync(result, 'utf8'))).to.deep.equal(expected);
    });
  const words = ['C:\\my dir\\', 'x', '', 'a&b|c', 'say "a&b"'];
  const all = [...words, '%PATH%', '^', 'two\nlines'];
  await passes('`run` passes arguments to a program', ['run', '--', 'node', 'args.cjs', ...all], all);
  await passes('`run` passes arguments to a batch file', ['run', '--', 'like-npm', ...words], words);
  const query = 'select * from invoices';
  const between = ['--between', `node args.cjs "${query}"`];
  await passes('`prove` passes the line of `--between` to the shell', ['prove', ...between, '--', 'node', '-v'], [query]);
}

async function background(): Promise<void> {
  const data = 'Kafka data/detached';
  const stateFile = join(folder, data, 'blumfeld.state');
  const ends = async (expectedCode: number, ...args: string[]): Promise<string> => {
    const { code, output } = await finished(...args, '--data-dir', data);
    expect(code, output).to.equal(expectedCode);
    return output;
  };
  const start = (): Promise<string> => ends(0, 'start', '-d', ...LOCAL);

  await check('two starts with `--detach` leave one broker, which `status` shows and `stop` ends cleanly', async () => {
    const addresses = (await Promise.all([start(), start()])).map((output) => /ready on (\S+),/.exec(output)?.[1]);
    expect(addresses[1]).to.equal(addresses[0]);
    expect(await ends(0, 'status')).to.include(`Bootstrap servers: ${addresses[0]}`);
    await ends(0, 'stop');
    expect(readdirSync(join(folder, data))).to.include('.kafka_cleanshutdown');
  });

  await check('`status` and `stop` ignore a killed broker whose process id is in use again', async () => {
    await kill((await started('start', ...LOCAL, '--data-dir', data)).child);
    const other = runProgram('node', '-e', 'console.log(process.pid); setInterval(() => undefined, 1000)');
    const pid = await until('the process id', () => /^\d+(?=\r?\n)/m.exec(other.output())?.[0]);
    for (const path of [stateFile, join(folder, data, '.lock')]) {
      writeFileSync(path, readFileSync(path, 'utf8').replaceAll(/"pid":\d+/g, `"pid":${pid}`));
    }

    await ends(3, 'status');
    await ends(0, 'stop', '--delete');
    expect([hasEnded(other.child), existsSync(join(folder, data))]).to.deep.equal([false, false]);
    await kill(other.child);
  });

  await check('`stop --delete` ends a detached cluster, and removes its directory', async () => {
    await ends(0, 'cluster', '-d', '--brokers', '1', ...LOCAL);
    await ends(0, 'stop', '--delete');
    expect(existsSync(join(folder, data))).to.equal(false);
  });
}

async function cluster(): Promise<void> {
  const brokers = await started('cluster', ...LOCAL, '--brokers', '2', '--data-dir', 'Kafka data/cluster');
  await create(brokers, 'orders', { 'min.insync.replicas': '2' }, 2);
  await write(brokers, 'orders', 'one');
  expect(await read(brokers, 'orders')).to.deep.equal(['one']);
}

try {
  mkdirSync(join(folder, 'Kafka data'));
  await singleBroker().catch((error: unknown) => checks.broke('it starts', error));
  // These checks need `node` as a command of Windows.
  if (process.env['WINEPATH'] !== undefined) {
    await commands();
    await background();
    await check('it forks, and replaces and restores a snapshot, with several segments', removals);
    await check('it goes on while another program has a deleted file open, and removes the folder later', scannedFolder);
  }
  if (process.env['NO_CLUSTER'] === undefined) await check('a cluster replicates a record', cluster);
} finally {
  for (const child of children) await kill(child);
  removeFolder(folder);
}
checks.end();
// The clients of a failed check may still be connected.
process.exit();
