/**
 * The TLS settings that the start scripts of the images write: from /etc/kafka/secrets (Apache
 * Kafka, Confluent), and from Bitnami's folder `certs`.
 */
import { dirname } from 'node:path/posix';
import type { ImageVariables } from './image-variables.ts';

type SettingValues = ReadonlyMap<string, string>;

const SECRETS_DIRECTORY = '/etc/kafka/secrets';

type Store = 'keystore' | 'truststore';

/**
 * A variable that names a file in `SECRETS_DIRECTORY`, and the setting that gets the file's path or
 * content.
 */
interface Secret {
  readonly variable: string;
  readonly setting: string;
  readonly store: Store;
}

const SECRETS: readonly Secret[] = (
  [
    ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location', 'keystore'],
    ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password', 'keystore'],
    ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password', 'keystore'],
    ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location', 'truststore'],
    ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password', 'truststore'],
  ] as const
).map(([variable, setting, store]) => ({ variable, setting, store }));

/**
 * Turns the variables of `SECRETS` into settings. `exported` has the settings that the image's
 * script writes, which replace explicit settings. `extensions` has those that only Blumfeld
 * applies, which never replace an explicit setting.
 */
export function readSecrets(
  variables: ImageVariables,
  explicitSettings: SettingValues,
): { readonly exported: SettingValues; readonly extensions: SettingValues } {
  const exportedStores = listExportedStores(variables);
  const exported = new Map<string, string>();
  const extensions = new Map<string, string>();

  for (const secret of SECRETS) {
    const fileName = variables.get(secret.variable);
    if (fileName === undefined) continue;

    if (exportedStores.includes(secret.store)) {
      exported.set(secret.setting, readSecret(secret, fileName, variables));
    } else if (requestSecretAsExtension(secret, variables, explicitSettings)) {
      extensions.set(secret.setting, readSecret(secret, fileName, variables));
    }
  }

  return { exported, extensions };
}

/** The stores whose settings the image's script writes from the files in `SECRETS_DIRECTORY`. */
function listExportedStores(variables: ImageVariables): readonly Store[] {
  if (variables.rules.isBitnami) return [];

  // The scripts look at the names of the listeners, and not at their protocols.
  if (!variables.get('KAFKA_ADVERTISED_LISTENERS')?.includes('SSL://')) return [];

  const clientAuth = variables.get('KAFKA_SSL_CLIENT_AUTH') ?? '';
  return /required|requested/.test(clientAuth) ? ['keystore', 'truststore'] : ['keystore'];
}

/**
 * For a variable that the image would ignore, returns whether Blumfeld applies it anyway. Records
 * it for a warning if clients depend on it.
 */
function requestSecretAsExtension(
  { variable, setting, store }: Secret,
  variables: ImageVariables,
  explicitSettings: SettingValues,
): boolean {
  if (explicitSettings.has(setting)) return false;

  // Clients depend on the trust store only if a listener asks for their certificates.
  const deservesWarning = store === 'keystore' || asksForCertificates(explicitSettings);
  return deservesWarning
    ? variables.requestExtension([variable])
    : variables.rules.allowsExtensions;
}

const asksForCertificates = (settings: SettingValues): boolean =>
  [...settings].some(([name, text]) => name.endsWith('ssl.client.auth') && /requ/i.test(text));

/**
 * Returns the value for the secret's setting: the content of the file for a password, and the
 * file's path for a location.
 */
function readSecret(
  { variable, setting }: Secret,
  fileName: string,
  variables: ImageVariables,
): string {
  const path = `${SECRETS_DIRECTORY}/${fileName}`;
  const text = setting.endsWith('.password') ? variables.readFile(path, variable) : path;
  return variables.toSettingValue(setting, text, path);
}

/**
 * Returns the TLS settings that Bitnami's scripts derive from `KAFKA_TLS_*` and the folder `certs`.
 * They are defaults: explicit settings override them.
 */
export function readBitnamiTlsSettings(
  variables: ImageVariables,
  tlsListeners: readonly string[],
  explicitSettings: SettingValues,
): SettingValues {
  const isPem = variables.get('KAFKA_TLS_TYPE')?.toUpperCase() === 'PEM';
  const keyStore = variables.findBitnamiConfigFile(`certs/kafka.keystore.${isPem ? 'pem' : 'jks'}`);
  const hasOwnKeyStore = hasSetting(explicitSettings, /ssl\.keystore\.(?:location|key)$/);
  const usesStores = keyStore !== undefined && (variables.hasBitnamiDefaults || !hasOwnKeyStore);

  const settingByVariable = new Map([
    ['KAFKA_TLS_CLIENT_AUTH', 'ssl.client.auth'],
    ...tlsListeners.map(
      (name) =>
        [
          `KAFKA_TLS_${name.toUpperCase()}_CLIENT_AUTH`,
          `listener.name.${name}.ssl.client.auth`,
        ] as const,
    ),
  ]);
  const givenNames = [
    ...variables.selectGiven([...settingByVariable.keys()]),
    ...(usesStores ? [keyStore] : []),
  ];
  if (!variables.hasBitnamiDefaults && !variables.requestExtension(givenNames)) return new Map();

  const values = new Map(usesStores ? [['ssl.client.auth', 'required']] : []);
  for (const [variable, setting] of settingByVariable) {
    const clientAuth = variables.get(variable);
    if (clientAuth !== undefined) values.set(setting, clientAuth);
  }

  if (!usesStores) return values;
  return new Map([...values, ...readStores(variables, keyStore, isPem, explicitSettings)]);
}

const hasSetting = (settings: SettingValues, pattern: RegExp): boolean =>
  [...settings.keys()].some((name) => pattern.test(name));

/**
 * Yields the settings for Bitnami's key store and trust store. Kafka takes a store either as a file
 * or as PEM text, not both. So a store is left out if the explicit settings give it in the other
 * form.
 */
function* readStores(
  variables: ImageVariables,
  keyStore: string,
  isPem: boolean,
  explicitSettings: SettingValues,
): Iterable<readonly [string, string]> {
  const type = isPem ? 'PEM' : 'JKS';
  const findBesideKeyStore = (name: string): string =>
    variables.findBitnamiConfigFile(`certs/${name}`) ?? `${dirname(keyStore)}/${name}`;
  const givenTrustStore = variables.get('KAFKA_TLS_TRUSTSTORE_FILE');
  const trustStore =
    givenTrustStore === undefined
      ? findBesideKeyStore(`kafka.truststore.${type.toLowerCase()}`)
      : (variables.findCopiedFile(givenTrustStore) ?? givenTrustStore);

  yield ['ssl.keystore.type', type];
  yield ['ssl.truststore.type', type];

  const password = variables.get('KAFKA_CERTIFICATE_PASSWORD');
  if (password !== undefined) {
    const value = variables.toSettingValue(
      'ssl.key.password',
      password,
      'KAFKA_CERTIFICATE_PASSWORD',
    );
    const owners = isPem ? ['key'] : ['key', 'keystore', 'truststore'];
    for (const owner of owners) yield [`ssl.${owner}.password`, value];
  }

  if (!isPem) {
    if (!hasSetting(explicitSettings, /ssl\.keystore\.key$/)) {
      yield ['ssl.keystore.location', keyStore];
    }
    if (!hasSetting(explicitSettings, /ssl\.truststore\.certificates$/)) {
      yield ['ssl.truststore.location', trustStore];
    }
    return;
  }

  const readPem = (path: string): string => variables.readFile(path, 'KAFKA_TLS_TYPE=PEM');
  if (!hasSetting(explicitSettings, /ssl\.keystore\.location$/)) {
    yield ['ssl.keystore.key', readPem(findBesideKeyStore('kafka.keystore.key'))];
    yield ['ssl.keystore.certificate.chain', readPem(keyStore)];
  }
  if (!hasSetting(explicitSettings, /ssl\.truststore\.location$/)) {
    yield ['ssl.truststore.certificates', readPem(trustStore)];
  }
}
