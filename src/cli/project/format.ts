/**
 * Reads `blumfeld.json` into the entries of a description. The table of options says which keys it
 * has, and this file adds what a file from a clone must not do.
 */
import { basename } from 'node:path';
import { readTextFile } from '../../basics/file-text.ts';
import { isArray, isObject, type Json, JsonNumber } from '../../basics/json-text.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import {
  MAX_PARTITIONS,
  MAX_REPLICAS,
  type TopicToCreate,
} from '../../broker/settings/environment.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import { findVariableNameProblem } from '../../library/client-variables.ts';
import type { CloneRules, Declaration, Machine } from '../../library/description/declaration.ts';
import {
  convertMember,
  type Entry,
  getDeclaration,
  getFlagName,
  listMembers,
  listOptions,
  type OptionName,
  parseText,
} from '../../library/description/description.ts';
import { validateOptions } from '../../library/description/validators.ts';
import { isProfilePath } from '../../library/like-option.ts';
import { isBrokerManagedTopic } from '../../profile/format.ts';
import { PROFILE_TOPIC_CONFIGS } from '../../profile/settings.ts';
import {
  createKnownKeysShape,
  type JsonPath,
  type JsonShape,
  STRING_SHAPE,
  throwWrongValue,
  withConversion,
  withDescription,
  WrongValue,
} from '../../profile/shape.ts';
import type { ConfigFact } from '../../wire/generated/configs.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { findSettingProblem, findTopicConfigProblem, PROJECT_SETTINGS } from './configs.ts';
import { readProjectFile, resolveDataDirKey } from './data-dirs.ts';
import { exists, PROJECT_FILE_NAME } from './location.ts';
import { resolveInputPath, resolveOutputPath } from './paths.ts';

export type ProjectContent = Readonly<Record<'top' | 'run' | 'check', readonly Entry[]>>;

interface FileContext {
  readonly file: string;
  /** The release that the settings have to suit. Undefined stands for the newest. */
  readonly release?: string | undefined;
}

type EntriesShape = JsonShape<readonly Entry[]>;

/** No flag of a section reads a variable or a file. */
const NO_MACHINE: Machine = { environment: {}, files: new NodeFiles(), warn: () => undefined };

const TEXT_BY_TYPE = {
  boolean: 'true or false',
  string: 'a string',
  number: 'a number',
  array: 'a list of strings',
};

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

/** Gives an error its place in the file. */
function checkAt<T>(path: JsonPath, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (error instanceof WrongValue) throw error;
    const { option } = error as { option?: string };
    throw new WrongValue(option ? [...path, option] : path, getErrorMessage(error));
  }
}

function refuse(path: JsonPath, problem: string | null | undefined): void {
  if (problem) throw new WrongValue(path, problem);
}

function admitTopic(topic: TopicToCreate, path: JsonPath): TopicToCreate {
  refuse(path, findTopicNameError(topic.name));
  if (isBrokerManagedTopic(topic.name)) {
    refuse(path, 'brokers create this topic themselves; remove it');
  }
  if (topic.partitions > MAX_PARTITIONS || topic.replicationFactor > MAX_REPLICAS) {
    refuse(path, `write at most ${MAX_PARTITIONS} partitions and ${MAX_REPLICAS} replicas`);
  }

  const configs = Object.entries(topic.configs).map(([name, text]) => {
    refuse([...path, 'configs', name], findTopicConfigProblem(name, text));
    const definition = PROFILE_TOPIC_CONFIGS.get(name) as ConfigFact;
    return [name, toConfigDisplayValue(definition, text) ?? text] as const;
  });
  return { ...topic, configs: Object.fromEntries(configs) };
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

const createCloneRules = ({ file, release }: FileContext, path: JsonPath): CloneRules => ({
  admitTopic: (topic) => admitTopic(topic, path),
  admitSetting(setting) {
    refuse(path, findSettingProblem(...setting, release));
    return setting;
  },
  admitVariableNames(text) {
    for (const name of text.split(',')) refuse(path, findVariableNameProblem(name));
    return text;
  },
  locateInput: (text, flagUsage) => resolveInputPath(file, text, path, flagUsage),
  locateDirectory: (text) => resolveDataDirKey(file, text),
  locateReport: (text) => resolveReportPath(file, text, path),
});

function createEntry(
  context: FileContext,
  option: OptionName,
  path: JsonPath,
  read: () => unknown,
): Entry {
  const declaration = getDeclaration(option);
  const rules = createCloneRules(context, path);
  const kind = path[0] === 'run' || path[0] === 'check' ? 'section' : 'file';
  const origin = { kind, name: `${path.join('.')} in ${basename(context.file)}` } as const;

  const givenValue = checkAt(path, read);
  if (givenValue === undefined) return { option, value: undefined, origin };

  const value = checkAt(path, () => declaration.admit?.(givenValue, rules) ?? givenValue);
  return { option, value, origin, resolve: () => declaration.locate?.(value, rules) ?? value };
}

/** The key of a flag in a section, such as `testOnly`. */
const getSectionKey = (option: OptionName): string =>
  getFlagName(option).replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/** `true` stands for a flag without a value, `false` turns it off, and a list repeats it. */
function createFlagShape(
  context: FileContext,
  command: 'run' | 'check',
  option: OptionName,
): EntriesShape {
  const { flag, section = 'string', nameOf } = getDeclaration(option);
  const types = [
    ...(flag?.isValueOptional ? ['boolean' as const] : []),
    section,
    ...(nameOf ? ['array' as const] : []),
  ];
  const flagName = `--${getFlagName(option)}`;

  return {
    schema: {
      description: `As ${flagName}.`,
      type: types,
      ...(nameOf && { items: { type: 'string' } }),
    },
    read(json, path) {
      const value = toPlainValue(json);
      const items = (Array.isArray(value) && nameOf ? value : [value]) as (
        | string
        | number
        | boolean
      )[];
      if (!items.every((item) => types.some((type) => type === typeof item))) {
        throwWrongValue(json, path, types.map((type) => TEXT_BY_TYPE[type]).join(', or '));
      }

      const parse = (item: (typeof items)[number]): unknown =>
        item === false
          ? undefined
          : parseText(command, option, item === true ? '' : `${item}`, flagName, NO_MACHINE);
      return items.map((item) => createEntry(context, option, path, () => parse(item)));
    },
  };
}

function createSectionShape(context: FileContext, command: 'run' | 'check'): EntriesShape {
  const shapes = new Map(
    listOptions(command)
      .filter(([, { section }]) => section !== undefined)
      .map(([option]) => [getSectionKey(option), createFlagShape(context, command, option)]),
  );

  const section = createKnownKeysShape(shapes, (key) => {
    const [topKey] =
      listOptions(command).find(
        ([option, { file }]) => file && [option, getSectionKey(option)].includes(key),
      ) ?? [];
    return topKey
      ? `write it in ${topKey} at the top of the file`
      : describeUnknownKey(key, [...shapes.keys()]);
  });
  const text = `The flags of blumfeld ${command}${command === 'run' ? ', which check takes, too' : ''}.`;
  return withDescription(
    text,
    withConversion(section, (entriesByKey) => [...entriesByKey.values()].flat()),
  );
}

function describeUnknownKey(key: string, keys: readonly string[]): string {
  const suggestion = findClosestName(key, keys);
  return `this key is unknown; ${suggestion ? `did you mean ${suggestion}?` : `there are ${keys.join(', ')}`}`;
}

/** The value of a key at the top level is that of the option of `Broker.start`. */
function createKeyShape(
  context: FileContext,
  option: OptionName,
  { file, flag, validator }: Declaration<unknown>,
): EntriesShape {
  const description = (file?.text ?? flag?.text)?.replaceAll(/`|\[([^\]]*)\]\([^)]*\)/g, '$1');

  return {
    schema: { description, ...file?.schema },
    read(json, path) {
      const { [option]: value } = checkAt(path, () =>
        validateOptions(
          PROJECT_FILE_NAME,
          { [option]: toPlainValue(json) },
          validator ? { [option]: validator } : {},
        ),
      );
      return (value === undefined ? [] : listMembers(option, value)).map(([name, member]) =>
        createEntry(context, option, name === undefined ? path : [...path, name], () =>
          convertMember(option, member, name),
        ),
      );
    },
  };
}

function createTopLevelShape(context: FileContext) {
  const shapes = new Map<string, EntriesShape>([
    ['$schema', withConversion(STRING_SHAPE, () => [])],
    ...listOptions()
      .filter(([, { file }]) => file !== undefined)
      .map(
        ([option, declaration]) => [option, createKeyShape(context, option, declaration)] as const,
      ),
    ['run', createSectionShape(context, 'run')],
    ['check', createSectionShape(context, 'check')],
  ]);

  return createKnownKeysShape(shapes, (key) => {
    if (key === 'host') {
      return 'a file that comes with a clone cannot open the network; pass --host';
    }

    const [option, declaration] = listOptions().find(([name]) => name === key) ?? [];
    if (option === undefined) return describeUnknownKey(key, [...shapes.keys()]);
    if (declaration?.section) {
      return `write it in the section ${declaration.takers.includes('run') ? 'run' : 'check'}`;
    }
    if (declaration?.validator) {
      return 'only a program can pass this option to Broker.start; remove it';
    }
    return `the file cannot have this option; use ${declaration?.variable ?? `--${getFlagName(option)}`}`;
  });
}

function parseProject(file: string, json: Json): ProjectContent {
  const like = isObject(json) ? json.get('like') : undefined;
  const likeText = typeof like === 'string' ? like : undefined;
  // A profile may name any release, so its settings get the check of the oldest.
  const release = isProfilePath(likeText) ? 'kafka:0.11' : likeText;

  const {
    run = [],
    check = [],
    ...entriesByKey
  } = Object.fromEntries(createTopLevelShape({ file, release }).read(json, []));
  const { schemas = [], schemaRegistry = [] } = entriesByKey;
  if (schemas.length > 0 && schemaRegistry[0]?.value === false) {
    refuse(['schemaRegistry'], 'schemas need the schema registry; remove this key');
  }
  return { top: Object.values(entriesByKey).flat(), run, check };
}

/** Throws SettingsError, which names the line of a wrong value. So does `resolve` of an entry. */
export function readProject(file: string): ProjectContent {
  const { value, createErrorAtPath } = readProjectFile(file, (json) => parseProject(file, json));

  const withPlace = (entry: Entry): Entry => ({
    ...entry,
    resolve() {
      try {
        return entry.resolve?.();
      } catch (error) {
        throw error instanceof WrongValue ? createErrorAtPath(error.path, error.message) : error;
      }
    },
  });
  return {
    top: value.top.map(withPlace),
    run: value.run.map(withPlace),
    check: value.check.map(withPlace),
  };
}

const describeConfigs = (definitions: ReadonlyMap<string, ConfigFact>) => ({
  type: 'object',
  properties: Object.fromEntries(
    Array.from(definitions, ([name, { type, valid = '' }]) => [
      name,
      { description: `${type} ${valid}`.trim(), type: ['string', 'number', 'boolean', 'array'] },
    ]),
  ),
  additionalProperties: false,
});

export function formatProjectJsonSchema(): string {
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: `${PROJECT_FILE_NAME}, which describes the Kafka of a project`,
    // These two keywords let Visual Studio Code accept comments and trailing commas in the file.
    allowComments: true,
    allowTrailingCommas: true,
    ...createTopLevelShape({ file: PROJECT_FILE_NAME }).schema,
    definitions: {
      settings: describeConfigs(PROJECT_SETTINGS),
      topicConfigs: describeConfigs(PROFILE_TOPIC_CONFIGS),
    },
  };
  return `${JSON.stringify(schema, null, 2)}\n`;
}
