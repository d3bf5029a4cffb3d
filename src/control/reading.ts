/** The part of the control interface that `blumfeld console` serves for any Kafka cluster. */
import { type Static, Type } from 'typebox';
import type { Kafka } from '../client/kafka.ts';
import { carefully } from '../inspect/careful-kafka.ts';
import { Refusal } from '../wire/refusal.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { ByteRateLimiter } from '../client/reader/read-rate.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import type { Actor } from './acting.ts';
import { Failure } from './failure.ts';
import { withSilenceTimeout } from './silent-brokers.ts';
import { type Operation, operationOfKafka } from './operation.ts';
import type { AnyKafka } from './pages.ts';
import { OPERATIONS } from './table.ts';
import { createRemoteClusterSource } from '../lab/sources/kafka-source.ts';

export interface ReadCluster {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly nodeIds: readonly number[];
  readonly unsupported: readonly (keyof typeof LATER)[];
}

/** Lists and functions that older releases lack, with the requests that they need. */
const LATER = {
  users: 'describeUserScramCredentials',
  quotas: 'describeClientQuotas',
  'incremental-configs': 'incrementalAlterConfigs',
} as const;
const LATER_NAMES = Object.keys(LATER) as (keyof typeof LATER)[];

const METADATA = { topics: [], allowAutoTopicCreation: false };

/** A page should say within seconds that its cluster is silent, not after request.timeout.ms. */
const SILENCE_MS = 5000;

function soon<T>(answer: Promise<T>, { clock }: Kafka): Promise<T> {
  return new Promise((resolve, reject) => {
    const silent = new Refusal('unavailable', `The cluster has sent no response for ${SILENCE_MS / 1000} s`);
    const timer = clock.after(SILENCE_MS, () => reject(silent));
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}

/** These replace the operations of the same paths, which describe a broker of Blumfeld. */
const OF_CLUSTER = [
  operationOfKafka({
    method: 'GET',
    path: 'broker',
    summary: 'Get the id and the brokers of the cluster',
    changes: false,
    answer: Type.Object({
      clusterId: Type.String(),
      bootstrapServers: Type.String({ description: '`host:port` of each broker, separated by commas' }),
      nodeIds: Type.Array(Type.Integer()),
      unsupported: Type.Array(Type.Enum(LATER_NAMES), {
        description: 'Lists and functions that this release of Kafka does not have',
      }),
    }),
    run: async (kafka): Promise<ReadCluster> => {
      const { clusterId, brokers } = await soon(kafka.sendToAnyBroker('metadata', METADATA), kafka);
      const taken = await Promise.all(LATER_NAMES.map((name) => kafka.supportsApi(LATER[name])));
      return {
        clusterId: clusterId ?? '',
        bootstrapServers: brokers.map(formatHostAndPort).join(','),
        nodeIds: brokers.map(({ nodeId }) => nodeId),
        unsupported: LATER_NAMES.filter((_, index) => taken[index] === false),
      };
    },
  }),
  operationOfKafka({
    method: 'GET',
    path: '/health',
    summary: 'Check whether a broker of the cluster responds',
    changes: false,
    answer: Type.Object({ isReady: Type.Boolean(), reasons: Type.Array(Type.String()) }),
    run: async (kafka) => {
      try {
        await kafka.sendToAnyBroker('metadata', METADATA);
        return { isReady: true, reasons: [] };
      } catch (error) {
        return { isReady: false, reasons: [getErrorMessage(error)] };
      }
    },
    isUnavailable: ({ isReady }) => !isReady,
  }),
];

export type ClusterNames = Static<typeof ClusterNames>;
const ClusterNames = Type.Object({
  clusters: Type.Array(
    Type.Object({ name: Type.String(), colour: Type.Optional(Type.String({ description: 'In CSS, such as `#e5484d`' })) }),
  ),
});

/** The operations that need no broker of Blumfeld, and for a fixture the others, too. */
export const operationsOf = ({ clusters = [], isFixture = false }: AnyKafka): readonly Operation[] => [
  ...OF_CLUSTER,
  ...OPERATIONS.filter(
    ({ method, path, runsOn, isForTests }) =>
      (isFixture || (runsOn !== 'broker' && runsOn !== 'restorable' && isForTests !== true)) &&
      !OF_CLUSTER.some((own) => own.method === method && own.path === path),
  ),
  operationOfKafka({
    method: 'GET',
    path: 'clusters',
    summary: 'List the names of the clusters that the console shows',
    description: 'Empty if it shows a single cluster. Otherwise, all other paths begin with `/clusters/NAME`.',
    changes: false,
    answer: ClusterNames,
    run: () => Promise.resolve({ clusters }),
  }),
];

/** How often a live view requests the end offsets. */
const POLL_MS = 1000;

/** `byteRate`: the maximum number of bytes that messages are read with in a second. */
export function actorOfKafka(kafka: Kafka, byteRate: number): Actor {
  const { careful, forget } = carefully(kafka, new ByteRateLimiter(byteRate, kafka.clock));
  return {
    id: -1,
    isElsewhere: true,
    act: async (operation, input) => {
      if (operation.changes) forget();
      const cluster = operation.changes ? kafka : withSilenceTimeout(careful, kafka, input.timeout);
      if (operation.runsOn === 'source')
        return operation.run(createRemoteClusterSource(cluster, { pollIntervalMs: POLL_MS, signal: input.signal }), input);
      if (operation.runsOn === 'kafka') return operation.run(cluster, input);
      if (operation.runsOn === 'broker or kafka') return operation.runOnKafka(cluster, input);
      throw new Failure('missing', `only brokers of Blumfeld have ${operation.path}`);
    },
  };
}
