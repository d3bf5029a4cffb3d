/** Scenarios for the members of one client library. Each scenario has its own group, and rejects if it finds an error. */
import type { Broker } from '../brokers.ts';
import type { Group } from './group.ts';
import type { Member, MemberSettings } from './member.ts';
import { until } from '../until.ts';

export interface Scenario {
  /** The topics, with their number of partitions. */
  readonly topics: Readonly<Record<string, number>>;
  readonly play: (group: Group, library: string) => Promise<void>;
  /** The libraries that do not support the scenario, with the reason. */
  readonly without?: Readonly<Record<string, string>>;
}

/** The session timeout. It is long enough for a member to start on a busy machine. */
const SESSION_MS = 6000;

/** Starts one member, and then two more. Afterwards, one member leaves, and another one is killed. */
async function membersComeAndGo(group: Group, library: string): Promise<void> {
  // The session timeout is short, so that the group soon removes the killed member.
  await group.configure('consumer.session.timeout.ms', String(SESSION_MS));
  const first = group.join(library);
  await group.shared([first]);
  const second = group.join(library);
  await group.shared([first, second]);
  const third = group.join(library);
  await group.shared([first, second, third]);
  await first.leave();
  await group.shared([second, third]);
  await second.kill();
  await group.shared([third]);
}

/** Suspends a member until others own its partitions. Then it resumes. */
async function memberSleeps(group: Group, library: string): Promise<void> {
  await group.configure('consumer.session.timeout.ms', String(SESSION_MS));
  const members = [group.join(library), group.join(library)] as const;
  await group.shared(members);
  members[0].sleep();
  await until(
    'the other member has all',
    () => members[1].owned.size,
    (count) => count === group.partitions.length,
  );
  await group.reads([members[1]]);
  members[0].wake();
  await group.shared(members);
}

async function offsetsInTransactions(group: Group, library: string): Promise<void> {
  const transactional = (number: number): Partial<MemberSettings> => ({ TRANSACTIONS: `${group.name}-${number}` });
  const first = group.join(library, transactional(1));
  await group.shared([first]);
  const second = group.join(library, transactional(2));
  await group.shared([first, second]);
  await first.leave();
  await group.shared([second]);
}

async function regularExpression(group: Group, library: string): Promise<void> {
  const member = group.join(library, { PATTERN: `^${group.name}\\.[ab]$` });
  await group.shared([member]);
  await group.addTopic('b', 2);
  await group.shared([member]);
}

/** Settings that are common in production. */
const placed = (instance: string): Partial<MemberSettings> => ({
  INSTANCE: instance,
  RACK: `rack-${instance}`,
  ASSIGNOR: 'range',
});

async function settings(group: Group, library: string): Promise<void> {
  const members = [group.join(library, placed('a')), group.join(library, placed('b'))];
  await group.shared(members);
  const described = await group.described();
  const told = described?.members.map(({ instanceId, rackId }) => `${instanceId} in ${rackId}`).sort();
  const expected = 'range: a in rack-a, b in rack-b';
  if (`${described?.assignorName}: ${told?.join(', ')}` !== expected)
    throw new Error(`the group is described as ${described?.assignorName}: ${told?.join(', ')}; expected was ${expected}`);
  for (const { name, owned } of members) {
    const [left, right] = ['left', 'right'].map((topic) =>
      [...owned]
        .filter((one) => one.includes(`.${topic}-`))
        .map(indexOf)
        .sort()
        .join(),
    );
    if (left !== right) throw new Error(`range gave ${name} the partitions ${left} of one topic and ${right} of the other`);
  }
}

const indexOf = (partition: string): string => partition.slice(partition.lastIndexOf('-') + 1);

async function staticMember(group: Group, library: string): Promise<void> {
  const stays = group.join(library, { INSTANCE: 'stays' });
  const restarts = group.join(library, { INSTANCE: 'restarts' });
  await group.shared([stays, restarts]);
  const had = [...restarts.owned].sort().join();
  const changes = stays.changes;
  await restarts.leave();
  const again = group.join(library, { INSTANCE: 'restarts' });
  await group.shared([stays, again]);
  const has = [...again.owned].sort().join();
  if (has !== had) throw new Error(`it had ${had}, and has ${has} after its restart`);
  if (stays.changes !== changes) throw new Error('the other member was rebalanced');
}

/** Restarts the members one after another with the other protocol, as in a rolling upgrade. */
async function roll(group: Group, library: string, members: readonly Member[], protocol: MemberSettings['PROTOCOL']) {
  const now = [...members];
  for (const [index, member] of members.entries()) {
    await member.leave();
    now[index] = group.join(library, { PROTOCOL: protocol });
    await group.shared(now);
    const isConsumerGroup = (await group.described()) !== undefined;
    // The group is a consumer group while at least one member uses the new protocol.
    const expected = protocol === 'consumer' || index < members.length - 1;
    if (isConsumerGroup !== expected)
      throw new Error(
        `with member ${index + 1} of ${members.length} on ${protocol} it is ${isConsumerGroup ? 'a consumer' : 'a classic'} group`,
      );
  }
  return now;
}

async function upgrade(group: Group, library: string): Promise<void> {
  const members = [group.join(library, { PROTOCOL: 'classic' }), group.join(library, { PROTOCOL: 'classic' })];
  await group.shared(members);
  await roll(group, library, members, 'consumer');
}

async function downgrade(group: Group, library: string): Promise<void> {
  const members = [group.join(library), group.join(library)];
  await group.shared(members);
  await roll(group, library, members, 'classic');
}

const NO_CLASSIC_MEMBERS = 'its classic members cannot read committed offsets in a consumer group';

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'members come, leave and are killed': { topics: { t: 6 }, play: membersComeAndGo },
  'member sleeps through its session': {
    topics: { t: 4 },
    play: memberSleeps,
    without: { platformatic: 'it does not join again when the broker has forgotten it' },
  },
  'offsets in transactions': {
    topics: { t: 4 },
    play: offsetsInTransactions,
    without: { platformatic: 'its transactions know the generation of the classic protocol only' },
  },
  'regular expression finds a new topic': {
    topics: { a: 2 },
    play: regularExpression,
    without: { platformatic: 'it subscribes to names only' },
  },
  'instance, rack and range assignor': {
    topics: { left: 4, right: 4 },
    play: settings,
    without: { 'java-4.0': 'it sends no rack, to Apache Kafka either' },
  },
  'static member restarts alone': {
    topics: { t: 4 },
    play: staticMember,
    without: { platformatic: 'its static members leave for good' },
  },
  'upgrade one by one': { topics: { t: 4 }, play: upgrade, without: { platformatic: NO_CLASSIC_MEMBERS } },
  'downgrade one by one': { topics: { t: 4 }, play: downgrade, without: { platformatic: NO_CLASSIC_MEMBERS } },
};

/**
 * A member with the new protocol joins a group of classic members and leaves it again. In between, another classic member joins.
 */
export async function besideNewMember(group: Group, library: string): Promise<void> {
  const classic = group.join(library, { PROTOCOL: 'classic' });
  await group.shared([classic]);
  const visitor = group.join('franz-go');
  await group.shared([classic, visitor]);
  const second = group.join(library, { PROTOCOL: 'classic' });
  await group.shared([classic, visitor, second]);
  await visitor.leave();
  await group.shared([classic, second]);
}

/** Members of all libraries join the same group. One of them is a Java consumer with the classic protocol. */
export async function together(group: Group, libraries: readonly string[]): Promise<void> {
  const members = libraries.map((library) => group.join(library));
  await group.shared(members);
  const classic = group.join(libraries.find((name) => name.startsWith('java')) ?? 'java', { PROTOCOL: 'classic' });
  await group.shared([...members, classic]);
  await members[0]?.leave();
  await group.shared([...members.slice(1), classic]);
}

/** Kills the broker and restarts it. All members must keep their partitions. */
export async function brokerRestarts(group: Group, libraries: readonly string[], broker: Broker): Promise<void> {
  const members = libraries.map((library) => group.join(library));
  await group.shared(members);
  const changes = members.map((member) => member.changes);
  await group.quietly(async () => {
    await broker.kill();
    await broker.start();
  });
  await group.shared(members);
  const disturbed = members.filter((member, index) => member.changes !== changes[index]).map(({ name }) => name);
  if (disturbed.length > 0) throw new Error(`${disturbed.join(', ')} lost partitions, or got others`);
}
