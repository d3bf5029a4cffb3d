/** The part of the control interface that `blumfeld console` serves for any Kafka cluster. */
import { type Static, Type } from 'typebox';
import { hasGroups, missingGroup } from '../admin/groups.ts';
import type { Answer, Ask, Draft, Kafka, ReadRate } from '../client/kafka.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { Refusal } from '../wire/refusal.ts';
import { messageOf } from '../wire/thrown.ts';
import { BoundedRate } from '../client/reader/read-rate.ts';
import { hostAndPort } from '../wire/host-and-port.ts';
import type { Actor } from './acting.ts';
import { Failure } from './failure.ts';
import { type Operation, operationOfKafka } from './operation.ts';
import type { AnyKafka } from './pages.ts';
import { OPERATIONS } from './table.ts';

export interface ReadCluster {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly nodeIds: readonly number[];
  readonly unsupported: readonly (keyof typeof LATER)[];
}

/** Lists that releases before 2.7 do not have all, with the requests that they need. */
const LATER = { users: 'describeUserScramCredentials', quotas: 'describeClientQuotas' } as const;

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
      unsupported: Type.Array(Type.Enum(['users', 'quotas']), { description: 'Lists that this release of Kafka does not have' }),
    }),
    run: async (kafka): Promise<ReadCluster> => {
      const { clusterId, brokers } = await soon(kafka.any('metadata', METADATA), kafka);
      return {
        clusterId: clusterId ?? '',
        bootstrapServers: brokers.map(hostAndPort).join(','),
        nodeIds: brokers.map(({ nodeId }) => nodeId),
        unsupported: [
          ...((await kafka.takes(LATER.users)) ? [] : (['users'] as const)),
          ...((await kafka.takes(LATER.quotas)) ? [] : (['quotas'] as const)),
        ],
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
        await kafka.any('metadata', METADATA);
        return { isReady: true, reasons: [] };
      } catch (error) {
        return { isReady: false, reasons: [messageOf(error)] };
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

/** The operations that need no broker of Blumfeld. */
export const operationsOf = ({ clusters = [] }: AnyKafka): readonly Operation[] => [
  ...OF_CLUSTER,
  ...OPERATIONS.filter(
    ({ method, path, runOnKafka, runWithRegistry }) =>
      (runOnKafka ?? runWithRegistry) !== undefined && !OF_CLUSTER.some((own) => own.method === method && own.path === path),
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

/** `byteRate`: the maximum number of bytes that messages are read with in a second. */
export function actorOfKafka(kafka: Kafka, byteRate: number): Actor {
  const { careful, forget } = carefully(kafka, new BoundedRate(byteRate, kafka.clock));
  return {
    id: -1,
    isElsewhere: true,
    act: async (operation, input) => {
      if (operation.changes) forget();
      if (operation.runOnKafka === undefined) throw new Failure('missing', `only brokers of Blumfeld have ${operation.path}`);
      return operation.runOnKafka(operation.changes ? kafka : careful, input);
    },
  };
}

/** A list of topics needs the configs of all. They seldom change, and are the most expensive part for Apache Kafka. */
const CONFIGS_MAX_AGE_MS = 60_000;

/**
 * Requests no coordinator while there are no groups, because Kafka would create the topic __consumer_offsets. Remembers the
 * configs of several resources for a while, until `forget` is called.
 */
function carefully(kafka: Kafka, readRate: ReadRate): { readonly careful: Kafka; forget(): void } {
  let hadGroups = false;
  const known = new Map<string, { readonly untilMs: number; readonly answer: Promise<Answer<'describeConfigs'>> }>();
  const configs = (request: Draft<'describeConfigs'>): Promise<Answer<'describeConfigs'>> => {
    if (request.resources.length < 2) return kafka.any('describeConfigs', request);
    const nowMs = kafka.clock.monotonic();
    for (const [key, { untilMs }] of known) if (untilMs < nowMs) known.delete(key);
    const key = JSON.stringify(request);
    const found = known.get(key);
    if (found !== undefined) return found.answer;
    const answer = kafka.any('describeConfigs', request);
    known.set(key, { untilMs: nowMs + CONFIGS_MAX_AGE_MS, answer });
    answer.catch(() => known.delete(key));
    return answer;
  };
  const any: Ask = <N extends ApiName>(name: N, request: Draft<N>): Promise<Answer<N>> =>
    name === 'describeConfigs' ? configs(request as Draft<'describeConfigs'>) : kafka.any(name, request);
  const careful: Kafka = {
    clock: kafka.clock,
    random: kafka.random,
    readRate,
    any,
    controller: (name, request) => kafka.controller(name, request),
    broker: (nodeId, name, request) => kafka.broker(nodeId, name, request),
    coordinator: async (groupId, name, request) => {
      hadGroups ||= await hasGroups(kafka);
      if (!hadGroups) throw missingGroup(groupId);
      return kafka.coordinator(groupId, name, request);
    },
    brokerIds: () => kafka.brokerIds(),
    takes: (name, version) => kafka.takes(name, version),
  };
  return { careful, forget: () => known.clear() };
}
