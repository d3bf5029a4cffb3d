/**
 * The TLS settings that the start scripts of the images write: from /etc/kafka/secrets (Apache
 * Kafka, Confluent), and from Bitnami's folder `certs`.
 */
import { dirname } from 'node:path/posix';
import type { ImageVariables } from './image-variables.ts';

type SettingValues = ReadonlyMap<string, string>;

const SECRETS_DIRECTORY = '/etc/kafka/secrets';

const SETTING_BY_SECRET_VARIABLE = new Map([
  ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location'],
  ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password'],
  ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password'],
  ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location'],
  ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password'],
]);

/**
 * `exported` replaces the variables of these settings, as in the scripts. `extensions` has what
 * the scripts leave out, and replaces nothing.
 */
export function readSecrets(
  variables: ImageVariables,
  explicitSettings: SettingValues,
): { readonly exported: SettingValues; readonly extensions: SettingValues } {
  // The scripts look at the names of the listeners, and not at their protocols.
  const exportsKeyStore =
    !variables.rules.isBitnami &&
    variables.get('KAFKA_ADVERTISED_LISTENERS')?.includes('SSL://') === true;
  const exportsTrustStore =
    exportsKeyStore && /required|requested/.test(variables.get('KAFKA_SSL_CLIENT_AUTH') ?? '');
  // Otherwise no client depends on the trust store, so it is not worth a warning.
  const asksForCertificates = [...explicitSettings].some(
    ([name, text]) => name.endsWith('ssl.client.auth') && /requ/i.test(text),
  );

  const exported = new Map<string, string>();
  const extensions = new Map<string, string>();
  for (const [variable, setting] of SETTING_BY_SECRET_VARIABLE) {
    const fileName = variables.get(variable);
    if (fileName === undefined) continue;

    const isTrustStore = setting.startsWith('ssl.truststore');
    const isExported = isTrustStore ? exportsTrustStore : exportsKeyStore;
    const requestExtension = (): boolean =>
      isTrustStore && !asksForCertificates
        ? variables.rules.allowsExtensions
        : variables.requestExtension([variable]);
    const applies = isExported || (!explicitSettings.has(setting) && requestExtension());
    if (!applies) continue;

    const path = `${SECRETS_DIRECTORY}/${fileName}`;
    const text = setting.endsWith('.password') ? variables.readFile(path, variable) : path;
    (isExported ? exported : extensions).set(
      setting,
      variables.toSettingValue(setting, text, path),
    );
  }

  return { exported, extensions };
}

/** Explicit settings replace these. */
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

/** A store is either a file or text, so one that is given in the other form is left out. */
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
