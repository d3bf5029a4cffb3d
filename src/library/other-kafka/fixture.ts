/**
 * Assembles a test fixture that uses the external Kafka in BLUMFELD_KAFKA in place of a broker,
 * with its own control interface and schema registry.
 *
 * `Broker.start` wraps it in a `Broker` (`stand-in.ts`). Blumfeld's libraries for Java and Python
 * run it with `cli/fixture.ts`, and call its control interface (`control/other-kafka.ts`).
 */
import type { Address } from '../../client/connections/broker-connection.ts';
import { KafkaClient } from '../../client/kafka-client.ts';
import { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { RunningRegistry } from '../../registry/open-registry.ts';
import { verifyThrowawayCluster } from '../../other-kafka/guard.ts';
import { NeedsBlumfeld } from '../../other-kafka/needs-blumfeld.ts';
import { OtherKafka } from '../../other-kafka/other-kafka.ts';
import type { LockRequester } from '../../other-kafka/lock.ts';
import { parseKafkaAddresses } from '../../other-kafka/variable.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { openControlServer } from '../laboratory/control.ts';
import type { ControlServer } from '../laboratory/control-config.ts';
import type { Logger } from '../../server/logger.ts';
import { listOptions } from '../description/description.ts';
import type { BrokerSources } from '../options.ts';
import { createInProcessHttpCaller } from '../registry/in-process-http.ts';
import { openRegistryServer } from '../registry/registry-server.ts';
import { Settings } from '../../broker/settings/settings.ts';
import { OTHER_KAFKA_FILE } from '../run/run-directory.ts';
import { createLoggers } from '../setup.ts';
import { createWorkerThreads } from '../../broker/storage/worker-threads.ts';

export interface ExternalKafkaFixture {
  readonly cluster: OtherKafka;
  readonly bootstrapServers: string;
  readonly clusterId: string;
  /** The id of the first broker. */
  readonly nodeId: number;
  readonly control: ControlServer | undefined;
  readonly schemaRegistryUrl: string | undefined;
  /** A message for the user that says which Kafka the tests use, and that they delete its data. */
  readonly kafkaInUseNotice: string;
  /** Closes the HTTP servers, empties the cluster and releases it. Call it once. */
  stop(): Promise<void>;
}

const TIMEOUT_MS = 30_000;
const CONNECT_TIMEOUT_MS = 10_000;
const DEFAULT_REPLICATION_FACTOR = -1;
/**
 * The settings from these sources are not checked against the external Kafka, because they only
 * bind a test broker to loopback.
 */
const LOOPBACK_SOURCE_ORIGINS = ['default', '--host'];

const connect = (brokers: readonly Address[]): KafkaClient =>
  new KafkaClient(
    {
      brokers,
      clientId: 'blumfeld-fixture',
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      requestTimeoutMs: TIMEOUT_MS,
      timeoutMs: TIMEOUT_MS,
      properties: new Map(),
    },
    { network: new NodeNetwork(), clock: new NodeClock(), random: new NodeRandom() },
  );

/**
 * Connects to the Kafka in `envValue`, locks it and resets it. `options` are those of
 * `Broker.start`, parsed. Rejects with NeedsBlumfeld for options that an external Kafka cannot
 * provide, and with SettingsError if the cluster's data may not be deleted.
 */
export async function openExternalKafkaFixture(
  envValue: string,
  options: BrokerSources,
  clusterLockRequester: LockRequester,
): Promise<ExternalKafkaFixture> {
  const addresses = parseKafkaAddresses(envValue);
  notifyRunCommand();
  checkOptions(options, addresses);

  const log = createLoggers(options, new NodeClock()).getLogger('kafka.server.BrokerServer');
  const settings = collectExplicitSettings(options, log);
  const { schemas } = options.schemaRegistry ?? {};
  const schemaRegistrar =
    schemas &&
    (await import('../registry/start-schemas.ts')).createSchemaRegistrar(schemas, new NodeFiles());

  const seeds = options.topics.some(({ seed }) => seed !== undefined)
    ? await (await import('../seed/seeds.ts')).Seeds.read(options, undefined, (message) =>
        log.warn(message),
      )
    : undefined;

  const acceptedCluster = await verifyThrowawayCluster(addresses, connect);
  const { clusterId, bootstrapServers } = acceptedCluster;
  if (options.clusterId !== undefined && options.clusterId !== clusterId) {
    throw new NeedsBlumfeld('the option clusterId');
  }

  const kafka = connect(acceptedCluster.brokers);
  const closers: (() => Promise<void> | void)[] = [() => kafka.close()];
  const stop = async (): Promise<void> => {
    const failures: unknown[] = [];
    for (const close of closers.toReversed()) {
      await Promise.resolve(close()).catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
  };

  let registryPromise: Promise<RunningRegistry> | undefined;
  const loadRegistry = (): Promise<RunningRegistry> => {
    registryPromise ??= import('../../registry/open-registry.ts').then(({ openRegistry }) =>
      openRegistry({
        kafka,
        threads: createWorkerThreads(),
        log: (message, fields) => log.error(message, fields),
      }),
    );
    return registryPromise;
  };

  const registryClient = new SchemaRegistry(
    'http://localhost',
    createInProcessHttpCaller(async (request) =>
      (await loadRegistry()).handleInProcessRequest(request),
    ),
  );

  try {
    const topics = options.topics.map(({ replicationFactor, mayHaveFewerReplicas, ...topic }) => ({
      ...topic,
      replicationFactor:
        mayHaveFewerReplicas === true ? DEFAULT_REPLICATION_FACTOR : replicationFactor,
    }));
    const fill = async (): Promise<void> => {
      await schemaRegistrar?.(registryClient);
      await seeds?.rewrite({ kafka, registry: registryClient });
    };
    const cluster = await OtherKafka.acquire(
      kafka,
      acceptedCluster,
      { topics, settings, fill },
      clusterLockRequester,
    );
    closers.push(
      () => cluster.release(),
      async () => (await registryPromise)?.close(),
    );
    await cluster.reset();

    const registryServer =
      options.schemaRegistry &&
      (await openRegistryServer(
        { port: options.schemaRegistry.port, host: 'localhost' },
        async () => {
          const { handle } = await loadRegistry();
          return (request) =>
            request.method === 'GET'
              ? handle(request)
              : cluster.waitUntilChangesVisible().then(() => handle(request));
        },
      ));
    closers.push(() => registryServer?.close());

    const control =
      options.control &&
      (await openControlServer(options.control, {
        log,
        random: kafka.random,
        getAccessSettings: () => ({ isSecured: false, names: [] }),
        createHandler: async (commonOptions) => {
          const { createExternalKafkaControlHandler } = await import(
            '../../control/other-kafka.ts'
          );
          return createExternalKafkaControlHandler(
            cluster,
            registryServer && registryClient,
            commonOptions,
          );
        },
      }));
    closers.push(() => control?.close());

    const announcement =
      `tests use the Kafka at ${bootstrapServers} (BLUMFELD_KAFKA) in place of Blumfeld, ` +
      'and delete everything that is written to it while they run';
    const [nodeId = -1] = await kafka.listBrokerIds();
    return {
      cluster,
      bootstrapServers,
      clusterId,
      nodeId,
      control,
      schemaRegistryUrl: registryServer?.url,
      kafkaInUseNotice: announcement,
      stop,
    };
  } catch (error) {
    await stop().catch(() => undefined);
    throw error;
  }
}

/**
 * Leaves a marker file for `blumfeld run`, which would otherwise warn that the tests have used no
 * fixture.
 */
function notifyRunCommand(): void {
  const runDirectory = process.env['BLUMFELD_REPORT_DIR'] ?? '';
  if (runDirectory === '') return;

  try {
    new NodeFiles().writeFile(`${runDirectory}/${OTHER_KAFKA_FILE}`, '');
  } catch {
    // The directory may be gone: the daemon of a build tool keeps the variable of a run that has
    // ended.
  }
}

function checkOptions(options: BrokerSources, addresses: readonly Address[]): void {
  // `like` is checked before the other options. Fixtures fail if it comes from BLUMFELD_LIKE, so
  // the error has to name this option.
  if (options.like) throw new NeedsBlumfeld('the option like');

  const optionValues: Record<string, unknown> = {
    ...options,
    users: Object.keys(options.users ?? {}).length > 0,
  };
  for (const [name, { validator }] of listOptions('Broker.start')) {
    if (validator?.needsBlumfeld && optionValues[name]) {
      throw new NeedsBlumfeld(`the option ${name}`);
    }
  }

  if (options.control?.schemaRegistry !== undefined) {
    throw new NeedsBlumfeld('the option control.schemaRegistry');
  }

  const { port = 0 } = options;
  if (port !== 0 && !addresses.some((address) => address.port === port)) {
    throw new NeedsBlumfeld(
      `the port ${port}`,
      'choose the port 0, and give clients the address of the fixture',
      // The label under which the summary of a run counts the skipped tests.
      'another port',
    );
  }
}

/**
 * The settings that the test has chosen. Throws SettingsError for invalid ones, as a broker does.
 */
function collectExplicitSettings(
  { sources }: BrokerSources,
  log: Logger,
): ReadonlyMap<string, string> {
  const explicitSources = sources.filter(({ origin }) => !LOOPBACK_SOURCE_ORIGINS.includes(origin));
  const names = new Set(explicitSources.flatMap(({ values }) => [...values.keys()]));
  const settings = new Settings(
    explicitSources.map((source) => ({ ...source, isForOtherKafka: true })),
  );

  for (const warning of settings.warnings) log.warn(warning);
  return new Map([...settings.explicit()].filter(([name]) => names.has(name)));
}
