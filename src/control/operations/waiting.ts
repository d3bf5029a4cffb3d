/** Waits for a condition, so that tests need no sleep. */
import { type Static, Type } from 'typebox';
import { type Condition, DEFAULT_TIMEOUT_MS } from '../../lab/waiting/condition.ts';
import { isStateCondition } from '../../lab/waiting/unknown-properties.ts';
import { checkJsonLength } from '../../inspect/messages/answer-memory.ts';
import { Failure, failureOf } from '../failure.ts';
import type { Fault } from '../../lab/faults.ts';
import type { FaultHit as Hit } from '../../lab/faults/fault.ts';
import { type Act, type Input, operationOfSource } from '../operation.ts';
import { Decoded, DECODED_PARAMETER } from './messages.ts';
import { FaultHit, shownHit } from './faults.ts';
import type { InspectionSource } from '../../lab/sources/source.ts';
import { waitFor } from '../../lab/waiting.ts';

const Count = Type.Integer({ minimum: 0 });
const Partitions = Type.Array(Type.Object({ topic: Type.String(), partitions: Type.Array(Count) }));
const Text = Type.Union([Type.String(), Type.Null()]);

const Message = Type.Object({
  partition: Count,
  offset: Count,
  timestamp: Type.Integer(),
  key: Text,
  value: Text,
  headers: Type.Record(Type.String(), Type.Union([Text, Type.Array(Text)])),
  decoded: Type.Optional(Decoded),
});

const Met = Type.Object({
  messages: Type.Optional(Type.Array(Message, { description: 'All messages of the topic' })),
  group: Type.Optional(
    Type.Object({
      groupId: Type.String(),
      type: Type.String(),
      state: Type.String(),
      members: Type.Array(
        Type.Object({
          memberId: Type.String(),
          groupInstanceId: Text,
          clientId: Type.String(),
          clientHost: Type.String(),
          subscribed: Type.Array(Type.String()),
          assigned: Partitions,
        }),
      ),
      offsets: Type.Array(Type.Object({ topic: Type.String(), partition: Count, committedOffset: Type.Integer() })),
    }),
  ),
  request: Type.Optional(Type.Object({ api: Type.String(), apiVersion: Type.Integer(), clientId: Type.String() })),
  fault: Type.Optional({ ...FaultHit, description: 'The request that the fault has hit' }),
});

const PARAMETERS = {
  topic: Type.Optional(Type.String()),
  messages: Type.Optional(
    Type.Integer({ minimum: 0, description: 'Wait until the topic has at least this many messages. It need not exist yet' }),
  ),
  partition: Type.Optional(Count),
  isolation: Type.Optional(Type.Union([Type.Literal('read_committed'), Type.Literal('read_uncommitted')])),
  decoded: DECODED_PARAMETER,
  group: Type.Optional(Type.String({ description: 'Wait until this group is stable' })),
  state: Type.Optional(Type.String({ description: 'State of the group to wait for, instead of `Stable`' })),
  members: Type.Optional(Type.Integer({ minimum: 0, description: 'Number of members that the group must have' })),
  lag: Type.Optional(
    Type.Integer({ minimum: 0, description: 'Wait until the lag of the group is at most this number of records' }),
  ),
  autoOffsetReset: Type.Optional(
    Type.Union([Type.Literal('earliest'), Type.Literal('latest')], {
      description:
        'The setting of the clients in the group. With `latest`, partitions without a committed offset have no lag. Default: `earliest`',
    }),
  ),
  request: Type.Optional(
    Type.String({ description: 'Wait until the next request of this API is answered, for example `Produce`' }),
  ),
  groupId: Type.Optional(
    Type.String({ description: 'With `request`: only requests for this group. `topic` and `partition` also select requests' }),
  ),
  transactionalId: Type.Optional(Type.String({ description: 'With `request`: only requests with this transactional id' })),
  clientId: Type.Optional(Type.String({ description: 'With `request`: only requests of this client' })),
  fault: Type.Optional(Type.Integer({ description: 'Wait until the fault with this id has hit a request' })),
  hits: Type.Optional(Type.Integer({ minimum: 1, description: 'With `fault`: wait for this many hits. Default: 1' })),
  timeoutMs: Type.Optional(Type.Integer({ minimum: 0, maximum: 600_000, description: `Default: ${DEFAULT_TIMEOUT_MS}` })),
};

type Given = Input<typeof PARAMETERS, never>['parameters'];

/** Undefined for another condition. */
function faultCondition({ fault: id, hits }: Given, faults: readonly Fault[]): Condition | undefined {
  if (id === undefined) return undefined;
  const fault = faults.find((one) => one.id === id);
  if (fault === undefined) throw new Failure('missing', `there is no fault ${id}`);
  return { fault, hits };
}

function conditionOf({ timeoutMs: _time, ...given }: Given): Condition {
  const { topic, messages, group, request, ...others } = given;
  if (topic !== undefined && messages !== undefined && group === undefined && request === undefined)
    return { topic, messages, ...others };
  if (group !== undefined && topic === undefined && request === undefined) return { group, ...others };
  if (request !== undefined && messages === undefined && group === undefined) return { request, topic, ...others };
  throw new Failure(
    'invalid',
    'give one condition: topic=orders&messages=3, group=billing&lag=0, fault=1, or request=Produce, optionally with topic=orders',
  );
}

const SILENCE_MS = 5000;

export const WAITING_OPERATIONS = [
  operationOfSource({
    method: 'GET',
    path: 'wait',
    summary: 'Wait for messages, a group or a request',
    description:
      'Responds as soon as the condition is met. After `timeoutMs`, responds with status 409 and describes the current state. ' +
      'Also responds with 409 if the messages are too large for the heap of the broker: read such a topic page by page.',
    changes: false,
    isForTests: true,
    settles: isStateCondition,
    parameters: PARAMETERS,
    example: { parameters: { topic: 'orders', messages: 1 } },
    answer: Met,
    run: (source, { parameters, signal }) => waitIn(source, parameters, signal),
    together: async (brokers, input, sourceOf) => {
      const { parameters, signal } = input;
      if (parameters.fault !== undefined || 'request' in conditionOf(parameters)) return anyOf(brokers, parameters, signal);
      // A suspended broker must not hold up the wait for a group. It can only make the lag unknown.
      const ofGroup = parameters.group === undefined ? undefined : { waitMs: SILENCE_MS, silentIds: new Set<number>() };
      return waitIn(await sourceOf({ ...input, timeout: input.timeout ?? ofGroup }), parameters, signal);
    },
  }),
];

async function waitIn(source: InspectionSource, given: Given, signal: AbortSignal): Promise<Static<typeof Met>> {
  const condition = faultCondition(given, source.faults?.list() ?? []) ?? conditionOf(given);
  const met = await waitFor(source, condition, { timeoutMs: given.timeoutMs, signal });
  if ('fault' in condition) return { fault: shownHit(met as Hit) };
  if (!('messages' in condition)) return ('group' in condition ? { group: met } : { request: met }) as Static<typeof Met>;
  checkJsonLength(condition.topic, met as readonly unknown[]);
  return { messages: met } as Static<typeof Met>;
}

/** Each broker sees only its own requests. If all fail, rejects with the error of one that has seen some, if there is one. */
async function anyOf(brokers: readonly Act<Given>[], given: Given, signal: AbortSignal): Promise<Static<typeof Met>> {
  const found = new AbortController();
  const until = AbortSignal.any([signal, found.signal]);
  try {
    return (await Promise.any(brokers.map((act) => act(given, until)))) as Static<typeof Met>;
  } catch (error) {
    const failures = (error as AggregateError).errors.map(failureOf);
    const waited = failures.filter(({ code }) => code === 'timeout');
    const telling = waited.find(({ fields }) => fields?.sawNothing !== true);
    throw telling ?? waited[0] ?? failures[0] ?? new Failure('unavailable', 'no broker is running yet');
  } finally {
    found.abort();
  }
}
