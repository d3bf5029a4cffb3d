/** The assignors of the classic protocol. The leader of a group runs the one that all members support. */
import { byPlace, placeOf, type TopicPartition } from '../partition-offsets.ts';

export interface Subscriber {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly topics: ReadonlySet<string>;
  /** The partitions that the member had in the generation `generationId`. */
  readonly owned: readonly TopicPartition[];
  readonly generationId: number;
}

/** The number of partitions of each topic that exists. */
export type PartitionCounts = ReadonlyMap<string, number>;

type Shares = Map<Subscriber, TopicPartition[]>;

const partitionsOf = (topic: string, count: number): TopicPartition[] =>
  Array.from({ length: count }, (_unused, partition) => ({ topic, partition }));

const allPartitions = (counts: PartitionCounts): TopicPartition[] =>
  [...counts].flatMap(([topic, count]) => partitionsOf(topic, count)).toSorted(byPlace);

const emptyShares = (members: readonly Subscriber[]): Shares => new Map(members.map((member) => [member, []]));

/** Static members come first, by their instance ids, so that they keep their partitions when their member ids change. */
function byIdentity(a: Subscriber, b: Subscriber): number {
  if ((a.instanceId === null) !== (b.instanceId === null)) return a.instanceId === null ? 1 : -1;
  return (a.instanceId ?? a.memberId) < (b.instanceId ?? b.memberId) ? -1 : 1;
}

function assignRanges(members: readonly Subscriber[], counts: PartitionCounts): Shares {
  const shares = emptyShares(members);
  for (const [topic, count] of counts) {
    const free = partitionsOf(topic, count);
    const subscribers = members.filter(({ topics }) => topics.has(topic));
    for (const [index, member] of subscribers.entries())
      shares.get(member)?.push(...free.splice(0, Math.ceil(free.length / (subscribers.length - index))));
  }
  return shares;
}

function assignInTurn(members: readonly Subscriber[], counts: PartitionCounts): Shares {
  const shares = emptyShares(members);
  let turn = 0;
  for (const one of allPartitions(counts)) {
    for (let tried = 0; tried < members.length; tried++) {
      const member = members[turn++ % members.length] as Subscriber;
      if (!member.topics.has(one.topic)) continue;
      shares.get(member)?.push(one);
      break;
    }
  }
  return shares;
}

/** Maps each place to its owner. Of several members that claim a partition, the one with the latest generation owns it. */
function ownersOf(members: readonly Subscriber[]): Map<string, Subscriber> {
  const claimants = members.toSorted((a, b) => a.generationId - b.generationId);
  return new Map(claimants.flatMap((member) => member.owned.map((one) => [placeOf(one), member] as const)));
}

/** Members keep their partitions, except for those that a member with at least two partitions fewer can take. */
function assignSticky(members: readonly Subscriber[], counts: PartitionCounts): Shares {
  const shares = emptyShares(members);
  const shareOf = (member: Subscriber): TopicPartition[] => shares.get(member) ?? [];
  const smallestShareFor = (topic: string): TopicPartition[] | undefined => {
    let smallest: TopicPartition[] | undefined;
    for (const [{ topics }, share] of shares)
      if (topics.has(topic) && share.length < (smallest?.length ?? Infinity)) smallest = share;
    return smallest;
  };
  const owners = ownersOf(members);
  const free: TopicPartition[] = [];
  for (const one of allPartitions(counts)) {
    const owner = owners.get(placeOf(one));
    (owner?.topics.has(one.topic) ? shareOf(owner) : free).push(one);
  }
  for (const one of free) smallestShareFor(one.topic)?.push(one);
  // The last partitions of a share move first, because the member does not own them yet.
  const movesOneOf = (share: TopicPartition[]): boolean => {
    const index = share.findLastIndex(({ topic }) => (smallestShareFor(topic)?.length ?? Infinity) < share.length - 1);
    if (index < 0) return false;
    const [moved] = share.splice(index, 1) as [TopicPartition];
    smallestShareFor(moved.topic)?.push(moved);
    return true;
  };
  for (let hasMoved = true; hasMoved; ) hasMoved = [...shares.values()].toSorted((a, b) => b.length - a.length).some(movesOneOf);
  return shares;
}

/** A partition that moves has no member in this generation. Its owner gives it up and starts the next rebalance. */
function assignCooperatively(members: readonly Subscriber[], counts: PartitionCounts): Shares {
  const owners = ownersOf(members);
  return new Map(
    [...assignSticky(members, counts)].map(([member, share]) => [
      member,
      share.filter((one) => (owners.get(placeOf(one)) ?? member) === member),
    ]),
  );
}

/** In the order of preference. The first two are the default of Java's consumer. */
const ASSIGNORS = {
  range: assignRanges,
  'cooperative-sticky': assignCooperatively,
  roundrobin: assignInTurn,
  sticky: assignSticky,
} as const;

export type AssignorName = keyof typeof ASSIGNORS;

export const ASSIGNOR_NAMES = Object.keys(ASSIGNORS) as readonly AssignorName[];

/** Returns the partitions of every member. */
export const assign = (name: AssignorName, members: readonly Subscriber[], counts: PartitionCounts): Shares =>
  ASSIGNORS[name](members.toSorted(byIdentity), counts);
