/**
 * The operations of the HTTP API that `blumfeld console` serves. They work with any Kafka cluster.
 */
import { type Static, Type } from 'typebox';
import type { Kafka } from '../client/kafka.ts';
import { createLowImpactClient } from '../inspect/low-impact-client.ts';
import { Refusal } from '../wire/refusal.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { ByteRateLimiter } from '../client/reader/read-rate.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import type { ControlledBroker } from './controlled-broker.ts';
import { Failure } from './failure.ts';
import { withUnresponsiveBrokerTimeout } from './silent-brokers.ts';
import { type Operation, defineKafkaProtocolOperation } from './operation.ts';
import type { ExternalKafkaConsoleOptions } from './pages.ts';
import { CONTROL_OPERATIONS } from './table.ts';
import { createKafkaClientInspectionSource } from '../lab/sources/kafka-source.ts';

export interface ExternalClusterIdentity {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly nodeIds: readonly number[];
  readonly unsupported: readonly (keyof typeof API_BY_OPTIONAL_FEATURE)[];
}

/** Features of the console that older Kafka releases lack, each with the API that it needs. */
const API_BY_OPTIONAL_FEATURE = {
  users: 'describeUserScramCredentials',
  quotas: 'describeClientQuotas',
  'incremental-configs': 'incrementalAlterConfigs',
} as const;

const OPTIONAL_FEATURES = Object.keys(
  API_BY_OPTIONAL_FEATURE,
) as (keyof typeof API_BY_OPTIONAL_FEATURE)[];

const METADATA_REQUEST = { topics: [], allowAutoTopicCreation: false };

/**
 * How long `GET broker` waits for the cluster's metadata. It is shorter than request.timeout.ms, so
 * that a page says within seconds that its cluster does not respond.
 */
const RESPONSE_TIMEOUT_MS = 5000;

function withResponseTimeout<T>(response: Promise<T>, { clock }: Kafka): Promise<T> {
  return new Promise((resolve, reject) => {
    const timeoutError = new Refusal(
      'unavailable',
      `The cluster has sent no response for ${RESPONSE_TIMEOUT_MS / 1000} s`,
    );
    const timer = clock.after(RESPONSE_TIMEOUT_MS, () => reject(timeoutError));
    response.then(resolve, reject).finally(() => timer.cancel());
  });
}

/**
 * For an external cluster, these operations replace those with the same paths, which describe a
 * Blumfeld broker.
 */
const EXTERNAL_CLUSTER_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'broker',
    summary: 'Get the id and the brokers of the cluster',
    isMutating: false,
    responseSchema: Type.Object({
      clusterId: Type.String(),
      bootstrapServers: Type.String({
        description: '`host:port` of each broker, separated by commas',
      }),
      nodeIds: Type.Array(Type.Integer()),
      unsupported: Type.Array(Type.Enum(OPTIONAL_FEATURES), {
        description: 'Lists and functions that this release of Kafka does not have',
      }),
    }),
    run: async (kafka): Promise<ExternalClusterIdentity> => {
      const { clusterId, brokers } = await withResponseTimeout(
        kafka.sendToAnyBroker('metadata', METADATA_REQUEST),
        kafka,
      );
      const supportFlags = await Promise.all(
        OPTIONAL_FEATURES.map((name) => kafka.supportsApi(API_BY_OPTIONAL_FEATURE[name])),
      );

      return {
        clusterId: clusterId ?? '',
        bootstrapServers: brokers.map(formatHostAndPort).join(','),
        nodeIds: brokers.map(({ nodeId }) => nodeId),
        unsupported: OPTIONAL_FEATURES.filter((_, index) => supportFlags[index] === false),
      };
    },
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: '/health',
    summary: 'Check whether a broker of the cluster responds',
    isMutating: false,
    responseSchema: Type.Object({ isReady: Type.Boolean(), reasons: Type.Array(Type.String()) }),
    run: async (kafka) => {
      try {
        await kafka.sendToAnyBroker('metadata', METADATA_REQUEST);
        return { isReady: true, reasons: [] };
      } catch (error) {
        return { isReady: false, reasons: [getErrorMessage(error)] };
      }
    },
    shouldRespondWith503: ({ isReady }) => !isReady,
  }),
];

export type ClusterNames = Static<typeof ClusterNames>;

const ClusterNames = Type.Object({
  clusters: Type.Array(
    Type.Object({
      name: Type.String(),
      colour: Type.Optional(Type.String({ description: 'In CSS, such as `#e5484d`' })),
    }),
  ),
});

const isAvailableInConsole = ({ runsOn, isOmittedByConsoleCommand }: Operation): boolean =>
  runsOn !== 'broker' && runsOn !== 'wholeCluster' && isOmittedByConsoleCommand !== true;

const isOverridden = ({ method, path }: Operation): boolean =>
  EXTERNAL_CLUSTER_OPERATIONS.some(
    (override) => override.method === method && override.path === path,
  );

/**
 * Returns the operations that work with any Kafka cluster. A test fixture that runs against another
 * Kafka sets `isFixture`, and also gets those that need a Blumfeld broker, so that it can replace
 * them or say why they are unavailable.
 */
export const listExternalKafkaOperations = ({
  clusters = [],
  isFixture = false,
}: ExternalKafkaConsoleOptions): readonly Operation[] => [
  ...EXTERNAL_CLUSTER_OPERATIONS,
  ...CONTROL_OPERATIONS.filter(
    (operation) => (isFixture || isAvailableInConsole(operation)) && !isOverridden(operation),
  ),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'clusters',
    summary: 'List the names of the clusters that the console shows',
    description:
      'Empty if it shows a single cluster. Otherwise, all other paths begin with `/clusters/NAME`.',
    isMutating: false,
    responseSchema: ClusterNames,
    run: () => Promise.resolve({ clusters }),
  }),
];

/** How often the console's live view of messages requests the end offsets. */
const POLL_INTERVAL_MS = 1000;

/**
 * Makes an external Kafka cluster look like one ControlledBroker, which runs operations through the
 * client `kafka`. `byteRate` limits the reading of messages, in bytes per second.
 */
export function createExternalControlledBroker(kafka: Kafka, byteRate: number): ControlledBroker {
  const rateLimiter = new ByteRateLimiter(byteRate, kafka.clock);
  // This client limits reads, caches configs, and avoids creating `__consumer_offsets`.
  const { client: throttledKafka, clearCache } = createLowImpactClient(kafka, rateLimiter);

  return {
    id: -1,
    isRemote: true,
    runOperation: async (operation, input) => {
      if (operation.isMutating) clearCache();
      const cluster = operation.isMutating
        ? kafka
        : withUnresponsiveBrokerTimeout(throttledKafka, kafka, input.timeout);

      if (operation.runsOn === 'inspectionSource') {
        const source = createKafkaClientInspectionSource(cluster, {
          pollIntervalMs: POLL_INTERVAL_MS,
          signal: input.signal,
        });
        return operation.run(source, input);
      }
      if (operation.runsOn === 'kafka') return operation.run(cluster, input);
      if (operation.runsOn === 'brokerOrKafka') {
        return operation.runOnExternalKafka(cluster, input);
      }

      throw new Failure('missing', `only brokers of Blumfeld have ${operation.path}`);
    },
  };
}
