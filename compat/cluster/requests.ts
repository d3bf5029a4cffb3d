/**
 * Steps that send requests for which there is no tool. Some are requests that only brokers send, some of them with a wrong
 * cluster id or epoch.
 */
import { SUPPORTED_FEATURES } from '../../src/machine/metadata/features.ts';
import type { ApiVersionsResponse } from '../../src/wire/generated/api-versions.ts';
import type { Known, RequestStep } from './step.ts';

/** Compares ApiVersions of the controllers. Excludes the features that Blumfeld does not support. */
export const controllerApis: RequestStep = {
  title: 'ApiVersions of the controller',
  to: 100,
  api: 'apiVersions',
  version: 4,
  request: () => ({ clientSoftwareName: 'tools', clientSoftwareVersion: '1' }),
  read: (answer) => {
    const { apiKeys, supportedFeatures, finalizedFeatures } = answer as ApiVersionsResponse;
    const isSupported = ({ name }: { readonly name: string }): boolean => SUPPORTED_FEATURES.get(name)?.max !== 0;
    const names = (features: readonly { readonly name: string }[]): object[] =>
      features.filter(isSupported).sort((a, b) => (a.name < b.name ? -1 : 1));
    return { apiKeys, supportedFeatures: names(supportedFeatures), finalizedFeatures: names(finalizedFeatures) };
  },
};

/**
 * Reassigns a partition to a stopped broker, which the tool does not allow. The reassignment continues when the broker returns.
 */
export function toStopped(): RequestStep[] {
  const request =
    (replicas: readonly number[], more: object = {}) =>
    (): object => ({
      timeoutMs: 5000,
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas }] }],
      ...more,
    });
  const alter = (title: string, replicas: readonly number[]): RequestStep => ({
    title: `AlterPartitionReassignments: ${title}`,
    to: 1,
    api: 'alterPartitionReassignments',
    version: 1,
    request: request(replicas),
  });
  return [alter('to nobody', [1, 9]), alter('twice to one', [1, 1]), alter('to none', []), alter('to a stopped broker', [1, 3])];
}

const FEATURES = [
  'metadata.version',
  'kraft.version',
  'transaction.version',
  'group.version',
  'eligible.leader.replicas.version',
  'share.version',
  'streams.version',
];

/** Sends requests that the cluster must reject, because only its brokers may send them, or because a value is wrong. */
export function refused(): RequestStep[] {
  const OTHER_CLUSTER = 'AAAAAAAAAAAAAAAAAAAABw';
  const DIRECTORY = 'BBBBBBBBBBBBBBBBBBBBBB';
  const registration = (more: object, clusterId: string) => ({
    brokerId: 7,
    clusterId,
    incarnationId: 'CCCCCCCCCCCCCCCCCCCCCC',
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 1, securityProtocol: 0 }],
    features: FEATURES.map((name) => ({
      name,
      minSupportedVersion: name === 'metadata.version' ? 1 : 0,
      maxSupportedVersion: 99,
    })),
    rack: null,
    logDirs: [DIRECTORY],
    previousBrokerEpoch: -1,
    ...more,
  });
  const register = (title: string, more: object = {}, clusterId?: string): RequestStep => ({
    title: `BrokerRegistration: ${title}`,
    to: 100,
    api: 'brokerRegistration',
    version: 4,
    request: (known) => registration(more, clusterId ?? known.clusterId),
    masks: [[/("brokerEpoch": )"\d+"/g, '$1N']],
  });
  const heartbeat = (title: string, brokerId: number, brokerEpoch: number): RequestStep => ({
    title: `BrokerHeartbeat: ${title}`,
    to: 100,
    api: 'brokerHeartbeat',
    version: 1,
    request: () => ({
      brokerId,
      brokerEpoch,
      currentMetadataOffset: 1,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
    }),
  });
  const alter = (title: string, brokerId: number, brokerEpoch: number): RequestStep => ({
    title: `AlterPartition: ${title}`,
    to: 100,
    api: 'alterPartition',
    version: 3,
    request: ({ topicIds }) => ({
      brokerId,
      brokerEpoch,
      topics: [
        {
          topicId: topicIds.get('orders') ?? '',
          partitions: [
            {
              partitionIndex: 0,
              leaderEpoch: 0,
              newIsrWithEpochs: [{ brokerId: 1, brokerEpoch: -1 }],
              leaderRecoveryState: 0,
              partitionEpoch: 0,
            },
          ],
        },
      ],
    }),
  });
  const fetch = (
    title: string,
    to: number,
    replicaId: number,
    topic: (known: Known) => string,
    clusterId?: string,
  ): RequestStep => ({
    title: `Fetch: ${title}`,
    to,
    api: 'fetch',
    version: 17,
    request: (known) => ({
      clusterId: clusterId ?? null,
      replicaState: { replicaId, replicaEpoch: -1 },
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: 1000,
      sessionId: 0,
      sessionEpoch: -1,
      topics: [
        {
          topicId: topic(known),
          partitions: [
            {
              partition: 0,
              currentLeaderEpoch: -1,
              fetchOffset: 0,
              lastFetchedEpoch: -1,
              logStartOffset: 0,
              partitionMaxBytes: 1000,
            },
          ],
        },
      ],
      forgottenTopicsData: [],
      rackId: '',
    }),
    masks: [[/"(highWatermark|lastStableOffset|logStartOffset|leaderEpoch)": ?"?-?\d+"?/g, '"$1":N']],
  });
  const metadataLog = () => 'AAAAAAAAAAAAAAAAAAAAAQ';
  const orders = ({ topicIds }: Known): string => topicIds.get('orders') ?? '';
  return [
    register('an id that is taken', { brokerId: 2 }),
    register("another cluster's id", {}, OTHER_CLUSTER),
    register('no directory', { logDirs: [] }),
    register('no listener', { listeners: [] }),
    register('no features', { features: [] }),
    register('only metadata.version', {
      features: [{ name: 'metadata.version', minSupportedVersion: 1, maxSupportedVersion: 99 }],
    }),
    register('an old metadata.version', {
      features: [{ name: 'metadata.version', minSupportedVersion: 1, maxSupportedVersion: 9 }],
    }),
    register("another broker's directory", { logDirs: ['AAAAAAAAAAAAAAAAAAAAAQ'] }),
    heartbeat('an old epoch', 2, 1),
    heartbeat('nobody', 9, 1),
    alter('an old epoch of the broker', 2, 1),
    alter('nobody', 9, 1),
    register('a new broker'),
    fetch('a replica that is none', 1, 9, orders),
    fetch('a replica, from a client', 1, 2, orders),
    fetch("another cluster's id", 100, 9, metadataLog, OTHER_CLUSTER),
    fetch('another topic of the controller', 100, 9, orders),
    fetch('the metadata log, without an epoch', 100, 9, metadataLog),
    fetch('the metadata log, of a broker', 1, 9, metadataLog),
    {
      title: 'UnregisterController: nobody',
      to: 100,
      api: 'unregisterController',
      version: 0,
      request: () => ({ controllerId: 9 }),
    },
    {
      title: 'UnregisterController: the leader',
      to: 100,
      api: 'unregisterController',
      version: 0,
      request: () => ({ controllerId: 100 }),
    },
    {
      title: 'AddRaftVoter: who is one already',
      to: 100,
      api: 'addRaftVoter',
      version: 1,
      request: ({ clusterId }) => ({
        clusterId,
        timeoutMs: 1000,
        voterId: 100,
        voterDirectoryId: DIRECTORY,
        listeners: [{ name: 'CONTROLLER', host: 'localhost', port: 1 }],
        ackWhenCommitted: true,
      }),
    },
    ...[100, 7].flatMap((voterId): RequestStep[] => [
      {
        title: `RemoveRaftVoter ${voterId}`,
        to: 100,
        api: 'removeRaftVoter',
        version: 0,
        request: ({ clusterId }) => ({ clusterId, voterId, voterDirectoryId: DIRECTORY }),
      },
      {
        title: `UpdateRaftVoter ${voterId}`,
        to: 100,
        api: 'updateRaftVoter',
        version: 0,
        request: ({ clusterId }) => ({
          clusterId,
          currentLeaderEpoch: 1,
          voterId,
          voterDirectoryId: DIRECTORY,
          listeners: [{ name: 'CONTROLLER', host: 'localhost', port: 1 }],
          kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
        }),
      },
    ]),
  ];
}
