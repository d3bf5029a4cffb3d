/** Parses the arguments of `blumfeld prove`. */
import { parseDurationMs } from '../../basics/duration.ts';
import type { Environment } from '../../basics/environment.ts';
import { type AcceptedFailures, parseAcceptedFailures } from '../../prove/judging/accepted.ts';
import { PROOF_EVENTS, type ProofEvent } from '../../prove/events/events.ts';
import { sharesFaultsWithWeather } from '../../prove/events/weather-faults.ts';
import {
  type InputRecord,
  type InputSchemas,
  COMPARISON_MODES,
  type ComparisonMode,
} from '../../prove/setup.ts';
import { withTimestamps } from '../../prove/running/timestamps.ts';
import type { FieldPathsByTopic } from '../../prove/comparing/varying.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import { readTextFile } from '../../basics/file-text.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import {
  parsePort,
  repeatableFlag,
  valueFlag,
  booleanFlag,
  createIntegerParser,
} from '../framework/flags.ts';
import { warn } from '../framework/warn.ts';
import { createLineWarningReporter, parseJsonRecord } from '../../library/records/record-json.ts';
import { decodeUtf8Line, TextLineSplitter } from '../../library/records/record-lines.ts';
import { createSourceRegistry } from '../client/registry.ts';
import {
  parseDecodedKeyAndValue,
  findPartsDecodedByFormatFlag,
  SchemaMapping,
  JSON_ONLY_PLACEHOLDER_BYTES,
} from './schemas.ts';
import { hasOwnRegistry } from '../run/environment.ts';
import { type RunOptions, toRunOptions } from '../run/options.ts';
import { createOptionFlags, describeArguments } from '../start/described-command.ts';
import type { Description } from '../../library/description/description.ts';
import { DEPENDENCY_EVENTS } from '../../prove/events/dependency-events.ts';
import {
  type DependencyOption,
  parseDependencies,
  toPrintableDependencyFlag,
} from './dependencies.ts';
import { createPasswordHider, type PasswordHider } from './passwords.ts';

export const PROVE_FLAGS = {
  input: repeatableFlag(
    'TOPIC=FILE',
    'records for a service, as `blumfeld consume --json` prints them',
    {
      defaultDescription: 'COMMAND runs tests, or is a producer',
    },
  ),
  caller: valueFlag(
    'COMMAND',
    '[calls the service](prove-applications.md#a-service-that-is-called) at `localhost:$BLUMFELD_INSTANCE_PORT`, and prints the id of each accepted call',
  ),
  dependency: repeatableFlag(
    'VARIABLE[=ADDRESS]',
    'lets [a database or another service](prove-applications.md#a-database-that-fails) fail, too, whose URL or HOST:PORT the application reads from this variable',
  ),
  'from-schema-registry': valueFlag(
    'URL',
    'schema registry from which [the schemas of the input](prove-applications.md#schemas) are copied',
    {
      defaultDescription: 'those of `--schema`',
      onlyWith: ['input'],
    },
  ),
  'from-schema-registry-ca': valueFlag('FILE', 'PEM file with its CA', {
    onlyWith: ['from-schema-registry'],
  }),
  between: valueFlag(
    'COMMAND',
    "runs before each run, for example to empty the application's database",
  ),
  check: valueFlag(
    'COMMAND',
    'prints what the application has stored elsewhere, one row on each line; the rows are compared like records',
  ),
  promise: valueFlag(
    'exactly-once|at-least-once',
    'whether a record that is there twice is a bug',
    {
      defaultDescription: 'exactly-once if the application uses transactions',
    },
  ),
  only: repeatableFlag('EVENT', 'runs only this event, or several that are separated by commas', {
    defaultDescription: 'all events',
  }),
  without: repeatableFlag('EVENT', 'leaves out this event, or several'),
  list: booleanFlag('lists the events'),
  strikes: valueFlag('N', 'how often each event strikes, if it can be repeated', {
    parse: createIntegerParser(1, 1000),
    defaultDescription: '2 to 8 times',
    notWith: ['at'],
  }),
  outage: valueFlag(
    'DURATION',
    'the length of [an outage](prove-events.md#outages), such as `150s`; with 0, all strikes are short',
    {
      parse: parseOutageMs,
      default: '15s',
    },
  ),
  seed: valueFlag('N', 'selects the moments of the strikes', {
    parse: createIntegerParser(0),
    default: '1',
  }),
  at: valueFlag(
    'SHARE',
    'strikes only once in each run, at this share of the work: 0.1 is early, 0.9 late',
    {
      defaultDescription: 'many strikes',
    },
  ),
  compare: repeatableFlag(
    'TOPIC=all|last|none',
    'compares all records of this topic, the last value of each key, or nothing',
    {
      defaultDescription: '[chosen for each topic](prove-applications.md#what-is-compared)',
    },
  ),
  ignore: repeatableFlag('TOPIC.FIELD', 'does not compare this field', {
    defaultDescription: 'fields that differ between two runs',
  }),
  'ignore-order': repeatableFlag(
    'TOPIC',
    'does not compare the order of the records in this topic',
  ),
  json: booleanFlag(
    'prints one JSON value for each event, with the [notes](prove.md#notes), instead of the report',
  ),
  junit: valueFlag('FILE', 'writes a JUnit report with one test for each event, and the notes', {
    writesFile: 'after-reading',
  }),
  accept: valueFlag(
    'FILE',
    'known bugs, from `--json`: only other events and other kinds of bugs lead to exit code 1',
  ),
  keep: valueFlag(
    'DIR',
    "keeps the application's output and files in DIR, in a directory for each run",
  ),
  ...createOptionFlags('prove'),
};

/**
 * The flags that select the events (fault scenarios) or the form of the report. The command that
 * repeats one event leaves them out.
 */
const SELECTION_AND_REPORT_FLAGS: readonly (keyof typeof PROVE_FLAGS)[] = [
  'only',
  'without',
  'json',
  'junit',
  'accept',
];

export const ALL_EVENTS = [...PROOF_EVENTS, ...DEPENDENCY_EVENTS];

const DELIVERY_GUARANTEES = ['exactly-once', 'at-least-once'];

/** Leaves the number of partitions or replicas to the broker. */
const BROKER_DEFAULT = -1;

export interface ProveOptions extends RunOptions {
  readonly input: readonly InputRecord[];
  readonly schemas: InputSchemas;
  readonly events: readonly ProofEvent[];
  /** Whether the user has selected the events (fault scenarios) with `--only`. */
  readonly hasExplicitEvents: boolean;
  /**
   * The event names from `--without`. The event `rough-weather`, which combines the faults of
   * others, leaves theirs out, too. `--only` does not restrict it, so that a run of that one event
   * can repeat its failure.
   */
  readonly excludedEventNames: readonly string[];
  readonly beforeEachRunCommand: string | undefined;
  readonly checkCommand: string | undefined;
  readonly callerCommand: string | undefined;
  /**
   * The port from BLUMFELD_INSTANCE_PORT, if `--caller` is given. It is for an application that
   * always listens on the same port, and cannot be given a free one.
   */
  readonly fixedServicePort: number | undefined;
  readonly dependencies: readonly DependencyOption[];
  readonly hidePasswords: PasswordHider;
  /**
   * From `--promise`: whether a duplicate record is a bug. If undefined, it is one if the
   * application writes in transactions.
   */
  readonly isExactlyOnce: boolean | undefined;
  readonly strikeAtFraction: number | undefined;
  readonly strikeCount: number | undefined;
  readonly outageMs: number;
  readonly seed: number;
  readonly compareModeByTopic: ReadonlyMap<string, ComparisonMode>;
  readonly ignoredFields: FieldPathsByTopic;
  readonly unorderedTopics: ReadonlySet<string>;
  readonly json: boolean;
  /** The file for a JUnit report. */
  readonly junitFile: string | undefined;
  readonly acceptedFailures: AcceptedFailures;
  /** Returns the command line that runs `prove` again with only this event (fault scenario). */
  formatRerunCommand(event: string): string;
  readonly keptRunsDirectory: string | undefined;
}

/**
 * Parses and validates the flags, and reads the files that they name. Throws an Error whose message
 * is one sentence.
 */
export function parseProveOptions(
  args: ParsedArguments<typeof PROVE_FLAGS>,
  environment: Environment,
  files: Files,
  description: Description = describeArguments('prove', args, environment, files),
): ProveOptions {
  const { values, positionals: command, givenFlags } = args;
  const { promise: deliveryGuarantee } = values;
  if (deliveryGuarantee !== undefined && !DELIVERY_GUARANTEES.includes(deliveryGuarantee)) {
    throw new Error(`--promise ${deliveryGuarantee} is neither exactly-once nor at-least-once`);
  }

  const strikeAtFraction = values.at === undefined ? undefined : Number(values.at);
  if (strikeAtFraction !== undefined && !(strikeAtFraction > 0 && strikeAtFraction <= 1)) {
    throw new Error(`--at ${values.at} is not a number above 0 and up to 1, such as 0.9`);
  }

  if (values.caller !== undefined && values.input.length > 0) {
    throw new Error(
      '--caller and --input each give the service its work; make a proof with each of them',
    );
  }
  const fixedPortText =
    values.caller === undefined ? undefined : environment['BLUMFELD_INSTANCE_PORT'];

  const dependencies = parseDependencies(values.dependency, environment);
  const hidePasswords = createPasswordHider(
    dependencies.flatMap(({ directVariables }) => Object.values(directVariables).map(String)),
  );

  const { events, excludedEventNames } = selectEvents(
    values.only,
    values.without,
    dependencies.length > 0,
  );
  const inputRecords = values.input.flatMap((text) => readInputFile(text, files));
  const input = withTimestamps(inputRecords, new NodeClock().now());

  const options = toRunOptions('prove', description, command, environment);
  return {
    ...options,
    broker: {
      ...options.broker,
      topics: [
        ...options.broker.topics,
        ...findUndeclaredInputTopics(input, options.broker.topics),
      ],
    },
    input,
    schemas: new SchemaMapping(
      createSourceRegistry(values),
      hasOwnRegistry(environment) ||
        dependencies.some(({ name }) => name === 'SCHEMA_REGISTRY_URL'),
    ),
    events: input.length > 0 ? events : dropEventsNeedingInput(events, values.only.length > 0),
    hasExplicitEvents: values.only.length > 0,
    excludedEventNames,
    beforeEachRunCommand: values.between,
    checkCommand: values.check,
    callerCommand: values.caller,
    fixedServicePort: fixedPortText
      ? parsePort(fixedPortText, 'BLUMFELD_INSTANCE_PORT')
      : undefined,
    dependencies,
    hidePasswords,
    isExactlyOnce:
      deliveryGuarantee === undefined ? undefined : deliveryGuarantee === 'exactly-once',
    strikeAtFraction,
    strikeCount: values.strikes,
    outageMs: values.outage,
    seed: values.seed,
    compareModeByTopic: new Map(values.compare.map(parseCompareFlag)),
    ignoredFields: parseIgnoredFields(values.ignore),
    unorderedTopics: new Set(values['ignore-order'].flatMap((text) => text.split(','))),
    json: values.json,
    junitFile: values.junit,
    acceptedFailures:
      values.accept === undefined ? new Map() : readAcceptFile(values.accept, files),
    formatRerunCommand(event) {
      const omittedNames =
        event === 'rough-weather' ? excludedEventNames.filter(sharesFaultsWithWeather) : [];
      const withoutFlags = omittedNames.flatMap((name) => ['--without', name]);
      const flags = ['--only', event, ...withoutFlags, ...toRerunArgs(givenFlags)];
      return formatShellCommand(
        'blumfeld',
        'prove',
        ...[...flags, '--', ...command].map(hidePasswords),
      );
    },
    keptRunsDirectory: values.keep,
  };
}

function parseOutageMs(text: string, flag: string): number {
  const message = `${flag} ${text} is not valid; use a duration with a unit, such as 30s or 2m30s, or 0`;
  // Refuse a number without a unit. It would count as milliseconds, which a user who writes 30
  // hardly means.
  if (Number(text) > 0) throw new Error(message);

  try {
    return parseDurationMs(text);
  } catch (cause) {
    throw new Error(message, { cause });
  }
}

function selectEvents(
  onlyValues: readonly string[],
  withoutValues: readonly string[],
  hasDependency: boolean,
): Pick<ProveOptions, 'events' | 'excludedEventNames'> {
  const names = ALL_EVENTS.map(({ name }) => name);
  const parseEventNames = (texts: readonly string[], flag: string): readonly string[] =>
    texts
      .flatMap((text) => text.split(','))
      .map((name) => {
        if (names.includes(name)) return name;
        const suggestion = findClosestName(name, names);
        const hint = suggestion === undefined ? 'see' : `did you mean ${suggestion}? See`;
        throw new Error(`${flag} ${name} is not an event; ${hint} blumfeld prove --list`);
      });

  const includedNames = parseEventNames(onlyValues.length > 0 ? onlyValues : names, '--only');
  const excludedNames = parseEventNames(withoutValues, '--without');
  const dependencyEvent = DEPENDENCY_EVENTS.find(({ name }) => includedNames.includes(name));
  if (!hasDependency && onlyValues.length > 0 && dependencyEvent !== undefined) {
    throw new Error(`--only ${dependencyEvent.name} needs --dependency VARIABLE`);
  }

  const events = (hasDependency ? ALL_EVENTS : PROOF_EVENTS).filter(
    ({ name }) => includedNames.includes(name) && !excludedNames.includes(name),
  );
  return { events, excludedEventNames: [...new Set(excludedNames)] };
}

/**
 * Leaves out the events (fault scenarios) that need `--input`. Throws if `--only` has named one of
 * them.
 */
function dropEventsNeedingInput(
  events: readonly ProofEvent[],
  hasExplicitEvents: boolean,
): readonly ProofEvent[] {
  const eventNeedingInput = events.find(({ needsInput }) => needsInput === true);
  if (hasExplicitEvents && eventNeedingInput !== undefined) {
    throw new Error(`--only ${eventNeedingInput.name} needs a service with --input TOPIC=FILE`);
  }
  return events.filter(({ needsInput }) => needsInput !== true);
}

/** Reads `TOPIC=FILE`, with lines of `blumfeld consume --json`. */
function readInputFile(text: string, files: Files): InputRecord[] {
  const [, topic, path] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (topic === undefined || path === undefined) {
    throw new Error(`--input ${text} must have the form TOPIC=FILE`);
  }
  if (files.stat(path)?.directory !== false) {
    throw new Error(`--input ${text}: there is no file ${path}`);
  }

  const lineSplitter = new TextLineSplitter(path);
  const createWarnForLine = createLineWarningReporter(warn);
  const lines = lineSplitter.readBuffer(files.readFile(path));
  let lineNumber = 0;
  const records = lines.map((line) => {
    lineNumber = lineSplitter.getLineNumber(line, lineNumber);
    const lineLabel = `${path}: line ${lineNumber}`;
    return parseInputRecord(line, lineLabel, topic, createWarnForLine);
  });

  if (records.length === 0) {
    throw new Error(
      `--input ${text}: ${path} is empty; write records to it with blumfeld consume TOPIC --json`,
    );
  }
  return records;
}

function parseInputRecord(
  bytes: Buffer,
  lineLabel: string,
  topic: string,
  createWarnForLine: ReturnType<typeof createLineWarningReporter>,
): InputRecord {
  try {
    const line = decodeUtf8Line(bytes);
    const encoder = {
      // If the line has only "decoded" JSON for a key or value, use placeholder bytes. The JSON is
      // encoded later, when its schema is known.
      encodeJson: () => JSON_ONLY_PLACEHOLDER_BYTES,
      encodeText: (json: string) => Buffer.from(json),
    };
    const { key, value, headers, timestamp, sourceJsonByPart } = parseJsonRecord(
      line,
      { key: encoder, value: encoder },
      createWarnForLine(lineLabel),
    );

    const { partition } = JSON.parse(line) as { readonly partition?: unknown };
    return {
      topic,
      key,
      value,
      timestamp,
      headers: headers.map(([name, content]) => ({ key: name.toString(), value: content })),
      decoded: { ...parseDecodedKeyAndValue(line), ...sourceJsonByPart },
      partsWithoutSchemaId: findPartsDecodedByFormatFlag(line),
      partition: typeof partition === 'number' ? partition : undefined,
    };
  } catch (error) {
    throw new Error(`${lineLabel} ${(error as Error).message}`, { cause: error });
  }
}

/** The input topics that `--topic` does not name, with as many partitions as the records need. */
function findUndeclaredInputTopics(
  input: readonly InputRecord[],
  declaredTopics: readonly TopicToCreate[],
): TopicToCreate[] {
  const partitionCountByTopic = new Map<string, number>();
  for (const { topic, partition } of input) {
    const neededCount = partition === undefined ? BROKER_DEFAULT : partition + 1;
    const previousCount = partitionCountByTopic.get(topic) ?? BROKER_DEFAULT;
    partitionCountByTopic.set(topic, Math.max(previousCount, neededCount));
  }

  return [...partitionCountByTopic]
    .filter(([topic]) => !declaredTopics.some(({ name }) => name === topic))
    .map(([name, partitions]) => ({
      name,
      partitions,
      replicationFactor: BROKER_DEFAULT,
      configs: {},
    }));
}

/**
 * Reads `TOPIC.FIELD`. A topic's name may contain dots, so the field begins at `key` or `value`, or
 * after the last dot.
 */
function parseIgnoredFields(texts: readonly string[]): FieldPathsByTopic {
  const fieldsByTopic = new Map<string, Set<string>>();
  for (const text of texts) {
    const [, topic, field] =
      /^(.+?)\.((?:key|value)(?:\..+)?)$/.exec(text) ?? /^(.+)\.([^.]+)$/.exec(text) ?? [];
    if (topic === undefined || field === undefined) {
      throw new Error(`--ignore ${text} must have the form TOPIC.FIELD`);
    }

    const path = /^(?:key|value)(?:\.|$)/.test(field) ? field : `value.${field}`;
    const paths = fieldsByTopic.get(topic) ?? new Set<string>();
    paths.add(path);
    fieldsByTopic.set(topic, paths);
  }
  return fieldsByTopic;
}

function parseCompareFlag(text: string): readonly [string, ComparisonMode] {
  const compareMode = COMPARISON_MODES.find((mode) => text.endsWith(`=${mode}`));
  if (compareMode === undefined) {
    throw new Error(`--compare ${text} must have the form TOPIC=all, TOPIC=last or TOPIC=none`);
  }
  return [text.slice(0, -compareMode.length - 1), compareMode];
}

function readAcceptFile(path: string, files: Files): AcceptedFailures {
  if (files.stat(path) === undefined) {
    throw new Error(
      `--accept ${path}: there is no such file; write blumfeld prove --json ... > ${formatShellCommand(path)}`,
    );
  }

  try {
    return parseAcceptedFailures(readTextFile(files, path));
  } catch (error) {
    throw new Error(`--accept ${path}: ${(error as Error).message}`, { cause: error });
  }
}

function toRerunArgs(givenFlags: ParsedArguments<typeof PROVE_FLAGS>['givenFlags']): string[] {
  return givenFlags
    .filter(({ name }) => !SELECTION_AND_REPORT_FLAGS.some((flag) => flag === name))
    .flatMap(({ name, value }) => {
      if (value === undefined) return [`--${name}`];
      return [`--${name}`, name === 'dependency' ? toPrintableDependencyFlag(value) : value];
    });
}
