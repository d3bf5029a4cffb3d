/** Waits for a condition, so that tests need no sleep. */
import { type Static, Type } from 'typebox';
import { counted } from '../../basics/plural.ts';
import { type Condition, DEFAULT_TIMEOUT_MS } from '../../lab/waiting/condition.ts';
import { readsState } from '../../lab/waiting/unknown-properties.ts';
import { checkJsonLength } from '../../inspect/messages/answer-memory.ts';
import { Failure, failureOf } from '../failure.ts';
import type { Fault } from '../../lab/faults.ts';
import type { FaultHit as Hit } from '../../lab/faults/fault.ts';
import { type Act, type Input, operation } from '../operation.ts';
import { Decoded, DECODED_PARAMETER } from './messages.ts';
import { FaultHit, shownHit } from './faults.ts';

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

export const WAITING_OPERATIONS = [
  operation({
    method: 'GET',
    path: 'wait',
    summary: 'Wait for messages, a group or a request',
    description:
      'Responds as soon as the condition is met. After `timeoutMs`, responds with status 409 and describes the current state. ' +
      'Also responds with 409 if the messages are too large for the heap of the broker: read such a topic page by page.',
    changes: false,
    settles: readsState,
    parameters: PARAMETERS,
    example: { parameters: { topic: 'orders', messages: 1 } },
    answer: Met,
    run: async (laboratory, { parameters, signal }) => {
      const condition = faultCondition(parameters, laboratory.faults.list()) ?? conditionOf(parameters);
      const met = await laboratory.waitFor(condition, { timeoutMs: parameters.timeoutMs, signal });
      if ('messages' in condition) return withMessages(condition.topic, met as readonly unknown[]);
      if ('fault' in condition) return { fault: shownHit(met as Hit) };
      return ('group' in condition ? { group: met } : { request: met }) as Static<typeof Met>;
    },
    together: (brokers, { parameters, signal }) => {
      const { topic, messages } = parameters;
      if (parameters.fault === undefined) conditionOf(parameters);
      if (topic !== undefined && messages !== undefined) return messagesOfAll(brokers, parameters, messages, signal);
      return anyOf(
        brokers,
        brokers.map(() => parameters),
        signal,
      );
    },
  }),
];

function withMessages(topic: string, messages: readonly unknown[]): Static<typeof Met> {
  checkJsonLength(topic, messages);
  return { messages } as Static<typeof Met>;
}

/** Waits for messages in all partitions. Each broker returns only the messages of partitions that it leads. */
async function messagesOfAll(
  brokers: readonly Act<Given>[],
  given: Given,
  count: number,
  signal: AbortSignal,
): Promise<Static<typeof Met>> {
  const { topic, timeoutMs = DEFAULT_TIMEOUT_MS } = given;
  // Keeps a reference to the timeout, because Node.js garbage-collects a timeout that only `AbortSignal.any` refers to.
  const late = AbortSignal.timeout(timeoutMs);
  const end = AbortSignal.any([signal, late]);
  const isOver = (): boolean => signal.aborted || late.aborted;
  for (;;) {
    const isLast = isOver();
    const lists = await Promise.all(brokers.map((act) => ledBy(act, given, signal)));
    const messages = lists.flat().sort((a, b) => a.timestamp - b.timestamp);
    if (messages.length >= count) return withMessages(topic ?? '', messages);
    if (isLast) {
      const wanted = `${counted(count, 'message')} in ${topic}`;
      throw new Failure('timeout', `waited ${timeoutMs} ms for ${wanted}; there ${amountOf(messages)}`);
    }
    const more = lists.map((list) => ({ ...given, messages: list.length + 1 }));
    await anyOf(brokers, more, end).catch((error: unknown) => {
      if (!isOver() && failureOf(error).code !== 'timeout') throw error;
    });
  }
}

function amountOf({ length }: readonly unknown[]): string {
  if (length === 0) return 'is none';
  return length === 1 ? 'is 1' : `are ${length}`;
}

async function ledBy(act: Act<Given>, given: Given, signal: AbortSignal) {
  try {
    return ((await act({ ...given, messages: 0, timeoutMs: 0 }, signal)) as Static<typeof Met>).messages ?? [];
  } catch (error) {
    // The broker is not running, does not know the topic yet, or leads none of the topic's partitions.
    if (['unavailable', 'timeout', 'conflict', 'missing'].includes(failureOf(error).code)) return [];
    throw error;
  }
}

/**
 * Resolves with the first result. If all brokers fail, rejects with the error of a broker that waited for the condition, if there
 * is one, and not with the error of a broker that does not know the group.
 */
async function anyOf(brokers: readonly Act<Given>[], given: readonly Given[], signal: AbortSignal): Promise<Static<typeof Met>> {
  const found = new AbortController();
  const until = AbortSignal.any([signal, found.signal]);
  try {
    return (await Promise.any(brokers.map((act, at) => act(given[at] as Given, until)))) as Static<typeof Met>;
  } catch (error) {
    const failures = (error as AggregateError).errors.map(failureOf);
    const waited = failures.filter(({ code }) => code === 'timeout');
    const telling = waited.find(({ message }) => !/; (?:none came|there is no such \w+)$/.test(message));
    throw telling ?? waited[0] ?? failures[0] ?? new Failure('unavailable', 'no broker is running yet');
  } finally {
    found.abort();
  }
}
