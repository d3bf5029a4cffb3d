/** The format of a profile's file. Both its validation and its JSON Schema come from these shapes. */
import { ACL_NAMES, type NamedAcl } from '../admin/acls.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import { BROKER_CONFIGS_BY_NAME } from '../config/sources.ts';
import { toConfigDisplayValue } from '../config/value.ts';
import { LEVELS, type Reference } from '../registry/entities.ts';
import { isObject, JsonNumber, printJson } from '../registry/formats/json-text.ts';
import { CLUSTER_RESOURCE_NAME, WILDCARD } from '../wire/acl.ts';
import { type ConfigFact, IP_QUOTA_CONFIGS, USER_QUOTA_CONFIGS } from '../wire/generated/configs.ts';
import { FEATURES } from '../wire/generated/features.ts';
import { CLUSTER_METADATA_TOPIC, INTERNAL_TOPICS, findTopicNameError, unifyCollisionChars } from '../wire/topic-name.ts';
import type { Profile, ProfileQuota, ProfileSchemas, ProfileSubject, ProfileTopic, ProfileVersion } from './profile.ts';
import { type ConfigFacts, PROFILE_SETTINGS, PROFILE_TOPIC_CONFIGS, valueProblem } from './settings.ts';
import {
  checked,
  choice,
  converted,
  either,
  listOf,
  mapOf,
  matching,
  numberIn,
  objectOf,
  optional,
  refuseValue,
  required,
  type Shape,
  someOf,
  TEXT,
  withDefault,
  WrongValue,
} from './shape.ts';

export const FORMAT_VERSION = 1;

const MAX_INT32 = 2 ** 31 - 1;
const POSITIVE = numberIn('integer', 1, MAX_INT32);
const BROKER_COUNT = numberIn('integer', 1, 2 ** 15 - 1);
const NAME = matching(/[\s\S]/, 'a name');

const CONFIG_TEXT: Shape<string> = {
  schema: { type: ['string', 'number', 'boolean'] },
  read(json, path) {
    if (typeof json === 'boolean' || json instanceof JsonNumber) return printJson(json);
    return typeof json === 'string' ? json : refuseValue(json, path, 'a string, a number, true or false');
  },
};

/** Values get the form in which brokers describe them, so that they can be compared. */
function configsOf(facts: ConfigFacts, whyNot?: (name: string) => string | undefined) {
  const shapeOf = (fact: ConfigFact): Shape<string> => {
    const valid = checked(CONFIG_TEXT, (text) => valueProblem(fact, text));
    const shown = converted(valid, (text) => toConfigDisplayValue(fact, text) ?? text);
    return required(`${fact.type} ${fact.valid ?? ''}`.trim(), shown);
  };
  return someOf(new Map([...facts].map(([name, fact]) => [name, shapeOf(fact)])), whyNot);
}

const SETTINGS = configsOf(PROFILE_SETTINGS, (name) =>
  BROKER_CONFIGS_BY_NAME.has(name) || name.startsWith('listener.')
    ? 'a profile has only settings that clients notice; pass this one to the broker itself'
    : undefined,
);

export const isOwnedByBrokers = (topic: string): boolean => INTERNAL_TOPICS.has(topic) || topic === CLUSTER_METADATA_TOPIC;

const TOPIC_NAME = checked(TEXT, (name) =>
  isOwnedByBrokers(name) ? 'brokers create this topic themselves; remove it' : findTopicNameError(name),
);

const TOPIC = either(
  isObject,
  objectOf<ProfileTopic>({
    partitions: optional('Default: num.partitions.', POSITIVE),
    replicationFactor: optional('Default: default.replication.factor.', BROKER_COUNT),
    configs: withDefault('The configs that are set for the topic itself.', configsOf(PROFILE_TOPIC_CONFIGS), new Map()),
  }),
  converted(required('The number of partitions.', POSITIVE), (partitions): ProfileTopic => ({ partitions, configs: new Map() })),
);

/** The names that collide with an earlier one, each with the reason. A reset could not create such a topic again. */
export function* collisions(names: Iterable<string>): Iterable<readonly [name: string, reason: string]> {
  const firsts = new Map<string, string>();
  for (const name of names) {
    const first = getOrAdd(firsts, unifyCollisionChars(name), () => name);
    if (first !== name) yield [name, `the name collides with ${first}`];
  }
}

const TOPICS = converted(mapOf(TOPIC_NAME, TOPIC), (topics, path) => {
  for (const [name, reason] of collisions(topics.keys())) throw new WrongValue([...path, name], `${reason}; remove one`);
  return topics;
});

export const ACL = checked(
  objectOf<NamedAcl>({
    principal: required(
      'For example User:billing, or User:* for all users.',
      matching(/:/, 'a principal such as "User:billing"'),
    ),
    resourceType: required('The type of the resource.', choice(ACL_NAMES.resourceType)),
    resourceName: required(`A name, a prefix, or * for all. The cluster has the name ${CLUSTER_RESOURCE_NAME}.`, NAME),
    patternType: withDefault('Default: LITERAL.', choice(ACL_NAMES.patternType), 'LITERAL'),
    operation: required('The operation that is allowed or denied.', choice(ACL_NAMES.operation)),
    permissionType: withDefault('Default: ALLOW.', choice(ACL_NAMES.permissionType), 'ALLOW'),
    host: withDefault('The address of the client. Default: * for all.', NAME, WILDCARD),
  }),
  ({ resourceType, resourceName }) =>
    resourceType === 'CLUSTER' && resourceName !== CLUSTER_RESOURCE_NAME
      ? `write "${CLUSTER_RESOURCE_NAME}" as the resourceName of the cluster`
      : undefined,
);

const ENTITY_NAME = either((json) => json === null, { schema: { type: 'null' }, read: () => null }, NAME);

function quotaValue({ type }: ConfigFact): Shape<number> {
  if (type !== 'DOUBLE') return type === 'INT' ? POSITIVE : numberIn('integer', 1, 2 ** 63);
  return checked(numberIn('number', 0, Number.MAX_VALUE), (value) => (value === 0 ? 'write a number above 0' : undefined));
}

function quotaProblem({ user, clientId, ip, values }: ProfileQuota): string | undefined {
  const isOfClient = user !== undefined || clientId !== undefined;
  if (isOfClient === (ip !== undefined)) return 'name a user, a clientId or both, or else an ip';
  const other = (isOfClient ? IP_QUOTA_CONFIGS : USER_QUOTA_CONFIGS).find(({ name }) => values.has(name));
  return other && `${other.name} is a quota of ${isOfClient ? 'an ip' : 'a user or a clientId'}`;
}

export const QUOTA = checked(
  objectOf<ProfileQuota>({
    user: optional('A name without "User:", or null for the default of all users.', ENTITY_NAME),
    clientId: optional('A client id, or null for the default of all client ids.', ENTITY_NAME),
    ip: optional('The address of a client, or null for the default of all addresses.', ENTITY_NAME),
    values: required(
      'The limits.',
      someOf(new Map([...USER_QUOTA_CONFIGS, ...IP_QUOTA_CONFIGS].map((fact) => [fact.name, quotaValue(fact)]))),
    ),
  }),
  quotaProblem,
);

const QUOTAS = converted(listOf(QUOTA), (quotas, path) => {
  const firsts = new Map<string, number>();
  for (const [index, { user, clientId, ip }] of quotas.entries()) {
    const first = getOrAdd(firsts, JSON.stringify({ user, clientId, ip }), () => index);
    if (first !== index) throw new WrongValue([...path, index], `quotas[${first}] is for the same clients; merge their values`);
  }
  return quotas;
});

const REFERENCE = objectOf<Reference>({
  name: required('The name by which the schema refers to the other one.', TEXT),
  subject: required('The subject of the other schema.', NAME),
  version: required('The version of the other schema, or -1 for its latest one.', numberIn('integer', -1, MAX_INT32)),
});

const VERSION = objectOf<Omit<ProfileVersion, 'version'> & { readonly version: number | undefined }>({
  version: optional('Default: the number after the previous version.', POSITIVE),
  id: optional('The id that records contain. Default: the registry chooses one.', numberIn('integer', 0, MAX_INT32)),
  schemaType: withDefault('Default: AVRO.', choice(['AVRO', 'PROTOBUF', 'JSON']), 'AVRO'),
  schema: required(
    'The text of the schema. Avro and JSON Schema may also be written as an object.',
    either(isObject, { schema: { type: 'object' }, read: (json) => printJson(json) }, TEXT),
  ),
  references: withDefault('The schemas that this one uses.', listOf(REFERENCE), []),
});

const VERSIONS = converted(listOf(VERSION), (versions, path): readonly ProfileVersion[] => {
  let previous = 0;
  return versions.map(({ version = previous + 1, ...content }, index) => {
    if (version <= previous)
      throw new WrongValue(
        [...path, index],
        `version ${version} follows version ${previous}; list each once, in ascending order`,
      );
    previous = version;
    return { version, ...content };
  });
});

export const LEVEL = choice(LEVELS);

export const SUBJECT = objectOf<ProfileSubject>({
  compatibility: optional("The subject's own compatibility level.", LEVEL),
  versions: withDefault('The versions, in ascending order.', VERSIONS, []),
});

const SCHEMAS = objectOf<ProfileSchemas>({
  compatibility: optional('The default compatibility level.', LEVEL),
  subjects: withDefault('The subjects by name.', mapOf(NAME, SUBJECT), new Map()),
});

const MEMBERS = objectOf<Profile & { readonly $schema: string | undefined; readonly version: number | undefined }>({
  $schema: optional('The place of this JSON Schema, for editors.', TEXT),
  version: optional('The version of the format.', numberIn('integer', 1, FORMAT_VERSION)),
  release: optional(
    'The release of Apache Kafka, such as kafka:4.1 or kafka:3.9-kraft.',
    matching(/^(?:kafka:)?v?\d+\.\d/, 'a release such as "kafka:4.1"'),
  ),
  features: withDefault(
    'The finalized levels of features. Level 0 turns a feature off.',
    someOf(new Map(FEATURES.map(({ name, min, max }) => [name, numberIn('integer', min, max)]))),
    new Map(),
  ),
  brokers: optional('The number of brokers, which limits the replication factor.', BROKER_COUNT),
  settings: withDefault('The broker configs that clients notice.', SETTINGS, new Map()),
  topicPattern: optional('The regular expression that selected the topics. With it, --check also reports additions.', TEXT),
  topics: withDefault('The topics by name.', TOPICS, new Map()),
  acls: optional('The ACLs. Without this member, rights are not checked. An empty list allows nothing.', listOf(ACL)),
  quotas: withDefault('The quotas of clients.', QUOTAS, []),
  schemas: optional('The contents of the schema registry.', SCHEMAS),
  unknown: withDefault('What could not be read or cannot be imitated, and why.', mapOf(TEXT, TEXT), new Map()),
});

export const PROFILE_SHAPE: Shape<Profile> = {
  schema: {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'A profile of a Kafka cluster, for blumfeld --like',
    // Visual Studio Code reads these two keywords.
    allowComments: true,
    allowTrailingCommas: true,
    ...MEMBERS.schema,
  },
  read(json, path) {
    // The members of a later format would otherwise be reported as misspelt.
    const version = isObject(json) ? json.get('version') : undefined;
    if (version instanceof JsonNumber && Number(version.text) > FORMAT_VERSION)
      throw new WrongValue(['version'], `this Blumfeld reads format ${FORMAT_VERSION}, not ${version.text}; update Blumfeld`);
    const { $schema: _schema, version: _version, ...profile } = MEMBERS.read(json, path);
    const { brokers = Number.POSITIVE_INFINITY, topics } = profile;
    for (const [name, { replicationFactor = 1 }] of topics)
      if (replicationFactor > brokers)
        throw new WrongValue(
          ['topics', name, 'replicationFactor'],
          `${replicationFactor} replicas need as many brokers, but brokers is ${brokers}`,
        );
    return profile;
  },
};

export const jsonSchemaText = (): string => `${JSON.stringify(PROFILE_SHAPE.schema, null, 2)}\n`;
