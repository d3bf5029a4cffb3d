/** Names the settings of a node that Apache Kafka ignores, or applies differently. */
import { hasMultipleControllers, isBroker, isBrokerOnly } from '../../broker/roles.ts';
import type { Settings } from '../../broker/settings/settings.ts';
import { splitCommaList } from '../../config/list.ts';
import { resolveListenerProtocols } from '../../config/listener-protocols.ts';
import { readMetadataCopy } from '../../host/metadata/quorum-export.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import { getEnforcedRights } from '../../profile/profile.ts';
import type { Profile } from '../../profile/profile.ts';
import { parseJaasModule } from '../../security/jaas.ts';
import { IAM_MECHANISM, readJaasPasswordsByUser } from '../../security/login-modules.ts';
import { isWildcardHost, parseListenerConfigs } from '../../server/listener-config.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Files } from '../../world/files.ts';
import { listLogDirectories } from '../kafka-storage/log-directories.ts';
import { getInterBrokerListenerName } from './apache-kafka-settings.ts';
import { describeIgnoredStoredConfigs } from './ignored-stored-configs.ts';

interface MovedNode {
  /** The node's settings as Blumfeld applies them. */
  readonly settings: Settings;
  /** The settings that are written to the file for Apache Kafka. */
  readonly values: ReadonlyMap<string, string>;
  readonly profile: Profile | undefined;
  readonly files: Files;
}

const REPLICATION_FACTOR_SETTINGS = [
  'default.replication.factor',
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
  'share.coordinator.state.topic.replication.factor',
];

/** Returns one sentence for each difference, without any secret. */
export const listApacheKafkaDifferences = (node: MovedNode): readonly string[] => [
  ...describeStoredConfigs(node),
  ...describeLogins(node),
  ...describeRights(node),
  ...describeAddresses(node),
  ...describeReplication(node),
];

function describeStoredConfigs({ settings, files }: MovedNode): readonly string[] {
  const logs = listLogDirectories(settings).map((path) => `${path}/${METADATA_DIRECTORY}`);
  const metadataLog = logs.find((path) => files.stat(path) !== undefined);
  if (metadataLog === undefined) {
    return [
      `${logs[0]} does not exist, so the configs of topics were not checked; use the working directory and the options of the broker`,
    ];
  }

  try {
    return describeIgnoredStoredConfigs(readMetadataCopy(files, metadataLog).state.committedImage);
  } catch (error) {
    return [`the configs of topics were not checked: ${getErrorMessage(error)}`];
  }
}

function* describeLogins({ settings, values }: MovedNode): Iterable<string> {
  const scramUsers = [...values]
    .filter(([name]) => /\.scram-sha-\d+\.sasl\.jaas\.config$/.test(name))
    .flatMap(([name, text]) => [
      ...readJaasPasswordsByUser(parseJaasModule(text, name), 'SCRAM-SHA-256').keys(),
    ]);
  if (scramUsers.length > 0) {
    yield `Apache Kafka ignores the SCRAM passwords of ${[...new Set(scramUsers)].join(', ')} in the settings; use PLAIN, or store them with kafka-configs`;
  }

  for (const [name, text] of values) {
    if (name.endsWith('sasl.enabled.mechanisms') && splitCommaList(text).includes(IAM_MECHANISM)) {
      yield `Apache Kafka lacks ${IAM_MECHANISM}; remove it from ${name}`;
    }
  }

  for (const name of settings.systemProperties.keys()) {
    if (name.startsWith('org.apache.kafka.')) {
      yield `Apache Kafka reads ${name} only as a system property; set it with -D in KAFKA_OPTS`;
    }
  }
}

function* describeRights({ settings, values, profile }: MovedNode): Iterable<string> {
  if (profile !== undefined && getEnforcedRights(profile) !== undefined) {
    yield 'Apache Kafka ignores the "rights" of the profile, and allows what they refuse; create ACLs instead';
  }

  const allowsAnonymous =
    !values.get('authorizer.class.name') ||
    values.get('allow.everyone.if.no.acl.found')?.trim().toLowerCase() === 'true' ||
    values.get('super.users')?.includes('User:ANONYMOUS') === true;
  if (allowsAnonymous) return;

  const protocols = resolveListenerProtocols(values);
  for (const name of [
    ...settings.list('controller.listener.names'),
    getInterBrokerListenerName(values),
  ]) {
    if (protocols.get(name) !== 'PLAINTEXT') continue;
    yield `Apache Kafka calls itself on the listener ${name} as User:ANONYMOUS, and needs CLUSTER_ACTION there; give the listener a login that is in super.users`;
  }
}

function* describeAddresses({ settings }: MovedNode): Iterable<string> {
  const { clientListeners, advertisedByListener } = parseListenerConfigs(settings);
  for (const listener of clientListeners) {
    const { name, host } = advertisedByListener.get(listener.name) ?? listener;
    if (!isWildcardHost(host)) continue;

    yield host === ''
      ? `Apache Kafka advertises this machine's name for the listener ${name}; set advertised.listeners if clients need another address`
      : `Apache Kafka refuses to advertise ${host} for the listener ${name}; set advertised.listeners`;
  }
}

function* describeReplication({ settings }: MovedNode): Iterable<string> {
  if (!isBroker(settings) || isBrokerOnly(settings) || hasMultipleControllers(settings)) return;

  const names = REPLICATION_FACTOR_SETTINGS.filter((name) => settings.int(name) > 1);
  if (names.length === 0) return;
  const assignments = names.map((name) => `${name}=${settings.int(name)}`);
  yield `a single broker of Apache Kafka cannot create topics with ${assignments.join(', ')}; write 1, or add brokers`;
}
