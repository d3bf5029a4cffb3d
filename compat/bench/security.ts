/**
 * Measures what TLS, SASL and ACLs cost, in comparison with Apache Kafka and with a minimal TLS server of Node.js. Prints the
 * results as they arrive, and writes a table to compat/bench/SECURITY.md.
 * `node build/compat/bench/security.js BROKER-JARS FRANZ-GO`
 * ROUNDS=1 runs one round instead of three. KINDS=text selects servers by name, and writes no file.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PlainClient } from '../../test/support/plain-client.ts';
import { startApacheKafka, startBlumfeld } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { makeCertificates } from '../security/certificates.ts';
import { PLAIN_USERS, securedDirectory } from '../security/properties.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { authorizationUs, RULES } from './authorizations.ts';
import { cpuSecondsOf, machineCpuSeconds, ownCpuSeconds } from './brokers.ts';
import { withMemoryAtHand } from './memory.ts';
import { number } from './report.ts';
import { median } from './samples.ts';
import { BARE, READING, type SecurityFigure, securityReport, WRITING } from './security-report.ts';
import { BATCH_BYTES, createTopic, logIn, readBatches, type Target, writeBatches } from './tls-load.ts';

const RESULTS = 'compat/bench/SECURITY.md';
const KINDS = ['Apache Kafka', 'Blumfeld', BARE] as const;
/** The number of batches. Each has a size of one megabyte. */
const BATCHES = 200;
const WRITE_SECONDS = 0.5;
const RESERVED_MB = 5 * BATCHES;
const LOGINS = 100;
/** The JVM's TLS is Java code, which is slow until it is compiled. */
const WARM_LOGINS = 1500;
/** Apache Kafka can take minutes to start on a busy machine. */
const PATIENCE_MS = 240_000;
/** The number of bytes that Apache Kafka adds to a batch in its response. */
const ENVELOPE_BYTES = 70;
const BARE_SERVER = fileURLToPath(new URL('bare-tls.js', import.meta.url));

interface Server {
  readonly name: (typeof KINDS)[number];
  readonly pid: number;
  readonly tls: Target;
  /** Undefined if the server supports only TLS. */
  readonly plain: Target | undefined;
  /** Undefined if the server does not support authentication. */
  readonly sasl: Target | undefined;
  stop(): Promise<unknown>;
}

const say = (text: string): void => console.log(`${new Date().toISOString().slice(11, 19)} ${text}`);

async function startBare(stores: string, ca: Buffer): Promise<Server> {
  const port = await freePort();
  const args = [BARE_SERVER, String(port), join(stores, 'broker.pem'), String(BATCH_BYTES + ENVELOPE_BYTES)];
  const child: ChildProcess = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await Promise.race([once(child.stdout as NodeJS.ReadableStream, 'data'), once(child, 'exit')]);
  if (child.pid === undefined || child.exitCode !== null) throw new Error('the bare server did not start');
  const stop = async (): Promise<void> => {
    child.kill();
    await once(child, 'exit');
  };
  return { name: BARE, pid: child.pid, tls: { port, ca }, plain: undefined, sasl: undefined, stop };
}

async function start(name: Server['name'], folder: string, stores: string, jars: string): Promise<Server> {
  const ca = readFileSync(join(stores, 'ca.pem'));
  if (name === BARE) return startBare(stores, ca);
  const directory = { ...(await securedDirectory(join(folder, name.replace(' ', '-')), stores)), patienceMs: PATIENCE_MS };
  const broker = await (name === 'Blumfeld' ? startBlumfeld(directory) : startApacheKafka(directory, jars, { isServer: true }));
  const client = new PlainClient({ host: '127.0.0.1', port: directory.port });
  await createTopic(client).finally(() => client.close());
  const { SSL, SASL_SSL } = directory.ports;
  const plain = { port: directory.port, ca: undefined };
  return { name, pid: broker.pid, tls: { port: SSL, ca }, plain, sasl: { port: SASL_SSL, ca }, stop: () => broker.stop() };
}

/** Returns the duration of `run`, and the CPU time that the server has used for it, both in seconds. */
async function measured({ pid }: Server, run: () => Promise<void>): Promise<{ readonly took: number; readonly cpu: number }> {
  const before = cpuSecondsOf(pid);
  const begun = performance.now();
  await run();
  return { took: (performance.now() - begun) / 1000, cpu: cpuSecondsOf(pid) - before };
}

async function main(): Promise<void> {
  const [jars = '', franzGo = ''] = process.argv.slice(2);
  const rounds = Number(process.env['ROUNDS'] ?? 3);
  const kinds = KINDS.filter((name) => name.includes(process.env['KINDS'] ?? ''));
  const begun = new Date();
  const folder = temporaryFolder('bench-security');
  const servers: Server[] = [];
  const figures = new Map<string, SecurityFigure>();
  const note = (server: Server['name'], name: string, value: number): void => {
    const figure = figures.get(name) ?? { name, of: new Map<string, number[]>() };
    figures.set(name, figure);
    figure.of.set(server, [...(figure.of.get(server) ?? []), value]);
    say(`${server}: ${name}: ${number(value)}`);
  };
  const others: number[] = [];
  const failures: string[] = [];
  try {
    for (const [name, rules] of Object.entries(RULES)) {
      note('Blumfeld', `authorization among 10,000 ACLs: ${name} | CPU, µs`, authorizationUs(rules));
    }
    const stores = join(folder, 'stores');
    mkdirSync(stores);
    await makeCertificates(stores);
    for (const name of kinds) {
      try {
        servers.push(await start(name, folder, stores, jars));
      } catch (error) {
        failures.push(`${name}: ${error instanceof Error ? error.message : String(error)}`);
      }
    }
    const moved = async (server: Server, what: string, run: () => Promise<void>): Promise<void> => {
      const { took, cpu } = await measured(server, run);
      const bytes = BATCHES * BATCH_BYTES;
      note(server.name, `${what} | MB a second`, bytes / 1e6 / took);
      note(server.name, `${what} | CPU a GB, s`, (cpu * 1e9) / bytes);
    };
    const measureWrites = (server: Server, what: string, target: Target): Promise<void> =>
      withMemoryAtHand({ franzGo }, WRITE_SECONDS, () => moved(server, what, () => writeBatches(target, BATCHES)), RESERVED_MB);
    // Sends a first load that is not measured, because both virtual machines compile code at first.
    for (const { tls, plain, sasl } of servers) {
      if (sasl !== undefined) await logIn(sasl, 'alice', PLAIN_USERS.alice, WARM_LOGINS);
      for (const target of [tls, tls, plain ?? tls]) {
        await writeBatches(target, BATCHES);
        await readBatches(target, BATCHES, BATCHES);
      }
    }
    for (let round = 1; round <= rounds; round++) {
      const before = { machine: machineCpuSeconds(), own: ownCpuSeconds(), at: performance.now() };
      const ofServers = (): number => servers.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0);
      const atFirst = ofServers();
      for (const server of round % 2 === 0 ? servers : servers.toReversed()) {
        const { tls, plain, sasl } = server;
        await measureWrites(server, WRITING.tls, tls);
        await moved(server, READING.tls, () => readBatches(tls, BATCHES, BATCHES));
        if (plain !== undefined) {
          await measureWrites(server, WRITING.plain, plain);
          await moved(server, READING.plain, () => readBatches(plain, BATCHES, BATCHES));
        }
        if (sasl === undefined) continue;
        const { took, cpu } = await measured(server, () => logIn(sasl, 'alice', PLAIN_USERS.alice, LOGINS));
        note(server.name, 'connections with SASL_SSL | rate, a second', LOGINS / took);
        note(server.name, 'connections with SASL_SSL | CPU each, ms', (cpu * 1000) / LOGINS);
      }
      const used = ownCpuSeconds() - before.own + ofServers() - atFirst;
      const most = ((performance.now() - before.at) / 1000) * availableParallelism();
      others.push(Math.max(0, (machineCpuSeconds() - before.machine - used) / most));
    }
  } finally {
    for (const server of servers) await server.stop();
    removeFolder(folder);
  }
  const minutes = (Date.now() - begun.getTime()) / 60_000;
  const othersShare = median(others) ?? 0;
  const text = securityReport({ begun, minutes, rounds, othersShare, figures: [...figures.values()], failures });
  console.log(text);
  if (kinds.length === KINDS.length && failures.length === 0) writeFileSync(RESULTS, text);
  process.exitCode = failures.length === 0 ? 0 : 1;
}

await main();
