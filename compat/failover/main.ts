/**
 * Clients write and read records while brokers fail. First, the leader of a partition is killed, then the coordinator of the
 * groups. Finally, the new coordinator is shut down cleanly.
 *
 *   node build/compat/failover/main.js PROGRAMS [JARS]
 *
 * PROGRAMS is the output of `compat/failover/programs`. With JARS, the cluster runs Apache Kafka. Prints the longest pauses and
 * the errors of each client. There are four checks for each client. The last line is `N passed, N failed`.
 */
import { join } from 'node:path';
import { THREE_BROKERS } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { allOf, type Cluster, CommandCluster, Nodes } from '../nodes.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { Client, commandsIn } from './client.ts';
import { isAcknowledged } from './history.ts';
import { faultsOfReads, faultsOfSends, faultsOfUnread, faultsOfWrites, longestGapMs } from './judge.ts';
import { allInSync, BROKER_IDS, committedOf, coordinatorOf, createTopics, logsOf, placesOf } from './questions.ts';
import { lastAnswer, until } from '../until.ts';

const PARTITIONS = 6;
const SETTINGS = [
  // All groups then have the same coordinator.
  'offsets.topic.num.partitions=1',
  // On a busy machine, the sessions of 2 s of `blumfeld cluster` can all expire at once, which can stop librdkafka.
  'broker.session.timeout.ms=6000',
  'broker.heartbeat.interval.ms=400',
];
const KEPT = join('build', 'failover');

interface Event {
  readonly what: string;
  readonly atMs: number;
  /** The clients that did not continue after a fault. */
  readonly stuck: ReadonlySet<string>;
}

async function startCluster(folder: string, jars: string | undefined): Promise<Cluster> {
  return jars === undefined
    ? CommandCluster.start(folder, SETTINGS)
    : new Nodes(jars, folder, {
        ...allOf('Apache Kafka'),
        startsInOrder: true,
        settingsOf: () => [...THREE_BROKERS, 'replica.lag.time.max.ms=4000', ...SETTINGS],
      }).open();
}

async function wentOn(clients: readonly Client[], sinceMs: number): Promise<ReadonlySet<string>> {
  const waiting = await lastAnswer(
    () => clients.filter((client) => !client.wentOnSince(sinceMs, PARTITIONS)),
    ({ length }) => length === 0,
  );
  return new Set(waiting.map(({ name }) => name));
}

/** Stops or kills a broker, and waits until all clients make progress again. Then restarts the broker. */
async function strike(
  cluster: Cluster,
  clients: readonly Client[],
  what: string,
  id: number,
  how: 'kill' | 'stop',
): Promise<Event> {
  for (const { name, lines } of clients)
    lines.push({ op: 'commit', offsets: await committedOf(cluster, name, PARTITIONS), ms: Date.now() });
  const atMs = Date.now();
  await cluster[how](id);
  const stuck = await wentOn(clients, Date.now());
  console.log(`${what}: broker ${id}; all clients went on after ${((Date.now() - atMs) / 1000).toFixed(1)} s`);
  await cluster.start(id);
  await allInSync(cluster);
  return { what, atMs, stuck };
}

async function strikes(cluster: Cluster, clients: readonly Client[]): Promise<Event[]> {
  const [{ name } = { name: '' }] = clients;
  const coordinator = await coordinatorOf(cluster, name);
  const leads = (await placesOf(cluster)).find(({ topic, leaderId }) => topic === name && leaderId !== coordinator);
  return [
    await strike(cluster, clients, 'leader killed', leads?.leaderId ?? 1, 'kill'),
    await strike(cluster, clients, 'coordinator killed', await coordinatorOf(cluster, name), 'kill'),
    await strike(cluster, clients, 'coordinator stopped', await coordinatorOf(cluster, name), 'stop'),
  ];
}

function tell(client: Client, events: readonly Event[]): void {
  const { name, lines } = client;
  const writes = lines.filter(isAcknowledged);
  const reads = lines.filter((line) => line.op === 'read');
  const gaps = events.map(({ what, atMs }, i) => {
    const toMs = events[i + 1]?.atMs ?? Number.POSITIVE_INFINITY;
    const [writer, reader] = [writes, reads].map((places) => (longestGapMs(places, atMs, toMs) / 1000).toFixed(1));
    return `${what}: writer ${writer} s, reader ${reader} s`;
  });
  console.log(`-- ${name}: ${writes.length} records acknowledged. Longest pause of a partition: ${gaps.join('; ')}`);
  client.printErrors();
}

async function run(commands: ReadonlyMap<string, readonly string[]>, jars: string | undefined): Promise<void> {
  const checks = new Checks();
  const folder = temporaryFolder('failover');
  const cluster = await startCluster(folder, jars);
  const clients: Client[] = [];
  try {
    await createTopics(cluster, [...commands.keys()], PARTITIONS);
    const bootstrapServers = BROKER_IDS.map((id) => `localhost:${cluster.portOf(id)}`).join();
    for (const [name, command] of commands) clients.push(new Client(name, command, bootstrapServers));
    await until(
      'all clients write and read',
      () => clients.filter((client) => !client.wentOnSince(0, PARTITIONS)).map(({ name }) => name),
      (waiting) => waiting.length === 0,
    );
    const events = await strikes(cluster, clients);
    for (const client of clients) client.stopWriting();
    await until('all writers closed', () => clients.every(({ hasWritten }) => hasWritten), Boolean);
    for (const client of clients) {
      const { name, lines } = client;
      const logs = await logsOf(cluster, name);
      await lastAnswer(() => faultsOfUnread(lines, logs).length === 0, Boolean);
      const end = await client.end();
      const committed = await committedOf(cluster, name, PARTITIONS);
      tell(client, events);
      const stuck = events.filter((event) => event.stuck.has(name)).map(({ what }) => `did not go on: ${what}`);
      const behind = logs.flatMap((log, partition) =>
        committed[partition] === log.length
          ? []
          : [`partition ${partition}: ${committed[partition]} of ${log.length} is committed at the end`],
      );
      const found = {
        'recovers from every failure': [...stuck, ...(end === undefined ? [] : [end])],
        'fails no send': faultsOfSends(lines),
        'has every acknowledged record once, in order': faultsOfWrites(lines, logs),
        'reads all in order, and loses no commit': [...faultsOfReads(lines, logs), ...faultsOfUnread(lines, logs), ...behind],
      };
      for (const [what, faults] of Object.entries(found))
        checks.check(`${name} ${what}`, faults.length === 0 ? undefined : `${faults.length} faults\n${faults.join('\n')}`);
    }
  } catch (error) {
    checks.broke('the run', error);
  } finally {
    await Promise.all(clients.map((client) => client.end()));
    for (const client of clients) client.saveHistory(KEPT);
    await cluster.end();
    removeFolder(folder);
  }
  checks.end();
}

const [programs = '', jars] = process.argv.slice(2);
await run(commandsIn(programs), jars);
