/** Members of a classic group that share partitions and commit offsets, and another client that commits without joining. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { Client } from './client.ts';
import type { Target } from './cluster-model.ts';
import type { SeededRandom } from './seeded-random.ts';
import { demand, Violation } from './violation.ts';
import type { Checker } from './checker.ts';
import type { SimulatedWorld } from './world.ts';

const SESSION_TIMEOUT_MS = 6000;
const REBALANCE_TIMEOUT_MS = 4000;

/** After these errors, the client looks up the coordinator and retries. */
export const RETRIABLE: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
]);
/** After these errors, the member joins the group again. */
const REJOIN: ReadonlySet<number> = new Set([
  ...RETRIABLE,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

/** The maximum time for a new coordinator to load its groups while all brokers run. */
const LOAD_TIMEOUT_MS = 5000;
const GROUPS = ['shippers', 'billing'];
const ALONE = 'alone';

/** Runs the groups. Checks that a partition has one owner in each generation, and that only the newest generation commits. */
export class Groups implements Checker {
  private readonly world: SimulatedWorld;
  private readonly targets: readonly Target[];
  private readonly owners = new Map<string, string>();
  /** The newest generation of each group that is stored, and the newest that the running single broker has begun. */
  private readonly stored = new Map<string, number>();
  private readonly begun = new Map<string, number>();

  constructor(world: SimulatedWorld, targets: readonly Target[]) {
    this.world = world;
    this.targets = targets;
    world.checkers.push(this);
  }

  start(random: SeededRandom): Promise<void>[] {
    const member = (name: string): Member => Object.assign(new Client(this.world, name), { groups: this });
    const members = GROUPS.flatMap((group) =>
      Array.from({ length: random.between(1, 3) }, (_, i) =>
        runMember(member(`${group}-${i}`), group, this.targets, random.between(3, 12)),
      ),
    );
    return [...members, commitAlone(member(ALONE), ALONE, this.targets, random.between(5, 25))];
  }

  onReady(): void {
    this.begun.clear();
  }

  onLoss(): void {
    for (const map of [this.owners, this.stored, this.begun]) map.clear();
  }

  generationBegun(group: string, generation: number): void {
    if (this.world.isSingle) this.begun.set(group, Math.max(generation, this.begun.get(group) ?? -1));
  }

  /** `indexes` are those of the array `targets`. */
  assigned(group: string, generation: number, memberId: string, indexes: readonly number[]): void {
    for (const index of indexes) {
      const owner = this.owners.getOrInsertComputed(`${group} ${generation} ${index}`, () => memberId);
      demand(owner === memberId, () => `generation ${generation} of ${group}: ${owner} and ${memberId} own partition ${index}`);
    }
    this.stored.set(group, Math.max(generation, this.stored.get(group) ?? -1));
    this.world.count('generation');
  }

  isNewest(group: string, generation: number): boolean {
    return generation >= Math.max(this.stored.get(group) ?? -1, this.begun.get(group) ?? -1);
  }

  /** Checks that every group has a coordinator, which returns all committed offsets. */
  async checkAll(): Promise<void> {
    const { scheduler } = this.world;
    const client = new Client(this.world, 'last');
    for (const group of [...GROUPS, ALONE]) {
      for (const target of this.targets) {
        for (
          const endsAtMs = scheduler.nowMs + LOAD_TIMEOUT_MS;
          !(await checkCommitted(client, group, target));
          await client.pause(40)
        )
          demand(scheduler.nowMs < endsAtMs, () => `all brokers run, but none returns the committed offsets of ${group}`);
      }
    }
  }
}

type Member = Client & { readonly groups: Groups };

interface Membership {
  readonly memberId: string;
  readonly generationId: number;
  readonly assigned: readonly Target[];
}

const NOBODY: Membership = { memberId: '', generationId: -1, assigned: [] };

const keyOf = (group: string, { topic, index }: Target): string => `${group}: ${topic.name}-${index}`;

async function runMember(client: Member, group: string, targets: readonly Target[], rounds: number): Promise<void> {
  let memberId = '';
  let left = rounds;
  while (left > 0) {
    const joined = await join(client, group, memberId, targets);
    memberId = joined.memberId;
    if (joined.membership === undefined) {
      left -= 0.1;
      await client.rest();
      continue;
    }
    left -= await work(client, group, joined.membership, left);
    if (client.random.oneIn(3)) {
      await leave(client, group, joined.membership.memberId);
      memberId = '';
    }
  }
  if (memberId !== '') await leave(client, group, memberId);
}

async function join(
  client: Member,
  groupId: string,
  formerId: string,
  targets: readonly Target[],
): Promise<{ readonly memberId: string; readonly membership?: Membership }> {
  const { random, world, groups } = client;
  const { losses } = world;
  const apiVersion = random.between(1, 9);
  const ask = async (memberId: string) => {
    const request = {
      groupId,
      memberId,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: 'consumer',
      protocols: [{ name: 'share', metadata: Buffer.from(client.name) }],
    };
    return client.ask({ group: groupId }, 'joinGroup', apiVersion, request);
  };
  let answer = await ask(formerId);
  if (answer?.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
    demand(answer.memberId !== '', () => `${client.name}: MEMBER_ID_REQUIRED without a member id`);
    answer = await ask(answer.memberId);
  }
  if (answer === undefined) return { memberId: '' };
  if (answer.errorCode !== ErrorCode.NONE) {
    const { errorCode } = answer;
    client.refreshMetadata();
    demand(REJOIN.has(errorCode), () => `${client.name}: JoinGroup returned error ${errorCode}`);
    return { memberId: errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? '' : answer.memberId };
  }
  const { memberId, generationId, leader, members } = answer;
  if (losses === world.losses) groups.generationBegun(groupId, generationId);
  demand(
    memberId === leader ? members.some((one) => one.memberId === memberId) : members.length === 0,
    () => `${client.name}: wrong members`,
  );
  const ids = members.map((one) => one.memberId);
  const assignments = ids.map((id, index) => ({
    memberId: id,
    assignment: Buffer.from(JSON.stringify(targets.flatMap((_, at) => (at % ids.length === index ? [at] : [])))),
  }));
  const synced = await client.ask({ group: groupId }, 'syncGroup', random.between(0, 5), {
    groupId,
    generationId,
    memberId,
    protocolType: 'consumer',
    protocolName: 'share',
    assignments,
  });
  if (synced === undefined) return { memberId };
  if (synced.errorCode !== ErrorCode.NONE) {
    client.refreshMetadata();
    demand(REJOIN.has(synced.errorCode), () => `${client.name}: SyncGroup returned error ${synced.errorCode}`);
    return { memberId: synced.errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? '' : memberId };
  }
  const indexes = synced.assignment.length === 0 ? [] : (JSON.parse(synced.assignment.toString()) as number[]);
  if (losses === world.losses) groups.assigned(groupId, generationId, memberId, indexes);
  const assigned = indexes.map((at) => targets[at] as Target);
  return { memberId, membership: { memberId, generationId, assigned } };
}

/** Sends heartbeats and commits offsets until the member must rejoin. Returns the number of rounds. */
async function work(client: Member, groupId: string, membership: Membership, most: number): Promise<number> {
  const { random, world } = client;
  const { memberId, generationId } = membership;
  let done = 0;
  while (done < most) {
    done++;
    const beat = await client.ask({ group: groupId }, 'heartbeat', random.between(0, 4), { groupId, generationId, memberId });
    if (beat === undefined) continue;
    if (beat.errorCode !== ErrorCode.NONE) {
      client.refreshMetadata();
      const { errorCode } = beat;
      demand(REJOIN.has(errorCode), () => `${client.name}: Heartbeat returned error ${errorCode}`);
      if (!RETRIABLE.has(errorCode)) return done;
    }
    for (const target of membership.assigned) {
      await checkCommitted(client, groupId, target);
      const wasNewest = client.groups.isNewest(groupId, generationId);
      const errorCode = await commit(client, groupId, membership, target);
      if (errorCode === ErrorCode.NONE)
        demand(wasNewest, () => `${client.name}: a commit of generation ${generationId} is taken after a later one has begun`);
      else if (errorCode !== undefined && !RETRIABLE.has(errorCode)) return done;
    }
    await world.scheduler.sleep(random.below(300));
    if (random.oneIn(8)) return done;
  }
  return done;
}

/** Commits offsets without joining the group, like a consumer whose partitions are assigned manually. */
async function commitAlone(client: Member, group: string, targets: readonly Target[], rounds: number): Promise<void> {
  for (let i = 0; i < rounds; i++) {
    const target = client.random.pick(targets);
    await checkCommitted(client, group, target);
    await commit(client, group, NOBODY, target);
    await client.rest();
  }
}

async function commit(client: Member, groupId: string, membership: Membership, target: Target): Promise<number | undefined> {
  const { world } = client;
  const key = keyOf(groupId, target);
  const apiVersion = client.version('offsetCommit', 2, 10);
  const offset = world.model.willCommit(key);
  const { losses } = world;
  const answer = await client.ask({ group: groupId }, 'offsetCommit', apiVersion, {
    groupId,
    generationIdOrMemberEpoch: membership.generationId,
    memberId: membership.memberId,
    topics: [
      {
        ...(apiVersion >= 10 ? { topicId: target.topic.id } : { name: target.topic.name }),
        partitions: [{ partitionIndex: target.index, committedOffset: offset, committedMetadata: `${offset}` }],
      },
    ],
  });
  if (answer === undefined) return undefined;
  const errorCode = answer.topics[0]?.partitions[0]?.errorCode;
  if (errorCode === undefined) throw new Violation(`${client.name}: OffsetCommit is answered without its partition`);
  demand(errorCode === ErrorCode.NONE || REJOIN.has(errorCode), () => `${client.name}: OffsetCommit returned error ${errorCode}`);
  if (RETRIABLE.has(errorCode)) client.refreshMetadata();
  if (errorCode === ErrorCode.NONE && losses === world.losses) world.model.commitAcknowledged(key, offset);
  else if (errorCode !== ErrorCode.NONE && !RETRIABLE.has(errorCode)) world.model.commitRefused(key, offset);
  return errorCode;
}

/** Returns undefined if no coordinator responds, or if the offset is unstable. */
export async function fetchOffset(client: Client, groupId: string, target: Target, apiVersion: number, requireStable = false) {
  const { name, id: topicId } = target.topic;
  const partitionIndexes = [target.index];
  const topics = [apiVersion >= 10 ? { topicId, partitionIndexes } : { name, partitionIndexes }];
  const request = apiVersion >= 8 ? { groups: [{ groupId, topics }], requireStable } : { groupId, topics, requireStable };
  const answer = await client.ask({ group: groupId }, 'offsetFetch', apiVersion, request);
  const group = apiVersion >= 8 ? answer?.groups[0] : answer;
  const partition = group?.topics[0]?.partitions[0];
  const errorCode = group?.errorCode || partition?.errorCode || ErrorCode.NONE;
  const isUnstable = requireStable && errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT;
  if (answer === undefined || RETRIABLE.has(errorCode) || isUnstable) {
    client.refreshMetadata();
    return undefined;
  }
  demand(errorCode === ErrorCode.NONE, () => `${client.name}: OffsetFetch returned error ${errorCode}`);
  return { offset: Number(partition?.committedOffset ?? -1), metadata: partition?.metadata ?? '' };
}

/** Compares the committed offset with the model. Returns false if no coordinator responds. */
async function checkCommitted(client: Client, groupId: string, target: Target): Promise<boolean> {
  const { world } = client;
  const key = keyOf(groupId, target);
  const roleGuard = client.roleGuard({ group: groupId });
  const floor = world.model.committedFloor(key);
  const found = await fetchOffset(client, groupId, target, client.version('offsetFetch', 1, 10));
  if (found === undefined || !roleGuard()) {
    client.refreshMetadata();
    return false;
  }
  const { offset, metadata } = found;
  demand(offset < 0 || metadata === `${offset}`, () => `${key}: committed offset ${offset} has the metadata ${metadata}`);
  world.model.seeCommitted(key, offset, floor);
  return true;
}

async function leave(client: Member, groupId: string, memberId: string): Promise<void> {
  const apiVersion = client.random.between(0, 5);
  const request = apiVersion >= 3 ? { groupId, members: [{ memberId }] } : { groupId, memberId };
  await client.ask({ group: groupId }, 'leaveGroup', apiVersion, request);
}
