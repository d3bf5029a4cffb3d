/**
 * A workload: members of a consumer group and of a streams group come and go. The consumers subscribe by name or by pattern, and
 * some use the classic protocol, so that their group migrates in both directions.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_MEMBER_EPOCH } from '../../src/wire/special-values.ts';
import { createTopic, moveLeaders } from './admin.ts';
import { Client } from './client.ts';
import { type Target, targetsOf } from './cluster-model.ts';
import { withLogDirectories } from './directory-moves.ts';
import { administrateGroups, startRebalance } from './group-admin.ts';
import { GroupOwners, MEMBER_TIMEOUT_MS, MEMBERSHIP_ERRORS } from './group-owners.ts';
import { type Membership, PROTOCOLS } from './group-protocols.ts';
import { type Settings, WITH_BROKERS } from './layouts.ts';
import { RETRIABLE } from './member.ts';
import { finish, restartOne, underFaults } from './operator.ts';
import { prepareProgress } from './progress.ts';
import type { SeededRandom } from './seeded-random.ts';
import { withSizes } from './sizes.ts';
import { demand } from './violation.ts';
import { SimulatedWorld, type Workload } from './world.ts';

type Protocol = keyof typeof PROTOCOLS;

/** Longer than the sessions of vanished members, the pause between two matches of a pattern, and a few rebalances. */
const SETTLE_TIMEOUT_MS = 60_000;

export const GROUPS: Workload = {
  layouts: WITH_BROKERS,
  events: [
    ...Object.keys(PROTOCOLS).map((protocol) => `${protocol} member assigned`),
    'partition revoked',
    'offset advanced',
    'offset deleted',
    'classic group becomes consumer',
    'consumer group becomes classic',
    'upgrade during a second rebalance',
  ],
  run(given, random) {
    const plan = withLogDirectories(withSizes(given));
    const world = new SimulatedWorld({
      ...plan,
      // Earlier releases lack streams groups or some of the settings.
      like: undefined,
      settings: { ...plan.settings, ...chooseSettings(random) },
      // A member could not tell how long its session lasts.
      faults: plan.faults.filter((fault) => fault !== 'time skipped'),
    });
    // A coordinator that has lost an assignment gives the partitions to another member, as in Apache Kafka.
    world.tolerance.allowsLoss = false;
    return world.run(() => scenario(world, random));
  },
};

function chooseSettings(random: SeededRandom): Settings {
  const timesOf = (type: string): Settings => ({
    [`group.${type}.min.heartbeat.interval.ms`]: '300',
    [`group.${type}.heartbeat.interval.ms`]: '300',
    [`group.${type}.min.session.timeout.ms`]: `${MEMBER_TIMEOUT_MS}`,
    [`group.${type}.session.timeout.ms`]: `${MEMBER_TIMEOUT_MS}`,
    [`group.${type}.assignment.interval.ms`]: random.pick(['0', '1000']),
  });
  return {
    ...timesOf('consumer'),
    ...timesOf('streams'),
    'group.min.session.timeout.ms': `${MEMBER_TIMEOUT_MS}`,
    'group.streams.initial.rebalance.delay.ms': random.pick(['0', '300']),
    'group.streams.num.standby.replicas': random.pick(['0', '1']),
  };
}

async function scenario(world: SimulatedWorld, random: SeededRandom): Promise<void> {
  await prepareProgress(world);
  const admin = new Client(world, 'admin');
  const targets = targetsOf([
    await createTopic(admin, 'in-a', random.between(2, 4), {}),
    await createTopic(admin, 'in-b', 1, {}),
  ]);
  const consumers = new GroupOwners(world, 'consumers', targets);
  const streams = new GroupOwners(world, 'streams', targets);
  const groups = [consumers, streams];
  world.checkers.push(consumers.downgrades);

  let isStopped = false;
  const staying: Promise<void>[] = [];
  const passing: Promise<void>[] = [];
  for (const group of groups) {
    const protocols: readonly Protocol[] =
      group === streams ? ['streams'] : ['classic', 'cooperative', 'cooperative', 'consumer', 'pattern'];
    for (let index = random.between(1, 2); index > 0; index--) {
      const client = new Client(world, `${group.groupId}-staying-${index}`);
      staying.push(world.supervise(runMember(client, group, random.pick(protocols), () => isStopped)));
      passing.push(comeAndGo(new Client(world, `${group.groupId}-passing-${index}`), group, protocols));
    }
  }
  await underFaults(world, random, passing, (isOver) => [
    moveLeaders(new Client(world, 'mover'), [], isOver),
    watchGroups(admin, consumers, streams, isOver),
    administrateGroups(new Client(world, 'group-admin'), consumers, isOver),
  ]);
  if (random.oneIn(2)) await restartOne(world, random);

  await waitForOwners(world, groups);
  isStopped = true;
  await Promise.all(staying);

  for (const group of groups)
    for (const target of targets) while (!(await group.checkOffset(admin, target))) await admin.pause(100);

  await upgradeAndUnsubscribe(world, targets);
  await finish(world);
}

/** Once a group has settled, each partition has an owner. `GroupOwners` checks at all times that it has no second one. */
async function waitForOwners(world: SimulatedWorld, groups: readonly GroupOwners[], unsubscribed?: Client): Promise<void> {
  for (const group of groups) group.isSettling = true;

  const listUnowned = (): readonly string[] => groups.flatMap((group) => group.listUnowned(unsubscribed));
  await world.within(
    SETTLE_TIMEOUT_MS,
    () => `nobody owns ${listUnowned().join(', ')}`,
    () => listUnowned().length === 0,
  );
}

/**
 * Chance seldom takes these steps, and any later rebalance would hide their result. A member upgrades a cooperative group whose
 * rebalance another one has interrupted. Then it changes its pattern to one without topics.
 */
async function upgradeAndUnsubscribe(world: SimulatedWorld, targets: readonly Target[]): Promise<void> {
  const group = new GroupOwners(world, 'upgraded', targets);
  const newcomer = new Client(world, 'upgraded-newcomer');
  const classicClients = [1, 2].map((index) => new Client(world, `upgraded-classic-${index}`));
  const ownsAny = (client: Client): boolean => group.listOwnedBy(client).length > 0;
  const members: Promise<void>[] = [];
  let isStopped = false;
  let isUpgradeDue = false;
  let isUnsubscribed = false;

  const start = (client: Client, protocol: Protocol, options: MemberOptions): void =>
    void members.push(world.supervise(runMember(client, group, protocol, () => isStopped, options)));
  const beforeAssigning = async (): Promise<void> => {
    if (!isUpgradeDue) return;

    isUpgradeDue = false;
    await startRebalance(newcomer, group.groupId);
    // The assignor `range` may give the third member no partition.
    start(newcomer, 'pattern', { assignor: 'uniform', getNewPattern: () => (isUnsubscribed ? 'nothing-.*' : undefined) });
    world.count('upgrade during a second rebalance');
    await world.scheduler.sleep(MEMBER_TIMEOUT_MS / 4);
  };

  group.isSettling = true;
  world.checkers.push(group.downgrades);
  for (const client of classicClients) start(client, 'cooperative', { beforeAssigning });
  await world.within(
    SETTLE_TIMEOUT_MS,
    () => `a member of ${group.groupId} owns nothing`,
    () => classicClients.every(ownsAny),
  );
  await waitForOwners(world, [group]);

  isUpgradeDue = true;
  while (members.length === classicClients.length) {
    if (isUpgradeDue) await startRebalance(newcomer, group.groupId);
    await world.scheduler.sleep(MEMBER_TIMEOUT_MS / 4);
  }
  await world.within(
    SETTLE_TIMEOUT_MS,
    () => `${newcomer.name} owns nothing`,
    () => ownsAny(newcomer),
  );
  await waitForOwners(world, [group]);

  isUnsubscribed = true;
  await waitForOwners(world, [group], newcomer);
  isStopped = true;
  await Promise.all(members);
}

async function comeAndGo(client: Client, group: GroupOwners, protocols: readonly Protocol[]): Promise<void> {
  const { random } = client;
  for (let visits = random.between(2, 3); visits > 0; visits--) {
    await client.pause(1000);
    let heartbeats = random.between(2, 12);
    await runMember(client, group, random.pick(protocols), () => heartbeats-- === 0);
  }
}

type MemberOptions = Pick<Membership, 'assignor' | 'getNewPattern' | 'beforeAssigning'>;

async function runMember(
  client: Client,
  group: GroupOwners,
  protocol: Protocol,
  isOver: () => boolean,
  options: MemberOptions = {},
): Promise<void> {
  const { random, world } = client;
  const memberId = `${client.name}-${random.below(2 ** 30)}`;
  const member: Membership = { client, group, memberId, epoch: JOIN_GROUP_MEMBER_EPOCH, assigned: [], ...options };
  const sendHeartbeat = PROTOCOLS[protocol](member);

  while (!isOver()) {
    const before = member.assigned;
    const confirmLease = group.beginLease(client);
    const errorCode = await sendHeartbeat();

    if (errorCode === ErrorCode.NONE) {
      // The member uses revoked partitions until its next heartbeat.
      const used = [...new Set([...(group.hasLease(client) ? before : []), ...member.assigned])];
      confirmLease(member.memberId, member.epoch, used);
      if (used.length > before.length) world.count(`${protocol} member assigned`);
      if (used.length > member.assigned.length) world.count('partition revoked');

      // A member that pauses for this long may commit after it has lost its partitions.
      if (random.oneIn(60) && !group.isSettling) await client.pause(2 * MEMBER_TIMEOUT_MS);
      if (used.length > 0 && random.oneIn(3)) await group.commit(client, member.memberId, member.epoch, random.pick(used));
    } else if (errorCode === undefined || RETRIABLE.has(errorCode)) {
      client.refreshMetadata();
    } else {
      demand(MEMBERSHIP_ERRORS.has(errorCode), () => `${client.name}: the ${protocol} protocol returned error ${errorCode}`);
      member.epoch = JOIN_GROUP_MEMBER_EPOCH;
      member.assigned = [];
    }

    await client.pause(500);
    group.keepOnly(client, member.assigned);
  }

  group.keepOnly(client, []);
  member.epoch = LEAVE_GROUP_MEMBER_EPOCH;
  // Otherwise, its session has to expire.
  if (!random.oneIn(6)) await sendHeartbeat();
}

/** Describes the groups as a monitoring tool does, checks their offsets, and counts the migrations. */
async function watchGroups(client: Client, consumers: GroupOwners, streams: GroupOwners, isOver: () => boolean): Promise<void> {
  const { random, world } = client;
  let lastType: string | undefined;
  while (!isOver()) {
    const listed = await client.ask({ group: consumers.groupId }, 'listGroups', 5, { statesFilter: [], typesFilter: [] });
    const type = listed?.groups.find(({ groupId }) => groupId === consumers.groupId)?.groupType ?? lastType;
    if (lastType !== undefined && type !== lastType) world.count(`${lastType} group becomes ${type}`);
    lastType = type;

    const group = random.pick([consumers, streams]);
    const api = group === streams ? 'streamsGroupDescribe' : 'consumerGroupDescribe';
    await client.ask({ group: group.groupId }, api, 0, { groupIds: [group.groupId], includeAuthorizedOperations: false });
    await client.ask({ group: group.groupId }, 'describeGroups', 5, {
      groups: [group.groupId],
      includeAuthorizedOperations: false,
    });
    await group.checkOffset(client, random.pick(group.targets));
    await client.pause(800);
  }
}
