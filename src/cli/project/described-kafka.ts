/** Turns the profile of a running Kafka into the members of `blumfeld.json`. */
import { describeConfigsOfResources } from '../../admin/configs.ts';
import { parseOlderRelease } from '../../api/older/release.ts';
import { formatHostAndPort, parseAddress } from '../../basics/host-and-port.ts';
import { namesOtherMachine } from '../../basics/other-machine.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { DEVELOPMENT_DEFAULTS } from '../../broker/settings/settings.ts';
import type { Address } from '../../client/connections/broker-connection.ts';
import type { ClientConfig, KafkaClient } from '../../client/kafka-client.ts';
import { splitCommaList } from '../../config/list.ts';
import { normalizeTimeSettingsToMs } from '../../config/millisecond-settings.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { TOPIC_CONFIGS_BY_NAME } from '../../config/topic-configs.ts';
import { parseConfigValue, toConfigDisplayValue } from '../../config/value.ts';
import { deriveContainerPort } from '../../library/container-listener.ts';
import {
  formatMissingProfileParts,
  type Profile,
  type ProfileTopic,
} from '../../profile/profile.ts';
import { AUTHORIZER_SETTINGS } from '../../profile/settings.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import { createKafkaClient } from '../client/client-config.ts';
import { getClientFiles, setClientMachine } from '../client/client-machine.ts';
import { exitCodeOf, Failure } from '../client/failure.ts';
import { fetchSchemasTopicErrorCode, openClusterRegistry } from '../client/registry.ts';
import { fetchProfileWithNewClient } from '../profile/actions.ts';
import { findSettingProblem } from './configs.ts';
import { describeSchemas, MAX_LISTED_NAMES } from './described-schemas.ts';
import { isContainerAddress } from '../../library/description/values.ts';
import { listInternalTopics } from './internal-topics.ts';

const DEFAULT_LEVEL = 'BACKWARD';
const REGISTRY_ADVICE = 'name the registry with --schema-registry URL';
const MISSING_TOPIC_CODES: readonly number[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
];

/** Sends every connection to one address. */
class SingleBrokerNetwork extends NodeNetwork {
  readonly #address: Address;

  constructor(address: Address) {
    super();
    this.#address = address;
  }

  override lookUp: NodeNetwork['lookUp'] = (_host, ...rest) =>
    super.lookUp(this.#address.host, ...rest);

  override connectTo: NodeNetwork['connectTo'] = (_host, _port, ...rest) =>
    super.connectTo(this.#address.host, this.#address.port, ...rest);
}

export async function describeKafka(
  config: ClientConfig,
  namedRegistry: SchemaRegistry | undefined,
) {
  // The ports and the size of a shared cluster say nothing about this machine.
  const [address] = config.brokers;
  const isLocal = address !== undefined && !namesOtherMachine(formatHostAndPort(address));

  // A Compose service often advertises names that only containers know. Its first broker can answer
  // all that the file needs.
  const clusterClient = createKafkaClient(config);
  if (isLocal) {
    setClientMachine({ network: new SingleBrokerNetwork(address), files: getClientFiles() });
  }

  const notes: string[] = [];
  const { profile, schemaFiles } = await readProfileAndSchemas(
    config,
    namedRegistry,
    clusterClient,
    notes,
  ).finally(() => clusterClient.close());
  const gaps = [...profile.unknown].filter(([path]) => /^settings$|^topics\b/.test(path));
  notes.push(...formatMissingProfileParts(new Map(gaps)).map((line) => `left out ${line}`));
  notes.push(...listRegistryNotes(profile));

  const brokers = isLocal ? (profile.brokers ?? 1) : 1;
  const { port, forContainers } = isLocal
    ? choosePorts(address.port, await readAdvertisedAddresses(config))
    : {};

  if (brokers > 1 && forContainers !== undefined) {
    notes.push(
      `all brokers get the name of ${forContainers} and the next ports; remove their other names from the containers' bootstrap servers`,
    );
  }
  if (config.tls !== undefined || config.login !== undefined) {
    notes.push('this Kafka has TLS or a login; add "tls" or "users" if the application needs them');
  }

  const settings = selectOwnSettings(profile, brokers, notes);
  const topics = selectOwnTopics(profile, brokers, settings, notes);
  const members = {
    port,
    brokers: brokers > 1 ? brokers : undefined,
    forContainers,
    topics,
    settings,
  };
  return { members, schemaFiles, notes };
}

/** `schemaFiles` is undefined if no registry is named, and Kafka has no topic of one. */
async function readProfileAndSchemas(
  config: ClientConfig,
  namedRegistry: SchemaRegistry | undefined,
  clusterClient: KafkaClient,
  notes: string[],
) {
  const readWith = async (registry: SchemaRegistry) => ({
    schemaFiles: await describeSchemas(registry, notes),
    profile: await fetchProfileWithNewClient(config, { topicPattern: '.*', registry }),
  });
  if (namedRegistry !== undefined) return readWith(namedRegistry);

  const profile = await fetchProfileWithNewClient(config, { topicPattern: '.*' });
  const client = createKafkaClient(config);
  try {
    const errorCode = await fetchSchemasTopicErrorCode(client);
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      notes.push(
        `the login may not see topic ${SCHEMAS_TOPIC}; if there is a schema registry, delete the file, and ${REGISTRY_ADVICE}`,
      );
    }
    if (MISSING_TOPIC_CODES.includes(errorCode)) return { profile, schemaFiles: undefined };

    // In a cluster, another broker than the given one may lead the topic.
    return await readWith(
      await openClusterRegistry((profile.brokers ?? 1) > 1 ? clusterClient : client),
    );
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    throw new Failure(
      `The schemas in topic ${SCHEMAS_TOPIC} cannot be read: ${error.message}; ${REGISTRY_ADVICE}`,
      exitCodeOf(error.kind),
    );
  } finally {
    client.close();
  }
}

/** Names what the registry knows besides the schemas, since the file has no key for it. */
function listRegistryNotes({ schemas, unknown }: Profile): string[] {
  const levels = [['the registry', schemas] as const, ...(schemas?.subjects ?? [])]
    .filter(([, owner]) => (owner?.compatibility ?? DEFAULT_LEVEL) !== DEFAULT_LEVEL)
    .map(([name, owner]) => `${owner?.compatibility} of ${name}`);
  const subjectsWithRules = [...unknown.keys()].flatMap(
    (path) => /^schemas\.subjects\.(.+)\.rules$/s.exec(path)?.[1] ?? [],
  );

  return Object.entries({
    [`compatibility levels other than ${DEFAULT_LEVEL}`]: levels,
    'the metadata and rules of schemas': subjectsWithRules,
  })
    .filter(([, names]) => names.length > 0)
    .map(([what, names]) => `left out ${what}: ${formatTruncatedList(names, MAX_LISTED_NAMES)}`);
}

/** Returns the addresses that the connected broker advertises to clients, if it shows them. */
async function readAdvertisedAddresses(config: ClientConfig): Promise<Address[]> {
  const client = createKafkaClient(config);
  try {
    // A broker describes only itself. If it refuses that, too, the profile names what is missing.
    const results = await Promise.all(
      (await client.listBrokerIds()).map((id) =>
        describeConfigsOfResources(ConfigResourceType.BROKER, [`${id}`], client).catch(() => []),
      ),
    );
    const configs = results.flat().flatMap((result) => result.configs);
    const readList = (name: string): readonly string[] =>
      splitCommaList(configs.find((one) => one.name === name)?.value ?? '');

    const controllerNames = readList('controller.listener.names');
    return readList('advertised.listeners').flatMap((listener) => {
      const [name = '', text = ''] = listener.split('://');
      return controllerNames.includes(name) ? [] : (parseAddress(text) ?? []);
    });
  } finally {
    client.close();
  }
}

/** Keeps the address of the host's clients, and that of the other containers. */
function choosePorts(
  givenPort: number,
  advertisedAddresses: readonly Address[],
): { readonly port?: number; readonly forContainers?: string } {
  const isOfHost = ({ host }: Address): boolean => /^(?:localhost|127\..*|::1)$/i.test(host);
  const hostPorts = advertisedAddresses.filter(isOfHost).map(({ port }) => port);
  const containerAddresses = advertisedAddresses
    .filter((address) => !isOfHost(address) && isContainerAddress(formatHostAndPort(address)))
    .filter(
      ({ host, port }) => /^[a-z]/i.test(host) && !(port === givenPort && hostPorts.includes(port)),
    )
    // The name of the service comes first.
    .toSorted((a, b) => Number(a.host.includes('.')) - Number(b.host.includes('.')));

  // The listener for containers is often published, too. The host's clients cannot work with it.
  const isGivenForContainers = containerAddresses.some(({ port }) => port === givenPort);
  const port = isGivenForContainers ? (hostPorts[0] ?? deriveContainerPort(givenPort)) : givenPort;
  const containerAddress = containerAddresses.find((address) => address.port !== port);
  return { port, ...(containerAddress && { forContainers: formatHostAndPort(containerAddress) }) };
}

/** Writes numbers and switches as people do. */
function toJsonValue(text: string): string | number | boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  return /^-?\d{1,15}$/.test(text) ? Number(text) : text;
}

/** Returns the settings that the team has chosen: those that are no default of Kafka or Blumfeld. */
function selectOwnSettings({ release, settings }: Profile, brokers: number, notes: string[]) {
  const newestDefaults = new Map(
    BROKER_CONFIGS_BY_NAME.values()
      .filter((definition) => typeof definition.default === 'string')
      .map((definition) => [
        definition.name,
        toConfigDisplayValue(definition, definition.default) ?? '',
      ]),
  );
  const defaults = [
    normalizeTimeSettingsToMs(newestDefaults),
    DEVELOPMENT_DEFAULTS,
    ...(release === undefined ? [] : [parseOlderRelease(release).defaults]),
  ];

  const ownSettings = new Map<string, string | number | boolean>();
  for (const [name, text] of settings) {
    const hasNoEffect =
      !BROKER_CONFIGS_BY_NAME.has(name) || AUTHORIZER_SETTINGS.some((one) => one.name === name);
    if (hasNoEffect || defaults.some((values) => values.get(name) === text)) continue;

    const needsMoreBrokers = /replicas$|factor$/.test(name) && Number(text) > brokers;
    const problem = needsMoreBrokers ? 'it needs more brokers' : findSettingProblem(name, text);
    if (problem === undefined) ownSettings.set(name, toJsonValue(text));
    else notes.push(`left out ${name}=${text}: ${problem}`);
  }
  return ownSettings;
}

function selectOwnTopics(
  profile: Profile,
  brokers: number,
  settings: ReadonlyMap<string, unknown>,
  notes: string[],
) {
  const internalNames = listInternalTopics(profile.topics);
  if (internalNames.length > 0) {
    notes.push(`left out internal topics: ${formatTruncatedList(internalNames, MAX_LISTED_NAMES)}`);
  }

  const toOptions = (
    topic: string,
    { partitions, replicationFactor = 1, configs }: ProfileTopic,
  ) => {
    const ownConfigs = new Map<string, string | number | boolean>();
    for (const [name, text] of configs) {
      const definition = TOPIC_CONFIGS_BY_NAME.get(name);
      const isValid = definition !== undefined && parseConfigValue(definition, text).ok;
      if (isValid) ownConfigs.set(name, toJsonValue(text));
      else notes.push(`left out ${name}=${text} of ${topic}: the newest Apache Kafka refuses it`);
    }

    const replicas = Math.min(replicationFactor, brokers);
    const hasDefaultReplicas = replicas === (settings.get('default.replication.factor') ?? 1);
    if (hasDefaultReplicas && ownConfigs.size === 0) return partitions;
    return {
      partitions,
      replicationFactor: hasDefaultReplicas ? undefined : replicas,
      configs: ownConfigs,
    };
  };

  return new Map(
    profile.topics
      .entries()
      .filter(([name]) => !internalNames.includes(name))
      .map(([name, topic]) => [name, toOptions(name, topic)]),
  );
}
