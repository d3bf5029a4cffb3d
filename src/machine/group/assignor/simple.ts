/**
 * The simple assignor of share groups. The members assigned to a partition share its records. Every partition has at least one
 * member, and several members if there are more members than partitions. Members keep their partitions as far as their share
 * allows.
 */
import { appendTo, getOrAdd } from '../../../basics/map-entries.ts';
import type { Assignment, AssignorGroup, AssignorMember } from './assignor.ts';

export type SharingMember = Pick<AssignorMember, 'topicIds' | 'assignment'>;

export interface SharingGroup extends Pick<AssignorGroup, 'isHomogeneous'> {
  readonly members: ReadonlyMap<string, SharingMember>;
  /** The partitions of a topic whose records can be delivered. */
  partitionsOf(topicId: string): readonly number[];
}

interface Place {
  readonly topicId: string;
  readonly index: number;
}

export function assignSimply({ members, isHomogeneous, partitionsOf }: SharingGroup): ReadonlyMap<string, Assignment> {
  const assignments = new Map([...members.keys()].map((memberId) => [memberId, new Map<string, Set<number>>()]));
  const assign = (topicIds: Iterable<string>, memberIds: readonly string[]): void => {
    const places = [...topicIds].flatMap((topicId) => partitionsOf(topicId).map((index): Place => ({ topicId, index })));
    const held = memberIds.map((memberId) => {
      const before = members.get(memberId)?.assignment;
      return (place: number) => isAssigned(before, places[place]);
    });
    for (const [member, own] of sharedOut(places.length, held).entries()) {
      const assignment = assignments.get(memberIds[member] ?? '');
      for (const place of own) put(assignment, places[place]);
    }
  };
  if (isHomogeneous) {
    const [first] = members.values();
    assign(first?.topicIds ?? [], [...members.keys()]);
    return assignments;
  }
  const subscribers = new Map<string, string[]>();
  for (const [memberId, { topicIds }] of members) {
    for (const topicId of topicIds) appendTo(subscribers, topicId, memberId);
  }
  for (const [topicId, memberIds] of subscribers) assign([topicId], memberIds);
  return assignments;
}

function isAssigned(assignment: Assignment | undefined, place: Place | undefined): boolean {
  return place !== undefined && assignment?.get(place.topicId)?.has(place.index) === true;
}

function put(assignment: Map<string, Set<number>> | undefined, place: Place | undefined): void {
  if (assignment === undefined || place === undefined) return;
  getOrAdd(assignment, place.topicId, () => new Set()).add(place.index);
}

/** The partitions that each member gets out of `count` partitions. `held` tells whether a member had a partition before. */
function sharedOut(count: number, held: readonly ((place: number) => boolean)[]): readonly ReadonlySet<number>[] {
  const shares = held.map(() => new Set<number>());
  if (count === 0) return shares;
  const membersOfEach = Math.ceil(held.length / count);
  const total = membersOfEach * count;
  const mostOf = (member: number): number =>
    Math.ceil((total * (member + 1)) / held.length) - Math.ceil((total * member) / held.length);
  const taken = new Int32Array(count);
  const unfilled: { readonly share: Set<number>; readonly most: number }[] = [];
  for (const [member, share] of shares.entries()) {
    const most = mostOf(member);
    for (let place = 0; place < count && share.size < most; place++) {
      if ((taken[place] ?? 0) >= membersOfEach || held[member]?.(place) !== true) continue;
      share.add(place);
      taken[place] = (taken[place] ?? 0) + 1;
    }
    if (share.size < most) unfilled.push({ share, most });
  }
  let next = 0;
  for (let place = 0; place < count; place++) {
    let missing = membersOfEach - (taken[place] ?? 0);
    for (let untried = unfilled.length; untried > 0 && missing > 0; untried--) {
      if (next >= unfilled.length) next = 0;
      const member = unfilled[next];
      if (member === undefined || member.share.has(place)) {
        next++;
        continue;
      }
      member.share.add(place);
      missing--;
      if (member.share.size < member.most) next++;
      else unfilled.splice(next, 1);
    }
  }
  return shares;
}
