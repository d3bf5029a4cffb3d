/** Injects faults into requests. */
import { type Static, Type } from 'typebox';
import type { Fault, FaultFrequency, FaultPoint } from '../../lab/faults.ts';
import { type FaultHit as Hit, ARGUMENTLESS_EFFECTS } from '../../lab/faults/fault.ts';
import { Refusal } from '../../wire/refusal.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { defineOperation } from '../operation.ts';

const Count = Type.Integer({ minimum: 1 });

const Scope = Type.Object(
  {
    topic: Type.Optional(
      Type.String({ description: 'The name of the topic, even if requests have topic ids' }),
    ),
    partition: Type.Optional(Type.Integer({ minimum: 0 })),
    groupId: Type.Optional(Type.String()),
    transactionalId: Type.Optional(Type.String()),
    clientId: Type.Optional(Type.String()),
    notClientId: Type.Optional(Type.String({ description: 'Excludes requests of these clients' })),
    apiVersion: Type.Optional(Type.Integer({ minimum: 0 })),
  },
  {
    description:
      'The fault applies to requests that match all given values. In names and ids, `*` stands for any text, as in `orders-*`',
  },
);

const EFFECT_SCHEMAS = ['error', 'delay', ...ARGUMENTLESS_EFFECTS].map((kind) =>
  Type.Literal(kind),
);

const FAULT_PLAN_PROPERTIES = {
  api: Type.String({ description: "Kafka's name of the API, for example `Produce`" }),
  effect: Type.Unsafe<Fault['effect']['kind']>(
    Type.Union(EFFECT_SCHEMAS, {
      description:
        '`hold` keeps a request until `faults/{id}/release` or `faults/{id}/drop` is called. ' +
        '`pretend` returns success without storing the records of Produce or the offsets of OffsetCommit and TxnOffsetCommit',
    }),
  ),
  error: Type.Optional(
    Type.String({
      description:
        'The name of the error for the effect `error`, for example `NOT_LEADER_OR_FOLLOWER`',
    }),
  ),
  delayMs: Type.Optional(
    Type.Number({ minimum: 0, description: 'The delay for the effect `delay`' }),
  ),
};

const FaultTiming = Type.Union([Type.Literal('before'), Type.Literal('after')], {
  description:
    'Whether the fault acts before or after the broker processes the request. Requests with a fault `before` have no effect, unless it is a delay or a hold',
});

type NewFault = Static<typeof NewFault>;

const NewFault = Type.Object({
  ...FAULT_PLAN_PROPERTIES,
  scope: Type.Optional(Scope),
  when: Type.Optional(FaultTiming),
  onCall: Type.Optional({
    ...Count,
    description: 'Hits only the matching request with this number, counted from 1',
  }),
  times: Type.Optional({ ...Count, description: 'Hits this many matching requests. Default: 1' }),
  everyTime: Type.Optional(Type.Boolean()),
  probability: Type.Optional(Type.Number({ minimum: 0, maximum: 1 })),
  seed: Type.Optional(
    Type.Integer({ description: 'For `probability`: the same seed hits the same requests' }),
  ),
});

const Partition = Type.Object({ topic: Type.String(), partition: Type.Optional(Type.Integer()) });

export const FaultHit = Type.Object({
  timeMs: Type.Number(),
  clientId: Type.String(),
  apiVersion: Type.Integer(),
  correlationId: Type.Integer(),
  partitions: Type.Array(Partition),
});

export type FaultState = Static<typeof FaultState>;

const FaultState = Type.Object({
  id: Type.Integer(),
  broker: Type.Integer(),
  ...FAULT_PLAN_PROPERTIES,
  scope: Scope,
  when: FaultTiming,
  isOver: Type.Boolean({ description: 'Whether the fault can hit no further request' }),
  held: Type.Integer({
    description: 'Number of requests that the fault delays or holds at present',
  }),
  hits: Type.Array(FaultHit, { description: 'Newest last' }),
});

export type FaultList = Static<typeof FaultList>;
export const FaultList = Type.Object({ faults: Type.Array(FaultState) });

const toFaultList = (faults: readonly Fault[], broker: number) => ({
  faults: faults.map((fault) => toFaultState(fault, broker)),
});

const mergeFaultLists = (responses: readonly FaultList[]) => ({
  faults: responses.flatMap(({ faults }) => faults),
});

const RemoveFaultsResponse = Type.Object({
  removed: Type.Integer({ description: 'Number of removed faults' }),
});

const filterById = (faults: readonly Fault[], id: number): readonly Fault[] =>
  faults.filter((fault) => fault.id === id);

const mergeRemovedCounts = (responses: readonly Static<typeof RemoveFaultsResponse>[]) => ({
  removed: responses.reduce((sum, { removed: removedCount }) => sum + removedCount, 0),
});

/**
 * The id of the latest shared counter. In a cluster, each broker has its own copy of a fault. The
 * copies get the same id, and count their requests together under it, so that `times: 1` hits one
 * request in the whole cluster.
 */
let lastSharedCounterId = 0;

export const FAULT_OPERATIONS = [
  defineOperation({
    method: 'GET',
    path: 'faults',
    summary: 'List all faults with the requests that they have hit',
    isMutating: false,
    responseSchema: FaultList,
    run: ({ faults, nodeId }) => toFaultList(faults.list(), nodeId),
    merge: mergeFaultLists,
  }),
  defineOperation({
    method: 'POST',
    path: 'faults',
    summary: 'Inject a fault into requests',
    description:
      'The fault applies from the next request on. In a cluster, each broker has a part of the fault, and all parts count their requests together: `times: 1` hits one request to any broker. With `probability`, each part selects requests on its own.',
    isMutating: true,
    createSharedParameters: () => {
      lastSharedCounterId += 1;
      return { count: String(lastSharedCounterId) };
    },
    parameters: {
      count: Type.Optional(
        Type.String({
          pattern: '^[\\w-]+$',
          description: 'For the parts of a fault in a cluster, which sets it itself',
        }),
      ),
    },
    body: NewFault,
    example: {
      body: {
        api: 'Produce',
        scope: { topic: 'orders' },
        when: 'after',
        effect: 'disconnect',
        times: 1,
      },
    },
    responseSchema: FaultList,
    run: async (laboratory, { parameters: { count: sharedCounterId }, body }) => {
      const { faults, nodeId } = laboratory;
      const { api, scope = {}, when: timing = 'before' } = body;
      const sharedCounter =
        sharedCounterId === undefined ? undefined : await laboratory.sharedCount(sharedCounterId);

      const faultPoint = faults.onEach(sharedCounter, api, scope);
      const timedFaultPoint = timing === 'after' ? faultPoint.after() : faultPoint;
      const fault = applyFrequency(applyEffect(timedFaultPoint, body), body);
      return toFaultList([fault], nodeId);
    },
    merge: mergeFaultLists,
  }),
  defineOperation({
    method: 'DELETE',
    path: 'faults',
    summary: 'Remove all faults',
    isMutating: true,
    responseSchema: RemoveFaultsResponse,
    run: ({ faults }) => {
      const removedCount = faults.list().length;
      faults.clear();
      return { removed: removedCount };
    },
    merge: mergeRemovedCounts,
  }),
  defineOperation({
    method: 'DELETE',
    path: 'faults/{id}',
    summary: 'Remove a fault',
    isMutating: true,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    responseSchema: RemoveFaultsResponse,
    run: ({ faults }, { parameters: { id } }) => {
      const matchingFaults = filterById(faults.list(), id);
      for (const fault of matchingFaults) fault.remove();
      return { removed: matchingFaults.length };
    },
    merge: mergeRemovedCounts,
  }),
  defineHeldRequestsOperation(
    'release',
    'Let the requests that a fault delays or holds continue',
    (fault) => fault.release(),
  ),
  defineHeldRequestsOperation(
    'drop',
    'Close the connections of the requests that a fault delays or holds',
    (fault) => fault.drop(),
  ),
];

function defineHeldRequestsOperation(
  name: 'release' | 'drop',
  summary: string,
  endHold: (fault: Fault) => void,
) {
  const HeldRequestsResponse = Type.Object({
    requests: Type.Integer({ description: 'Number of these requests' }),
  });

  return defineOperation({
    method: 'POST',
    path: `faults/{id}/${name}`,
    summary,
    isMutating: true,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    responseSchema: HeldRequestsResponse,
    run: ({ faults }, { parameters: { id } }) => {
      const matchingFaults = filterById(faults.list(), id);
      const requests = matchingFaults.reduce((sum, { held: heldCount }) => sum + heldCount, 0);
      matchingFaults.forEach(endHold);
      return { requests };
    },
    merge: (responses) => ({
      requests: responses.reduce((sum, { requests }) => sum + requests, 0),
    }),
  });
}

function applyEffect(faultPoint: FaultPoint, { effect, error, delayMs }: NewFault): FaultFrequency {
  const hasError = error !== undefined;
  const needsError = effect === 'error';
  if (hasError !== needsError) {
    throw new Refusal('invalid', 'give "error" if the effect is "error", and only then');
  }

  const hasDelay = delayMs !== undefined;
  const needsDelay = effect === 'delay';
  if (hasDelay !== needsDelay) {
    throw new Refusal('invalid', 'give "delayMs" if the effect is "delay", and only then');
  }

  if (effect === 'error') return faultPoint.error(error ?? '');
  if (effect === 'delay') return faultPoint.delay(delayMs ?? 0);
  return faultPoint[effect]();
}

function applyFrequency(
  frequency: FaultFrequency,
  { onCall, times, everyTime, probability, seed }: NewFault,
): Fault {
  const frequencyOptions = [onCall, times, everyTime, probability].filter(
    (option) => option !== undefined && option !== false,
  );
  if (frequencyOptions.length > 1) {
    throw new Refusal('invalid', 'give one of "onCall", "times", "everyTime" and "probability"');
  }

  if (onCall !== undefined) return frequency.onCall(onCall);
  if (probability !== undefined) return frequency.withProbability(probability, seed);
  return everyTime === true ? frequency.everyTime() : frequency.times(times ?? 1);
}

function toFaultState(
  { id, api, scope, isAfter, effect, isOver, held: heldCount, hits }: Fault,
  broker: number,
): FaultState {
  return {
    id,
    broker,
    api,
    scope: omitUndefined(scope),
    when: isAfter ? 'after' : 'before',
    effect: effect.kind,
    isOver,
    held: heldCount,
    ...(effect.kind === 'error'
      ? { error: ERROR_NAMES.get(effect.code) ?? String(effect.code) }
      : {}),
    ...(effect.kind === 'delay' ? { delayMs: effect.ms } : {}),
    hits: hits.map(toFaultHitJson),
  };
}

export function toFaultHitJson({
  timeMs,
  clientId,
  apiVersion,
  correlationId,
  partitions,
}: Hit): Static<typeof FaultHit> {
  return {
    timeMs,
    clientId,
    apiVersion,
    correlationId,
    partitions: partitions.map(({ topic, partition }) => ({
      topic,
      ...(partition === undefined ? {} : { partition }),
    })),
  };
}

const omitUndefined = (scope: Fault['scope']): Static<typeof Scope> =>
  Object.fromEntries(Object.entries(scope).filter(([, value]) => value !== undefined));
