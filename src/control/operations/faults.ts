/** Injects faults into requests. */
import { type Static, Type } from 'typebox';
import type { Fault, FaultFrequency, FaultPoint } from '../../lab/faults.ts';
import { type FaultHit as Hit, ARGUMENTLESS_EFFECTS } from '../../lab/faults/fault.ts';
import { Refusal } from '../../wire/refusal.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { operation } from '../operation.ts';

const Count = Type.Integer({ minimum: 1 });
const Scope = Type.Object(
  {
    topic: Type.Optional(Type.String({ description: 'The name of the topic, even if requests have topic ids' })),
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

const EFFECTS = ['error', 'delay', ...ARGUMENTLESS_EFFECTS].map((kind) => Type.Literal(kind));
const PLAN = {
  api: Type.String({ description: "Kafka's name of the API, for example `Produce`" }),
  effect: Type.Unsafe<Fault['effect']['kind']>(
    Type.Union(EFFECTS, {
      description:
        '`hold` keeps a request until `faults/{id}/release` or `faults/{id}/drop` is called. ' +
        '`pretend` returns success without storing the records of Produce or the offsets of OffsetCommit and TxnOffsetCommit',
    }),
  ),
  error: Type.Optional(
    Type.String({ description: 'The name of the error for the effect `error`, for example `NOT_LEADER_OR_FOLLOWER`' }),
  ),
  delayMs: Type.Optional(Type.Number({ minimum: 0, description: 'The delay for the effect `delay`' })),
};
const When = Type.Union([Type.Literal('before'), Type.Literal('after')], {
  description:
    'Whether the fault acts before or after the broker processes the request. Requests with a fault `before` have no effect, unless it is a delay or a hold',
});

type NewFault = Static<typeof NewFault>;
const NewFault = Type.Object({
  ...PLAN,
  scope: Type.Optional(Scope),
  when: Type.Optional(When),
  onCall: Type.Optional({ ...Count, description: 'Hits only the matching request with this number, counted from 1' }),
  times: Type.Optional({ ...Count, description: 'Hits this many matching requests. Default: 1' }),
  everyTime: Type.Optional(Type.Boolean()),
  probability: Type.Optional(Type.Number({ minimum: 0, maximum: 1 })),
  seed: Type.Optional(Type.Integer({ description: 'For `probability`: the same seed hits the same requests' })),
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
  ...PLAN,
  scope: Scope,
  when: When,
  isOver: Type.Boolean({ description: 'Whether the fault can hit no further request' }),
  held: Type.Integer({ description: 'Number of requests that the fault delays or holds at present' }),
  hits: Type.Array(FaultHit, { description: 'Newest last' }),
});

export type FaultList = Static<typeof FaultList>;
export const FaultList = Type.Object({ faults: Type.Array(FaultState) });

const listed = (faults: readonly Fault[], broker: number) => ({ faults: faults.map((fault) => stateOf(fault, broker)) });
const merge = (answers: readonly FaultList[]) => ({ faults: answers.flatMap(({ faults }) => faults) });
const Removed = Type.Object({ removed: Type.Integer({ description: 'Number of removed faults' }) });
const byId = (faults: readonly Fault[], id: number): readonly Fault[] => faults.filter((fault) => fault.id === id);
const mergeRemoved = (answers: readonly Static<typeof Removed>[]) => ({
  removed: answers.reduce((sum, { removed }) => sum + removed, 0),
});

/** The name of the count of the latest fault that all brokers of a cluster have. */
let latestCount = 0;

export const FAULT_OPERATIONS = [
  operation({
    method: 'GET',
    path: 'faults',
    summary: 'List all faults with the requests that they have hit',
    changes: false,
    answer: FaultList,
    run: ({ faults, nodeId }) => listed(faults.list(), nodeId),
    merge,
  }),
  operation({
    method: 'POST',
    path: 'faults',
    summary: 'Inject a fault into requests',
    description:
      'The fault applies from the next request on. In a cluster, each broker has a part of the fault, and all parts count their requests together: `times: 1` hits one request to any broker. With `probability`, each part selects requests on its own.',
    changes: true,
    forAll: () => ({ count: String(++latestCount) }),
    parameters: {
      count: Type.Optional(
        Type.String({ pattern: '^[\\w-]+$', description: 'For the parts of a fault in a cluster, which sets it itself' }),
      ),
    },
    body: NewFault,
    example: { body: { api: 'Produce', scope: { topic: 'orders' }, when: 'after', effect: 'disconnect', times: 1 } },
    answer: FaultList,
    run: async (laboratory, { parameters: { count }, body }) => {
      const { faults, nodeId } = laboratory;
      const { api, scope = {}, when = 'before' } = body;
      const point = faults.onEach(count === undefined ? undefined : await laboratory.sharedCount(count), api, scope);
      return listed([repeated(effectOf(when === 'after' ? point.after() : point, body), body)], nodeId);
    },
    merge,
  }),
  operation({
    method: 'DELETE',
    path: 'faults',
    summary: 'Remove all faults',
    changes: true,
    answer: Removed,
    run: ({ faults }) => {
      const removed = faults.list().length;
      faults.clear();
      return { removed };
    },
    merge: mergeRemoved,
  }),
  operation({
    method: 'DELETE',
    path: 'faults/{id}',
    summary: 'Remove a fault',
    changes: true,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    answer: Removed,
    run: ({ faults }, { parameters: { id } }) => {
      const found = byId(faults.list(), id);
      for (const fault of found) fault.remove();
      return { removed: found.length };
    },
    merge: mergeRemoved,
  }),
  ending('release', 'Let the requests that a fault delays or holds continue', (fault) => fault.release()),
  ending('drop', 'Close the connections of the requests that a fault delays or holds', (fault) => fault.drop()),
];

function ending(name: 'release' | 'drop', summary: string, end: (fault: Fault) => void) {
  const Ended = Type.Object({ requests: Type.Integer({ description: 'Number of these requests' }) });
  return operation({
    method: 'POST',
    path: `faults/{id}/${name}`,
    summary,
    changes: true,
    parameters: { id: Type.Integer() },
    example: { parameters: { id: 1 } },
    answer: Ended,
    run: ({ faults }, { parameters: { id } }) => {
      const found = byId(faults.list(), id);
      const requests = found.reduce((sum, { held }) => sum + held, 0);
      found.forEach(end);
      return { requests };
    },
    merge: (answers) => ({ requests: answers.reduce((sum, { requests }) => sum + requests, 0) }),
  });
}

function effectOf(point: FaultPoint, { effect, error, delayMs }: NewFault): FaultFrequency {
  if ((error !== undefined) !== (effect === 'error'))
    throw new Refusal('invalid', 'give "error" if the effect is "error", and only then');
  if ((delayMs !== undefined) !== (effect === 'delay'))
    throw new Refusal('invalid', 'give "delayMs" if the effect is "delay", and only then');
  if (effect === 'error') return point.error(error ?? '');
  return effect === 'delay' ? point.delay(delayMs ?? 0) : point[effect]();
}

function repeated(often: FaultFrequency, { onCall, times, everyTime, probability, seed }: NewFault): Fault {
  const given = [onCall, times, everyTime, probability].filter((one) => one !== undefined && one !== false);
  if (given.length > 1) throw new Refusal('invalid', 'give one of "onCall", "times", "everyTime" and "probability"');
  if (onCall !== undefined) return often.onCall(onCall);
  if (probability !== undefined) return often.withProbability(probability, seed);
  return everyTime === true ? often.everyTime() : often.times(times ?? 1);
}

function stateOf({ id, api, scope, isAfter, effect, isOver, held, hits }: Fault, broker: number): FaultState {
  return {
    id,
    broker,
    api,
    scope: definedOf(scope),
    when: isAfter ? 'after' : 'before',
    effect: effect.kind,
    isOver,
    held,
    ...(effect.kind === 'error' ? { error: ERROR_NAMES.get(effect.code) ?? String(effect.code) } : {}),
    ...(effect.kind === 'delay' ? { delayMs: effect.ms } : {}),
    hits: hits.map(shownHit),
  };
}

export function shownHit({ timeMs, clientId, apiVersion, correlationId, partitions }: Hit): Static<typeof FaultHit> {
  return {
    timeMs,
    clientId,
    apiVersion,
    correlationId,
    partitions: partitions.map(({ topic, partition }) => ({ topic, ...(partition === undefined ? {} : { partition }) })),
  };
}

const definedOf = (scope: Fault['scope']): Static<typeof Scope> =>
  Object.fromEntries(Object.entries(scope).filter(([, value]) => value !== undefined));
