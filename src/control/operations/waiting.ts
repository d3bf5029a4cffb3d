/** Waits for a condition, so that tests need no sleep. */
import { type Static, Type } from 'typebox';
import { type Condition, DEFAULT_TIMEOUT_MS } from '../../lab/waiting/condition.ts';
import { waitsForStateNotEvent } from '../../lab/waiting/unknown-properties.ts';
import { assertMessagesFitInResponse } from '../../inspect/messages/response-memory.ts';
import { Failure, toFailure } from '../failure.ts';
import type { Fault } from '../../lab/faults.ts';
import type { FaultHit as Hit } from '../../lab/faults/fault.ts';
import {
  type BrokerOperationRunner,
  type OperationInput,
  defineInspectionOperation,
} from '../operation.ts';
import { DecodedRecordSchema, DECODE_RECORDS_PARAMETER } from './messages.ts';
import { FaultHit, toFaultHitJson } from './faults.ts';
import type { InspectionSource } from '../../lab/sources/source.ts';
import { waitFor } from '../../lab/waiting.ts';

const Count = Type.Integer({ minimum: 0 });
const Partitions = Type.Array(Type.Object({ topic: Type.String(), partitions: Type.Array(Count) }));
const NullableString = Type.Union([Type.String(), Type.Null()]);

const Message = Type.Object({
  partition: Count,
  offset: Count,
  timestamp: Type.Integer(),
  key: NullableString,
  value: NullableString,
  headers: Type.Record(Type.String(), Type.Union([NullableString, Type.Array(NullableString)])),
  decoded: Type.Optional(DecodedRecordSchema),
});

type WaitResponse = Static<typeof WaitResponse>;

const WaitResponse = Type.Object({
  messages: Type.Optional(Type.Array(Message, { description: 'All messages of the topic' })),
  group: Type.Optional(
    Type.Object({
      groupId: Type.String(),
      type: Type.String(),
      state: Type.String(),
      members: Type.Array(
        Type.Object({
          memberId: Type.String(),
          groupInstanceId: NullableString,
          clientId: Type.String(),
          clientHost: Type.String(),
          subscribed: Type.Array(Type.String()),
          assigned: Partitions,
        }),
      ),
      offsets: Type.Array(
        Type.Object({ topic: Type.String(), partition: Count, committedOffset: Type.Integer() }),
      ),
    }),
  ),
  request: Type.Optional(
    Type.Object({ api: Type.String(), apiVersion: Type.Integer(), clientId: Type.String() }),
  ),
  fault: Type.Optional({ ...FaultHit, description: 'The request that the fault has hit' }),
});

const WAIT_PARAMETERS = {
  topic: Type.Optional(Type.String()),
  messages: Type.Optional(
    Type.Integer({
      minimum: 0,
      description: 'Wait until the topic has at least this many messages. It need not exist yet',
    }),
  ),
  partition: Type.Optional(Count),
  isolation: Type.Optional(
    Type.Union([Type.Literal('read_committed'), Type.Literal('read_uncommitted')]),
  ),
  decoded: DECODE_RECORDS_PARAMETER,
  group: Type.Optional(Type.String({ description: 'Wait until this group is stable' })),
  state: Type.Optional(
    Type.String({ description: 'State of the group to wait for, instead of `Stable`' }),
  ),
  members: Type.Optional(
    Type.Integer({ minimum: 0, description: 'Number of members that the group must have' }),
  ),
  ready: Type.Optional(
    Type.Boolean({
      description: 'Wait until the members have a position in each of their partitions',
    }),
  ),
  lag: Type.Optional(
    Type.Integer({
      minimum: 0,
      description: 'Wait until the lag of the group is at most this number of records',
    }),
  ),
  autoOffsetReset: Type.Optional(
    Type.Union([Type.Literal('earliest'), Type.Literal('latest')], {
      description:
        'The setting of the clients in the group. With `latest`, partitions without a committed offset have no lag. Default: `earliest`',
    }),
  ),
  request: Type.Optional(
    Type.String({
      description: 'Wait until the next request of this API is answered, for example `Produce`',
    }),
  ),
  groupId: Type.Optional(
    Type.String({
      description:
        'With `request`: only requests for this group. `topic` and `partition` also select requests',
    }),
  ),
  transactionalId: Type.Optional(
    Type.String({ description: 'With `request`: only requests with this transactional id' }),
  ),
  clientId: Type.Optional(
    Type.String({ description: 'With `request`: only requests of this client' }),
  ),
  fault: Type.Optional(
    Type.Integer({ description: 'Wait until the fault with this id has hit a request' }),
  ),
  hits: Type.Optional(
    Type.Integer({ minimum: 1, description: 'With `fault`: wait for this many hits. Default: 1' }),
  ),
  timeoutMs: Type.Optional(
    Type.Integer({ minimum: 0, maximum: 600_000, description: `Default: ${DEFAULT_TIMEOUT_MS}` }),
  ),
};

type WaitParameters = OperationInput<typeof WAIT_PARAMETERS, never>['parameters'];

/**
 * Builds the condition for the parameters `fault` and `hits`. Returns undefined without `fault`.
 */
function toFaultCondition(
  { fault: id, hits }: WaitParameters,
  faults: readonly Fault[],
): Condition | undefined {
  if (id === undefined) return undefined;

  const fault = faults.find((candidate) => candidate.id === id);
  if (fault === undefined) throw new Failure('missing', `there is no fault ${id}`);
  return { fault, hits };
}

function parseCondition({ timeoutMs: _timeoutMs, ...parameters }: WaitParameters): Condition {
  const { topic, messages, group, request, ...otherParameters } = parameters;
  const hasTopic = topic !== undefined;
  const hasMessages = messages !== undefined;
  const hasGroup = group !== undefined;
  const hasRequest = request !== undefined;

  if (hasTopic && hasMessages && !hasGroup && !hasRequest) {
    return { topic, messages, ...otherParameters };
  }
  if (hasGroup && !hasTopic && !hasRequest) return { group, ...otherParameters };
  if (hasRequest && !hasMessages && !hasGroup) return { request, topic, ...otherParameters };

  throw new Failure(
    'invalid',
    'give one condition: topic=orders&messages=3, group=billing&lag=0, fault=1, or request=Produce, optionally with topic=orders',
  );
}

const UNRESPONSIVE_BROKER_TIMEOUT_MS = 5000;

export const WAIT_FOR_CONDITION_OPERATIONS = [
  defineInspectionOperation({
    method: 'GET',
    path: 'wait',
    summary: 'Wait for messages, a group or a request',
    description:
      'Responds as soon as the condition is met. After `timeoutMs`, responds with status 409 and describes the current state. ' +
      'Also responds with 409 if the messages are too large for the heap of the broker: read such a topic page by page.',
    isMutating: false,
    isOmittedByConsoleCommand: true,
    waitsForAckedChanges: waitsForStateNotEvent,
    parameters: WAIT_PARAMETERS,
    example: { parameters: { topic: 'orders', messages: 1 } },
    responseSchema: WaitResponse,
    run: (source, { parameters, signal }) => waitOnSource(source, parameters, signal),
    runAcrossBrokers: async (brokers, input, createSource) => {
      const { parameters, signal } = input;
      if (parameters.fault !== undefined || 'request' in parseCondition(parameters)) {
        return waitOnAnyBroker(brokers, parameters, signal);
      }

      // When waiting for a group, give up on a broker that does not respond. The lag of its
      // partitions is then unknown, but the wait goes on.
      const groupTimeout =
        parameters.group === undefined
          ? undefined
          : { waitMs: UNRESPONSIVE_BROKER_TIMEOUT_MS, unresponsiveBrokerIds: new Set<number>() };
      const source = await createSource({ ...input, timeout: input.timeout ?? groupTimeout });
      return waitOnSource(source, parameters, signal);
    },
  }),
];

async function waitOnSource(
  source: InspectionSource,
  parameters: WaitParameters,
  signal: AbortSignal,
): Promise<WaitResponse> {
  const faults = source.faults?.list() ?? [];
  const condition = toFaultCondition(parameters, faults) ?? parseCondition(parameters);
  const result = await waitFor(source, condition, { timeoutMs: parameters.timeoutMs, signal });

  if ('fault' in condition) return { fault: toFaultHitJson(result as Hit) };
  if ('messages' in condition) {
    assertMessagesFitInResponse(condition.topic, result as readonly unknown[]);
    return { messages: result } as WaitResponse;
  }
  if ('group' in condition) return { group: result } as WaitResponse;
  return { request: result } as WaitResponse;
}

/**
 * Waits on all brokers, because each one sees only its own requests, and returns the first success.
 * If all fail, prefers the timeout error of a broker that has seen requests of the awaited API.
 */
async function waitOnAnyBroker(
  brokers: readonly BrokerOperationRunner<WaitParameters>[],
  parameters: WaitParameters,
  signal: AbortSignal,
): Promise<WaitResponse> {
  const abortController = new AbortController();
  const combinedSignal = AbortSignal.any([signal, abortController.signal]);

  try {
    const pendingWaits = brokers.map((runOnBroker) => runOnBroker(parameters, combinedSignal));
    return (await Promise.any(pendingWaits)) as WaitResponse;
  } catch (error) {
    const failures = (error as AggregateError).errors.map(toFailure);
    const timeouts = failures.filter(({ code }) => code === 'timeout');
    const informativeTimeout = timeouts.find(({ fields }) => fields?.sawNothing !== true);
    const failure = informativeTimeout ?? timeouts[0] ?? failures[0];
    throw failure ?? new Failure('unavailable', 'no broker is running yet');
  } finally {
    // End the waits of the other brokers, which would otherwise go on until their timeout.
    abortController.abort();
  }
}
