/**
 * Runs each client once under `blumfeld run --like kafka:3.9 --report`, and then on real releases of Apache Kafka. A client has
 * to fail on exactly the releases that the report names.
 * `node build/compat/upgrade/main.js CLIENTS JARS-OF-3.9 JARS-OF-4.0.0 JARS-OF-4.4`
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import type { ReleaseFinding } from '../../src/cli/run/releases/findings.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { MAIN } from '../../test/support/child-broker.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { versionsOf } from '../../test/support/release-questions.ts';
import { type Broker, FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { startOlderKafka } from '../older-releases/kafka.ts';
import { until } from '../until.ts';

interface Client {
  readonly name: string;
  readonly command: readonly string[];
}

/** Many old clients retry a refused request forever. */
const TIMEOUT_SECONDS = 60;
/** They mostly wait. */
const CLIENTS_AT_ONCE = 5;

const [clientsFile = '', jarsOf39 = '', jarsOf400 = '', jarsOf44 = ''] = process.argv.slice(2);
const startWithKraft = async (folder: string, jars: string): Promise<Broker> =>
  startApacheKafka(await newDirectory(folder, FEW_INTERNAL_PARTITIONS), jars);
const RELEASES: Readonly<Record<string, (folder: string) => Promise<Broker>>> = {
  'kafka:3.9': async (folder) => startOlderKafka(folder, jarsOf39, await freePort()),
  'kafka:4.0.0': (folder) => startWithKraft(folder, jarsOf400),
  'kafka:4.4': (folder) => startWithKraft(folder, jarsOf44),
};

/** Returns the end of the client's output if it fails. The programs of the scenarios say so only in a line. */
async function findFailure({ name, command }: Client, wrapper: readonly string[], bootstrap = ''): Promise<string | undefined> {
  const [program = '', ...args] = [...wrapper, 'timeout', '--signal=KILL', String(TIMEOUT_SECONDS), ...command];
  const env = { ...process.env, BOOTSTRAP: bootstrap, TOPIC: name, PREFIX: name };
  const child = endsWithThis(spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] }));
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);

  const failedScenario = /^FAIL .*/m.exec(stdout)?.[0];
  if (failedScenario !== undefined || child.exitCode === 0) return failedScenario;
  return `ended with ${child.exitCode ?? child.signalCode}: ${`${stderr}${stdout}`.trim().split('\n').at(-1)}`;
}

async function forEachClient(clients: readonly Client[], work: (client: Client) => Promise<void>): Promise<void> {
  const queue = clients.values();
  const workOff = async (): Promise<void> => {
    for (const client of queue) await work(client);
  };
  await Promise.all(Array.from({ length: CLIENTS_AT_ONCE }, workOff));
}

async function readFindings(client: Client, folder: string, checks: Checks): Promise<readonly ReleaseFinding[]> {
  const file = join(folder, `${client.name}.json`);
  const run = [process.execPath, MAIN, 'run', '--like', 'kafka:3.9', '--env', 'BOOTSTRAP', `--report=${file}`, '--'];
  checks.check(`${client.name} passes with --like kafka:3.9`, await findFailure(client, run));

  const report = JSON.parse(readFileSync(file, 'utf8')) as { releaseFindings: ReleaseFinding[] };
  for (const { evidence, verdict } of report.releaseFindings) console.log(`  ${evidence}. ${verdict}.`);
  return report.releaseFindings;
}

/** A new broker has no group coordinator yet, and old clients do not wait long for one. */
async function waitForCoordinator(kafka: Broker): Promise<void> {
  const client = new PlainClient(address(kafka.address));
  try {
    const find = () => client.call('findCoordinator', { key: 'first', keyType: 0 }, 1, 'compat');
    await until('a group coordinator', find, ({ errorCode }) => errorCode === ErrorCode.NONE);
  } finally {
    client.close();
  }
}

async function compareVersions(kafka: Broker, like: string, folder: string, checks: Checks): Promise<void> {
  const blumfeld = await startBlumfeld(folder, [], { BLUMFELD_LIKE: like });
  const clients = [kafka, blumfeld].map((broker) => new PlainClient(address(broker.address)));
  try {
    const [theirs = {}, own = {}] = await Promise.all(clients.map(async (client) => (await versionsOf(client)).apis));
    // Only Blumfeld always has a receiver of client metrics, and so advertises their requests.
    const keys = Object.keys(theirs).filter((key) => !isDeepStrictEqual(theirs[key], own[key]));
    checks.check(`the versions of ${like}`, keys.length === 0 ? undefined : `the APIs ${keys.join(', ')} differ`);
  } finally {
    for (const client of clients) client.close();
    await blumfeld.stop();
  }
}

async function compare(folder: string, clients: readonly Client[], checks: Checks): Promise<void> {
  const findingsByClient = new Map<Client, readonly ReleaseFinding[]>();
  await forEachClient(clients, async (client) => {
    findingsByClient.set(client, await readFindings(client, folder, checks));
  });

  for (const [like, start] of Object.entries(RELEASES)) {
    const kafka = await start(join(folder, like.replace(':', '-')));
    try {
      await waitForCoordinator(kafka);
      await compareVersions(kafka, like, join(folder, like.replace('kafka:', 'blumfeld-')), checks);

      await forEachClient(clients, async (client) => {
        const isRefused = findingsByClient.get(client)?.some(({ refusedBy }) => refusedBy.includes(like)) === true;
        const failure = await findFailure(client, [], kafka.address);
        const isAsReported = isRefused === (failure !== undefined);
        const title = `${client.name} ${isRefused ? 'fails' : 'passes'} on ${like}`;
        checks.check(title, isAsReported ? undefined : (failure ?? 'it has passed'));
        if (isAsReported && failure !== undefined) console.log(`  ${failure.slice(0, 200)}`);
      });
    } finally {
      await kafka.kill();
    }
  }
}

const selection = new RegExp(process.env['ONLY'] ?? '');
const clients = readFileSync(clientsFile, 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => line.split('\t'))
  .map(([name = '', ...command]) => ({ name, command }))
  .filter(({ name }) => selection.test(name));

const checks = new Checks();
await checks.inFolder('the comparison', (folder) => compare(folder, clients, checks));
checks.end();
