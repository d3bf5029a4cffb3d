/**
 * The format of a profile, the JSON file that describes a Kafka cluster for `--like`. Each shape
 * here validates a part of the file, and provides the JSON Schema for that part.
 */
import { VALID_NAMES_BY_ACL_FIELD, type AclWithEnumNames } from '../admin/acls.ts';
import { BROKER_CONFIGS_BY_NAME } from '../config/sources.ts';
import { toConfigDisplayValue } from '../config/value.ts';
import { COMPATIBILITY_LEVELS, type SchemaReference } from '../registry/entities.ts';
import { isObject, JsonNumber, printJson } from '../basics/json-text.ts';
import { CLUSTER_RESOURCE_NAME, WILDCARD } from '../wire/acl.ts';
import {
  type ConfigFact,
  IP_QUOTA_CONFIGS,
  USER_QUOTA_CONFIGS,
} from '../wire/generated/configs.ts';
import { FEATURES } from '../wire/generated/features.ts';
import {
  CLUSTER_METADATA_TOPIC,
  INTERNAL_TOPICS,
  findTopicNameError,
  unifyCollisionChars,
} from '../wire/topic-name.ts';
import {
  type LoginRights,
  REPORTED_OPERATIONS,
  type ReportedResourceType,
} from './login-rights.ts';
import type {
  Profile,
  ProfileGroup,
  ProfileQuota,
  ProfileSchemas,
  ProfileSubject,
  ProfileTopic,
  ProfileSchemaVersion,
} from './profile.ts';
import {
  type ConfigDefinitionsByName,
  PROFILE_GROUP_CONFIGS,
  PROFILE_SETTINGS,
  PROFILE_TOPIC_CONFIGS,
  findProfileValueProblem,
} from './settings.ts';
import {
  withValidation,
  createEnumShape,
  withConversion,
  createUnionShape,
  createListShape,
  createMapShape,
  createPatternShape,
  createNumberShape,
  createObjectShape,
  toOptionalShape,
  throwWrongValue,
  withDescription,
  type JsonShape,
  createKnownKeysShape,
  STRING_SHAPE,
  withDefault,
  WrongValue,
} from './shape.ts';

export const FORMAT_VERSION = 1;

const MAX_INT32 = 2 ** 31 - 1;
const POSITIVE_INT_SHAPE = createNumberShape('integer', 1, MAX_INT32);
const BROKER_COUNT_SHAPE = createNumberShape('integer', 1, 2 ** 15 - 1);
const NAME_SHAPE = createPatternShape(/[\s\S]/, 'a name');

const CONFIG_VALUE_SHAPE: JsonShape<string> = {
  schema: { type: ['string', 'number', 'boolean'] },
  read(json, path) {
    if (typeof json === 'boolean' || json instanceof JsonNumber) return printJson(json);
    return typeof json === 'string'
      ? json
      : throwWrongValue(json, path, 'a string, a number, true or false');
  },
};

/**
 * The shape of an object of configs, which are validated against `definitions`. Values are
 * converted to the form in which brokers describe them, so that the two can be compared.
 */
function createConfigsShape(
  definitions: ConfigDefinitionsByName,
  explainUnknownName?: (name: string) => string | undefined,
) {
  const createValueShape = (definition: ConfigFact): JsonShape<string> => {
    const validatedShape = withValidation(CONFIG_VALUE_SHAPE, (text) =>
      findProfileValueProblem(definition, text),
    );
    const normalizedShape = withConversion(
      validatedShape,
      (text) => toConfigDisplayValue(definition, text) ?? text,
    );
    return withDescription(`${definition.type} ${definition.valid ?? ''}`.trim(), normalizedShape);
  };

  return createKnownKeysShape(
    new Map([...definitions].map(([name, definition]) => [name, createValueShape(definition)])),
    explainUnknownName,
  );
}

const SETTINGS_SHAPE = createConfigsShape(PROFILE_SETTINGS, (name) =>
  BROKER_CONFIGS_BY_NAME.has(name) || name.startsWith('listener.')
    ? 'a profile has only settings that clients notice; pass this one to the broker itself'
    : undefined,
);

export const isBrokerManagedTopic = (topic: string): boolean =>
  INTERNAL_TOPICS.has(topic) || topic === CLUSTER_METADATA_TOPIC;

const TOPIC_NAME_SHAPE = withValidation(STRING_SHAPE, (name) =>
  isBrokerManagedTopic(name)
    ? 'brokers create this topic themselves; remove it'
    : findTopicNameError(name),
);

const TOPIC_SHAPE = createUnionShape(
  isObject,
  createObjectShape<ProfileTopic>({
    partitions: toOptionalShape('Default: num.partitions.', POSITIVE_INT_SHAPE),
    replicationFactor: toOptionalShape('Default: default.replication.factor.', BROKER_COUNT_SHAPE),
    configs: withDefault(
      'The configs that are set for the topic itself.',
      createConfigsShape(PROFILE_TOPIC_CONFIGS),
      new Map(),
    ),
  }),
  withConversion(
    withDescription('The number of partitions.', POSITIVE_INT_SHAPE),
    (partitions): ProfileTopic => ({ partitions, configs: new Map() }),
  ),
);

/**
 * Yields the topic names that collide with an earlier one, such as `a.b` and `a_b`, each with the
 * reason. A profile cannot have both, because a reset of the broker could not create the second
 * topic again.
 */
export function* findTopicNameCollisions(
  names: Iterable<string>,
): Iterable<readonly [name: string, reason: string]> {
  const firstNameByKey = new Map<string, string>();
  for (const name of names) {
    const firstName = firstNameByKey.getOrInsertComputed(unifyCollisionChars(name), () => name);
    if (firstName !== name) yield [name, `the name collides with ${firstName}`];
  }
}

const TOPICS_SHAPE = withConversion(
  createMapShape(TOPIC_NAME_SHAPE, TOPIC_SHAPE),
  (topics, path) => {
    for (const [name, reason] of findTopicNameCollisions(topics.keys())) {
      throw new WrongValue([...path, name], `${reason}; remove one`);
    }
    return topics;
  },
);

export const ACL_SHAPE = withValidation(
  createObjectShape<AclWithEnumNames>({
    principal: withDescription(
      'For example User:billing, or User:* for all users.',
      createPatternShape(/:/, 'a principal such as "User:billing"'),
    ),
    resourceType: withDescription(
      'The type of the resource.',
      createEnumShape(VALID_NAMES_BY_ACL_FIELD.resourceType),
    ),
    resourceName: withDescription(
      `A name, a prefix, or * for all. The cluster has the name ${CLUSTER_RESOURCE_NAME}.`,
      NAME_SHAPE,
    ),
    patternType: withDefault(
      'Default: LITERAL.',
      createEnumShape(VALID_NAMES_BY_ACL_FIELD.patternType),
      'LITERAL',
    ),
    operation: withDescription(
      'The operation that is allowed or denied.',
      createEnumShape(VALID_NAMES_BY_ACL_FIELD.operation),
    ),
    permissionType: withDefault(
      'Default: ALLOW.',
      createEnumShape(VALID_NAMES_BY_ACL_FIELD.permissionType),
      'ALLOW',
    ),
    host: withDefault('The address of the client. Default: * for all.', NAME_SHAPE, WILDCARD),
  }),
  ({ resourceType, resourceName }) =>
    resourceType === 'CLUSTER' && resourceName !== CLUSTER_RESOURCE_NAME
      ? `write "${CLUSTER_RESOURCE_NAME}" as the resourceName of the cluster`
      : undefined,
);

/**
 * Normalizes a list of operations to the form in which brokers report it, so that the two can be
 * compared: `ALL` is expanded, and an implied DESCRIBE is added.
 */
function createOperationsShape(resourceType: ReportedResourceType) {
  const validNames = REPORTED_OPERATIONS[resourceType];
  return withConversion(createListShape(createEnumShape(['ALL', ...validNames])), (names) => {
    const impliesDescribe = names.some((name) =>
      ['READ', 'WRITE', 'DELETE', 'ALTER'].includes(name),
    );
    return validNames.filter(
      (name) =>
        names.includes(name) || names.includes('ALL') || (name === 'DESCRIBE' && impliesDescribe),
    );
  });
}

const RIGHTS_SHAPE = createObjectShape<LoginRights>({
  cluster: toOptionalShape(
    'The allowed operations on the cluster.',
    createOperationsShape('CLUSTER'),
  ),
  topics: withDefault(
    'The allowed operations by name, or by a prefix with * at its end. Other topics are refused, unless they exist.',
    createMapShape(NAME_SHAPE, createOperationsShape('TOPIC')),
    new Map(),
  ),
  groups: withDefault(
    'The allowed operations by name, or by a prefix with * at its end. Other groups are not checked.',
    createMapShape(NAME_SHAPE, createOperationsShape('GROUP')),
    new Map(),
  ),
});

const GROUP_SHAPE = createObjectShape<ProfileGroup>({
  configs: withDefault(
    'The configs that are set for the group itself.',
    createConfigsShape(PROFILE_GROUP_CONFIGS),
    new Map(),
  ),
});

const ENTITY_NAME_SHAPE = createUnionShape(
  (json) => json === null,
  { schema: { type: 'null' }, read: () => null },
  NAME_SHAPE,
);

function createQuotaValueShape({ type }: ConfigFact): JsonShape<number> {
  if (type !== 'DOUBLE') {
    return type === 'INT' ? POSITIVE_INT_SHAPE : createNumberShape('integer', 1, 2 ** 63);
  }
  return withValidation(createNumberShape('number', 0, Number.MAX_VALUE), (value) =>
    value === 0 ? 'write a number above 0' : undefined,
  );
}

function findQuotaProblem({ user, clientId, ip, values }: ProfileQuota): string | undefined {
  const isClientQuota = user !== undefined || clientId !== undefined;
  const isIpQuota = ip !== undefined;
  if (isClientQuota === isIpQuota) return 'name a user, a clientId or both, or else an ip';

  const otherKindDefinitions = isClientQuota ? IP_QUOTA_CONFIGS : USER_QUOTA_CONFIGS;
  const misplacedQuota = otherKindDefinitions.find(({ name }) => values.has(name));
  if (misplacedQuota === undefined) return undefined;

  const entityText = isClientQuota ? 'an ip' : 'a user or a clientId';
  return `${misplacedQuota.name} is a quota of ${entityText}`;
}

export const QUOTA_SHAPE = withValidation(
  createObjectShape<ProfileQuota>({
    user: toOptionalShape(
      'A name without "User:", or null for the default of all users.',
      ENTITY_NAME_SHAPE,
    ),
    clientId: toOptionalShape(
      'A client id, or null for the default of all client ids.',
      ENTITY_NAME_SHAPE,
    ),
    ip: toOptionalShape(
      'The address of a client, or null for the default of all addresses.',
      ENTITY_NAME_SHAPE,
    ),
    values: withDescription(
      'The limits.',
      createKnownKeysShape(
        new Map(
          [...USER_QUOTA_CONFIGS, ...IP_QUOTA_CONFIGS].map((definition) => [
            definition.name,
            createQuotaValueShape(definition),
          ]),
        ),
      ),
    ),
  }),
  findQuotaProblem,
);

const QUOTAS_SHAPE = withConversion(createListShape(QUOTA_SHAPE), (quotas, path) => {
  const firstIndexByEntity = new Map<string, number>();
  for (const [index, { user, clientId, ip }] of quotas.entries()) {
    const entityKey = JSON.stringify({ user, clientId, ip });
    const firstIndex = firstIndexByEntity.getOrInsertComputed(entityKey, () => index);
    if (firstIndex !== index) {
      throw new WrongValue(
        [...path, index],
        `quotas[${firstIndex}] is for the same clients; merge their values`,
      );
    }
  }
  return quotas;
});

const REFERENCE_SHAPE = createObjectShape<SchemaReference>({
  name: withDescription('The name by which the schema refers to the other one.', STRING_SHAPE),
  subject: withDescription('The subject of the other schema.', NAME_SHAPE),
  version: withDescription(
    'The version of the other schema, or -1 for its latest one.',
    createNumberShape('integer', -1, MAX_INT32),
  ),
});

const SCHEMA_VERSION_SHAPE = createObjectShape<
  Omit<ProfileSchemaVersion, 'version'> & { readonly version: number | undefined }
>({
  version: toOptionalShape('Default: the number after the previous version.', POSITIVE_INT_SHAPE),
  id: toOptionalShape(
    'The id that records contain. Default: the registry chooses one.',
    createNumberShape('integer', 0, MAX_INT32),
  ),
  schemaType: withDefault('Default: AVRO.', createEnumShape(['AVRO', 'PROTOBUF', 'JSON']), 'AVRO'),
  schema: withDescription(
    'The text of the schema. Avro and JSON Schema may also be written as an object.',
    createUnionShape(
      isObject,
      { schema: { type: 'object' }, read: (json) => printJson(json) },
      STRING_SHAPE,
    ),
  ),
  references: withDefault('The schemas that this one uses.', createListShape(REFERENCE_SHAPE), []),
});

const SCHEMA_VERSIONS_SHAPE = withConversion(
  createListShape(SCHEMA_VERSION_SHAPE),
  (versions, path): readonly ProfileSchemaVersion[] => {
    let previousVersion = 0;
    return versions.map(({ version = previousVersion + 1, ...content }, index) => {
      if (version <= previousVersion) {
        throw new WrongValue(
          [...path, index],
          `version ${version} follows version ${previousVersion}; list each once, in ascending order`,
        );
      }
      previousVersion = version;
      return { version, ...content };
    });
  },
);

export const COMPATIBILITY_LEVEL_SHAPE = createEnumShape(COMPATIBILITY_LEVELS);

export const SUBJECT_SHAPE = createObjectShape<ProfileSubject>({
  compatibility: toOptionalShape(
    "The subject's own compatibility level.",
    COMPATIBILITY_LEVEL_SHAPE,
  ),
  versions: withDefault('The versions, in ascending order.', SCHEMA_VERSIONS_SHAPE, []),
});

const SCHEMAS_SHAPE = createObjectShape<ProfileSchemas>({
  compatibility: toOptionalShape('The default compatibility level.', COMPATIBILITY_LEVEL_SHAPE),
  subjects: withDefault(
    'The subjects by name.',
    createMapShape(NAME_SHAPE, SUBJECT_SHAPE),
    new Map(),
  ),
});

const ROOT_OBJECT_SHAPE = createObjectShape<
  Profile & { readonly $schema: string | undefined; readonly version: number | undefined }
>({
  $schema: toOptionalShape('The place of this JSON Schema, for editors.', STRING_SHAPE),
  version: toOptionalShape(
    'The version of the format.',
    createNumberShape('integer', 1, FORMAT_VERSION),
  ),
  release: toOptionalShape(
    'The release of Apache Kafka, such as kafka:4.1 or kafka:3.9-kraft.',
    createPatternShape(/^(?:kafka:)?v?\d+\.\d/, 'a release such as "kafka:4.1"'),
  ),
  features: withDefault(
    'The finalized levels of features. Level 0 turns a feature off.',
    createKnownKeysShape(
      new Map(FEATURES.map(({ name, min, max }) => [name, createNumberShape('integer', min, max)])),
    ),
    new Map(),
  ),
  brokers: toOptionalShape(
    'The number of brokers, which limits the replication factor.',
    BROKER_COUNT_SHAPE,
  ),
  settings: withDefault('The broker configs that clients notice.', SETTINGS_SHAPE, new Map()),
  topicPattern: toOptionalShape(
    'The regular expression that selected the topics. With it, --check also reports additions.',
    STRING_SHAPE,
  ),
  topics: withDefault('The topics by name.', TOPICS_SHAPE, new Map()),
  groups: toOptionalShape(
    'The groups that have configs, by name.',
    createMapShape(NAME_SHAPE, GROUP_SHAPE),
  ),
  acls: toOptionalShape(
    'The ACLs. Without acls and rights, everything is allowed. An empty list allows nothing.',
    createListShape(ACL_SHAPE),
  ),
  rights: toOptionalShape('What all clients may do, if there are no acls.', RIGHTS_SHAPE),
  quotas: withDefault('The quotas of clients.', QUOTAS_SHAPE, []),
  schemas: toOptionalShape('The contents of the schema registry.', SCHEMAS_SHAPE),
  unknown: withDefault(
    'What could not be read or cannot be imitated, and why.',
    createMapShape(STRING_SHAPE, STRING_SHAPE),
    new Map(),
  ),
});

export const PROFILE_SHAPE: JsonShape<Profile> = {
  schema: {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'A profile of a Kafka cluster, for blumfeld --like',
    // These two keywords let Visual Studio Code accept comments and trailing commas in the file.
    allowComments: true,
    allowTrailingCommas: true,
    ...ROOT_OBJECT_SHAPE.schema,
  },
  read(json, path) {
    // Check the version first, because the new members of a later format would otherwise be
    // reported as misspelt.
    const version = isObject(json) ? json.get('version') : undefined;
    if (version instanceof JsonNumber && Number(version.text) > FORMAT_VERSION) {
      throw new WrongValue(
        ['version'],
        `this Blumfeld reads format ${FORMAT_VERSION}, not ${version.text}; update Blumfeld`,
      );
    }

    const { $schema: _schema, version: _version, ...profile } = ROOT_OBJECT_SHAPE.read(json, path);
    const { brokers = Number.POSITIVE_INFINITY, topics } = profile;
    for (const [name, { replicationFactor = 1 }] of topics) {
      if (replicationFactor > brokers) {
        throw new WrongValue(
          ['topics', name, 'replicationFactor'],
          `${replicationFactor} replicas need as many brokers, but brokers is ${brokers}`,
        );
      }
    }

    return profile;
  },
};

export const formatProfileJsonSchema = (): string =>
  `${JSON.stringify(PROFILE_SHAPE.schema, null, 2)}\n`;
