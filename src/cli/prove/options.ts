/** Parses the arguments of `blumfeld prove`. */
import type { Environment } from '../../basics/environment.ts';
import { type AcceptedFailures, parseAcceptedFailures } from '../../prove/accepted.ts';
import { PROOF_EVENTS, type ProofEvent } from '../../prove/events.ts';
import { type InputRecord, type InputSchemas, COMPARISON_MODES, type ComparisonMode } from '../../prove/setup.ts';
import { withTimestamps } from '../../prove/timestamps.ts';
import type { FieldPathsByTopic } from '../../prove/varying.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import { decodeTextFile } from '../../basics/file-text.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node-clock.ts';
import type { Arguments } from '../arguments.ts';
import { portOf, repeated, single, toggle, wholeNumber } from '../flags.ts';
import { warn } from '../client/output.ts';
import { lineWarnings, recordOfJson } from '../client/record-json.ts';
import { lineText, TextLines } from '../client/record-lines.ts';
import { sourceRegistryOf } from '../client/registry.ts';
import { decodedIn, plainPartsIn, SchemaMapping, WITHOUT_DATA } from './schemas.ts';
import { optionsFor, PROGRAM_FLAGS, type RunOptions } from '../run/options.ts';

export const PROVE_FLAGS = {
  input: repeated('TOPIC=FILE', 'records for a service, as `blumfeld consume --json` prints them', {
    otherwise: 'COMMAND runs tests, or is a producer',
  }),
  'from-schema-registry': single('URL', 'schema registry from which [the schemas of the input](prove.md#schemas) are copied', {
    otherwise: 'those of `--schema`',
  }),
  'from-schema-registry-ca': single('FILE', 'PEM file with its CA'),
  between: single('COMMAND', "runs before each run, for example to empty the application's database"),
  check: single(
    'COMMAND',
    'prints what the application has stored elsewhere, one row on each line; the rows are compared like records',
  ),
  port: single('PORT', "the broker's port in every run, for an application whose address is in a file", {
    parse: portOf,
    otherwise: 'a free port',
  }),
  'schema-registry': single('PORT', "the same for the broker's schema registry", { parse: portOf, otherwise: 'a free port' }),
  promise: single('exactly-once|at-least-once', 'whether a record that is there twice is a fault', {
    otherwise: 'exactly-once if the application uses transactions',
  }),
  only: repeated('EVENT', 'runs only this event, or several that are separated by commas', { otherwise: 'all events' }),
  without: repeated('EVENT', 'leaves out this event, or several'),
  list: toggle('lists the events'),
  strikes: single('N', 'how often each event strikes, if it can be repeated', {
    parse: wholeNumber(1, 1000),
    otherwise: '2 to 8 times',
  }),
  seed: single('N', 'selects the moments of the strikes', { parse: wholeNumber(0), default: '1' }),
  at: single('SHARE', 'strikes only once in each run, at this share of the work: 0.1 is early, 0.9 late', {
    otherwise: 'many strikes',
  }),
  compare: repeated('TOPIC=all|last|none', 'compares all records of this topic, the last value of each key, or nothing', {
    otherwise: '[chosen for each topic](prove.md#what-is-compared)',
  }),
  ignore: repeated('TOPIC.FIELD', 'does not compare this field', { otherwise: 'fields that differ between two runs' }),
  'ignore-order': repeated('TOPIC', 'does not compare the order of the records in this topic'),
  json: toggle('prints one JSON value for each event, with the [notes](prove.md#notes), instead of the report'),
  junit: single('FILE', 'writes a JUnit report with one test for each event, and the notes'),
  accept: single('FILE', 'known faults, from `--json`: only other events and other kinds of faults lead to exit code 1'),
  keep: single('DIR', "keeps the application's output and files in DIR, in a directory for each run"),
  ...PROGRAM_FLAGS,
};

/** The flags that select events or the form of the report. */
const CHOICE: readonly (keyof typeof PROVE_FLAGS)[] = ['only', 'without', 'json', 'junit', 'accept'];

const PROMISES = ['exactly-once', 'at-least-once'];

export interface ProveOptions extends RunOptions {
  readonly input: readonly InputRecord[];
  readonly schemas: InputSchemas;
  readonly events: readonly ProofEvent[];
  /** Whether `--only` names the events. */
  readonly isChosen: boolean;
  readonly between: string | undefined;
  readonly check: string | undefined;
  /** Undefined: exactly-once if the application writes in transactions. */
  readonly isExactlyOnce: boolean | undefined;
  readonly at: number | undefined;
  readonly strikes: number | undefined;
  readonly seed: number;
  readonly chosen: ReadonlyMap<string, ComparisonMode>;
  readonly ignored: FieldPathsByTopic;
  readonly unordered: ReadonlySet<string>;
  readonly json: boolean;
  /** The file for a JUnit report. */
  readonly junit: string | undefined;
  readonly accepted: AcceptedFailures;
  /** The command line that repeats only this event. */
  again(event: string): string;
  readonly keep: string | undefined;
}

/** Throws an Error whose message is one sentence. */
export function proveOptions(
  { values, positionals: command, given }: Arguments<typeof PROVE_FLAGS>,
  environment: Environment,
  files: Files,
): ProveOptions {
  const { promise } = values;
  if (promise !== undefined && !PROMISES.includes(promise))
    throw new Error(`--promise ${promise} is neither exactly-once nor at-least-once`);
  const at = values.at === undefined ? undefined : Number(values.at);
  if (at !== undefined && !(at > 0 && at <= 1))
    throw new Error(`--at ${values.at} is not a number above 0 and up to 1, such as 0.9`);
  if (at !== undefined && values.strikes !== undefined)
    throw new Error('--at makes a single strike; leave out --at or --strikes');
  const events = eventsOf(values.only, values.without);
  const input = withTimestamps(
    values.input.flatMap((text) => inputOf(text, files)),
    new NodeClock().now(),
  );
  // Each run is compared with an undisturbed one, so only the events may disturb the application.
  const options = optionsFor('prove', values, command, { ...environment, BLUMFELD_WORST_CASE: undefined });
  return {
    ...options,
    broker: {
      ...options.broker,
      port: values.port ?? 0,
      schemaRegistry: { ...options.broker.schemaRegistry, port: values['schema-registry'] ?? 0 },
      topics: [...options.broker.topics, ...missingTopics(input, options.broker.topics)],
    },
    input,
    schemas: new SchemaMapping(sourceRegistryOf(values), environment['SCHEMA_REGISTRY_URL'] !== undefined),
    events: input.length > 0 ? events : withoutInput(events, values.only.length > 0),
    isChosen: values.only.length > 0,
    between: values.between,
    check: values.check,
    isExactlyOnce: promise === undefined ? undefined : promise === 'exactly-once',
    at,
    strikes: values.strikes,
    seed: values.seed,
    chosen: new Map(values.compare.map(choiceOf)),
    ignored: ignoredOf(values.ignore),
    unordered: new Set(values['ignore-order'].flatMap((text) => text.split(','))),
    json: values.json,
    junit: values.junit,
    accepted: values.accept === undefined ? new Map() : acceptedOf(values.accept, files),
    again: (event) => formatShellCommand('blumfeld', 'prove', '--only', event, ...withoutChoice(given), '--', ...command),
    keep: values.keep,
  };
}

function eventsOf(only: readonly string[], without: readonly string[]): readonly ProofEvent[] {
  const names = PROOF_EVENTS.map(({ name }) => name);
  const listed = (texts: readonly string[], flag: string): readonly string[] =>
    texts
      .flatMap((text) => text.split(','))
      .map((name) => {
        if (names.includes(name)) return name;
        const nearest = findClosestName(name, names);
        throw new Error(
          `${flag} ${name} is not an event; ${nearest === undefined ? 'see' : `did you mean ${nearest}? See`} blumfeld prove --list`,
        );
      });
  const [wanted, unwanted] = [listed(only.length > 0 ? only : names, '--only'), listed(without, '--without')];
  return PROOF_EVENTS.filter(({ name }) => wanted.includes(name) && !unwanted.includes(name));
}

/** Leaves out the events that need the input of a service. */
function withoutInput(events: readonly ProofEvent[], isChosen: boolean): readonly ProofEvent[] {
  const missing = events.find(({ needsInput }) => needsInput === true);
  if (isChosen && missing !== undefined) throw new Error(`--only ${missing.name} needs a service with --input TOPIC=FILE`);
  return events.filter(({ needsInput }) => needsInput !== true);
}

/** Reads `TOPIC=FILE`, with lines of `blumfeld consume --json`. */
function inputOf(text: string, files: Files): InputRecord[] {
  const [, topic, path] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (topic === undefined || path === undefined) throw new Error(`--input ${text} must have the form TOPIC=FILE`);
  if (files.stat(path) === undefined) throw new Error(`--input ${text}: there is no file ${path}`);
  const lines = new TextLines();
  const warnAt = lineWarnings(warn);
  const records = lines
    .ofFile(files.readFile(path))
    .map((line) => recordIn(line, `${path}: line ${lines.numberOf(line)}`, topic, warnAt));
  if (records.length === 0)
    throw new Error(`--input ${text}: ${path} is empty; write records to it with blumfeld consume TOPIC --json`);
  return records;
}

function recordIn(bytes: Buffer, place: string, topic: string, warnAt: ReturnType<typeof lineWarnings>): InputRecord {
  try {
    const line = lineText(bytes);
    const encoder = { ofJson: () => WITHOUT_DATA, ofText: (json: string) => Buffer.from(json) };
    const { key, value, headers, timestamp, encoded } = recordOfJson(line, { key: encoder, value: encoder }, warnAt(place));
    const { partition } = JSON.parse(line) as { readonly partition?: unknown };
    return {
      topic,
      key,
      value,
      timestamp,
      headers: headers.map(([name, content]) => ({ key: name.toString(), value: content })),
      decoded: { ...decodedIn(line), ...encoded },
      plainParts: plainPartsIn(line),
      partition: typeof partition === 'number' ? partition : undefined,
    };
  } catch (error) {
    throw new Error(`${place} ${(error as Error).message}`, { cause: error });
  }
}

/** The input topics that `--topic` does not name, with as many partitions as the records need. */
function missingTopics(input: readonly InputRecord[], named: readonly TopicToCreate[]): TopicToCreate[] {
  const counts = new Map<string, number>();
  for (const { topic, partition = -2 } of input) counts.set(topic, Math.max(counts.get(topic) ?? -1, partition + 1));
  return [...counts]
    .filter(([topic]) => !named.some(({ name }) => name === topic))
    .map(([name, partitions]) => ({ name, partitions, replicationFactor: -1, configs: {} }));
}

/** Reads `TOPIC.FIELD`. A topic's name may contain dots, so the field begins at `key` or `value`, or after the last dot. */
function ignoredOf(texts: readonly string[]): FieldPathsByTopic {
  const ignored = new Map<string, Set<string>>();
  for (const text of texts) {
    const [, topic, field] = /^(.+?)\.((?:key|value)(?:\..+)?)$/.exec(text) ?? /^(.+)\.([^.]+)$/.exec(text) ?? [];
    if (topic === undefined || field === undefined) throw new Error(`--ignore ${text} must have the form TOPIC.FIELD`);
    const path = /^(?:key|value)(?:\.|$)/.test(field) ? field : `value.${field}`;
    ignored.set(topic, (ignored.get(topic) ?? new Set()).add(path));
  }
  return ignored;
}

function choiceOf(text: string): readonly [string, ComparisonMode] {
  const way = COMPARISON_MODES.find((one) => text.endsWith(`=${one}`));
  if (way === undefined) throw new Error(`--compare ${text} must have the form TOPIC=all, TOPIC=last or TOPIC=none`);
  return [text.slice(0, -way.length - 1), way];
}

function acceptedOf(path: string, files: Files): AcceptedFailures {
  if (files.stat(path) === undefined)
    throw new Error(`--accept ${path}: there is no such file; write blumfeld prove --json ... > ${path}`);
  try {
    return parseAcceptedFailures(decodeTextFile(files.readFile(path)));
  } catch (error) {
    throw new Error(`--accept ${path}: ${(error as Error).message}`, { cause: error });
  }
}

function withoutChoice(given: Arguments<typeof PROVE_FLAGS>['given']): string[] {
  return given
    .filter(({ name }) => !CHOICE.some((flag) => flag === name))
    .flatMap(({ name, value }) => (value === undefined ? [`--${name}`] : [`--${name}`, value]));
}
