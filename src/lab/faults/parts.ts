/** The topics, partitions, groups and transactions in a message, and the error fields of each in the response. */
import type { ResponseChunks } from '../../api/dispatching.ts';
import type { Place } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Struct } from '../decoding.ts';
import type { FaultScope } from './fault.ts';
import { matches } from './pattern.ts';
import { GROUP_KEY_TYPE } from '../../wire/special-values.ts';

export interface Part {
  readonly topic?: string | undefined;
  readonly topicId?: string | undefined;
  readonly partition?: number | undefined;
  readonly groupId?: string | undefined;
  readonly transactionalId?: string | undefined;
}

/** A request that a fault has hit. */
export interface Call {
  readonly head: ParsedRequestHeader;
  readonly request: Struct;
  /** The parts of the request that the fault applies to. */
  readonly hit: readonly Part[];
  /** Passes the request to the next fault, or to the broker. */
  go(head: ParsedRequestHeader): ResponseChunks | Promise<ResponseChunks>;
}

export interface TopicNames {
  readonly topicsById: ReadonlyMap<string, { readonly name: string }>;
  readonly topicsByName: ReadonlyMap<string, { readonly id: string }>;
}

export interface Messages {
  readonly version: number;
  readonly names: TopicNames;
}

/** Keeps the parts for which `keeps` is true; undefined if none remain. A topic without partitions is a part, too. */
export function sift(
  message: Struct,
  places: readonly Place[],
  at: Messages,
  keeps: (part: Part) => boolean,
  outer: Part = {},
): Struct | undefined {
  const present = places.filter(({ from, to }) => at.version >= from && at.version <= to);
  const part = present.reduce((known, { name, role }) => partWith(known, role, message[name], message), outer);
  const here = named(part, at.names);
  const changed: Record<string, unknown> = {};
  let parts = 0;
  let kept = 0;
  for (const { name, role, fields } of present) {
    const list = message[name];
    if (!Array.isArray(list)) continue;
    const left: unknown[] = [];
    for (const entry of list as unknown[]) {
      parts++;
      const inner = fields === undefined ? undefined : sift(entry as Struct, fields, at, keeps, here);
      if (fields === undefined ? keeps(named(partWith(here, role, entry, message), at.names)) : inner !== undefined) {
        left.push(inner ?? entry);
      }
    }
    kept += left.length;
    changed[name] = left;
  }
  if (parts === 0) return keeps(here) ? message : undefined;
  return kept === 0 ? undefined : { ...message, ...changed };
}

function partWith(part: Part, role: Place['role'], value: unknown, { keyType }: Struct): Part {
  if (role === undefined || role === 'error' || value === null || value === '' || value === ZERO_UUID) return part;
  if (Array.isArray(value)) return part;
  return { ...part, [role === 'coordinator' ? (keyType === GROUP_KEY_TYPE ? 'groupId' : 'transactionalId') : role]: value };
}

function named(part: Part, { topicsById, topicsByName }: TopicNames): Part {
  const { topic = topicsById.get(part.topicId ?? '')?.name, topicId = topicsByName.get(part.topic ?? '')?.id } = part;
  return { ...part, ...(topic === undefined ? {} : { topic }), ...(topicId === undefined ? {} : { topicId }) };
}

/** Sets the error in the innermost struct with an error field; undefined if there is none. */
export function withError(
  response: Struct,
  places: readonly Place[],
  version: number,
  part: Part,
  errorCode: number,
): Struct | undefined {
  for (const { name, fields, from, to } of places) {
    if (fields === undefined || version < from || version > to) continue;
    const present = fields.filter((field) => version >= field.from && version <= field.to);
    const identity = identityOf(present, part);
    if (identity === undefined) continue;
    const entries = (response[name] ?? []) as readonly Struct[];
    const index = entries.findIndex((entry) => isOf(entry, present, part));
    const blank: Struct = Object.fromEntries(present.flatMap((field) => ('blank' in field ? [[field.name, field.blank]] : [])));
    const fresh: Struct = { ...blank, ...identity };
    const inner = withError(entries[index] ?? { ...fresh, ...lists(present) }, present, version, part, errorCode);
    const error = present.find(({ role }) => role === 'error');
    if (inner === undefined && error === undefined) continue;
    const entry = inner ?? { ...fresh, ...lists(present), [error?.name ?? '']: errorCode };
    return { ...response, [name]: index < 0 ? [...entries, entry] : entries.map((old, i) => (i === index ? entry : old)) };
  }
  return undefined;
}

const lists = (places: readonly Place[]): Struct =>
  Object.fromEntries(places.flatMap(({ name, fields }) => (fields === undefined ? [] : [[name, []]])));

/** The fields that identify the entry of this part; undefined if the part lacks one of them, or if there are none. */
function identityOf(places: readonly Place[], part: Part): Struct | undefined {
  const roles = places.filter(({ role }) => role !== undefined && role !== 'error');
  const known = roles.flatMap(({ name, role }) => {
    const value = valueOf(part, role);
    return value === undefined ? [] : [[name, value] as const];
  });
  // A topic is identified by its name or its id.
  const isKnown = known.length > 0 && roles.every(({ role }) => isTopic(role) || valueOf(part, role) !== undefined);
  return isKnown ? Object.fromEntries(known) : undefined;
}

const isTopic = (role: Place['role']): boolean => role === 'topic' || role === 'topicId';

function isOf(entry: Struct, places: readonly Place[], part: Part): boolean {
  const roles = places.filter(({ role }) => role !== undefined && role !== 'error');
  const same = ({ name, role }: Place): boolean => entry[name] !== undefined && entry[name] === valueOf(part, role);
  const topics = roles.filter(({ role }) => isTopic(role));
  return (topics.length === 0 || topics.some(same)) && roles.filter((place) => !topics.includes(place)).every(same);
}

function valueOf(part: Part, role: Place['role']): string | number | undefined {
  if (role === undefined || role === 'error') return undefined;
  return role === 'coordinator' ? (part.groupId ?? part.transactionalId) : part[role];
}

/** A null list of topics means all topics. */
export const asksForAll = ({ topics, groups }: Struct): boolean =>
  topics === null || (Array.isArray(groups) && groups.some((group) => (group as Struct)['topics'] === null));

export const isWithin = ({ topic, partition, groupId, transactionalId }: FaultScope, part: Part): boolean =>
  matches(topic, part.topic) &&
  (partition ?? part.partition) === part.partition &&
  matches(groupId, part.groupId) &&
  matches(transactionalId, part.transactionalId);
