/**
 * Reads the file of `blumfeld console --clusters`. It has a section for each cluster, with the
 * settings of a Java client:
 *
 *     [production]
 *     bootstrap.servers = kafka-1:9092, kafka-2:9092
 *     command.config = production.properties
 *     colour = red
 */
import { dirname, resolve } from 'node:path';
import type { Environment } from '../../basics/environment.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { iterateProperties, type Property } from '../../broker/settings/properties.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { ConfigFailure, readConfiguredFile } from '../client/client-file.ts';
import {
  parseBootstrapServers,
  loadClientConfig,
  createKafkaClient,
  warnOnStandardError,
} from '../client/client-config.ts';
import { findNamedRegistry } from '../client/named-registry.ts';
import { fromFlag, type Origin } from '../client/origin.ts';
import { createLazyClusterRegistry } from '../client/registry.ts';
import { getOwnValue } from '../../basics/own-value.ts';
import { type ConfigProblem, InvalidConfigError } from '../../config/config-problem.ts';

export interface NamedCluster {
  readonly name: string;
  /** The colour that marks the cluster in the console, as a CSS value. */
  readonly colour: string | undefined;
  readonly client: KafkaClient;
  readonly registry: SchemaRegistry;
}

/**
 * The settings of a section that this file handles itself. All others are passed on as configs of a
 * Java client.
 */
const CONSOLE_SETTING_NAMES = [
  'bootstrap.servers',
  'command.config',
  'schema.registry.url',
  'schema.registry.ca',
  'colour',
] as const;

type ConsoleSettingName = (typeof CONSOLE_SETTING_NAMES)[number];

/**
 * Maps other spellings, including the names of the command's flags, to the settings. The keys are
 * in lower case, without `-`, `_` and `.`.
 */
const SETTING_BY_ALIAS: Readonly<Record<string, ConsoleSettingName>> = {
  bootstrapserver: 'bootstrap.servers',
  bootstrapservers: 'bootstrap.servers',
  commandconfig: 'command.config',
  schemaregistry: 'schema.registry.url',
  schemaregistryurl: 'schema.registry.url',
  schemaregistryca: 'schema.registry.ca',
  color: 'colour',
  colour: 'colour',
};

/**
 * Matches the configs of Java clients whose names have no dot. Any other unknown name without a dot
 * is an error.
 */
const DOTLESS_CONFIG_PATTERN = /^(?:acks|retries)$/;

/**
 * The colour names that the file accepts. Each shade is visible on both a light and a dark page.
 */
const HEX_COLOUR_BY_NAME: Readonly<Record<string, string>> = {
  red: '#e5484d',
  orange: '#f76b15',
  yellow: '#e2a336',
  green: '#30a46c',
  blue: '#3e8be0',
  purple: '#8e4ec6',
  pink: '#d6409f',
  grey: '#8b8d98',
};

const HEX_COLOUR_PATTERN = /^#(?:[\da-f]{3}|[\da-f]{6})$/i;

interface Section {
  readonly name: string;
  readonly line: number;
  readonly settings: Map<string, Property>;
}

/**
 * Reads the file, and creates a Kafka client and a registry client for each cluster. For a mistake,
 * throws an Error that names the line.
 */
export function readClustersFile(
  file: string,
  environment: Environment,
  warn = warnOnStandardError,
): readonly NamedCluster[] {
  const sections = parseSections(readConfiguredFile(file, '--clusters'), file);
  if (sections.length === 0) {
    throw new SettingsError(`${file} names no cluster; write a line such as [production]`);
  }
  return sections.map((section) => createNamedCluster(section, file, environment, warn));
}

const createLineError = (file: string, line: number, reason: string): SettingsError =>
  new SettingsError(`${file}, line ${line}: ${reason}`);

function parseSections(text: string, file: string): readonly Section[] {
  const sections = new Map<string, Section>();
  let section: Section | undefined;

  for (const property of iterateProperties(text, file)) {
    const { line, text: lineText } = property;
    if (lineText.startsWith(';')) continue;

    if (lineText.startsWith('[')) {
      const [, bracketContent = ''] = /^\[([^\]]*)\]\s*(?:[#;].*)?$/.exec(lineText) ?? [];
      const name = stripQuotes(bracketContent.trim());
      if (name === '') {
        throw createLineError(
          file,
          line,
          `a cluster begins with its name in brackets, as in [production]`,
        );
      }
      if (sections.has(name)) {
        throw createLineError(
          file,
          line,
          `there is another cluster ${name} in line ${sections.get(name)?.line}`,
        );
      }

      section = { name, line, settings: new Map() };
      sections.set(name, section);
      continue;
    }

    if (section === undefined) {
      throw createLineError(
        file,
        line,
        `${property.name} belongs to no cluster; write a line such as [production] above it`,
      );
    }

    const name = resolveSettingName(property.name, file, line);
    const previousSetting = section.settings.get(name);
    if (previousSetting !== undefined) {
      throw createLineError(file, line, `${name} is already set in line ${previousSetting.line}`);
    }
    section.settings.set(name, { ...property, name, value: stripQuotes(property.value.trim()) });
  }

  return [...sections.values()];
}

function resolveSettingName(rawName: string, file: string, line: number): string {
  const settingName = getOwnValue(SETTING_BY_ALIAS, rawName.toLowerCase().replaceAll(/[-_.]/g, ''));
  if (settingName !== undefined) return settingName;

  const suggestion = findClosestName(rawName, CONSOLE_SETTING_NAMES);
  const mayBeClientConfig = rawName.includes('.') && suggestion === undefined;
  if (mayBeClientConfig || DOTLESS_CONFIG_PATTERN.test(rawName)) return rawName;

  const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
  throw createLineError(file, line, `there is no setting ${rawName}${hint}`);
}

/**
 * Removes the quotation marks that people put around values. Java's properties format would keep
 * them.
 */
const stripQuotes = (text: string): string => /^(["'])(.*)\1$/s.exec(text)?.[2] ?? text;

function createNamedCluster(
  section: Section,
  file: string,
  environment: Environment,
  warn: (warning: string) => void,
): NamedCluster {
  const { name, line, settings } = section;
  const getSetting = (settingName: ConsoleSettingName): string | undefined =>
    settings.get(settingName)?.value;

  /**
   * Creates an error with a line number: that of the config which `problem` names, if the section
   * sets it, or else that of `settingName`.
   */
  const createSettingError = (
    settingName: ConsoleSettingName,
    message: string,
    problem: ConfigProblem | undefined,
  ): SettingsError => {
    const problemLine = problem && settings.get(problem.configName)?.line;
    return problem === undefined || problemLine === undefined
      ? createLineError(file, settings.get(settingName)?.line ?? line, message)
      : createLineError(file, problemLine, problem.description);
  };

  const withSettingLocation = <T>(settingName: ConsoleSettingName, action: () => T): T => {
    try {
      return action();
    } catch (error) {
      const isAboutConfig = error instanceof ConfigFailure || error instanceof InvalidConfigError;
      const problem = isAboutConfig ? error.problem : undefined;
      throw createSettingError(settingName, getErrorMessage(error), problem);
    }
  };

  const warnWithLine = (warning: string, problem?: ConfigProblem): void =>
    warn(createSettingError('command.config', warning, problem).message);

  const servers = getSetting('bootstrap.servers');
  if (servers !== undefined) {
    withSettingLocation('bootstrap.servers', () => parseBootstrapServers(servers));
  }

  const commandConfigPath = getSetting('command.config');
  const sources = {
    servers,
    file: commandConfigPath === undefined ? undefined : resolve(dirname(file), commandConfigPath),
    properties: new Map([...settings.values()].map((setting) => [setting.name, setting.value])),
  };
  const config = withSettingLocation('command.config', () =>
    loadClientConfig(sources, environment, warnWithLine),
  );
  if (!config.properties.has('bootstrap.servers')) {
    throw createLineError(file, line, `${name} has no bootstrap.servers`);
  }

  const client = createKafkaClient(config);
  const origin: Origin = { kind: 'file', name: file };
  const registry = withSettingLocation('schema.registry.url', () =>
    findNamedRegistry({
      flag: fromFlag('schema.registry.url', getSetting('schema.registry.url')),
      file: { properties: config.properties, sourceName: sources.file ?? file, origin },
      caFile: getSetting('schema.registry.ca'),
    }),
  );
  return {
    name,
    colour: parseColour(section, file),
    client,
    registry: registry?.client ?? createLazyClusterRegistry(client),
  };
}

function parseColour({ settings }: Section, file: string): string | undefined {
  const { value, line } = settings.get('colour') ?? { value: undefined, line: 0 };
  if (value === undefined || HEX_COLOUR_PATTERN.test(value)) return value;

  const colour = getOwnValue(HEX_COLOUR_BY_NAME, value.toLowerCase().replace('gray', 'grey'));
  if (colour !== undefined) return colour;

  const colourNames = Object.keys(HEX_COLOUR_BY_NAME).join(', ');
  throw createLineError(
    file,
    line,
    `${value} is no colour here; use ${colourNames}, or one like #cc0033`,
  );
}
