/**
 * `kafka-console-consumer` shares groups with Java's console consumer and with kcat, as the first member and as the second.
 * In the classic protocol, the first member is the leader. Each record must be printed once, and the lag must reach 0.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { runClient, startClient } from '../../test/support/client-command.ts';
import { client } from '../../test/support/kafkajs.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { flagsFor } from '../apache-kafka/java.ts';
import { FEW_INTERNAL_PARTITIONS, startBlumfeld } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { until } from '../until.ts';

const PARTITIONS = 4;
const QUICK_CLASSIC = 'heartbeat.interval.ms=200';
const CONSUMER_PROTOCOL = 'group.protocol=consumer';
const strategy = (name: string): string => `partition.assignment.strategy=org.apache.kafka.clients.consumer.${name}Assignor`;

/** Shortens the rebalances. */
const GROUP_SETTINGS = [
  'group.initial.rebalance.delay.ms=0',
  'group.consumer.min.heartbeat.interval.ms=200',
  'group.consumer.heartbeat.interval.ms=200',
];

/** The other member, with its configs. */
const PEERS = [
  ['Java'],
  ['Java', CONSUMER_PROTOCOL],
  ['Java', strategy('CooperativeSticky')],
  ['Java', strategy('Sticky')],
  ['kcat'],
  ['kcat', 'partition.assignment.strategy=roundrobin'],
  ['kcat', 'partition.assignment.strategy=cooperative-sticky'],
] as const;

/** The group and its topic have the same name. */
function start(who: string, configs: readonly string[], name: string, address: string, jars: string): ChildProcess {
  const all = configs.includes(CONSUMER_PROTOCOL) ? configs : [...configs, QUICK_CLASSIC];
  const tool = ['--bootstrap-server', address, '--topic', name, '--group', name, '--from-beginning'];
  tool.push(...all.flatMap((config) => ['--command-property', config]));
  if (who === 'Blumfeld') return startClient(address, ['kafka-console-consumer', ...tool]).process;
  const kcat = [...all, 'auto.offset.reset=earliest'].flatMap((config) => ['-X', config]);
  const [command, ...args] =
    who === 'Java'
      ? ['java', ...flagsFor(jars), 'org.apache.kafka.tools.consumer.ConsoleConsumer', ...tool]
      : ['kcat', '-b', address, '-qu', ...kcat, '-G', name, name];
  return endsWithThis(spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'] }));
}

async function share(starts: readonly (() => ChildProcess)[], name: string, address: string): Promise<string | undefined> {
  const members: { process: ChildProcess; closed: Promise<unknown>; text: string }[] = [];
  const printed = (): string[] => members.flatMap(({ text }) => text.split('\n').slice(0, -1));
  const written: string[] = [];
  const write = async (): Promise<void> => {
    const records = Array.from({ length: PARTITIONS }, (_unused, partition) => ({
      partition,
      value: `${written.length + partition}`,
    }));
    written.push(...records.map(({ value }) => value));
    await producer.send({ topic: name, messages: records });
    await until('all records are printed', () => written.every((value) => printed().includes(value)));
  };
  const describe = async (...flags: string[]): Promise<string[][]> => {
    const args = ['kafka-consumer-groups', '--bootstrap-server', address, '--describe', '--group', name, ...flags];
    const rows = (await runClient(address, args)).stdout.toString().split('\n');
    return rows.filter((row) => row.startsWith(name)).map((row) => row.trim().split(/ +/));
  };
  const haveShares = (count: number): Promise<unknown> =>
    until(
      `${count} members have equal shares`,
      () => describe('--members'),
      (rows) => rows.length === count && rows.every((row) => row.at(-1) === `${PARTITIONS / count}`),
    );
  const end = async (member: (typeof members)[number] | undefined): Promise<void> => {
    member?.process.kill('SIGTERM');
    await member?.closed;
  };
  await runClient(address, ['topic', 'create', name, '--partitions', `${PARTITIONS}`]);
  const producer = client(address).producer();
  await producer.connect();
  try {
    for (const startMember of starts) {
      const process = startMember();
      const member = { process, closed: once(process, 'close'), text: '' };
      process.stdout?.on('data', (chunk: Buffer) => void (member.text += chunk.toString()));
      members.push(member);
      await haveShares(members.length);
      await write();
    }
    await end(members[0]);
    await haveShares(1);
    await write();
  } finally {
    for (const member of members) await end(member);
    await producer.disconnect();
  }
  const lags = (await describe()).map((row) => row[5]).join(' ');
  if (printed().length !== written.length) return `printed: ${printed().join(' ')}`;
  return /^[0 ]+$/.test(lags) ? undefined : `lags: ${lags}`;
}

async function checkSharedGroups(checks: Checks, address: string, jars: string): Promise<void> {
  for (const [index, [who, ...configs]] of PEERS.entries()) {
    for (const order of ['first', 'second']) {
      const name = `shared-${index}-${order}`;
      const ours = (): ChildProcess =>
        start(
          'Blumfeld',
          configs.filter((one) => one === CONSUMER_PROTOCOL),
          name,
          address,
          jars,
        );
      const theirs = (): ChildProcess => start(who, configs, name, address, jars);
      const title = `the ${order} member of a group with ${[who, ...configs].join(' ')}`;
      try {
        checks.check(title, await share(order === 'first' ? [ours, theirs] : [theirs, ours], name, address));
      } catch (error) {
        checks.broke(title, error);
      }
    }
  }
}

export async function shareGroups(folder: string, jars: string, checks: Checks): Promise<void> {
  const broker = await startBlumfeld(folder, [...GROUP_SETTINGS, ...FEW_INTERNAL_PARTITIONS]);
  try {
    await checkSharedGroups(checks, broker.address, jars);
  } finally {
    await broker.stop();
  }
}
