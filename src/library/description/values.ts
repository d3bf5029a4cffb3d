/** Converts the values of those options that have a structure of their own. */
import { parseAddress } from '../../basics/host-and-port.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import { withoutListenerPrefix } from '../../broker/settings/settings.ts';
import { redactSettingValue } from '../../broker/settings/settings-warnings.ts';
import { parsePort } from '../../config/flag-parsers.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import type { GivenWorld } from '../../world/world.ts';
import type { ControlConfig } from '../laboratory/control-config.ts';
import { isRegistryAddress, REGISTRY_ADDRESS_DESCRIPTION } from '../laboratory/registry-config.ts';
import type { BrokerOptions, ControlOptions, TopicOptions } from '../broker-options.ts';
import type { NamedText } from './declaration.ts';
import {
  createValidator,
  describeOptionValue,
  hasMethods,
  isCount,
  isObject,
  isPlainObject,
  isPort,
  isText,
  validateOptions,
} from './validators.ts';

export const HIDDEN = '[hidden]';
/** The authorizer's settings have no definition that says whether they are secret. */
const AUTHORIZER_SETTINGS = ['super.users', 'allow.everyone.if.no.acl.found'];
const CLOCK_METHODS = ['now', 'monotonic', 'after', 'endOfTurn'];

export const PORT_VALIDATOR = createValidator('a number from 0 to 65535', isPort);

export const isClock = (value: unknown): boolean => hasMethods(value, CLOCK_METHODS);

export function convertWorld(world: Partial<GivenWorld>): Partial<GivenWorld> {
  const part = createValidator('an object', isObject);
  const clock = createValidator(
    `an object with the functions ${CLOCK_METHODS.join(', ')}`,
    isClock,
  );
  validateOptions('world', world, {
    clock,
    files: part,
    network: part,
    random: part,
    threads: part,
  });
  return world;
}

export function convertControl(
  control: NonNullable<BrokerOptions['control']>,
): ControlConfig | false {
  if (typeof control === 'boolean') return control && {};
  if (typeof control !== 'object') return { port: Number(control) };

  const { port, ...registry }: ControlOptions = validateOptions(
    'control',
    { ...control },
    {
      port: PORT_VALIDATOR,
      schemaRegistry: createValidator(REGISTRY_ADDRESS_DESCRIPTION, isRegistryAddress, {
        isSecret: true,
      }),
      schemaRegistryCa: createValidator('the path of a file with certificates in PEM', isText),
    },
  );
  return port === undefined ? registry : { ...registry, port: Number(port) };
}

export function convertTopic(rawOptions: TopicOptions, name: string): TopicToCreate {
  const ownerName = `topic ${name}`;
  if (typeof rawOptions !== 'number' && !isPlainObject(rawOptions)) {
    throw new SettingsError(
      `${ownerName} takes a number of partitions or an object such as { partitions: 3 }, not ${describeOptionValue(rawOptions)}`,
    );
  }

  // As in Kafka's requests, -1 stands for the broker's default.
  const count = createValidator(
    'a whole number above 0',
    (value) => value === -1 || isCount(value),
  );
  const options: Exclude<TopicOptions, number> = validateOptions(
    ownerName,
    typeof rawOptions === 'number' ? { partitions: rawOptions } : rawOptions,
    {
      partitions: count,
      replicationFactor: count,
      replicas: count,
      configs: createValidator("an object such as { 'cleanup.policy': 'compact' }", isPlainObject),
      seed: createValidator('the path of a file with lines of produce --json', isText),
    },
  );

  const { partitions = -1, replicas = -1, replicationFactor = replicas, seed } = options;
  const configs = Object.entries<unknown>(options.configs ?? {})
    .filter(([, value]) => value !== undefined)
    .map(([config, value]) => convertSetting(value, config, ownerName));
  const topic = { name, partitions, replicationFactor, configs: Object.fromEntries(configs) };
  return seed === undefined ? topic : { ...topic, seed };
}

/** A blank would end a config, and occurs only between the items of a list. */
export function formatTopicSpec({
  name,
  partitions,
  replicationFactor,
  configs,
}: TopicToCreate): string {
  const texts = Object.entries(configs).map((entry) => entry.join('=').replaceAll(/\s/g, ''));
  return [name, partitions, replicationFactor, texts.join(';')].join(':');
}

export function convertSetting(value: unknown, name: string, ownerName = 'settings'): NamedText {
  const isValid =
    ['string', 'number', 'bigint', 'boolean'].includes(typeof value) ||
    (Array.isArray(value) && value.every((item) => typeof item === 'string'));
  if (isValid) return [name, String(value)];

  throw new SettingsError(
    `${name} of ${ownerName} takes a text, a number, true or false, not ${describeOptionValue(value)}`,
  );
}

/**
 * Parses `KEY=VALUE`. A malformed setting may contain a secret, so the error shows only its name.
 */
export function parseSetting(text: string, flag: string): NamedText {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex > 0) return [text.slice(0, equalsIndex).trim(), text.slice(equalsIndex + 1)];

  const name = /^[a-z]+(?:\.[a-z]+)+/.exec(text)?.[0];
  const subject = name === undefined ? flag : `${flag} ${name}`;
  throw new SettingsError(`${subject} is not a setting; write KEY=VALUE`);
}

export function redactSetting([name, text]: NamedText): string {
  if (!/^[\w.-]+$/.test(name)) return HIDDEN;
  if (AUTHORIZER_SETTINGS.includes(name)) return `${name}=${text}`;

  const definition = BROKER_CONFIGS_BY_NAME.get(withoutListenerPrefix(name));
  return `${name}=${definition === undefined ? HIDDEN : redactSettingValue(definition, text)}`;
}

export function parseSchema(text: string): NamedText {
  const [, subject, file] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (subject !== undefined && file !== undefined) return [subject, file];

  throw new SettingsError(
    `--schema ${text} is not valid; write SUBJECT=FILE, as in --schema orders-value=./order.avsc`,
  );
}

/**
 * Returns the port of the broker's own registry, or the URL of another. Errors do not show the text,
 * because it may contain a password.
 */
export function parseRegistry(text: string, name: string): number | string | undefined {
  if (text === '') return undefined;
  if (/^\d+$/.test(text)) return parsePort(text, name);
  if (isRegistryAddress(text)) return text;
  throw new SettingsError(
    `${name} takes ${REGISTRY_ADDRESS_DESCRIPTION}, or a port for the broker's own schema registry`,
  );
}

/** The host has to be a name, because containers get it from `extra_hosts`. */
export function parseContainerAddress(text: string, flag: string): true | string {
  if (text === '') return true;

  const isValid =
    /^(?!localhost:)[a-z][\w.-]*:\d+$/i.test(text) && parseAddress(text) !== undefined;
  if (isValid) return text;
  throw new SettingsError(
    `${flag}=${text} is no address for containers; write the name and the port that they use, such as kafka:29092`,
  );
}

/** Only such names stay on this machine. Any other would send the containers' clients elsewhere. */
export const isContainerAddress = (text: string): boolean =>
  /^(?:[a-z][\w-]*|host\.(?:docker|containers)\.internal):\d+$/i.test(text);

export function parsePrincipal(text: string): string {
  const principal = text.trim();
  if (principal === '') throw new Error('--principal is empty; write a name such as User:billing');
  return principal.includes(':') ? principal : `User:${principal}`;
}
