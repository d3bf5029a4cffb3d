/**
 * The format of `blumfeld.json`. Most keys stand for a flag. The validators of `Broker.start` check
 * the values, and this file adds what a file from a clone must not do.
 */
import { readTextFile } from '../../basics/file-text.ts';
import { isArray, isObject, type Json, JsonNumber } from '../../basics/json-text.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import { MAX_BROKERS } from '../../library/cluster/cluster-settings.ts';
import { isProfilePath } from '../../library/like-option.ts';
import {
  BROKER_OPTION_VALIDATORS,
  type BrokerOptions,
  parseBrokerOptions,
  validateOptions,
} from '../../library/options.ts';
import { isBrokerManagedTopic } from '../../profile/format.ts';
import { PROFILE_TOPIC_CONFIGS } from '../../profile/settings.ts';
import {
  createKnownKeysShape,
  createNumberShape,
  type JsonPath,
  type JsonShape,
  STRING_SHAPE,
  throwWrongValue,
  withConversion,
  withDescription,
  WrongValue,
} from '../../profile/shape.ts';
import { LOG_LEVELS } from '../../server/logger.ts';
import type { ConfigFact } from '../../wire/generated/configs.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { findSettingProblem, findTopicConfigProblem, PROJECT_SETTINGS } from './configs.ts';
import { exists, PROJECT_FILE_NAME } from './location.ts';
import { resolveInputPath, resolveOutputPath } from './paths.ts';

/** A flag for which a member of the file stands. */
export interface ProjectFlag {
  readonly name: string;
  readonly value: string | undefined;
  readonly path: JsonPath;
}

export interface ProjectContent {
  /** The flags of the top level. */
  readonly flags: readonly ProjectFlag[];
  readonly run: readonly ProjectFlag[];
  readonly check: readonly ProjectFlag[];
  readonly settings: ReadonlyMap<string, string>;
  readonly clusterId: string | undefined;
}

/** Only such names stay on this machine. Any other would send the containers' clients elsewhere. */
const CONTAINER_ADDRESS_PATTERN = /^(?:[\w-]+|host\.(?:docker|containers)\.internal):\d+$/i;

/**
 * A clone can have a file with the name of an address. In a variable such as PATH, BASH_ENV or
 * LD_PRELOAD, the address would run it.
 */
const ADDRESS_VARIABLE_PATTERN = /^(?=.*(?:kafka|broker|bootstrap|servers))[a-z_][\w.-]*$/i;

export const isContainerAddress = (text: string): boolean => CONTAINER_ADDRESS_PATTERN.test(text);

const PORT = { type: ['integer', 'string'], minimum: 0, maximum: 65535, pattern: '^\\d+$' };
const PORT_OR_SWITCH = { ...PORT, type: ['boolean', ...PORT.type] };
const COUNT = { type: 'integer', minimum: -1 };
const TEXT = { type: 'string' };
const SWITCH = { type: 'boolean' };
const mapOf = (valueSchema: object) => ({ type: 'object', additionalProperties: valueSchema });
const objectOf = (properties: object) => ({
  ...mapOf({}),
  properties,
  additionalProperties: false,
});

const describeConfigs = (definitions: ReadonlyMap<string, ConfigFact>) =>
  objectOf(
    Object.fromEntries(
      Array.from(definitions, ([name, { type, valid = '' }]) => [
        name,
        { description: `${type} ${valid}`.trim(), type: ['string', 'number', 'boolean', 'array'] },
      ]),
    ),
  );

/** Converts JSON to what a program would pass. A long integer keeps its digits. */
function toPlainValue(json: Json): unknown {
  if (isArray(json)) return json.map(toPlainValue);
  if (isObject(json)) {
    return Object.fromEntries(Array.from(json, ([name, member]) => [name, toPlainValue(member)]));
  }
  if (!(json instanceof JsonNumber)) return json;

  const number = Number(json.text);
  return json.isInteger && !Number.isSafeInteger(number) ? BigInt(json.text) : number;
}

/** Gives the error of a check of `Broker.start` its place in the file. */
function checkAt<T>(path: JsonPath, check: () => T): T {
  try {
    return check();
  } catch (error) {
    const { option } = error as { option?: string };
    throw new WrongValue(option ? [...path, option] : path, getErrorMessage(error));
  }
}

function refuse(path: JsonPath, problem: string | null | undefined): void {
  if (problem) throw new WrongValue(path, problem);
}

/** Maps the members of an option that is an object. */
const mapMembers = <Value, T>(
  members: Readonly<Record<string, Value>>,
  path: JsonPath,
  convert: (name: string, value: Value, path: JsonPath) => T,
): T[] => Object.entries(members).map(([name, value]) => convert(name, value, [...path, name]));

const toFlagName = (key: string | number | undefined): string =>
  String(key).replaceAll(/[A-Z]/g, '-$&').toLowerCase();

/** The flag with the name of the key. `true` gives it no value, and `false` leaves it out. */
const toFlag = (value: string | number | boolean, path: JsonPath): ProjectFlag[] =>
  value === false
    ? []
    : [{ name: toFlagName(path.at(-1)), value: value === true ? undefined : `${value}`, path }];

export function formatTopicSpec(topic: TopicToCreate): string {
  const configs = Object.entries(topic.configs).map((entry) => entry.join('='));
  return [topic.name, topic.partitions, topic.replicationFactor, configs.join(';')].join(':');
}

const toTopicFlags = (topics: NonNullable<BrokerOptions['topics']>, topicsPath: JsonPath) =>
  mapMembers(topics, topicsPath, (name, options, path): ProjectFlag => {
    refuse(path, findTopicNameError(name));
    if (isBrokerManagedTopic(name)) refuse(path, 'brokers create this topic themselves; remove it');
    const { topics: parsed } = checkAt(path, () =>
      parseBrokerOptions({ topics: { [name]: options } }),
    );
    const topic = parsed[0] as TopicToCreate;

    const configs = mapMembers(topic.configs, [...path, 'configs'], (config, text, configPath) => {
      refuse(configPath, findTopicConfigProblem(config, text));
      const definition = PROFILE_TOPIC_CONFIGS.get(config) as ConfigFact;
      return [config, toConfigDisplayValue(definition, text) ?? text] as const;
    });
    const value = formatTopicSpec({ ...topic, configs: Object.fromEntries(configs) });
    return { name: 'topic', value, path };
  });

const toUserFlags = (users: Readonly<Record<string, string>>, usersPath: JsonPath) =>
  mapMembers(users, usersPath, (name, password, path): ProjectFlag => {
    // The flag would read a file for a password that begins with @.
    if (name.includes(':') || password.startsWith('@')) {
      refuse(path, 'write a name without a colon, and a password that does not begin with @');
    }
    // A line break would add a line to the output of `status --env`.
    if (/\p{Cc}/u.test(name + password)) refuse(path, 'remove the line break or control character');
    return { name: 'user', value: `${name}:${password}`, path };
  });

function toControlFlags(control: NonNullable<BrokerOptions['control']>, path: JsonPath) {
  if (control === false) return [{ name: 'no-control', value: undefined, path }];
  if (typeof control !== 'object') return control === true ? [] : toFlag(control, path);

  for (const key of ['schemaRegistry', 'schemaRegistryCa'].filter((name) => name in control)) {
    const problem = 'a file that comes with a clone cannot name another server';
    refuse([...path, key], `${problem}; pass --${toFlagName(key)}`);
  }
  checkAt(path, () => parseBrokerOptions({ control }));
  return toFlag(control.port ?? false, path);
}

/** A report replaces its file, which therefore must not be one of the project's own. */
function resolveReportPath(file: string, text: string, path: JsonPath): string {
  const target = resolveOutputPath(file, text, path);
  const oldText = exists(target) ? tryOrUndefined(() => readTextFile(new NodeFiles(), target)) : '';
  if (!text.endsWith('.json') || !(oldText === '' || oldText?.includes('"harms":'))) {
    refuse(path, `${text} is no place for a report; name a .json file that does not exist yet`);
  }
  return target;
}

type FlagsShape = JsonShape<readonly ProjectFlag[]>;

/** A shape for a value that a flag checks further. A list repeats the flag. */
const createFlagShape = (
  types: readonly ('boolean' | 'string' | 'number' | 'array')[],
  convertText: (text: string, path: JsonPath) => string = (text) => text,
): FlagsShape => ({
  schema: { type: types, ...(types.includes('array') && { items: TEXT }) },
  read(json, path) {
    const value = toPlainValue(json);
    const items = Array.isArray(value) && types.includes('array') ? value : [value];
    const isValid =
      items === value
        ? items.every((item) => typeof item === 'string')
        : types.some((type) => type === typeof value);
    const expected = types.map((type) => TEXT_BY_TYPE[type]).join(', or ');
    if (!isValid) throwWrongValue(json, path, expected);

    return (items as (string | number | boolean)[]).flatMap((item) =>
      toFlag(typeof item === 'string' ? convertText(item, path) : item, path),
    );
  },
});

const TEXT_BY_TYPE = {
  boolean: 'true or false',
  string: 'a string',
  number: 'a number',
  array: 'a list of strings',
};

const FOR_CONTAINERS_SHAPE = createFlagShape(['boolean', 'string'], (text, path) =>
  isContainerAddress(text)
    ? text
    : throwWrongValue(text, path, 'the name of a service and a port, such as "kafka:29092"'),
);

const toLikeText = (file: string, text: string, path: JsonPath): string =>
  isProfilePath(text) ? resolveInputPath(file, text, path) : text;

/** Each flag is listed, so that a new one cannot reach the file before somebody has judged it. */
function createSectionShape(file: string, command: 'run' | 'check'): FlagsShape {
  const list = createFlagShape(['string', 'array']);
  const number = createFlagShape(['number']);
  const shapeByKey: Record<string, FlagsShape> = {
    env: createFlagShape(['string', 'array'], (text, path) => {
      const isValid = text.split(',').every((name) => ADDRESS_VARIABLE_PATTERN.test(name));
      const expected =
        'names of variables with KAFKA, BROKER, BOOTSTRAP or SERVERS in them (pass others with --env)';
      return isValid ? text : throwWrongValue(text, path, expected);
    }),
    topic: list,
    port: number,
    schemaRegistry: number,
    control: number,
    brokers: number,
    controllers: number,
    testcontainers: createFlagShape(['boolean', 'string']),
    forContainers: FOR_CONTAINERS_SHAPE,
    tls: createFlagShape(['string']),
    kafkaDefaults: createFlagShape(['boolean']),
    worstCase: createFlagShape(['boolean', 'string']),
    worstCaseScale: number,
    like: createFlagShape(['string'], (text, path) => toLikeText(file, text, path)),
    report: createFlagShape(['boolean', 'string'], (text, path) =>
      resolveReportPath(file, text, path),
    ),
    ...(command === 'check' && {
      principal: createFlagShape(['string']),
      testOnly: list,
      testName: list,
    }),
  };

  const shapes = Object.entries(shapeByKey).map(
    ([key, shape]) => [key, withDescription(`As --${toFlagName(key)}.`, shape)] as const,
  );
  const topLevelKeys = new Map([
    ['override', 'settings'],
    ['schema', 'schemas'],
    ['user', 'users'],
  ]);
  const section = createKnownKeysShape(new Map(shapes), (key) =>
    topLevelKeys.has(key)
      ? `write it in ${topLevelKeys.get(key)} at the top of the file`
      : describeUnknownKey(key, Object.keys(shapeByKey)),
  );
  return withConversion(section, (flagsByKey) => [...flagsByKey.values()].flat());
}

function describeUnknownKey(key: string, keys: readonly string[]): string {
  const suggestion = findClosestName(key, keys);
  return `this key is unknown; ${suggestion ? `did you mean ${suggestion}?` : `there are ${keys.join(', ')}`}`;
}

/** A shape for an option of `Broker.start`, which its validator checks. */
const createOptionShape = <Name extends keyof BrokerOptions>(
  name: Name,
  description: string,
  schema: object,
  toFlags: (value: NonNullable<BrokerOptions[Name]>, path: JsonPath) => readonly ProjectFlag[],
): [string, FlagsShape] => [
  name,
  {
    schema: { description, ...schema },
    read(json, path) {
      const options: BrokerOptions = checkAt(path, () =>
        validateOptions(
          PROJECT_FILE_NAME,
          { [name]: toPlainValue(json) },
          BROKER_OPTION_VALIDATORS,
        ),
      );
      const value = options[name];
      return value === undefined ? [] : toFlags(value, path);
    },
  },
];

function createTopLevelShape(file: string) {
  const noFlags = (): ProjectFlag[] => [];
  const topicSchema = objectOf({
    partitions: COUNT,
    replicationFactor: COUNT,
    replicas: COUNT,
    configs: describeConfigs(PROFILE_TOPIC_CONFIGS),
  });

  const shapes = new Map<string, FlagsShape>([
    ['$schema', withConversion(STRING_SHAPE, noFlags)],
    createOptionShape('port', 'The port for clients. Default: 9092.', PORT, toFlag),
    createOptionShape(
      'topics',
      'The topics to create, each with its number of partitions or its options.',
      mapOf({ anyOf: [COUNT, topicSchema] }),
      toTopicFlags,
    ),
    createOptionShape(
      'schemas',
      'The files of the schemas to register, by subject.',
      mapOf(TEXT),
      (schemas, schemasPath) =>
        mapMembers(schemas, schemasPath, (subject, text, path) => {
          if (!/^[^=]+$/.test(subject)) refuse(path, 'write a subject without an equals sign');
          return {
            name: 'schema',
            value: `${subject}=${resolveInputPath(file, text, path)}`,
            path,
          };
        }),
    ),
    createOptionShape(
      'settings',
      "Apache Kafka's broker settings.",
      describeConfigs(PROJECT_SETTINGS),
      noFlags,
    ),
    [
      'brokers',
      withDescription(
        'The number of brokers. Default: 1.',
        withConversion(createNumberShape('integer', 1, MAX_BROKERS), toFlag),
      ),
    ],
    [
      'forContainers',
      withDescription(
        'Also serves the containers of this machine, for example at "kafka:29092".',
        FOR_CONTAINERS_SHAPE,
      ),
    ],
    createOptionShape(
      'dataDir',
      'The data directory, below the folder of this file.',
      TEXT,
      noFlags,
    ),
    createOptionShape(
      'schemaRegistry',
      'The port of the schema registry; true selects a free one.',
      PORT_OR_SWITCH,
      (port, path) => toFlag(port === true ? 0 : port, path),
    ),
    createOptionShape(
      'control',
      'The port of the console and the control interface, or false.',
      { anyOf: [PORT_OR_SWITCH, objectOf({ port: PORT })] },
      toControlFlags,
    ),
    createOptionShape(
      'like',
      'A release such as "kafka:3.9", or the file of a profile.',
      TEXT,
      (text, path) => toFlag(toLikeText(file, text, path), path),
    ),
    createOptionShape('tls', 'Encrypts connections.', { const: 'auto' }, toFlag),
    createOptionShape(
      'users',
      'Passwords by user name. Clients then have to log in.',
      mapOf(TEXT),
      toUserFlags,
    ),
    createOptionShape(
      'kafkaDefaults',
      "Uses Apache Kafka's defaults instead of those for development.",
      SWITCH,
      toFlag,
    ),
    createOptionShape(
      'worstCase',
      'Takes each step as late as Apache Kafka may.',
      { type: ['boolean', 'number', 'string'] },
      toFlag,
    ),
    createOptionShape('requests', 'Records requests from startup on.', SWITCH, toFlag),
    createOptionShape('logLevel', 'Default: warn.', { enum: LOG_LEVELS }, toFlag),
    createOptionShape('clusterId', 'The cluster id for a new data directory.', TEXT, (id, path) => {
      if (!/^[\w-]+$/.test(id)) refuse(path, 'write only letters, digits, - and _');
      return [];
    }),
    [
      'run',
      withDescription(
        'The flags of blumfeld run, which check takes, too.',
        createSectionShape(file, 'run'),
      ),
    ],
    ['check', withDescription('The flags of blumfeld check.', createSectionShape(file, 'check'))],
  ]);

  return createKnownKeysShape(shapes, (key) => {
    if (key === 'host') {
      return 'a file that comes with a clone cannot open the network; pass --host';
    }
    return Object.hasOwn(BROKER_OPTION_VALIDATORS, key)
      ? 'only a program can pass this option to Broker.start; remove it'
      : describeUnknownKey(key, [...shapes.keys()]);
  });
}

/** Throws WrongValue. `file` is the absolute path from which the paths in `json` start. */
export function parseProject(file: string, json: Json): ProjectContent {
  const {
    run = [],
    check = [],
    ...flagsByKey
  } = Object.fromEntries(createTopLevelShape(file).read(json, []));
  const options = toPlainValue(json) as BrokerOptions;
  if (options.schemas && options.schemaRegistry === false) {
    refuse(['schemaRegistry'], 'schemas need the schema registry; remove this key');
  }

  // A profile may name any release, so its settings get the check of the oldest.
  const like = options.like ?? undefined;
  const release = isProfilePath(like) ? 'kafka:0.11' : like;
  const settings = mapMembers(options.settings ?? {}, ['settings'], (name, value, path) => {
    checkAt(path, () => parseBrokerOptions({ settings: { [name]: value } }));
    refuse(path, findSettingProblem(name, String(value), release));
    return [name, String(value)] as const;
  });

  const flags = Object.values(flagsByKey).flat();
  return {
    flags,
    run,
    check,
    settings: new Map(settings),
    clusterId: options.clusterId ?? undefined,
  };
}

export function formatProjectJsonSchema(): string {
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: `${PROJECT_FILE_NAME}, which describes the Kafka of a project`,
    // These two keywords let Visual Studio Code accept comments and trailing commas in the file.
    allowComments: true,
    allowTrailingCommas: true,
    ...createTopLevelShape(PROJECT_FILE_NAME).schema,
  };
  return `${JSON.stringify(schema, null, 2)}\n`;
}
