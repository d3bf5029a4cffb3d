/**
 * Generates random streams of requests from the schemas and a seed. Each request has a random API and version. About half of the
 * requests are valid, and the others contain one or more unusual values. Each stream begins by creating the resources that it
 * uses.
 */
import { HANDLERS } from '../../../../src/api/table.ts';
import type { ApiName } from '../../../../src/wire/generated/apis.ts';
import { type Field, schemaOf, within } from '../fit.ts';
import { atMost, isBefore2, isBefore4, isServed, servedVersions } from '../versions.ts';
import { ACL_APIS, aboutAcls, firstAcls } from './acls.ts';
import { Chance } from './chance.ts';
import { aboutConsumerGroups } from './consumer-groups.ts';
import type { Json, StreamRequest } from './request.ts';
import { TRANSACTIONAL_CHOICES, TRANSACTIONAL_URN, transactionalRecords } from './transactional.ts';
import { aboutShareGroups } from './share-groups.ts';
import { type Choice, configName, fieldValue, GROUPS, type Ledger, recordsValue, type Scene, TOPICS } from './values.ts';

/** How often some APIs are used, relative to the others. */
const WEIGHTS: Readonly<Partial<Record<ApiName, number>>> = {
  produce: 4,
  fetch: 4,
  joinGroup: 2,
  syncGroup: 2,
  offsetCommit: 2,
  createTopics: 2,
};

/** Returns whether the API belongs to share groups (KIP-932) or streams groups (KIP-1071). */
function isOfOtherGroups(api: ApiName): boolean {
  return /^share|^streams|ShareGroup/.test(api);
}

/**
 * APIs that random streams do not use:
 * - Markers contain the current time, so later responses would differ. Other cases test them.
 * - A broker that is unregistered no longer processes requests.
 * - Users, quotas and the instance ids of client metrics apply to the whole broker, so concurrent streams would affect each
 *   other.
 */
const LEFT_OUT: ReadonlySet<ApiName> = new Set([
  'writeTxnMarkers',
  'unregisterBroker',
  'alterClientQuotas',
  'alterUserScramCredentials',
  'describeUserScramCredentials',
  'getTelemetrySubscriptions',
  'pushTelemetry',
  // Other streams test the APIs of these groups.
  ...(Object.keys(HANDLERS) as ApiName[]).filter(isOfOtherGroups),
]);

/** With an older release, streams use the APIs that producers and consumers need. */
const CLIENT_APIS =
  /^(?:produce|fetch|listOffsets|metadata|offset.*|.*Group|apiVersions|findCoordinator|heartbeat|describeGroups|listGroups|initProducerId|(?:create|delete)Topics|deleteRecords)$/;

export const STREAM_APIS = (Object.keys(HANDLERS) as ApiName[]).filter(
  (name) => HANDLERS[name] !== null && !LEFT_OUT.has(name) && isServed(name) && (!isBefore4 || CLIENT_APIS.test(name)),
);
const URN = STREAM_APIS.flatMap((name) => Array.from({ length: WEIGHTS[name] ?? 1 }, () => name));

interface Walk {
  readonly chance: Chance;
  readonly ledger: Ledger;
  /** Functions that replace those in values.ts for some fields. */
  readonly choices?: Readonly<Record<string, Choice>>;
  readonly structs: readonly { readonly name: string; readonly fields: readonly Field[] }[];
}

const TOPIC_NAMING = new Set(['name', 'topic', 'topicId']);
/**
 * Arrays that must contain at least one element, because the responses to an empty array are not comparable. Release 0.11 never
 * responds to members without protocols.
 */
const NEVER_EMPTY = new Set([
  'describeTopicPartitions.topics',
  'addPartitionsToTxn.transactions',
  ...(isBefore2 ? ['joinGroup.protocols'] : []),
]);
/** For some fields, null means all resources. This is the probability of null for them. */
const RARELY_NULL = 0.08;

function lengthOf({ chance }: Walk, scene: Scene, field: Field): number {
  const most = NEVER_EMPTY.has(`${scene.api}.${field.name}`) ? 1 : 0;
  if (chance.often(scene.oddness)) return Math.max(most, chance.one([0, 2, 3]));
  if (field.name === 'assignments' || field.name === 'forgottenTopicsData') return chance.often(0.15) ? 1 : 0;
  if (field.name === 'configs' && scene.api === 'createTopics') return chance.often(0.4) ? 1 + chance.below(2) : 0;
  return chance.often(0.7) ? 1 : 2;
}

/** Returns the context for one array element, which may refer to a different topic, resource or config. */
function sceneWithin({ chance }: Walk, scene: Scene, field: Field, fields: readonly Field[]): Scene {
  if (fields.some((one) => one.name === 'resourceType')) {
    const resourceType = chance.one([2, 2, 2, 2, 4, 16, 32]);
    return { ...scene, resourceType, topic: chance.below(TOPICS), group: chance.below(GROUPS) };
  }
  if (field.name === 'configs') return { ...scene, config: configName(chance, scene) };
  if (field.name === 'protocols') return scene;
  if (fields.some((one) => TOPIC_NAMING.has(one.name))) return { ...scene, topic: topicFor(chance, scene.api) };
  if (fields.some((one) => one.name === 'groupId')) return { ...scene, group: chance.below(GROUPS) };
  return scene;
}

/**
 * Selects a topic. Usually, only topics in the upper half of the list are deleted and recreated, so that those in the lower half
 * exist.
 */
function topicFor(chance: Chance, api: string): number {
  const half = TOPICS / 2;
  if (api === 'createTopics' || api === 'deleteTopics') return half + chance.below(half);
  return chance.often(0.75) ? chance.below(half) : half + chance.below(half);
}

function struct(walk: Walk, scene: Scene, fields: readonly Field[]): { [name: string]: Json } {
  const out: { [name: string]: Json } = {};
  for (const field of fields) {
    if (!within(field.versions, scene.version)) continue;
    if (field.name === 'records' && scene.transaction !== undefined)
      out[field.name] = transactionalRecords(walk.chance, scene, scene.transaction, out.index ?? 0);
    else if (field.name === 'records') out[field.name] = recordsValue(walk.chance, scene, out.index ?? 0, walk.ledger);
    else out[field.name] = value(walk, scene, field);
  }
  return out;
}

function value(walk: Walk, scene: Scene, field: Field): Json {
  const nullable = field.nullable !== undefined && within(field.nullable, scene.version);
  const inner = field.fields ?? walk.structs.find((one) => one.name === field.type.replace('[]', ''))?.fields;
  const isArray = field.type.startsWith('[]');
  if (nullable && (isArray || inner !== undefined)) {
    const nullArrayShare = scene.api === 'createTopics' ? 0 : RARELY_NULL;
    const none = !isArray || field.name === 'assignments' ? 0.85 : nullArrayShare;
    if (walk.chance.often(none)) return null;
  }
  if (!isArray) return inner === undefined ? fieldValue(walk.chance, scene, field, walk.choices) : struct(walk, scene, inner);
  return Array.from({ length: lengthOf(walk, scene, field) }, () =>
    inner === undefined
      ? fieldValue(walk.chance, scene, field, walk.choices)
      : struct(walk, sceneWithin(walk, scene, field, inner), inner),
  );
}

/** Removes elements whose name already occurred. */
const distinct = <T extends { readonly [name: string]: Json }>(all: readonly T[], nameOf: (one: T) => Json): readonly T[] =>
  all.filter((one, i) => all.findIndex((other) => JSON.stringify(nameOf(other)) === JSON.stringify(nameOf(one))) === i);

/**
 * Removes duplicate partitions from Produce and Fetch requests. Apache Kafka uses only one of the duplicates, and the order of
 * several hash tables determines which one.
 */
function partitionsOnce(
  body: { [name: string]: Json },
  topics: string,
  partitions: string,
  index: string,
): { [name: string]: Json } {
  const all = (body[topics] ?? []) as readonly { readonly [name: string]: Json }[];
  const once = distinct(all, (one) => one.topicId ?? one.name ?? one.topic ?? null).map((topic) => ({
    ...topic,
    [partitions]: distinct(
      (topic[partitions] ?? []) as readonly { readonly [name: string]: Json }[],
      (one) => one[index] ?? null,
    ),
  }));
  return { ...body, [topics]: once };
}

/**
 * Makes a request safe for other streams: changes of broker configs are only validated, because all streams use the same brokers.
 */
function harmless(api: ApiName, body: { [name: string]: Json }): { [name: string]: Json } {
  if (api === 'produce') return partitionsOnce(body, 'topicData', 'partitionData', 'index');
  // Removes duplicate protocols, because Apache Kafka never responds to them.
  if (api === 'joinGroup') {
    const protocols = body.protocols as readonly { readonly [name: string]: Json }[];
    return { ...body, protocols: distinct(protocols, (one) => one.name ?? '') };
  }
  // Validates downgrades without applying them. All features are already at their maximum, so upgrades change nothing. Version 0
  // supports only upgrades.
  if (api === 'updateFeatures' && 'validateOnly' in body) {
    const updates = body.featureUpdates as readonly { readonly [name: string]: Json }[];
    return updates.every((one) => one.upgradeType === 1) ? body : { ...body, validateOnly: true };
  }
  if (api === 'fetch') return partitionsOnce(body, 'topics', 'partitions', 'partition');
  if (api !== 'alterConfigs' && api !== 'incrementalAlterConfigs') return body;
  const resources = body.resources as readonly { readonly [name: string]: Json }[];
  const tried = resources.some((one) => one.resourceType === 4) ? { ...body, validateOnly: true } : body;
  // Removes duplicate resources, because Apache Kafka never responds to AlterConfigs with one.
  return api === 'alterConfigs'
    ? { ...tried, resources: distinct(resources, (one) => [one.resourceType ?? 0, one.resourceName ?? '']) }
    : tried;
}

const NAMES = ['name', 'topic', 'groupId', 'partitionIndex', 'partition', 'index'];

/** Removes elements with the same name, because each release handles them in its own way. */
function withoutDuplicates(value: Json): Json {
  if (Array.isArray(value)) {
    const nameOf = (one: Json): Json =>
      one !== null && typeof one === 'object' && !Array.isArray(one)
        ? NAMES.map((name) => (one as { readonly [name: string]: Json })[name] ?? null)
        : one;
    const names = value.map((one) => JSON.stringify(nameOf(one as Json)));
    return value.filter((_, index) => names.indexOf(names[index] ?? '') === index).map((one) => withoutDuplicates(one as Json));
  }
  if (value === null || typeof value !== 'object' || '$batches' in value) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, withoutDuplicates(inner)]));
}

/** Generates a request. In streams about transactions, `transaction` is the index of the transactional id. */
function request(chance: Chance, ledger: Ledger, api: ApiName, transaction?: number): StreamRequest {
  const { min, max } = servedVersions(api);
  const version = min + chance.below(max - min + 1);
  const { fields, structs = [] } = schemaOf(api).request;
  const member = chance.often(0.8) ? 0 : 1;
  const group = chance.below(GROUPS);
  const oddness = chance.one([0, 0, 0, 0.05, 0.1, 0.1, 0.3]);
  const scene: Scene = {
    api,
    version,
    oddness,
    topic: topicFor(chance, api),
    group,
    member,
    ...(transaction !== undefined && { transaction }),
  };
  const choices = transaction === undefined ? {} : TRANSACTIONAL_CHOICES;
  const drawn = harmless(api, struct({ chance, ledger, structs, choices }, scene, fields));
  const body = isBefore4 ? (withoutDuplicates(drawn) as typeof drawn) : drawn;
  if (api === 'joinGroup') return { api, version, body, member, ...(member === 1 ? { held: true } : {}) };
  return { api, version, body, ...(api === 'syncGroup' && member === 1 ? { held: true } : {}) };
}

const firstRequests = (): readonly StreamRequest[] => FIRST.map(atMost);

// Release 0.11 deletes records of a compacted topic, although DeleteRecords returns an error. Its streams have no such topic.
const FIRST: readonly StreamRequest[] = [
  {
    api: 'createTopics',
    version: 7,
    body: {
      topics: Array.from({ length: TOPICS - 2 }, (_, i) => ({
        name: `$t:${i}`,
        numPartitions: i === 0 ? 1 : 2 + (i % 2),
        replicationFactor: 1,
        assignments: [],
        configs: i === 3 && !isBefore2 ? [{ name: 'cleanup.policy', value: 'compact' }] : [],
      })),
      timeoutMs: 10_000,
      validateOnly: false,
    },
  },
  ...[0, 1, 2].map(
    (topic): StreamRequest => ({
      api: 'produce',
      version: 12,
      body: {
        transactionalId: null,
        acks: -1,
        timeoutMs: 10_000,
        topicData: [
          {
            name: `$t:${topic}`,
            partitionData: [
              { index: 0, records: { $batches: [{ values: ['a', 'b', 'c'] }, { values: ['d', 'e'], aheadMs: 500 }] } },
            ],
          },
        ],
      },
    }),
  ),
];

/** Generates a stream: first the requests that create its resources, then `length` random requests. */
export function generate(seed: number, length: number): readonly StreamRequest[] {
  const chance = new Chance(seed);
  const ledger: Ledger = { sequences: new Map() };
  return [...firstRequests(), ...Array.from({ length }, () => request(chance, ledger, chance.one(URN)))];
}

/**
 * Generates a stream about two transactional ids. It starts transactions, adds records and offsets to them, ends them, and
 * describes them.
 */
export function generateTransactions(seed: number, length: number): readonly StreamRequest[] {
  const chance = new Chance(seed);
  const ledger: Ledger = { sequences: new Map() };
  const begin = [0, 1].map((id) => ({ ...INIT, body: { ...INIT.body, transactionalId: `$n:tx${id}` } }));
  const rest = Array.from({ length }, () => request(chance, ledger, chance.one(TRANSACTIONAL_URN), chance.below(2)));
  return [...firstRequests(), ...begin, ...rest];
}

/** Generates a stream about consumer groups and their members. */
export function generateGroups(seed: number, length: number): readonly StreamRequest[] {
  const chance = new Chance(seed);
  return [...firstRequests(), ...aboutConsumerGroups(chance, length)];
}

/** Generates a stream about share groups and their members. */
export function generateShares(seed: number, length: number): readonly StreamRequest[] {
  const chance = new Chance(seed);
  return [...firstRequests(), ...aboutShareGroups(chance, length)];
}

/** Generates requests about share and streams groups. The brokers have these features disabled. */
export function ofOtherGroups(seed: number): readonly StreamRequest[] {
  const chance = new Chance(seed);
  const ledger: Ledger = { sequences: new Map() };
  const apis = (Object.keys(HANDLERS) as ApiName[]).filter((api) => isOfOtherGroups(api) && !api.includes('ShareGroupState'));
  return apis.flatMap((api) => Array.from({ length: 4 }, () => request(chance, ledger, api)));
}

/** Generates a stream that uses many APIs. A user whose ACLs change sends the requests. */
export function generateAsUser(seed: number, length: number): readonly StreamRequest[] {
  const chance = new Chance(seed);
  const ledger: Ledger = { sequences: new Map() };
  const begin = firstRequests().map((one) => ({ ...one, asAdmin: true }));
  const urn = URN.filter((name) => !ACL_APIS.has(name));
  const shares = aboutShareGroups(chance, length);
  const rest = Array.from({ length }, (_, i) => {
    if (chance.often(0.12)) return aboutAcls(chance);
    const share = shares[i];
    if (share !== undefined && chance.often(0.15)) return share;
    return chance.often(0.25)
      ? request(chance, ledger, chance.one(TRANSACTIONAL_URN), chance.below(2))
      : request(chance, ledger, chance.one(urn));
  });
  return [...begin, firstAcls(chance), ...rest];
}

const INIT: StreamRequest = {
  api: 'initProducerId',
  version: 5,
  body: { transactionalId: null, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 },
};
