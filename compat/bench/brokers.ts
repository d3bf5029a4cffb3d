/** Starts the brokers for the benchmark, and measures their CPU time from another process. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../test/support/child-broker.ts';
import { keptClassesOf } from '../apache-kafka/java.ts';
import { Broker, type BrokerName, type Directory, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { TUNED, type Tuning, type TuningName, TUNINGS, UNTUNED } from './tunings.ts';

export const BOTH: readonly BrokerName[] = ['Apache Kafka', 'Blumfeld'];

const TICKS_PER_SECOND = 100;
/**
 * Deletes the data of a load after a second. By default, the broker would delete it a minute later, during another measurement.
 */
const SOON_GONE = 'log.segment.delete.delay.ms=1000';
/** By default, Apache Kafka removes no folder during its first 30 seconds. */
const NO_INITIAL_DELAY = 'log.initial.task.delay.ms=1000';
/** So long because Apache Kafka may have to load ten thousand partitions. */
const PATIENCE_MS = 200_000;

/** The bare broker is a minimal server that responds from memory and does nothing else. */
export type Benched = BrokerName | typeof TUNED | 'kfake' | 'bare broker';

/** A column of a report, and the broker that is started for it. */
export interface Contender {
  readonly label: Benched;
  readonly name: BrokerName;
  readonly tuning: Tuning;
}

export const UNTUNED_BROKERS: readonly Contender[] = BOTH.map((name) => ({ label: name, name, tuning: UNTUNED }));

export function createTunedContender(tuningName: TuningName, jars: string): Contender {
  const archiveFlags = keptClassesOf(jars);
  if (archiveFlags.length === 0) throw new Error(`${jars} has no class data archive: run 'compat/get archives'`);

  const { settings, flags } = TUNINGS[tuningName];
  return { label: TUNED, name: 'Apache Kafka', tuning: { settings, flags: [...flags, ...archiveFlags] } };
}

export interface BenchedBroker {
  readonly name: Benched;
  readonly address: string;
  readonly pid: number;
  /** Undefined if the broker has no files. */
  readonly dataDir: string | undefined;
  /** The time from the start of the process to the first Metadata response, in milliseconds. */
  readonly startMs: number;
  /** Returns the CPU time of the process so far, in seconds. */
  cpuSeconds(): number;
  residentMb(): number;
  isRunning(): boolean;
  stop(): Promise<void>;
  kill(): Promise<void>;
}

const benched = (name: Benched, broker: Broker): BenchedBroker => ({
  name,
  address: broker.address,
  pid: broker.pid,
  dataDir: broker.dataDirs[0],
  startMs: broker.startMs,
  cpuSeconds: () => cpuSecondsOf(broker.pid),
  residentMb: () => residentMbOf(broker.pid),
  isRunning: () => existsSync(`/proc/${broker.pid}`),
  stop: () => broker.stop(),
  kill: () => broker.kill(),
});

/** Starts a broker with existing data. */
export async function startIn(
  directory: Directory,
  name: BrokerName,
  jars: string,
  javaFlags: readonly string[] = [],
): Promise<BenchedBroker> {
  const place = { ...directory, patienceMs: PATIENCE_MS };
  return benched(
    name,
    await (name === 'Blumfeld' ? startBlumfeld(place) : startApacheKafka(place, jars, { isServer: true, flags: javaFlags })),
  );
}

export interface StartOptions {
  /** Only for Apache Kafka. */
  readonly tuning?: Tuning;
  /** Settings for both brokers. The following options are only for Blumfeld. */
  readonly settings?: readonly string[];
  readonly flags?: readonly string[];
  readonly controlPort?: number;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Starts a broker with an empty directory. Blumfeld uses the default settings of its command. */
export async function startNew(
  folder: string,
  name: BrokerName,
  jars: string,
  options: StartOptions = {},
): Promise<BenchedBroker> {
  const { flags = [], controlPort = 0, environment = {}, tuning = UNTUNED } = options;
  const settings = [SOON_GONE, ...(options.settings ?? [])];
  if (name === 'Apache Kafka')
    return startIn(await newDirectory(folder, [...settings, NO_INITIAL_DELAY, ...tuning.settings]), name, jars, tuning.flags);
  const port = await freePort();
  const dataDir = join(folder, 'data');
  const where = ['--host', '127.0.0.1', '--port', String(port), '--control', String(controlPort), '--data-dir', dataDir];
  const args = ['start', ...where, ...flags, ...settings.flatMap((one) => ['--override', one])];
  const broker = new Broker(name, { dataDirs: [dataDir], port }, () => {
    const { process: child, ended } = runCommand(args, { NODE_EXTRA_CA_CERTS: '', ...environment });
    return { process: child, ended: ended.then(({ stderr }) => stderr) };
  });
  return benched(name, await broker.start());
}

/** Starts a program that has no files, and that ends with its standard input. */
async function startInMemory(name: Benched, program: string, argsFor: (port: number) => string[]): Promise<BenchedBroker> {
  const port = await freePort();
  const broker = new Broker(name, { dataDirs: [], port }, () => {
    const child = spawn(program, argsFor(port), { stdio: ['pipe', 'ignore', 'inherit'] });
    return { process: child, ended: once(child, 'exit').then(() => '') };
  });
  return benched(name, await broker.start());
}

/**
 * Starts the bare broker. `load` is the path of the program that contains it. If `keeps` is true, consumers can read what
 * producers have written.
 */
export const startBare = (load: string, keeps: boolean): Promise<BenchedBroker> =>
  startInMemory('bare broker', load, (port) => [`127.0.0.1:${port}`, 'bare', `-keeps=${keeps}`]);

export const startKfake = (program: string): Promise<BenchedBroker> => startInMemory('kfake', program, (port) => [String(port)]);

function fieldsOf(path: string): number[] {
  const text = readFileSync(path, 'utf8');
  return text
    .slice(text.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number);
}

export function cpuSecondsOf(pid: number): number {
  const fields = fieldsOf(`/proc/${pid}/stat`);
  return ((fields[11] ?? 0) + (fields[12] ?? 0)) / TICKS_PER_SECOND;
}

/** Returns the CPU time of the running threads, which is more precise than the time that the system shows for the process. */
export function cpuMsOf(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.reduce(
    (sum, id) => sum + Number(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8').split(' ')[0]) / 1e6,
    0,
  );
}

export function residentMbOf(pid: number): number {
  const found = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? '0';
  return (Number(found) * 1024) / 1e6;
}

/** Returns the CPU time of this process and its finished child processes, in seconds. */
export function ownCpuSeconds(): number {
  const fields = fieldsOf('/proc/self/stat');
  return [11, 12, 13, 14].reduce((sum, index) => sum + (fields[index] ?? 0), 0) / TICKS_PER_SECOND;
}

/** Returns the CPU time that the whole machine has used, in seconds. */
export function machineCpuSeconds(): number {
  const line = readFileSync('/proc/stat', 'utf8').split('\n', 1)[0] ?? '';
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0, steal = 0] = line.trim().split(/\s+/).slice(1).map(Number);
  return (user + nice + system + irq + softIrq + steal) / TICKS_PER_SECOND;
}

/** Removes a broker's folder. A file system may wait for the disk after each file, so several processes share the partitions. */
export function remove(folder: string): void {
  if (!existsSync(folder)) return;
  execFileSync('sh', ['-c', 'find "$0" -mindepth 2 -maxdepth 2 -print0 | xargs -0 -r -P 16 -n 60 rm -rf', folder]);
  execFileSync('rm', ['-rf', folder]);
}
