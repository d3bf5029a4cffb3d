/**
 * Checks that `explain` finds the right cause first. Clients of three languages set up each problem: the Java client, librdkafka
 * (Python) and franz-go.
 *
 *   node build/compat/console/causes.js MEMBERS SHARERS
 *
 * MEMBERS and SHARERS are the outputs of `compat/groups/programs` and `compat/share/programs`. CASE=text selects cases by name,
 * and ONLY=client one client.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Broker } from '../../src/library/broker.ts';
import type { BrokerOptions } from '../../src/library/options.ts';
import { client } from '../../test/support/kafkajs.ts';
import { Checks } from '../checks.ts';
import { Member, type MemberSettings } from '../groups/member.ts';
import { Sharer } from '../share/sharer.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { until } from '../until.ts';

const CLIENTS = ['java', 'librdkafka', 'franz-go'];
const GROUP = 'billing';
/** Some clients take long to start on a busy machine. */
const PATIENCE = { timeoutMs: 100_000 };

/** The client under test, and its broker. */
interface Around {
  readonly broker: Broker;
  /** Starts a consumer of the topic `orders`. */
  join(settings?: Partial<MemberSettings>): Member;
  share(): Sharer;
}

interface Case {
  readonly options?: BrokerOptions;
  /** Creates the problem, and resolves when it has occurred. */
  readonly play: (around: Around) => Promise<unknown>;
  /** Matches the cause and the evidence. */
  readonly answer: RegExp;
  readonly without?: Readonly<Record<string, string>>;
}

async function write(broker: Broker, ...values: readonly string[]): Promise<void> {
  const producer = client(broker.bootstrapServers).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: values.map((value) => ({ value, partition: 0 })) });
  await producer.disconnect();
}

const hasRead = (member: Member): Promise<unknown> =>
  until('the consumer reads a record', () => member.lines.some(({ op }) => op === 'read'));
const hasPartition = (member: Member): Promise<unknown> =>
  until('the consumer gets a partition', () => member.lines.some((line) => line.op === 'assigned' && line.partitions.length > 0));

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};

/** Accepts connections and closes them at once, like a wrong address behind a proxy. */
const nowhere = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
await once(nowhere, 'listening');
const { port } = nowhere.address() as { readonly port: number };

const CASES: Readonly<Record<string, Case>> = {
  'committed at the end': {
    play: async ({ broker, join: consume }) => {
      await write(broker, 'one');
      consume();
      await broker.waitFor({ group: GROUP, lag: 0 }, PATIENCE);
    },
    answer: /^The group has read all of orders-0/,
  },
  'open transaction': {
    play: async ({ broker, join: consume }) => {
      const producer = client(broker.bootstrapServers).producer({ transactionalId: 'payments', maxInFlightRequests: 1 });
      await producer.connect();
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'orders', messages: [{ value: 'held' }] });
      await hasPartition(consume({ ISOLATION: 'read_committed' }));
    },
    answer: /^An open transaction holds back orders-0\. Transactional id payments/,
  },
  'unreachable advertised address': {
    options: { settings: { 'advertised.listeners': `PLAINTEXT://127.0.0.1:${port}` } },
    play: async ({ broker, join: consume }) => {
      consume();
      await broker.waitFor({ request: 'Metadata' }, PATIENCE);
    },
    answer: new RegExp(`^A client has not connected to the advertised address 127\\.0\\.0\\.1:${port}`),
  },
  quota: {
    play: async ({ broker, join: consume }) => {
      const { kafka } = await broker.laboratory;
      const entity = [{ entityType: 'client-id', entityName: null }];
      const ops = [{ key: 'consumer_byte_rate', value: 1000, remove: false }];
      await kafka.sendToController('alterClientQuotas', { entries: [{ entity, ops }], validateOnly: false });
      await write(broker, 'x'.repeat(60_000));
      await hasPartition(consume());
    },
    answer: /^A quota slows .* because of consumer_byte_rate=1000/,
  },
  'more consumers than partitions': {
    play: async ({ broker, join: consume }) => {
      consume();
      consume();
      await broker.waitFor({ group: GROUP, members: 2 }, PATIENCE);
    },
    answer: /^1 member of the group got no partition/,
  },
  'member that died within its session': {
    play: async ({ broker, join: consume }) => {
      const member = consume();
      await hasPartition(member);
      await member.kill();
      await write(broker, 'one');
    },
    answer: /disappeared without leaving the group, and no member reads orders-0/,
  },
  'paused consumer': {
    play: async ({ broker, join: consume }) => {
      const member = consume({ BEHAVIOUR: 'pause' });
      await hasPartition(member);
      await write(broker, 'one');
    },
    answer: /^The consumer does not fetch orders-0: it has paused/,
  },
  'poison record that is read again and again': {
    play: async ({ broker, join: consume }) => {
      await write(broker, 'good', 'poison', 'later');
      consume({ BEHAVIOUR: 'fail' });
      await broker.waitFor({ group: GROUP, lag: 2 }, PATIENCE);
    },
    answer: /^A consumer reads the same records of orders-0 again and again/,
  },
  'no right to the topic': {
    options: { settings: AUTHORIZER },
    play: async ({ broker, join: consume }) => {
      const { kafka } = await broker.laboratory;
      const acl = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3, principal: 'User:alice', host: '*' };
      await kafka.sendToController('createAcls', { creations: [{ ...acl, operation: 3, permissionType: 3 }] });
      const member = consume();
      await until('the broker refuses the topic', () => member.lines.some(({ op }) => op === 'error'));
    },
    answer: /^User:ANONYMOUS may not read the topic orders/,
  },
  'misspelt topic': {
    options: { settings: { 'auto.create.topics.enable': 'false' } },
    play: async ({ broker, join: consume }) => {
      consume({ TOPICS: 'order' });
      await broker.waitFor({ request: 'Metadata', topic: 'order' }, PATIENCE);
    },
    answer: /^There is no topic order\. .* failed with UNKNOWN_TOPIC_OR_PARTITION .* There are orders/,
  },
  'share group that began at the latest offset': {
    play: async ({ broker, share }) => {
      await write(broker, '1');
      share();
      // The first request for records initializes the offsets of the group.
      await broker.waitFor({ request: 'ShareFetch' }, PATIENCE);
    },
    answer: /^The group has read all of orders-0, or began at the end/,
    without: { librdkafka: 'it has no share consumers' },
  },
  'member that was evicted before the first question': {
    play: async ({ broker, join: consume }) => {
      await write(broker, 'one');
      const member = consume();
      await hasRead(member);
      await member.kill();
      await broker.time.advance('2m');
    },
    answer: /^A member sent no heartbeat within its session timeout, and lost its partitions\. The broker removed/,
  },
};

type Programs = ReadonlyMap<string, readonly string[]>;

const programsOf = (text = ''): Programs =>
  new Map(
    text
      .split('\n')
      .map((line) => line.split(' '))
      .map(([name = '', ...command]) => [name, command]),
  );

const [members, sharers] = process.argv.slice(2).map(programsOf);
const checks = new Checks();
const folder = temporaryFolder('causes');

async function check(what: string, name: string, { options, play, answer }: Case): Promise<void> {
  const broker = await Broker.start({ port: 0, topics: { orders: 1 }, ...options });
  const started: { kill(): Promise<void> }[] = [];
  const settings = { BOOTSTRAP: broker.bootstrapServers, GROUP, PROTOCOL: 'classic', TOPICS: 'orders' } as const;
  const logOf = (): string => join(folder, `${what} ${name} ${started.length}.log`);
  const kept = <T extends { kill(): Promise<void> }>(one: T): T => {
    started.push(one);
    return one;
  };
  try {
    await play({
      broker,
      join: (own) => kept(new Member(name, name, members?.get(name) ?? [], { ...settings, ...own }, logOf())),
      share: () => kept(new Sharer(sharers?.get(name) ?? [], { ...settings, TOPIC: 'orders' }, logOf())),
    });
    const { causes, text } = await broker.explain({ group: GROUP });
    const [{ cause, evidence } = { cause: text, evidence: '' }] = causes;
    const isRight = answer.test(`${cause}. ${evidence}`);
    const isAlone = causes.length === 1 || causes.every((one) => !one.cause.startsWith('The group has read all'));
    checks.check(`${name}: ${what}`, isRight && isAlone ? undefined : `expected ${answer}, but the answer was\n${text}`);
  } catch (error) {
    checks.broke(`${name}: ${what}`, error);
  } finally {
    await Promise.all(started.map((one) => one.kill()));
    await broker.stop();
  }
}

for (const [what, played] of Object.entries(CASES)) {
  if (!what.includes(process.env['CASE'] ?? '')) continue;
  const clients = CLIENTS.filter((name) => name === (process.env['ONLY'] ?? name));
  await Promise.all(
    clients.map(async (name) => {
      const why = played.without?.[name];
      if (why === undefined) await check(what, name, played);
      else console.log(`n/a ${name}: ${what}: ${why}`);
    }),
  );
}
nowhere.close();
removeFolder(folder);
checks.end();
