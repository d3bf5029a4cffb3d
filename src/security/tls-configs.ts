/**
 * Reads the `ssl.*` configs of a listener or a client, and the key stores and trust stores that
 * they refer to.
 */
import type { ListenerConfigReader } from '../config/listener-configs.ts';
import type { BrokerConfigName } from '../config/reader.ts';
import { SettingsError } from '../config/settings-error.ts';
import { getListenerConfigBaseName } from '../config/sources.ts';
import { sortLikeJavaHashMap } from '../wire/java-hash.ts';
import { type Files, StorageFailure } from '../world/files.ts';
import type { TlsServerTerms, TlsTerms } from '../world/network.ts';
import { toPem } from './stores/key-entries.ts';
import {
  type KeyEntry,
  type KeyStoreContents,
  type StoreEntry,
  StoreProblem,
} from './stores/entries.ts';
import { readKeyOrTrustStore } from './stores/store.ts';

/**
 * The TLS configs that can change while a node runs. Apache Kafka applies only changes of the
 * stores. The last three are applied here, too, because an administrator who changes them
 * expects that they keep clients out.
 */
const RECONFIGURABLE_NAMES = [
  'ssl.keystore.type',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.key.password',
  'ssl.truststore.type',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.certificates',
  'ssl.client.auth',
  'ssl.cipher.suites',
  'ssl.enabled.protocols',
] as const satisfies readonly BrokerConfigName[];

/**
 * Whether a change of this config applies without a restart. The name may have the prefix of a
 * listener.
 */
export const isReconfigurable = (name: string): boolean =>
  RECONFIGURABLE_NAMES.some((baseName) => baseName === (getListenerConfigBaseName(name) ?? name));

/**
 * Serializes the values of the reconfigurable TLS configs and of the host name check, so that a
 * comparison detects a change.
 */
export function serializeTlsConfigs(configs: ListenerConfigReader): string {
  const names = [...RECONFIGURABLE_NAMES, 'ssl.endpoint.identification.algorithm'] as const;
  return JSON.stringify(names.map((name) => configs.optional(name)));
}

/**
 * Text that changes with the configs of `serializeTlsConfigs`, and with the modification time of a
 * store's file.
 */
export function computeTlsFingerprint(configs: ListenerConfigReader, files: Files): string {
  const paths = [
    configs.optional('ssl.keystore.location'),
    configs.optional('ssl.truststore.location'),
  ];
  const modifiedTimesMs = paths.map((path) => path && readModifiedMs(path, files));
  return serializeTlsConfigs(configs) + modifiedTimesMs.join();
}

function readModifiedMs(path: string, files: Files): number | undefined {
  try {
    return files.stat(path)?.modifiedMs;
  } catch {
    return undefined;
  }
}

export class TlsConfigError extends SettingsError {
  readonly setting: string;
  /** The message without the name of the setting. */
  readonly problem: string;

  constructor(setting: string, value: string | null, problem: string) {
    super(value === null ? `${setting} ${problem}` : `${setting}=${value} ${problem}`);
    this.setting = setting;
    this.problem = value === null ? problem : `${value} ${problem}`;
  }
}

interface WithStoreEntries {
  /** The certificates in the key store, by alias. */
  readonly entries: readonly StoreEntry[];
}

export type ListenerTlsOptions = TlsServerTerms & WithStoreEntries;

/**
 * Reads the TLS configs and stores of a listener. Throws SettingsError, for example if it has no
 * private key.
 */
export function loadServerTlsOptions(
  configs: ListenerConfigReader,
  files: Files,
  listenerName: string,
): ListenerTlsOptions {
  const tlsOptions = loadTlsOptions(configs, files);
  if (tlsOptions.identities.length === 0) {
    const storeSource = findStoreSource('keystore', configs);
    if (storeSource !== undefined) {
      throw new TlsConfigError(
        ...storeSource,
        'has no private key; a listener needs one with its certificate',
      );
    }
    throw new SettingsError(
      `Listener ${listenerName} needs a certificate for TLS; set ssl.keystore.location, or ssl.keystore.certificate.chain and ssl.keystore.key`,
    );
  }

  return {
    ...tlsOptions,
    clientAuth: configs.string('ssl.client.auth') as TlsServerTerms['clientAuth'],
  };
}

/** Reads the configs that clients and servers have in common. Throws TlsConfigError. */
export function loadTlsOptions(
  configs: ListenerConfigReader,
  files: Files,
): TlsTerms & WithStoreEntries {
  const suites = configs.list('ssl.cipher.suites');
  const ciphers = toOpensslCiphers(suites);
  if (ciphers === '') {
    throw new TlsConfigError(
      configs.resolveName('ssl.cipher.suites'),
      suites.join(','),
      'has no supported cipher suite; use the names of Java, such as TLS_AES_256_GCM_SHA384',
    );
  }

  const { keys, entries } = loadStore('keystore', configs, files) ?? { keys: [], entries: [] };
  const identities = selectPreferredKeys(keys).map(({ key, chain }) => ({
    certificates: chain.map(toPem).join(''),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
  }));
  const trustStore = loadStore('truststore', configs, files);
  const trustedCertificates = trustStore?.trustedCertificates.map(toPem);

  return {
    identities,
    entries,
    trusted: trustedCertificates,
    protocols: configs.list('ssl.enabled.protocols'),
    ciphers,
  };
}

/**
 * Selects one key of each type. If there are several, selects the same one as Java: the first in
 * its hash table of aliases.
 */
function selectPreferredKeys(keys: readonly KeyEntry[]): readonly KeyEntry[] {
  const entryByKeyType = new Map<string | undefined, KeyEntry>();
  for (const entry of sortLikeJavaHashMap(keys, ({ alias }) => alias)) {
    const type = entry.key.asymmetricKeyType;
    if (!entryByKeyType.has(type)) entryByKeyType.set(type, entry);
  }
  return [...entryByKeyType.values()];
}

type StoreKind = 'keystore' | 'truststore';

/** The configs that contain the store itself, in PEM. */
const INLINE_CONFIG_BY_KIND = {
  keystore: 'ssl.keystore.key',
  truststore: 'ssl.truststore.certificates',
} as const;

const CHAIN_CONFIG = 'ssl.keystore.certificate.chain';

/**
 * Returns the setting that provides the store, and its path, for error messages. The path is null
 * for inline PEM. Returns undefined if no store is configured.
 */
function findStoreSource(
  kind: StoreKind,
  configs: ListenerConfigReader,
): readonly [setting: string, path: string | null] | undefined {
  const locationConfig = `ssl.${kind}.location` as const;
  const path = configs.optional(locationConfig);
  if (path !== null) return [configs.resolveName(locationConfig), path];

  const inlineConfig = INLINE_CONFIG_BY_KIND[kind];
  if (configs.optional(inlineConfig) === null) return undefined;
  return [configs.resolveName(inlineConfig), null];
}

function loadStore(
  kind: StoreKind,
  configs: ListenerConfigReader,
  files: Files,
): KeyStoreContents | undefined {
  const inlineConfig = INLINE_CONFIG_BY_KIND[kind];
  const locationConfig = `ssl.${kind}.location` as const;
  const inlineText = configs.optional(inlineConfig);
  const path = configs.optional(locationConfig);
  if (inlineText !== null && path !== null) {
    throw new TlsConfigError(
      configs.resolveName(inlineConfig),
      null,
      `and ${configs.resolveName(locationConfig)} are both set; remove one of them`,
    );
  }

  const isKeyStore = kind === 'keystore';
  const chain = isKeyStore ? configs.optional(CHAIN_CONFIG) : null;
  const hasChain = chain !== null;
  const hasInlineText = inlineText !== null;
  if (isKeyStore && hasChain !== hasInlineText) {
    const presentConfig = hasChain ? CHAIN_CONFIG : inlineConfig;
    const missingConfig = hasChain ? inlineConfig : CHAIN_CONFIG;
    throw new TlsConfigError(
      configs.resolveName(presentConfig),
      null,
      `is set, but ${missingConfig} is not; they belong together`,
    );
  }

  const source = findStoreSource(kind, configs);
  if (source === undefined) return undefined;

  const storePassword = configs.optional(`ssl.${kind}.password`) ?? undefined;
  const keyPassword = isKeyStore ? (configs.optional('ssl.key.password') ?? undefined) : undefined;
  try {
    const bytes =
      inlineText === null
        ? files.readFile(path ?? '')
        : Buffer.from(`${chain ?? ''}\n${inlineText}`);
    const contents = readKeyOrTrustStore(bytes, { storePassword, keyPassword }, isKeyStore);
    if (!isKeyStore && contents.trustedCertificates.length === 0) {
      throw new StoreProblem('has no certificate to trust');
    }
    return contents;
  } catch (error) {
    if (error instanceof StorageFailure) {
      const problem = error.code === 'ENOENT' ? 'does not exist' : `cannot be read: ${error.code}`;
      throw new TlsConfigError(...source, problem);
    }

    if (!(error instanceof StoreProblem)) throw error;
    const { message, passwordKind } = error;
    if (passwordKind === undefined) throw new TlsConfigError(...source, message);

    // Decides which password setting the error names. Without `ssl.key.password`, keys are
    // decrypted with the store's password, so that one is at fault.
    const concernsStorePassword =
      passwordKind === 'store' || (keyPassword === undefined && storePassword !== undefined);
    const setting = concernsStorePassword ? (`ssl.${kind}.password` as const) : 'ssl.key.password';
    const verb = configs.isSet(setting) ? 'see' : 'set';
    throw new TlsConfigError(...source, `${message}; ${verb} ${configs.resolveName(setting)}`);
  }
}

/** The standard names of cipher suites, which Java uses. */
const CIPHER_SUITE_PATTERN = /^(?:TLS|SSL)_([A-Z_]+)_WITH_([A-Z0-9_]+)$/;

/**
 * Converts Java's names of cipher suites to an OpenSSL cipher list. Returns undefined for an empty
 * list, which selects the default suites, and '' if no name can be converted.
 */
function toOpensslCiphers(suites: readonly string[]): string | undefined {
  if (suites.length === 0) return undefined;
  return suites.flatMap((suite) => toOpensslName(suite) ?? []).join(':');
}

/**
 * Converts Java's name of a cipher suite to OpenSSL's; for TLS 1.3 they are the same. Returns
 * undefined for pseudo-suites such as TLS_EMPTY_RENEGOTIATION_INFO_SCSV.
 */
function toOpensslName(suite: string): string | undefined {
  const [, keyExchange = '', cipher = ''] = CIPHER_SUITE_PATTERN.exec(suite) ?? [];
  if (cipher === '') return /^TLS_(?:AES|CHACHA20)_/.test(suite) ? suite : undefined;

  const name = cipher
    .replace(/^CHACHA20_POLY1305_SHA256$/, 'CHACHA20-POLY1305')
    .replace(/^3DES_EDE_CBC_/, 'DES-CBC3-')
    .replace(/^(AES|CAMELLIA|ARIA)_(\d+)_/, '$1$2_')
    .replace(/_CBC_/, '_')
    .replaceAll('_', '-');

  return keyExchange === 'RSA' ? name : `${keyExchange.replaceAll('_', '-')}-${name}`;
}
