/** Settings of `blumfeld schema-registry`, with the names of Confluent's registry and of its image `cp-schema-registry`. */
import type { Environment } from '../../basics/environment.ts';
import { configsOfListener } from '../../config/listener-configs.ts';
import { type Level, LEVELS } from '../../registry/entities.ts';
import type { TlsServerTerms } from '../../world/network.ts';
import type { Files } from '../../world/files.ts';
import { REGISTRY_PORT } from '../start/control-options.ts';

const PREFIX = 'SCHEMA_REGISTRY_';
const OF_KAFKA = 'kafkastore.';
const LEVEL_NAMES = ['schema.compatibility.level', 'avro.compatibility.level'];
const SEPARATORS: Readonly<Record<string, string>> = { _: '.', __: '_', ___: '-' };

/** Settings that this registry uses, or can ignore without a warning. `port` and `service` are variables that Kubernetes sets. */
const KNOWN =
  /^(?:listeners|kafkastore\..*|ssl\..*|authentication\..*|host\.name|debug|url|opts|heap\.opts|jvm\..*|jmx\..*|log4j\..*|(?:leader|master)\.eligibility|schema\.registry\..*|inter\.instance\..*|port.*|service\..*)$/;

export type RegistrySettings = ReadonlyMap<string, string>;

/** The image derives the names of settings from variables: `SCHEMA_REGISTRY_HOST_NAME` is `host.name`. */
export function registrySettings(environment: Environment): RegistrySettings {
  const nameOf = (variable: string): string =>
    variable
      .slice(PREFIX.length)
      .toLowerCase()
      .replaceAll(/_{1,3}/g, (one) => SEPARATORS[one] ?? one);
  return new Map(
    Object.entries(environment).flatMap(([name, value]) =>
      name.startsWith(PREFIX) && value ? [[nameOf(name), value] as const] : [],
    ),
  );
}

const variableOf = (name: string): string =>
  PREFIX + name.replaceAll(/[._-]/g, (one) => ({ '.': '_', _: '__', '-': '___' })[one] ?? one).toUpperCase();

/** Configs of the connection to Kafka. */
export const kafkaSettings = (settings: RegistrySettings): ReadonlyMap<string, string> =>
  new Map([...settings].flatMap(([name, value]) => (name.startsWith(OF_KAFKA) ? [[name.slice(OF_KAFKA.length), value]] : [])));

/** One sentence for each variable that has no effect. */
export const unknownSettings = (settings: RegistrySettings): readonly string[] =>
  [...settings.keys()]
    .filter((name) => !KNOWN.test(name) && !LEVEL_NAMES.includes(name))
    .map((name) => `${variableOf(name)} has no effect: this registry has no setting ${name}`);

export interface RegistryListener {
  readonly port: string;
  /** Empty: all addresses. */
  readonly host: string;
  readonly usesTls: boolean;
}

/** Throws an Error unless there is exactly one listener. */
export function listenerIn(settings: RegistrySettings): RegistryListener {
  const listeners = settings.get('listeners');
  if (listeners === undefined) return { port: `${REGISTRY_PORT}`, host: '', usesTls: false };
  const [, scheme, host = '', port = ''] = /^\s*(https?):\/\/(\[[^\]]+\]|[^:/,]*):(\d+)\/?\s*$/i.exec(listeners) ?? [];
  if (scheme === undefined)
    throw new Error(`${variableOf('listeners')} ${listeners} is not supported; write one address, such as http://0.0.0.0:8081`);
  return { port, host: host.replace(/^\[(.*)\]$/, '$1'), usesTls: scheme.toLowerCase() === 'https' };
}

/** The compatibility level of subjects without a config. */
export function levelIn(settings: RegistrySettings): Level | undefined {
  const name = LEVEL_NAMES.find((one) => settings.has(one));
  if (name === undefined) return undefined;
  const given = settings.get(name);
  const level = LEVELS.find((one) => one === given?.toUpperCase());
  if (level === undefined) throw new Error(`${variableOf(name)} ${given} is not valid; use ${LEVELS.join(', ').toLowerCase()}`);
  return level;
}

/** Reads the certificate of the registry. Throws SettingsError. */
export async function tlsIn(settings: RegistrySettings, files: Files): Promise<TlsServerTerms> {
  const { serverTermsOf } = await import('../../security/tls-configs.ts');
  const isRequired = settings.get('ssl.client.auth')?.toLowerCase() === 'true';
  const clientAuth = settings.get('ssl.client.authentication')?.toLowerCase() ?? (isRequired ? 'required' : 'none');
  const configs = new Map([...settings].filter(([name]) => name.startsWith('ssl.'))).set('ssl.client.auth', clientAuth);
  return serverTermsOf(configsOfListener({ explicit: () => configs }, 'https'), files, 'https');
}
