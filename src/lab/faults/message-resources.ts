/**
 * The topics, partitions, groups and transactions in a message, and the error fields of each in the
 * response.
 */
import type { ResponseChunks } from '../../api/dispatching.ts';
import type { Place } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Struct } from '../decoding.ts';
import type { FaultScope } from './fault.ts';
import { matchesWildcard } from './pattern.ts';
import { GROUP_KEY_TYPE } from '../../wire/special-values.ts';

export interface MessageResource {
  readonly topic?: string | undefined;
  readonly topicId?: string | undefined;
  readonly partition?: number | undefined;
  readonly groupId?: string | undefined;
  readonly transactionalId?: string | undefined;
}

/** A request that a fault has hit. */
export interface InterceptedCall {
  readonly header: ParsedRequestHeader;
  readonly request: Struct;
  /** The parts of the request that the fault applies to. */
  readonly matchedResources: readonly MessageResource[];
  /** Passes the request to the next fault, or to the broker. */
  forward(header: ParsedRequestHeader): ResponseChunks | Promise<ResponseChunks>;
}

export interface TopicLookup {
  readonly topicsById: ReadonlyMap<string, { readonly name: string }>;
  readonly topicsByName: ReadonlyMap<string, { readonly id: string }>;
}

export interface MessageContext {
  readonly version: number;
  readonly topicLookup: TopicLookup;
}

/**
 * Returns the message with only the resources (partitions, topics, groups and so on) for which
 * `shouldKeep` is true; undefined if none remain. A topic without partitions counts as one
 * resource.
 */
export function filterMessageResources(
  message: Struct,
  fieldDescriptors: readonly Place[],
  messageContext: MessageContext,
  shouldKeep: (resource: MessageResource) => boolean,
  parentResource: MessageResource = {},
): Struct | undefined {
  const fieldsInVersion = fieldDescriptors.filter(
    ({ from: minVersion, to: maxVersion }) =>
      messageContext.version >= minVersion && messageContext.version <= maxVersion,
  );
  const resource = fieldsInVersion.reduce(
    (partialResource, { name, role }) =>
      withFieldValue(partialResource, role, message[name], message),
    parentResource,
  );
  const resolvedResource = resolveTopicNameAndId(resource, messageContext.topicLookup);

  const filteredLists: Record<string, unknown> = {};
  let entryCount = 0;
  let keptCount = 0;
  for (const { name, role, fields } of fieldsInVersion) {
    const list = message[name];
    if (!Array.isArray(list)) continue;

    const keptEntries: unknown[] = [];
    for (const entry of list as unknown[]) {
      entryCount++;
      if (fields === undefined) {
        // The entry is a plain value, such as the index of a partition.
        const entryResource = withFieldValue(resolvedResource, role, entry, message);
        const resolvedEntryResource = resolveTopicNameAndId(
          entryResource,
          messageContext.topicLookup,
        );
        if (shouldKeep(resolvedEntryResource)) keptEntries.push(entry);
        continue;
      }

      const filteredEntry = filterMessageResources(
        entry as Struct,
        fields,
        messageContext,
        shouldKeep,
        resolvedResource,
      );
      if (filteredEntry !== undefined) keptEntries.push(filteredEntry);
    }

    keptCount += keptEntries.length;
    filteredLists[name] = keptEntries;
  }

  if (entryCount === 0) return shouldKeep(resolvedResource) ? message : undefined;
  return keptCount === 0 ? undefined : { ...message, ...filteredLists };
}

function withFieldValue(
  resource: MessageResource,
  role: Place['role'],
  value: unknown,
  { keyType }: Struct,
): MessageResource {
  if (role === undefined || role === 'error') return resource;
  const isUnset = value === null || value === '' || value === ZERO_UUID;
  if (isUnset || Array.isArray(value)) return resource;

  if (role !== 'coordinator') return { ...resource, [role]: value };

  const idField = keyType === GROUP_KEY_TYPE ? 'groupId' : 'transactionalId';
  return { ...resource, [idField]: value };
}

function resolveTopicNameAndId(
  resource: MessageResource,
  { topicsById, topicsByName }: TopicLookup,
): MessageResource {
  const {
    topic = topicsById.get(resource.topicId ?? '')?.name,
    topicId = topicsByName.get(resource.topic ?? '')?.id,
  } = resource;
  return {
    ...resource,
    ...(topic === undefined ? {} : { topic }),
    ...(topicId === undefined ? {} : { topicId }),
  };
}

/**
 * Returns `response` with `errorCode` set for `resource`, in the innermost struct that has an error
 * field. Returns undefined if there is no such struct.
 */
export function withResourceError(
  response: Struct,
  fieldDescriptors: readonly Place[],
  version: number,
  resource: MessageResource,
  errorCode: number,
): Struct | undefined {
  for (const { name, fields, from: minVersion, to: maxVersion } of fieldDescriptors) {
    if (fields === undefined || version < minVersion || version > maxVersion) continue;
    const fieldsInVersion = fields.filter((field) => version >= field.from && version <= field.to);
    const identity = buildIdentityFields(fieldsInVersion, resource);
    if (identity === undefined) continue;

    const entries = (response[name] ?? []) as readonly Struct[];
    const index = entries.findIndex((entry) => isEntryOfResource(entry, fieldsInVersion, resource));
    const defaultFields: Struct = Object.fromEntries(
      fieldsInVersion.flatMap((field) => ('blank' in field ? [[field.name, field.blank]] : [])),
    );
    const newEntry: Struct = { ...defaultFields, ...identity };

    const entryWithNestedError = withResourceError(
      entries[index] ?? { ...newEntry, ...createEmptyLists(fieldsInVersion) },
      fieldsInVersion,
      version,
      resource,
      errorCode,
    );
    const errorField = fieldsInVersion.find(({ role }) => role === 'error');
    if (entryWithNestedError === undefined && errorField === undefined) continue;

    const entry = entryWithNestedError ?? {
      ...newEntry,
      ...createEmptyLists(fieldsInVersion),
      [errorField?.name ?? '']: errorCode,
    };
    const updatedEntries = [...entries];
    if (index < 0) updatedEntries.push(entry);
    else updatedEntries[index] = entry;
    return { ...response, [name]: updatedEntries };
  }
  return undefined;
}

const createEmptyLists = (fieldDescriptors: readonly Place[]): Struct =>
  Object.fromEntries(
    fieldDescriptors.flatMap(({ name, fields }) => (fields === undefined ? [] : [[name, []]])),
  );

/**
 * Returns the fields that identify the resource's entry in a response. Undefined if the resource
 * lacks a value for one of them, or if there are none.
 */
function buildIdentityFields(
  fieldDescriptors: readonly Place[],
  resource: MessageResource,
): Struct | undefined {
  const identityFields = fieldDescriptors.filter(
    ({ role }) => role !== undefined && role !== 'error',
  );
  const identityEntries = identityFields.flatMap(({ name, role }) => {
    const value = getValueByRole(resource, role);
    return value === undefined ? [] : [[name, value] as const];
  });

  // A topic is identified by its name or its id.
  const isIdentified =
    identityEntries.length > 0 &&
    identityFields.every(
      ({ role }) => isTopicRole(role) || getValueByRole(resource, role) !== undefined,
    );
  return isIdentified ? Object.fromEntries(identityEntries) : undefined;
}

const isTopicRole = (role: Place['role']): boolean => role === 'topic' || role === 'topicId';

function isEntryOfResource(
  entry: Struct,
  fieldDescriptors: readonly Place[],
  resource: MessageResource,
): boolean {
  const identityFields = fieldDescriptors.filter(
    ({ role }) => role !== undefined && role !== 'error',
  );
  const hasSameValue = ({ name, role }: Place): boolean =>
    entry[name] !== undefined && entry[name] === getValueByRole(resource, role);

  const topicFields = identityFields.filter(({ role }) => isTopicRole(role));
  if (topicFields.length > 0 && !topicFields.some(hasSameValue)) return false;

  const otherFields = identityFields.filter((descriptor) => !topicFields.includes(descriptor));
  return otherFields.every(hasSameValue);
}

function getValueByRole(
  resource: MessageResource,
  role: Place['role'],
): string | number | undefined {
  if (role === undefined || role === 'error') return undefined;
  return role === 'coordinator' ? (resource.groupId ?? resource.transactionalId) : resource[role];
}

/** A null list of topics means all topics. */
export const isAllTopicsRequest = ({ topics, groups }: Struct): boolean =>
  topics === null ||
  (Array.isArray(groups) && groups.some((group) => (group as Struct)['topics'] === null));

export const isResourceInFaultScope = (
  { topic, partition, groupId, transactionalId }: FaultScope,
  resource: MessageResource,
): boolean =>
  matchesWildcard(topic, resource.topic) &&
  (partition ?? resource.partition) === resource.partition &&
  matchesWildcard(groupId, resource.groupId) &&
  matchesWildcard(transactionalId, resource.transactionalId);
