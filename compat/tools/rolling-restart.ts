/**
 * Restarts each broker while Blumfeld's producers and consumers run, and while Java's producer commits and aborts transactions in
 * the same topic. Afterwards, Java's consumer reads what they must have written and printed.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClientCommand } from '../../test/support/client-command.ts';
import type { Broker } from '../brokers.ts';
import { lastAnswer, until } from '../until.ts';
import { ask } from './clusters.ts';
import {
  byPartition,
  commitLines,
  commitsOf,
  type Comparison,
  createTopic,
  differenceOf,
  FORMAT,
  type Printed,
  protocolsOf,
  readTopic,
  recordsIn,
  startOurs,
  transact,
} from './topics.ts';

const TOPIC = 'rolling';
const PARTITIONS = 6;
const KEYS = 20;
const LINE_INTERVAL_MS = 10;
const PATIENCE_MS = 60_000;
const SIGINT_STATUS = 130;

const PRODUCERS: Readonly<Record<string, readonly string[]>> = {
  produce: ['produce', TOPIC, '--key-separator', '\\t'],
  'kafka-console-producer': ['kafka-console-producer', '--topic', TOPIC, '--reader-property', 'parse.key=true'],
};

interface Consumer {
  readonly name: string;
  readonly group: string | undefined;
  readonly command: ClientCommand;
  /** Returns the part of a record that the command prints. */
  readonly shown: (record: Printed) => string;
  count: number;
}

const hasEnded = ({ process }: ClientCommand): boolean => process.exitCode !== null || process.signalCode !== null;

function startConsumers(comparison: Comparison): Consumer[] {
  const start = (name: string, args: readonly string[], shown: Consumer['shown'], group?: string): Consumer => {
    const command = startOurs(comparison, group === undefined ? args : [...args, '--group', group]);
    const consumer = { name, group, command, shown, count: 0 };
    command.process.stdout?.on('data', (chunk: Buffer) => {
      consumer.count += chunk.toString('latin1').split('\n').length - 1;
    });
    return consumer;
  };
  const tool = ['kafka-console-consumer', '--topic', TOPIC, '--from-beginning', '--isolation-level', 'read_committed', ...FORMAT];
  const consume = ['consume', TOPIC, '--from', 'beginning', '--format', 'CreateTime:%T\\tPartition:%p\\tOffset:%o\\n'];
  const whole = ({ line }: Printed): string => line;
  const place = ({ timestamp, partition, offset }: Printed): string => `${timestamp} ${partition} ${offset}`;
  return [
    start('kafka-console-consumer', tool, whole),
    ...protocolsOf(comparison.cluster).map((protocol) =>
      start(
        `kafka-console-consumer in a ${protocol} group`,
        [...tool, '--command-property', `group.protocol=${protocol}`],
        whole,
        protocol,
      ),
    ),
    start('consume --follow', [...consume, '--follow'], place),
    start('consume --group', consume, place, 'consume'),
  ];
}

async function awaitReplicas(brokers: readonly Broker[]): Promise<void> {
  for (const broker of brokers)
    await until('all replicas are in sync', async () => {
      const { topics } = await ask(broker, 'metadata', 1, { topics: null });
      const partitions = topics.flatMap((topic) => topic.partitions);
      return partitions.length > 0 && partitions.every(({ isrNodes }) => isrNodes.length === brokers.length);
    });
}

/** Waits until each consumer that still runs has printed more records, or for PATIENCE_MS. The checks find those that hang. */
async function awaitProgress(consumers: readonly Consumer[]): Promise<void> {
  const before = consumers.map(({ count }) => count);
  const hasProgress = ({ command, count }: Consumer, i: number): boolean => hasEnded(command) || count > (before[i] ?? 0) + KEYS;
  await lastAnswer(() => consumers.every(hasProgress), Boolean, PATIENCE_MS);
}

const lineOf = (producer: string, number: number): string => `key-${number % KEYS}\t${producer} ${number}`;

/** Each line must be stored once, and after all earlier lines with its key. */
async function producerFault(name: string, command: ClientCommand, count: number, stored: readonly Printed[]) {
  const { code, stderr } = await command.done;
  if (code !== 0) return `exit code ${code}: ${stderr}`;
  const byKey = (a: string, b: string): number => Number.parseInt(a.slice(4), 10) - Number.parseInt(b.slice(4), 10);
  const sent = Array.from({ length: count }, (_, number) => lineOf(name, number));
  const found = stored.filter(({ value }) => value.startsWith(`${name} `)).map(({ key, value }) => `${key}\t${value}`);
  const fault = differenceOf('the lines that were given and stored', sent.toSorted(byKey), found.toSorted(byKey));
  return fault === undefined ? undefined : `${fault}\n${stderr}`;
}

async function consumerFault(comparison: Comparison, consumer: Consumer, stored: readonly Printed[]) {
  const { command, group, shown } = consumer;
  await lastAnswer(() => hasEnded(command) || consumer.count >= stored.length, Boolean, PATIENCE_MS);
  if (hasEnded(command)) return `ended by itself: ${(await command.done).stderr}`;
  command.process.kill('SIGINT');
  const { code, stdout, stderr } = await command.done;
  // A command that has nothing to commit lets the signal end it.
  const isInterrupted = code === SIGINT_STATUS || (group === undefined && command.process.signalCode === 'SIGINT');
  if (code !== 0 && !isInterrupted) return `exit code ${code}: ${stderr}`;
  const fault = differenceOf('the records', stored.map(shown), byPartition(recordsIn(stdout.toString())).map(shown));
  if (fault !== undefined || group === undefined) return fault;
  const commits = await commitsOf(comparison, group);
  const uncommitted = stored.find(({ partition, offset }) => offset >= (commits.get(`${TOPIC}-${partition}`) ?? 0));
  return uncommitted === undefined ? undefined : `${uncommitted.line} is not committed: ${commitLines(commits).join(', ')}`;
}

export async function restartBrokers(comparison: Comparison): Promise<void> {
  const { brokers, folder } = comparison.cluster;
  await createTopic(comparison, TOPIC, PARTITIONS);
  const end = join(folder, 'end-of-transactions');
  const transactions = Promise.allSettled([transact(comparison, TOPIC, end)]);
  const producers = Object.entries(PRODUCERS).map(([name, args]) => ({ name, command: startOurs(comparison, args, '', true) }));
  const consumers = startConsumers(comparison);
  let count = 0;
  const feeding = setInterval(() => {
    for (const { name, command } of producers) command.process.stdin?.write(`${lineOf(name, count)}\n`);
    count++;
  }, LINE_INTERVAL_MS);
  try {
    try {
      await awaitProgress(consumers);
      for (const broker of brokers) {
        await broker.stop();
        await awaitProgress(consumers);
        await broker.start();
        await awaitReplicas(brokers);
      }
    } finally {
      clearInterval(feeding);
      for (const { command } of producers) command.process.stdin?.end();
      writeFileSync(end, '');
      await transactions;
    }
    const [result] = await transactions;
    if (result.status === 'rejected') throw result.reason;
    await until('the producers have ended', () => producers.every(({ command }) => hasEnded(command)));
    const stored = await readTopic(comparison, TOPIC, 'read_committed');
    for (const { name, command } of producers)
      await comparison.check(`${name} writes ${count} lines during a rolling restart`, () =>
        producerFault(name, command, count, stored),
      );
    for (const consumer of consumers)
      await comparison.check(`${consumer.name} prints ${stored.length} records during a rolling restart`, () =>
        consumerFault(comparison, consumer, stored),
      );
  } finally {
    for (const { command } of [...producers, ...consumers]) command.process.kill('SIGKILL');
  }
}
