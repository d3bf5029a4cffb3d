/**
 * Reads the file of `blumfeld console --clusters`. It has a section for each cluster, with the settings of a Java client:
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
import { decodeTextFile } from '../../basics/file-text.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { contentOf } from '../client/client-file.ts';
import { addressesOf, clientConfig, clientOf } from '../client/client-config.ts';
import { clusterRegistryLater, registryAt } from '../client/registry.ts';

export interface NamedCluster {
  readonly name: string;
  /** In CSS. */
  readonly colour: string | undefined;
  readonly client: KafkaClient;
  readonly registry: SchemaRegistry;
}

/** Settings that are not configs of Java clients. */
const OWN = ['bootstrap.servers', 'command.config', 'schema.registry.url', 'schema.registry.ca', 'colour'] as const;
type Own = (typeof OWN)[number];

/** The flags of the command, and other ways to write the settings. */
const ALIASES: Readonly<Record<string, Own>> = {
  bootstrapserver: 'bootstrap.servers',
  bootstrapservers: 'bootstrap.servers',
  commandconfig: 'command.config',
  schemaregistry: 'schema.registry.url',
  schemaregistryurl: 'schema.registry.url',
  schemaregistryca: 'schema.registry.ca',
  color: 'colour',
  colour: 'colour',
};

/** Configs of Java clients whose names have no dot. */
const WITHOUT_DOT = /^(?:acks|retries)$/;

/** These are visible on a light and on a dark page. */
const COLOURS: Readonly<Record<string, string>> = {
  red: '#e5484d',
  orange: '#f76b15',
  yellow: '#e2a336',
  green: '#30a46c',
  blue: '#3e8be0',
  purple: '#8e4ec6',
  pink: '#d6409f',
  grey: '#8b8d98',
};
const COLOUR = /^#(?:[\da-f]{3}|[\da-f]{6})$/i;

interface Section {
  readonly name: string;
  readonly line: number;
  readonly settings: Map<string, Property>;
}

/** Throws an Error that names the line. */
export function clustersIn(file: string, environment: Environment): readonly NamedCluster[] {
  const sections = sectionsIn(decodeTextFile(contentOf(file, '--clusters')), file);
  if (sections.length === 0) throw new SettingsError(`${file} names no cluster; write a line such as [production]`);
  return sections.map((section) => clusterOf(section, file, environment));
}

const errorAt = (file: string, line: number, why: string): SettingsError => new SettingsError(`${file}, line ${line}: ${why}`);

function sectionsIn(text: string, file: string): readonly Section[] {
  const sections = new Map<string, Section>();
  let section: Section | undefined;
  for (const property of iterateProperties(text, file)) {
    const { line, text: whole } = property;
    if (whole.startsWith(';')) continue;
    if (whole.startsWith('[')) {
      const [, inside = ''] = /^\[([^\]]*)\]\s*(?:[#;].*)?$/.exec(whole) ?? [];
      const name = unquoted(inside.trim());
      if (name === '') throw errorAt(file, line, `a cluster begins with its name in brackets, as in [production]`);
      if (sections.has(name)) throw errorAt(file, line, `there is another cluster ${name} in line ${sections.get(name)?.line}`);
      section = { name, line, settings: new Map() };
      sections.set(name, section);
      continue;
    }
    if (section === undefined)
      throw errorAt(file, line, `${property.name} belongs to no cluster; write a line such as [production] above it`);
    const name = settingNamed(property.name, file, line);
    const before = section.settings.get(name);
    if (before !== undefined) throw errorAt(file, line, `${name} is already set in line ${before.line}`);
    section.settings.set(name, { ...property, name, value: unquoted(property.value.trim()) });
  }
  return [...sections.values()];
}

function settingNamed(given: string, file: string, line: number): string {
  const own = ALIASES[given.toLowerCase().replaceAll(/[-_.]/g, '')];
  if (own !== undefined) return own;
  const nearest = findClosestName(given, OWN);
  if ((given.includes('.') && nearest === undefined) || WITHOUT_DOT.test(given)) return given;
  throw errorAt(file, line, `there is no setting ${given}${nearest === undefined ? '' : `; did you mean ${nearest}?`}`);
}

/** People put values in quotation marks, which Java would keep. */
const unquoted = (text: string): string => /^(["'])(.*)\1$/s.exec(text)?.[2] ?? text;

function clusterOf(section: Section, file: string, environment: Environment): NamedCluster {
  const { name, line, settings } = section;
  const valueOf = (own: Own): string | undefined => settings.get(own)?.value;
  /** Adds the line of the setting with which the sentence begins, or else of `own`. */
  const located = (own: Own, why: string): SettingsError => {
    const named = [...settings.values()].find((setting) => why.startsWith(`${setting.name} `));
    const place = (named ?? settings.get(own))?.line ?? line;
    return errorAt(file, place, named === undefined ? why : why.replace(/ \([^)]*\)/, ''));
  };
  const checked = <T>(own: Own, work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw located(own, getErrorMessage(error));
    }
  };
  const warn = (warning: string): void => void process.stderr.write(`Warning: ${located('command.config', warning).message}\n`);
  const servers = valueOf('bootstrap.servers');
  if (servers !== undefined) checked('bootstrap.servers', () => addressesOf(servers));
  const other = valueOf('command.config');
  const sources = {
    servers,
    file: other === undefined ? undefined : resolve(dirname(file), other),
    properties: new Map([...settings.values()].map((setting) => [setting.name, setting.value])),
  };
  const config = checked('command.config', () => clientConfig(sources, environment, warn));
  if (!config.others.has('bootstrap.servers')) throw errorAt(file, line, `${name} has no bootstrap.servers`);
  const client = clientOf(config);
  const registry = checked('schema.registry.url', () =>
    registryIn(valueOf('schema.registry.url'), valueOf('schema.registry.ca')),
  );
  return { name, colour: colourOf(section, file), client, registry: registry ?? clusterRegistryLater(client) };
}

function registryIn(url: string | undefined, ca: string | undefined): SchemaRegistry | undefined {
  try {
    return registryAt(url, ca);
  } catch (error) {
    throw new SettingsError(
      getErrorMessage(error)
        .replace('--schema-registry-ca', 'schema.registry.ca')
        .replace('--schema-registry', 'schema.registry.url'),
    );
  }
}

function colourOf({ settings }: Section, file: string): string | undefined {
  const { value, line } = settings.get('colour') ?? { value: undefined, line: 0 };
  if (value === undefined || COLOUR.test(value)) return value;
  const colour = COLOURS[value.toLowerCase().replace('gray', 'grey')];
  if (colour !== undefined) return colour;
  throw errorAt(file, line, `${value} is no colour here; use ${Object.keys(COLOURS).join(', ')}, or one like #cc0033`);
}
