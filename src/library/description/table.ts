/**
 * Declares each option of a Kafka. The flags and their help, the validation of the library's
 * options, the keys and the JSON Schema of `blumfeld.json`, the restart guard and the comparison of
 * `--detach` all follow from this table. The help lists the flags in its order.
 */
import { resolve } from 'node:path';
import { parseTopicSpec, type TopicToCreate } from '../../broker/settings/environment.ts';
import {
  createChoiceParser,
  createIntegerParser,
  findHostNameProblem,
  parseHost,
  parsePort,
} from '../../config/flag-parsers.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { listSynonymNames } from '../../config/sources.ts';
import {
  type DelaySelection,
  formatDelaySelection,
  MAX_WORST_CASE_SCALE,
  parseDelaySelection,
  type WorstCaseOption,
} from '../../lab/worst-case/selection.ts';
import { LOG_LEVELS, type LogLevel } from '../../server/logger.ts';
import { MAX_BROKERS, MAX_CONTROLLERS } from '../cluster/cluster-settings.ts';
import { isVirtualClockOption } from '../laboratory/clock-option.ts';
import type { ControlConfig } from '../laboratory/control-config.ts';
import { isProfilePath } from '../like-option.ts';
import type { BrokerOptions } from '../broker-options.ts';
import type { Declaration, NamedText } from './declaration.ts';
import { parseUser } from './users.ts';
import {
  createValidator,
  hasMethods,
  isCount,
  isPlainObject,
  isPort,
  isText,
  type OptionValidator,
} from './validators.ts';
import * as values from './values.ts';

const LIBRARY = ['Broker.start', 'Cluster.start'] as const;
const SERVERS = ['start', 'cluster'] as const;
const RUNS = ['run', 'check'] as const;
const TESTS = [...RUNS, 'prove'] as const;
const COMMANDS = [...SERVERS, ...TESTS];
const ALL = [...LIBRARY, ...COMMANDS];

const PORT = { type: ['integer', 'string'], minimum: 0, maximum: 65535, pattern: '^\\d+$' };
const PORT_OR_SWITCH = { ...PORT, type: ['boolean', ...PORT.type] };
const COUNT = { type: 'integer', minimum: -1 };
const TEXT = { type: 'string' };
const mapOf = (valueSchema: object) => ({ type: 'object', additionalProperties: valueSchema });
const objectOf = (properties: object) => ({
  type: 'object',
  properties,
  additionalProperties: false,
});
const TOPIC = objectOf({
  partitions: COUNT,
  replicationFactor: COUNT,
  replicas: COUNT,
  configs: { $ref: '#/definitions/topicConfigs' },
  seed: { ...TEXT, description: 'file with the first records, as lines of produce --json' },
});

const NULLABLE = { isNullable: true };
const OWN = { needsBlumfeld: true };
const SWITCH_VALIDATOR = createValidator('true or false', (value) => typeof value === 'boolean');
const FUNCTION_VALIDATOR = createValidator(
  'a function',
  (value) => typeof value === 'function',
  NULLABLE,
);
const createCountValidator = (max: number): OptionValidator =>
  createValidator(
    `a whole number from 1 to ${max}`,
    (value) => isCount(value) && Number(value) <= max,
  );

const getName = ([name]: NamedText): string => name;
const getText = (text: string): string => text;

function refuse(problem: string): never {
  throw new SettingsError(problem);
}

/** A setting replaces its synonyms, and the key of the project's file that says the same. */
const listReplacedBySetting = ([name]: NamedText): string[] => [
  ...listSynonymNames(name).map((synonym) => `settings ${synonym}`),
  ...(name === 'listeners' ? ['port'] : []),
];

type Given<Name extends keyof BrokerOptions> = NonNullable<BrokerOptions[Name]>;

const one = <T>(declaration: Declaration<T>): Declaration<T> => declaration;
const list = <T>(declaration: Declaration<T> & { nameOf(item: T): string }) => declaration;

export const OPTIONS = {
  detach: one<boolean>({
    takers: SERVERS,
    flag: {
      text: 'runs in [the background](background.md#detach), and returns when clients can connect; `-d` for short',
      short: 'd',
    },
    traits: ['unrecorded', 'uncompared'],
  }),
  port: one<number>({
    takers: ['Broker.start', ...COMMANDS],
    flag: {
      placeholder: 'N',
      text: 'port of the first listener; [0 moves every port](start.md#free-ports)',
      defaultText: '`listeners`, else 9092',
      parse: parsePort,
      byCommand: {
        cluster: {
          text: 'port of the first broker; the others and the controllers use the next ones. [0 moves every port](start.md#free-ports)',
        },
        run: {
          text: "the first broker's port, for tests with a fixed address. A cluster's other nodes use the next ones",
          defaultText: 'free ports',
        },
        prove: {
          text: "the broker's port in every run, for an application whose address is in a file",
          defaultText: 'a free port',
        },
      },
    },
    defaults: { cluster: 9092, run: 0, check: 0, prove: 0 },
    validator: values.PORT_VALIDATOR,
    convert: Number,
    file: { schema: PORT },
    section: 'number',
    traits: ['written', 'reachesBroker'],
  }),
  host: one<string>({
    takers: SERVERS,
    flag: {
      placeholder: 'HOST',
      text: 'address or name of this machine for all listeners; `0.0.0.0` selects all',
      defaultText:
        '`listeners`, else `localhost`, [unless the settings name another host](image.md#listeners)',
      parse: parseHost,
      byCommand: { cluster: { text: 'address or name of this machine for all brokers' } },
    },
    defaults: { cluster: 'localhost' },
    traits: ['written'],
  }),
  dataDir: one<string>({
    takers: [...LIBRARY, ...SERVERS],
    flag: {
      placeholder: 'DIR',
      text: 'data directory',
      defaultText: '`log.dirs` or `log.dir`, else `./data`',
      byCommand: {
        cluster: {
          text: 'data directory, with a folder for each node',
          defaultText: '`./cluster`',
        },
      },
    },
    validator: createValidator(
      'the path of a directory; leave it out for a temporary one',
      isText,
      OWN,
    ),
    file: { text: 'data directory, below the folder of this file', schema: TEXT },
    locate: (path, rules) => rules.locateDirectory(path),
    traits: ['unrecorded', 'uncompared', 'written'],
  }),
  temporary: one<boolean>({
    takers: SERVERS,
    flag: { text: 'keeps the data in a new temporary directory, and deletes it at the end' },
    replaces: () => ['dataDir'],
    detachConflict:
      'blumfeld stop finds a broker by its data directory; leave it out, and end with blumfeld stop --delete',
  }),
  brokers: one<number>({
    takers: ['Cluster.start', ...SERVERS, ...RUNS],
    flag: {
      placeholder: 'N',
      text: 'with more than 1, runs [a cluster](#blumfeld-cluster) instead',
      defaultText: '1',
      parse: createIntegerParser(1, MAX_BROKERS),
      byCommand: {
        cluster: { text: `number of brokers, up to ${MAX_BROKERS}` },
        run: {
          text: 'starts [a cluster](cluster.md) with this number of brokers',
          defaultText: 'a single broker, or 3 with `--controllers`',
        },
      },
    },
    defaults: { 'Cluster.start': 3, cluster: 3 },
    validator: createCountValidator(MAX_BROKERS),
    file: {
      text: 'number of brokers',
      schema: { type: 'integer', minimum: 1, maximum: MAX_BROKERS },
      alsoFor: RUNS,
    },
    section: 'number',
    traits: ['notForFixtures', 'notForContainers'],
  }),
  controllers: one<number>({
    takers: ['Cluster.start', 'cluster', ...RUNS],
    flag: {
      placeholder: 'N',
      text: `number of controllers, up to ${MAX_CONTROLLERS}. With 3, any one node may fail`,
      parse: createIntegerParser(1, MAX_CONTROLLERS),
      byCommand: {
        run: { text: 'starts a cluster with this number of controllers', defaultText: '1' },
      },
    },
    defaults: { 'Cluster.start': 1, cluster: 1 },
    validator: createCountValidator(MAX_CONTROLLERS),
    section: 'number',
    traits: ['notForFixtures', 'notForContainers'],
  }),
  topics: list<TopicToCreate>({
    takers: ALL,
    flag: {
      name: 'topic',
      placeholder: 'NAME[:PARTITIONS]',
      text: 'creates this topic at startup, if it does not exist',
      parse: parseTopicSpec,
      format: values.formatTopicSpec,
    },
    validator: createValidator('an object such as { orders: 3 }', isPlainObject, NULLABLE),
    convert: values.convertTopic,
    file: {
      text: 'topics to create, each with its number of partitions or its options',
      schema: mapOf({ anyOf: [COUNT, TOPIC] }),
      alsoFor: TESTS,
    },
    section: 'string',
    admit: (topic, rules) => rules.admitTopic(topic),
    locate: (topic, rules) =>
      topic.seed === undefined ? topic : { ...topic, seed: rules.locateInput(topic.seed) },
    nameOf: ({ name }) => name,
    toCompared: ({ partitions, replicationFactor, configs }) => [
      partitions,
      replicationFactor,
      Object.entries(configs)
        .map((entry) => entry.join('='))
        .toSorted(),
    ],
    traits: ['unrecorded', 'notForFixtures'],
  }),
  settings: list<NamedText>({
    takers: ALL,
    flag: {
      name: 'override',
      placeholder: 'KEY=VALUE',
      text: "sets one of Apache Kafka's settings",
      parse: values.parseSetting,
      redact: values.redactSetting,
    },
    validator: createValidator(
      "an object such as { 'log.retention.ms': 1000 }",
      isPlainObject,
      NULLABLE,
    ),
    convert: values.convertSetting,
    file: {
      text: "Apache Kafka's broker settings",
      schema: { $ref: '#/definitions/settings' },
      alsoFor: TESTS,
    },
    admit: (setting, rules) => rules.admitSetting(setting),
    nameOf: getName,
    replaces: listReplacedBySetting,
    traits: ['uncompared', 'written', 'notForFixtures'],
  }),
  properties: list<NamedText>({
    takers: SERVERS,
    flag: {
      name: 'property',
      placeholder: 'KEY=VALUE',
      text: 'like a line of a properties file: an unknown setting causes only a warning',
      parse: values.parseSetting,
      redact: values.redactSetting,
    },
    nameOf: getName,
    replaces: listReplacedBySetting,
    traits: ['uncompared', 'written'],
  }),
  like: one<string>({
    takers: ALL,
    flag: {
      placeholder: 'FILE',
      text: 'behaves like the cluster of [this profile](profile.md), or like [a release](older-releases.md) from `kafka:0.11` to `kafka:4.4`',
      defaultText: '`BLUMFELD_LIKE`, else Apache Kafka 4.4',
      parse: (text) => text || undefined,
    },
    variable: 'BLUMFELD_LIKE',
    validator: createValidator("a release such as 'kafka:2.8', or the path of a profile", isText, {
      ...NULLABLE,
      ...OWN,
    }),
    file: { schema: TEXT, alsoFor: TESTS },
    section: 'string',
    locate: (like, rules) => (isProfilePath(like) ? rules.locateInput(like, '--like FILE') : like),
    toCompared: (like) => (isProfilePath(like) ? resolve(like) : like),
    traits: ['writtenForApacheKafka'],
  }),
  kafkaDefaults: one<boolean>({
    takers: ALL,
    flag: {
      text: "uses Apache Kafka's defaults instead of [those for development](settings.md); groups and transactions then need three brokers",
    },
    validator: { ...SWITCH_VALIDATOR, ...NULLABLE, ...OWN },
    file: { schema: { type: 'boolean' }, alsoFor: TESTS },
    section: 'boolean',
    traits: ['writtenForApacheKafka', 'notForFixtures'],
  }),
  tls: one<'auto'>({
    takers: ALL,
    flag: {
      placeholder: 'auto',
      text: '[enables TLS](security.md) with a CA and certificates that the first start creates',
      parse: (text) =>
        text === 'auto'
          ? text
          : refuse(
              `--tls takes only auto, which creates certificates, not ${text}; set your own with ssl.keystore.location in the properties file`,
            ),
    },
    validator: createValidator(
      "'auto'; certificates of your own belong in settings, such as ssl.keystore.location",
      (value) => value === 'auto',
      OWN,
    ),
    file: { schema: { const: 'auto' }, alsoFor: TESTS },
    section: 'string',
    traits: ['protection', 'written', 'notForFixtures', 'notForContainers'],
  }),
  users: list<NamedText>({
    takers: ALL,
    flag: {
      name: 'user',
      placeholder: 'NAME[:PASSWORD]',
      text: 'user for SASL. Without PASSWORD, reads `BLUMFELD_PASSWORD_NAME`; `:@FILE` reads a file',
      parse: parseUser,
      findMistake: (text) =>
        /:.*,[\w.-]+:/.test(text)
          ? 'creates one user, whose password is all that follows the first colon; repeat the flag for each user'
          : undefined,
      redact: getName,
    },
    validator: createValidator(
      "an object of names and passwords, such as { alice: 'secret' }",
      (value) => isPlainObject(value) && Object.entries(value).flat().every(isText),
      { isSecret: true, ...OWN },
    ),
    convert: (password: string, name) => [name, password],
    file: {
      text: 'passwords by user name; clients then have to log in',
      schema: mapOf(TEXT),
      alsoFor: TESTS,
    },
    // A line break would add a line to the output of `status --env`.
    admit: (user) =>
      /\p{Cc}/u.test(user.join()) ? refuse('remove the line break or control character') : user,
    nameOf: getName,
    // The file must not add a login to a broker that the command line protects.
    replaces: () => ['users'],
    toCompared: ([, password]) => password,
    traits: ['protection', 'written', 'notForFixtures', 'notForContainers'],
  }),
  forContainers: one<boolean | string>({
    takers: [...SERVERS, ...RUNS],
    flag: {
      placeholder: 'HOST:PORT',
      isValueOptional: true,
      text: 'also serves [containers on this machine](../containers.md): at this address, or else at `host.docker.internal` and a port of their own',
      parse: values.parseContainerAddress,
    },
    validator: createValidator(
      'true, false or an address such as "kafka:29092"',
      (value) => typeof value === 'boolean' || isText(value),
    ),
    convert: (value: boolean | string) =>
      typeof value === 'string' ? values.parseContainerAddress(value, 'forContainers') : value,
    file: { schema: { type: ['boolean', 'string'] } },
    section: 'string',
    admit: (value) =>
      typeof value === 'boolean' || values.isContainerAddress(value)
        ? value
        : refuse(`write the name of a service and a port, such as "kafka:29092", not "${value}"`),
    traits: ['notForContainers', 'reachesBroker'],
  }),
  // `prove` compares each run with an undisturbed one, so only its own faults may disturb.
  worstCase: one<DelaySelection>({
    takers: [...LIBRARY, ...SERVERS, ...RUNS],
    flag: {
      placeholder: 'DELAYS',
      isValueOptional: true,
      text: 'takes each step as late as Apache Kafka may, so that races show; [selects delays](worst-case.md#delays-by-name) such as `-coordinators,+commit`',
      defaultText: '`BLUMFELD_WORST_CASE`',
      parse: (text, name) => parseDelaySelection(text || true, name),
      format: formatDelaySelection,
    },
    variable: 'BLUMFELD_WORST_CASE',
    variableTakers: [...LIBRARY, ...SERVERS, ...RUNS],
    // In production, the coordinators have long been running.
    defaults: { check: parseDelaySelection('-coordinators') },
    validator: createValidator(
      `true, false, or a factor for the delays from 0 to ${MAX_WORST_CASE_SCALE}, or names of delays such as '-coordinators'`,
      (value) =>
        typeof value === 'number'
          ? value >= 0 && value <= MAX_WORST_CASE_SCALE
          : ['boolean', 'string'].includes(typeof value),
      NULLABLE,
    ),
    convert: (value: WorstCaseOption) => parseDelaySelection(value),
    file: { schema: { type: ['boolean', 'number', 'string'] }, alsoFor: ['run'] },
    section: 'string',
    replaces: () => ['worstCaseScale'],
  }),
  worstCaseScale: one<DelaySelection>({
    takers: [...SERVERS, ...RUNS],
    flag: {
      placeholder: 'FACTOR',
      text: `like \`--worst-case\`, and multiplies its delays by up to ${MAX_WORST_CASE_SCALE}; 0 turns it off`,
      parse: parseDelaySelection,
      findMistake: (text) =>
        text === '' ? 'has an empty value, which turns the delays off; write a factor' : undefined,
    },
    section: 'number',
    replaces: () => ['worstCase'],
    traits: ['uncompared'],
  }),
  requests: one<boolean>({
    takers: [...LIBRARY, ...SERVERS],
    flag: {
      text: '[records requests](testing.md#requests) from startup on, instead of from the first call that returns them',
    },
    validator: SWITCH_VALIDATOR,
    file: { schema: { type: 'boolean' } },
  }),
  logLevel: one<LogLevel>({
    takers: [...LIBRARY, ...SERVERS],
    flag: {
      placeholder: 'LEVEL',
      text: '`error`, `warn`, `info` or `debug`',
      parse: createChoiceParser(LOG_LEVELS),
    },
    defaults: { start: 'warn', cluster: 'warn' },
    validator: createValidator(
      LOG_LEVELS.join(', '),
      (value) => LOG_LEVELS.includes(value as LogLevel),
      NULLABLE,
    ),
    file: { schema: { enum: LOG_LEVELS } },
    traits: ['unrecorded'],
  }),
  control: one<ControlConfig | false>({
    takers: [...LIBRARY, ...SERVERS, ...RUNS],
    flag: {
      placeholder: 'PORT',
      text: 'port of [the control interface](control.md); 0 selects a free port',
      defaultText: '9080, or the next free port',
      parse: (text, name) => ({ port: parsePort(text, name) }),
      format: (control) => `${(control && control.port) ?? 9080}`,
      byCommand: {
        run: {
          text: 'opens [the control interface](control.md); 0 selects a free port. `BLUMFELD_CONTROL` and `BLUMFELD_CONTROL_TOKEN` contain its URL and token',
        },
      },
    },
    validator: createValidator(
      "true, false, a port, or an object such as { schemaRegistry: 'http://localhost:8081' }",
      (value) => typeof value === 'boolean' || isPort(value) || isPlainObject(value),
    ),
    convert: values.convertControl,
    file: {
      text: 'port of the console and the control interface, or false',
      schema: { anyOf: [PORT_OR_SWITCH, objectOf({ port: PORT })] },
    },
    section: 'number',
    admit: (control) =>
      Object.keys(control).every((name) => name === 'port')
        ? control
        : refuse(
            'a file that comes with a clone cannot name another server; pass --schema-registry or --schema-registry-ca',
          ),
    toCompared: (control) => control && control.port,
    traits: ['notForContainers'],
  }),
  noControl: one<boolean>({
    takers: SERVERS,
    flag: { text: 'disables the control interface' },
    replaces: () => ['control'],
  }),
  controlHosts: list<string>({
    takers: SERVERS,
    flag: {
      name: 'control-host',
      placeholder: 'NAME',
      text: 'another host name for the control interface and the schema registry',
      defaultText: '`localhost` and the hosts in `advertised.listeners`',
      findNoEffect: findHostNameProblem,
    },
    nameOf: getText,
    toCompared: () => true,
  }),
  // For programs that cannot read the token from the ready line.
  controlToken: one<string>({
    takers: [...SERVERS, ...RUNS],
    variable: 'BLUMFELD_CONTROL_TOKEN',
    toCompared: (token) => [token],
  }),
  schemaRegistry: one<number | string | false>({
    takers: ALL,
    flag: {
      placeholder: 'PORT',
      text: "port of the broker's own registry (0: a free one), or the URL of one for the console",
      defaultText: '`BLUMFELD_SCHEMA_REGISTRY`, else 8081 with `--schema` or in a container',
      parse: values.parseRegistry,
      byCommand: {
        run: {
          text: "the schema registry's port, for tests with a fixed address",
          defaultText: 'a free port',
          parse: parsePort,
        },
        prove: {
          text: "the schema registry's port in every run",
          defaultText: 'a free port',
          parse: parsePort,
        },
      },
    },
    variable: 'BLUMFELD_SCHEMA_REGISTRY',
    variableTakers: SERVERS,
    defaults: { run: 0, check: 0, prove: 0 },
    validator: createValidator(
      "true, false or a port; the URL of another registry belongs in control, as in { schemaRegistry: 'http://localhost:8081' }",
      (value) => typeof value === 'boolean' || isPort(value),
      { isSecret: true },
    ),
    convert: (value: Given<'schemaRegistry'>) =>
      typeof value === 'boolean' ? value && 0 : Number(value),
    file: { text: 'port of the schema registry; true selects a free one', schema: PORT_OR_SWITCH },
    section: 'number',
    // A URL may contain a password.
    toCompared: (value) => (typeof value === 'string' ? [value] : value),
  }),
  schemaRegistryCa: one<string>({
    takers: SERVERS,
    flag: {
      placeholder: 'FILE',
      text: 'PEM file with the CA of a registry that uses https',
      defaultText: '`BLUMFELD_SCHEMA_REGISTRY_CA`, else the CAs that Node.js trusts',
    },
    variable: 'BLUMFELD_SCHEMA_REGISTRY_CA',
    toCompared: resolve,
  }),
  schemas: list<NamedText>({
    takers: ALL,
    flag: {
      name: 'schema',
      placeholder: 'SUBJECT=FILE',
      text: 'registers [this .avsc, .proto or .json file](schema-registry.md#schemas-from-files)',
      parse: values.parseSchema,
      format: (schema) => schema.join('='),
      findNoEffect(text, laterTexts) {
        const [subject] = text.split('=');
        return laterTexts.some((later) => later !== text && later.startsWith(`${subject}=`))
          ? `before another file for ${subject}; give one, and add versions with blumfeld schema register`
          : undefined;
      },
    },
    validator: createValidator(
      "an object of subjects and files, such as { 'orders-value': './order.avsc' }",
      (value) =>
        isPlainObject(value) &&
        Object.values(value).every((file) => file === undefined || isText(file)),
      NULLABLE,
    ),
    convert: (file: string, subject) => [subject, file],
    file: {
      text: 'files of the schemas to register, by subject',
      schema: mapOf(TEXT),
      alsoFor: TESTS,
    },
    locate: ([subject, file], rules) => [
      subject,
      rules.locateInput(file, `--schema ${subject}=FILE`),
    ],
    nameOf: getName,
    toCompared: ([, file]) => resolve(file),
    traits: ['unrecorded', 'notForFixtures'],
  }),
  clusterId: one<string>({
    takers: [...LIBRARY, ...SERVERS],
    validator: createValidator('a non-empty string', isText, NULLABLE),
    file: { text: 'cluster id for a new data directory', schema: TEXT },
    admit: (id) => (/^[\w-]+$/.test(id) ? id : refuse('write only letters, digits, - and _')),
  }),

  stopAtEof: one<boolean>({
    takers: SERVERS,
    flag: { text: 'also stops when standard input ends, and so with the program that started it' },
    detachConflict: 'a detached process has no standard input; leave one of them out',
    traits: ['unrecorded'],
  }),
  readyFile: one<string>({
    takers: ['start'],
    flag: {
      placeholder: 'FILE',
      text: 'file that exists while the broker serves clients, with its addresses',
    },
    toCompared: resolve,
    traits: ['unrecorded'],
  }),
  inContainer: one<boolean>({
    takers: ['start'],
    flag: {
      text: 'behaves like [the image](image.md): variables override the file, and outside clients get `localhost`',
    },
    replaces: () => ['forContainers'],
  }),
  published: one<string>({
    takers: ['start'],
    flag: {
      placeholder: 'HOST[:PORT]',
      text: 'address to advertise to clients that connect through a published port of the container',
      defaultText: '`localhost`, and the port to which the client connected',
      findMistake: (text) =>
        /^\d{1,5}$/.test(text)
          ? `takes ${text} for a host; for a port, write localhost:${text}`
          : undefined,
    },
  }),
  writeSettings: one<string>({
    takers: ['start'],
    flag: {
      placeholder: 'FILE',
      text: 'writes the settings to this properties file instead of starting a broker',
      writesFile: 'after-reading',
    },
    replaces: () => ['forContainers'],
    detachConflict: 'that flag starts no broker; leave one of them out',
    traits: ['written'],
  }),
  forApacheKafka: one<boolean>({
    takers: ['start'],
    flag: {
      text: 'with `--write-settings`: adds what [Apache Kafka needs](cluster.md#migrate-to-apache-kafka), and names what it ignores',
    },
    traits: ['written'],
  }),

  env: list<string>({
    takers: TESTS,
    flag: {
      placeholder: 'NAME',
      text: "another variable for the broker's address, or several that are separated by commas",
    },
    section: 'string',
    admit: (names, rules) => rules.admitVariableNames(names),
    nameOf: getText,
    traits: ['reachesBroker'],
  }),
  report: one<string>({
    takers: RUNS,
    flag: {
      placeholder: 'FILE',
      isValueOptional: true,
      text: 'prints [the whole report](run.md#the-report-of-run), with the needed ACLs and the risks, and writes it to FILE as JSON',
      defaultText: 'one screen, if the command fails',
      writesFile: 'before-reading',
    },
    section: 'string',
    locate: (path, rules) => path && rules.locateReport(path),
  }),
  testcontainers: one<string>({
    takers: RUNS,
    flag: {
      placeholder: 'IMAGE',
      isValueOptional: true,
      text: 'serves each Kafka container of [Testcontainers](testcontainers.md) with a broker; IMAGE names further images, separated by commas',
    },
    section: 'string',
  }),
  testOnly: list<string>({
    takers: ['check'],
    flag: {
      placeholder: 'PATTERN',
      text: 'topics and groups that [only the tests use](check.md#what-belongs-to-the-tests), separated by commas; `*` stands for any text, `orders:WRITE` for one right, and `group:reader-*` only for groups',
    },
    section: 'string',
    nameOf: getText,
  }),
  testName: list<string>({
    takers: ['check'],
    flag: {
      placeholder: 'TEST=PRODUCTION',
      text: "which topic, group or transactional id of production [a name in the tests](check.md#the-tests-own-names) stands for, as in `test-sink=reports`, `'weather-*=weather'` or `'test-*=*'`",
    },
    section: 'string',
    nameOf: getText,
  }),
  principal: one<string>({
    takers: ['check'],
    flag: {
      placeholder: 'NAME',
      text: "the application's principal in the ACLs of the profile, such as `User:billing`",
      defaultText: 'the login of each client',
      parse: values.parsePrincipal,
    },
    section: 'string',
  }),

  clock: one<Given<'clock'>>({
    takers: LIBRARY,
    validator: createValidator(
      "'virtual', { virtual: new Date('2030-01-01') } or an object with the functions of a clock",
      (value) => isVirtualClockOption(value) || values.isClock(value),
      { ...NULLABLE, ...OWN },
    ),
  }),
  world: one<Given<'world'>>({
    takers: ['Broker.start'],
    validator: createValidator(
      'an object such as { clock, files, network, random, threads }',
      isPlainObject,
      OWN,
    ),
    convert: values.convertWorld,
  }),
  log: one<Given<'log'>>({
    takers: LIBRARY,
    validator: createValidator(
      `an object with the functions ${LOG_LEVELS.join(', ')}`,
      (value) => hasMethods(value, LOG_LEVELS),
      NULLABLE,
    ),
  }),
  onFatal: one<Given<'onFatal'>>({ takers: ['Broker.start'], validator: FUNCTION_VALIDATOR }),
  onTransactionStep: one<Given<'onTransactionStep'>>({
    takers: ['Broker.start'],
    validator: { ...FUNCTION_VALIDATOR, ...OWN },
  }),
} satisfies Record<keyof BrokerOptions, unknown> & Record<string, unknown>;
