/** Draws the settings, topics, ACLs and quotas of a cluster. */
import {
  AclOperation,
  ACL_OPERATION_ALL,
  CLUSTER_RESOURCE_NAME,
  PatternType,
  PermissionType,
  ResourceType,
} from '../../src/wire/acl.ts';
import type { Chance } from '../apache-kafka/differential/stream/chance.ts';

/** A super user. */
export const ADMIN = 'admin';
/** Has the usual rights of an application, on the names with the first prefix. */
export const APPLICATION = 'billing';
const RANDOM_USERS = ['alice', 'bob', 'CN=carol,O=x'];
export const USERS = [ADMIN, APPLICATION, ...RANDOM_USERS];
/** The names of topics, groups and transactional ids begin with these. */
export const PREFIXES = ['pay.', 'shop.', 'log.'] as const;
/** The only client id with a quota that the steps exceed. */
export const SLOW_CLIENT = 'slow';
export const HOUR_MS = 3_600_000;

const { TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID } = ResourceType;
const { READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE } = AclOperation;
const OPERATIONS = {
  [TOPIC]: [ACL_OPERATION_ALL, READ, WRITE, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS],
  [GROUP]: [ACL_OPERATION_ALL, READ, READ, DESCRIBE, DELETE],
  [CLUSTER]: [CREATE, DESCRIBE, DESCRIBE_CONFIGS, IDEMPOTENT_WRITE],
  [TRANSACTIONAL_ID]: [ACL_OPERATION_ALL, WRITE, DESCRIBE],
};

type Choices = Readonly<Record<string, readonly (string | number | boolean)[]>>;

const drawn = (choices: Choices, probability: number, chance: Chance) =>
  Object.entries(choices).flatMap(([name, values]) =>
    chance.often(probability) ? { name, value: `${chance.one(values)}` } : [],
  );

function timestampChoices(release: string, prefix: string): Choices {
  const limits = Number(release) < 3.6 ? ['difference'] : ['before', 'after'];
  return {
    [`${prefix}message.timestamp.type`]: ['CreateTime', 'CreateTime', 'LogAppendTime'],
    ...Object.fromEntries(limits.map((limit) => [`${prefix}message.timestamp.${limit}.max.ms`, [HOUR_MS, 24 * HOUR_MS]])),
  };
}

export function randomConfigs(release: string, chance: Chance) {
  const choices = {
    'cleanup.policy': ['compact', 'delete', 'compact,delete'],
    'max.message.bytes': [500, 5000, 200_000],
    'min.insync.replicas': [1, 2, 3],
    'retention.ms': [-1, 1000 * HOUR_MS],
    'compression.type': ['uncompressed', 'gzip'],
    ...timestampChoices(release, ''),
  };
  return drawn(choices, 0.3, chance);
}

const prefixed = (user: string, resourceType: number, resourceName: string, operation: number) => ({
  resourceType,
  resourceName,
  resourcePatternType: PatternType.PREFIXED as number,
  principal: `User:${user}`,
  host: '*',
  operation,
  permissionType: PermissionType.ALLOW as number,
});

const literal = (resourceName: string) => ({ resourceName, resourcePatternType: PatternType.LITERAL });

function randomAcl(topics: readonly string[], chance: Chance) {
  const type = chance.one([TOPIC, TOPIC, TOPIC, TOPIC, GROUP, GROUP, CLUSTER, TRANSACTIONAL_ID]);
  const isDeny = chance.often(0.15);
  const user = !isDeny && type !== CLUSTER && chance.often(0.1) ? '*' : chance.one(RANDOM_USERS);
  // The last prefix has few ACLs, so that allow.everyone.if.no.acl.found matters.
  const acl = {
    ...prefixed(user, type, chance.one(PREFIXES.slice(0, -1)), chance.one(OPERATIONS[type])),
    host: chance.one(['*', '*', '*', '*', '127.0.0.1', '192.0.2.1']),
    permissionType: isDeny ? PermissionType.DENY : PermissionType.ALLOW,
  };
  if (type === CLUSTER) return { ...acl, ...literal(CLUSTER_RESOURCE_NAME) };
  if (chance.often(0.03) && user !== '*') return { ...acl, ...literal('*') };
  return type === TOPIC && chance.often(0.3) ? { ...acl, ...literal(chance.one(topics)) } : acl;
}

function randomAcls(topics: readonly string[], chance: Chance) {
  const [own] = PREFIXES;
  const all = [
    ...[READ, WRITE, DESCRIBE_CONFIGS].map((operation) => prefixed(APPLICATION, TOPIC, own, operation)),
    prefixed(APPLICATION, GROUP, own, READ),
    prefixed(APPLICATION, TRANSACTIONAL_ID, own, WRITE),
    { ...prefixed(APPLICATION, CLUSTER, own, IDEMPOTENT_WRITE), ...literal(CLUSTER_RESOURCE_NAME) },
    ...Array.from({ length: 60 }, () => randomAcl(topics, chance)),
  ];
  return [...new Map(all.map((acl) => [JSON.stringify(acl), acl])).values()];
}

function randomQuotas(chance: Chance) {
  const quota = (entity: Readonly<Record<string, string | null>>, key: string, value: number) => ({
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: [{ key, value, remove: false }],
  });
  const entities = [
    ...[...RANDOM_USERS, null].map((user) => ({ user })),
    { 'client-id': 'web' },
    { user: 'bob', 'client-id': null },
  ];
  return [
    quota({ user: ADMIN, 'client-id': SLOW_CLIENT }, 'producer_byte_rate', 1000 + chance.below(1000)),
    ...entities
      .filter(() => chance.often(0.5))
      .map((entity) => quota(entity, chance.one(['producer_byte_rate', 'consumer_byte_rate']), 1e8 + chance.below(1e8))),
  ];
}

export function randomCluster(release: string, brokers: number, chance: Chance) {
  const factors = Array.from({ length: brokers }, (_unused, index) => index + 1);
  const topics = Array.from({ length: 12 }, (_unused, index) => ({
    name: `${PREFIXES[index % PREFIXES.length]}topic${index}`,
    numPartitions: 1 + chance.below(3),
    replicationFactor: chance.one(factors),
    assignments: [],
    configs: randomConfigs(release, chance),
  }));
  const choices = {
    'auto.create.topics.enable': [false, false, true],
    'delete.topic.enable': [false, true],
    'num.partitions': [2, 3],
    'default.replication.factor': factors,
    'min.insync.replicas': factors,
    'log.cleanup.policy': ['delete', 'compact'],
    'log.retention.hours': [500, 1000],
    'group.min.session.timeout.ms': [1000, 20_000],
    'group.max.session.timeout.ms': [100_000, 5_000_000],
    'offset.metadata.max.bytes': [10, 6000],
    'transaction.max.timeout.ms': [100_000, 5_000_000],
    ...timestampChoices(release, 'log.'),
  };
  return {
    release,
    brokers,
    settings: [...drawn({ 'message.max.bytes': [10_000, 50_000] }, 1, chance), ...drawn(choices, 0.65, chance)],
    /** Apache Kafka does not show these values. */
    hidden: { 'super.users': `User:ANONYMOUS;User:${ADMIN}`, 'allow.everyone.if.no.acl.found': `${chance.often(0.4)}` },
    /** Dynamic defaults of all brokers. */
    dynamic: drawn({ 'message.max.bytes': [12_000, 60_000], 'log.retention.bytes': [1e9] }, 0.5, chance),
    topics,
    acls: randomAcls(
      topics.map(({ name }) => name),
      chance,
    ),
    quotas: randomQuotas(chance),
  };
}

export type RandomCluster = ReturnType<typeof randomCluster>;
