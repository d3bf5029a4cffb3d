/**
 * Tests client libraries in consumer groups that use the new protocol (KIP-848).
 *
 *   node build/compat/groups/main.js PROGRAMS [JARS]
 *
 * PROGRAMS is the output of `compat/groups/programs`. With JARS, the broker is Apache Kafka. The last line of the output is
 * `N passed, N failed`.
 */
import { type Broker, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { Group } from './group.ts';
import { besideNewMember, brokerRestarts, SCENARIOS, together } from './scenarios.ts';

/** Short intervals, so that members are soon informed about changes. */
const SETTINGS = [
  'offsets.topic.num.partitions=5',
  'group.consumer.min.session.timeout.ms=6000',
  'group.consumer.min.heartbeat.interval.ms=500',
  'group.consumer.heartbeat.interval.ms=500',
];
const MOST_FAULTS = 10;
/** These clients do not support the new protocol. */
const CLASSIC_ONLY: ReadonlySet<string> = new Set(['kafkajs', 'sarama', 'aiokafka', 'kafka-python']);

type Programs = ReadonlyMap<string, readonly string[]>;

interface Run {
  readonly checks: Checks;
  readonly bootstrapServers: string;
  readonly programs: Programs;
}

const isWanted = (name: string): boolean => name.includes(process.env['CASE'] ?? '');

/** Runs a scenario with its own group, and checks which records the members have read. */
async function check(run: Run, name: string, topics: Readonly<Record<string, number>>, play: (group: Group) => Promise<void>) {
  if (!isWanted(name)) return;
  const group = await Group.start(name.replaceAll(/\W+/g, '-'), run.bootstrapServers, run.programs, topics);
  try {
    await play(group);
    const { faults, records, readTwice } = await group.finish();
    const fault = faults.length === 0 ? undefined : `${faults.length} faults\n${faults.slice(0, MOST_FAULTS).join('\n')}`;
    run.checks.check(`${name} (${records} records, ${readTwice} read twice)`, fault);
  } catch (error) {
    run.checks.broke(name, error);
  } finally {
    await group.end();
  }
}

async function playLibrary(run: Run, library: string): Promise<void> {
  if (CLASSIC_ONLY.has(library)) {
    await check(run, `${library}: classic members beside a new one`, { t: 6 }, (group) => besideNewMember(group, library));
    return;
  }
  const waiting = Object.entries(SCENARIOS).values();
  const work = async (): Promise<void> => {
    for (const [what, { topics, play, without }] of waiting) {
      const name = `${library}: ${what}`;
      const why = without?.[library];
      if (why === undefined) await check(run, name, topics, (group) => play(group, library));
      else if (isWanted(name)) console.log(`n/a ${name}: ${why}`);
    }
  };
  // Runs two scenarios at the same time, because they mostly wait for heartbeats and session timeouts.
  await Promise.all([work(), work()]);
}

async function start(folder: string, jars: string | undefined): Promise<Broker> {
  const directory = await newDirectory(folder, SETTINGS);
  return jars === undefined ? startBlumfeld(directory) : startApacheKafka(directory, jars);
}

async function run(programs: Programs, jars: string | undefined): Promise<void> {
  const checks = new Checks();
  const folder = temporaryFolder('groups');
  const broker = await start(folder, jars);
  try {
    const all = { checks, bootstrapServers: broker.address, programs };
    const only = process.env['ONLY'];
    const libraries = [...programs.keys()].filter((name) => only === undefined || name === only);
    const waiting = libraries.values();
    const work = async (): Promise<void> => {
      for (const library of waiting) await playLibrary(all, library);
    };
    // More processes would delay the responses to heartbeats: see librdkafka in FINDINGS.md.
    await Promise.all([work(), work()]);
    const modern = libraries.filter((name) => !CLASSIC_ONLY.has(name));
    if (only === undefined) await check(all, 'all libraries in one group', { t: 10 }, (group) => together(group, modern));
    await check(all, 'the broker is killed and comes back', { t: 8 }, (group) => brokerRestarts(group, modern, broker));
  } finally {
    await broker.stop();
    removeFolder(folder);
  }
  checks.end();
}

const [programs = '', jars] = process.argv.slice(2);
const commands = programs.split('\n').map((line) => line.split(' '));
await run(new Map(commands.map(([name = '', ...command]) => [name, command])), jars);
