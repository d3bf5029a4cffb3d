/** Reads the `ssl.*` configs of a listener or a client, and the key stores and trust stores that they refer to. */
import type { ListenerConfigReader } from '../config/listener-configs.ts';
import type { BrokerConfigName } from '../config/reader.ts';
import { SettingsError } from '../config/settings-error.ts';
import { sortLikeJavaHashMap } from '../wire/java-hash.ts';
import { type Files, StorageFailure } from '../world/files.ts';
import type { TlsServerTerms, TlsTerms } from '../world/network.ts';
import { pemOf } from './stores/key-entries.ts';
import { type KeyEntry, type Store, type StoreEntry, StoreProblem } from './stores/entries.ts';
import { readStore } from './stores/store.ts';

const ALL = [
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.key.password',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.certificates',
  'ssl.client.auth',
  'ssl.cipher.suites',
  'ssl.enabled.protocols',
] as const satisfies readonly BrokerConfigName[];

/** Text that changes whenever a config or the modification time of a store changes. */
export function fingerprintOf(configs: ListenerConfigReader, files: Files): string {
  const values = ALL.map((name) => {
    const value = configs.optional(name) ?? '';
    return name.endsWith('.location') && value !== '' ? [value, modifiedMsOf(value, files)] : value;
  });
  return JSON.stringify(values);
}

function modifiedMsOf(path: string, files: Files): number | undefined {
  try {
    return files.stat(path)?.modifiedMs;
  } catch {
    return undefined;
  }
}

export class TlsConfigError extends SettingsError {
  readonly setting: string;
  /** The rest of the message. */
  readonly problem: string;

  constructor(setting: string, value: string | null, problem: string) {
    super(`${setting}${value === null ? '' : `=${value}`} ${problem}`);
    this.setting = setting;
    this.problem = value === null ? problem : `${value} ${problem}`;
  }
}

interface WithEntries {
  /** The certificates in the key store, by alias. */
  readonly entries: readonly StoreEntry[];
}

export type ListenerTerms = TlsServerTerms & WithEntries;

/** Throws SettingsError. */
export function serverTermsOf(configs: ListenerConfigReader, files: Files, listenerName: string): ListenerTerms {
  const terms = termsOf(configs, files);
  if (terms.identities.length === 0) {
    const store = sourceOf('keystore', configs);
    if (store !== undefined) throw new TlsConfigError(...store, 'has no private key; a listener needs one with its certificate');
    throw new SettingsError(
      `Listener ${listenerName} needs a certificate for TLS; set ssl.keystore.location, or ssl.keystore.certificate.chain and ssl.keystore.key`,
    );
  }
  return { ...terms, clientAuth: configs.string('ssl.client.auth') as TlsServerTerms['clientAuth'] };
}

/** Reads the configs that clients and servers have in common. Throws TlsConfigError. */
export function termsOf(configs: ListenerConfigReader, files: Files): TlsTerms & WithEntries {
  const suites = configs.list('ssl.cipher.suites');
  const ciphers = opensslCiphers(suites);
  if (ciphers === '') {
    throw new TlsConfigError(
      configs.resolveName('ssl.cipher.suites'),
      suites.join(','),
      'has no supported cipher suite; use the names of Java, such as TLS_AES_256_GCM_SHA384',
    );
  }
  const { keys, entries } = storeOf('keystore', configs, files) ?? { keys: [], entries: [] };
  const identities = preferredKeys(keys).map(({ key, chain }) => ({
    certificates: chain.map(pemOf).join(''),
    key: key.export({ type: 'pkcs8', format: 'pem' }) as string,
  }));
  const trusted = storeOf('truststore', configs, files)?.trusted.map(pemOf);
  return { identities, entries, trusted, protocols: configs.list('ssl.enabled.protocols'), ciphers };
}

/** Selects one key of each type. If there are several, selects the same one as Java: the first in its hash table of aliases. */
function preferredKeys(keys: readonly KeyEntry[]): readonly KeyEntry[] {
  const ofType = new Map<string | undefined, KeyEntry>();
  for (const entry of sortLikeJavaHashMap(keys, ({ alias }) => alias)) {
    const type = entry.key.asymmetricKeyType;
    if (!ofType.has(type)) ofType.set(type, entry);
  }
  return [...ofType.values()];
}

type Kind = 'keystore' | 'truststore';

/** The configs that contain the store itself, in PEM. */
const INLINE = { keystore: 'ssl.keystore.key', truststore: 'ssl.truststore.certificates' } as const;
const CHAIN = 'ssl.keystore.certificate.chain';

/** The store as error messages name it; undefined if none is configured. */
function sourceOf(kind: Kind, configs: ListenerConfigReader): readonly [setting: string, path: string | null] | undefined {
  const location = `ssl.${kind}.location` as const;
  const path = configs.optional(location);
  if (path !== null) return [configs.resolveName(location), path];
  return configs.optional(INLINE[kind]) === null ? undefined : [configs.resolveName(INLINE[kind]), null];
}

function storeOf(kind: Kind, configs: ListenerConfigReader, files: Files): Store | undefined {
  const [inline, location] = [INLINE[kind], `ssl.${kind}.location`] as const;
  const [text, path] = [configs.optional(inline), configs.optional(location)];
  if (text !== null && path !== null)
    throw new TlsConfigError(
      configs.resolveName(inline),
      null,
      `and ${configs.resolveName(location)} are both set; remove one of them`,
    );
  const isKeyStore = kind === 'keystore';
  const chain = isKeyStore ? configs.optional(CHAIN) : null;
  if (isKeyStore && (chain === null) !== (text === null)) {
    const [given, missing] = chain === null ? [inline, CHAIN] : [CHAIN, inline];
    throw new TlsConfigError(configs.resolveName(given), null, `is set, but ${missing} is not; they belong together`);
  }
  const source = sourceOf(kind, configs);
  if (source === undefined) return undefined;
  const store = configs.optional(`ssl.${kind}.password`) ?? undefined;
  const key = isKeyStore ? (configs.optional('ssl.key.password') ?? undefined) : undefined;
  try {
    const bytes = text === null ? files.readFile(path ?? '') : Buffer.from(`${chain ?? ''}\n${text}`);
    const found = readStore(bytes, { store, key }, isKeyStore);
    if (!isKeyStore && found.trusted.length === 0) throw new StoreProblem('has no certificate to trust');
    return found;
  } catch (error) {
    if (error instanceof StorageFailure)
      throw new TlsConfigError(...source, error.code === 'ENOENT' ? 'does not exist' : `cannot be read: ${error.code}`);
    if (!(error instanceof StoreProblem)) throw error;
    const { message, secret } = error;
    const isOfStore = secret === 'store' || (key === undefined && store !== undefined);
    const setting = isOfStore ? (`ssl.${kind}.password` as const) : 'ssl.key.password';
    const remedy = secret === undefined ? '' : `; ${configs.isSet(setting) ? 'see' : 'set'} ${configs.resolveName(setting)}`;
    throw new TlsConfigError(...source, `${message}${remedy}`);
  }
}

/** The standard names of cipher suites, which Java uses. */
const NAME = /^(?:TLS|SSL)_([A-Z_]+)_WITH_([A-Z0-9_]+)$/;

/** Returns undefined to select the default suites. Returns an empty string if OpenSSL supports none of the given suites. */
function opensslCiphers(suites: readonly string[]): string | undefined {
  if (suites.length === 0) return undefined;
  return suites.flatMap((suite) => opensslName(suite) ?? []).join(':');
}

/** Undefined for pseudo-suites such as TLS_EMPTY_RENEGOTIATION_INFO_SCSV. TLS 1.3 suites have the same name. */
function opensslName(suite: string): string | undefined {
  const [, exchange = '', cipher = ''] = NAME.exec(suite) ?? [];
  if (cipher === '') return /^TLS_(?:AES|CHACHA20)_/.test(suite) ? suite : undefined;
  const name = cipher
    .replace(/^CHACHA20_POLY1305_SHA256$/, 'CHACHA20-POLY1305')
    .replace(/^3DES_EDE_CBC_/, 'DES-CBC3-')
    .replace(/^(AES|CAMELLIA|ARIA)_(\d+)_/, '$1$2_')
    .replace(/_CBC_/, '_')
    .replaceAll('_', '-');
  return exchange === 'RSA' ? name : `${exchange.replaceAll('_', '-')}-${name}`;
}
