/**
 * An InspectionSource for brokers in other processes. Kafka requests go through their control
 * interfaces, and so bypass faults, ACLs and quotas.
 */
import { type SendRequest, type Kafka, capApiVersion } from '../client/kafka.ts';
import { createRequestSender } from '../lab/own-broker.ts';
import {
  createMultiBrokerClient,
  type SingleBrokerClient,
  createUnavailableError,
} from '../lab/sources/brokers-kafka.ts';
import type { ConsumerActivity } from '../lab/sources/consumer-activity.ts';
import { createKafkaClientInspectionSource } from '../lab/sources/kafka-source.ts';
import type { InspectionSource } from '../lab/sources/source.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Clock } from '../world/clock.ts';
import { type ControlledBroker, runAndCaptureResult } from './controlled-broker.ts';
import { toFailure } from './failure.ts';
import type { Operation, ValidatedInput } from './operation.ts';
import {
  CONSUMER_ACTIVITY_OPERATION,
  LATEST_RESET_OPERATION,
  type LatestReset,
  KAFKA_REQUEST_OPERATION,
} from './operations/nodes.ts';

const POLL_INTERVAL_MS = 50;

interface KafkaResponseBody {
  /** The Kafka response, in base64. */
  readonly response: string;
  /** The time of the broker's clock. */
  readonly nowMs: number;
}

export function createControlApiInspectionSource(
  controlledBrokers: readonly ControlledBroker[],
  input: ValidatedInput,
  world: Pick<Kafka, 'clock' | 'random'>,
): InspectionSource {
  const { clock: machineClock, random } = world;

  // Follow the brokers' clock, which tests can advance, because the age of a transaction is
  // measured by it.
  let clockOffsetMs = 0;
  const clock: Clock = {
    now: () => machineClock.now() + clockOffsetMs,
    monotonic: () => machineClock.monotonic(),
    after: (delayMs, run) => machineClock.after(delayMs, run),
    endOfTurn: (run) => machineClock.endOfTurn(run),
    steady: machineClock.steady,
  };

  const createSender = (broker: ControlledBroker, groupId?: string): SendRequest =>
    createRequestSender(capApiVersion, async (request) => {
      const body = { request: request.toString('base64'), groupId };
      const pendingBody = broker
        .runOperation(KAFKA_REQUEST_OPERATION, { ...input, parameters: {}, body })
        .catch((error: unknown) => {
          const { code, message } = toFailure(error);
          if (code === 'missing') throw new Refusal(code, message);
          if (code === 'unavailable') throw createUnavailableError(`broker ${broker.id}`, message);
          throw error;
        });
      const { response, nowMs } = (await pendingBody) as KafkaResponseBody;

      clockOffsetMs = nowMs - machineClock.now();
      return Buffer.from(response, 'base64');
    });

  const brokersById = new Map<number, SingleBrokerClient>();
  for (const broker of controlledBrokers) {
    brokersById.set(broker.id, {
      sendToAnyBroker: createSender(broker),
      sendToCoordinator: (groupId, name, request) => createSender(broker, groupId)(name, request),
    });
  }

  const kafka = createMultiBrokerClient(() => brokersById, { clock, random });
  const source = createKafkaClientInspectionSource(kafka, {
    pollIntervalMs: POLL_INTERVAL_MS,
    signal: input.signal,
  });

  const readTopicWithResets: InspectionSource['getTopic'] = async (name, indexes) => {
    const resetBefore = await fetchResetState(name, controlledBrokers, input);
    const topic = await source.getTopic(name, indexes);
    const resetAfter = await fetchResetState(name, controlledBrokers, input);

    // Mark the topic as being replaced if a reset of the brokers overlapped the read, because the
    // result may mix the states before and after it.
    const isBeingReplaced =
      resetBefore.isBeingReplaced ||
      resetAfter.isBeingReplaced ||
      resetBefore.resetNumber !== resetAfter.resetNumber;
    return topic && { ...topic, ...resetAfter, isBeingReplaced };
  };

  return {
    ...source,
    getTopicWithResetInfo: readTopicWithResets,
    readConsumerActivity: (shareGroupId) =>
      collectResponses<ConsumerActivity>(controlledBrokers, CONSUMER_ACTIVITY_OPERATION, {
        ...input,
        body: { shareGroupId },
      }),
  };
}

/** Runs the operation on all brokers, and returns the responses of those on which it succeeds. */
async function collectResponses<T>(
  controlledBrokers: readonly ControlledBroker[],
  operation: Operation,
  input: ValidatedInput,
): Promise<readonly T[]> {
  const results = await Promise.all(
    controlledBrokers.map((broker) =>
      runAndCaptureResult(broker, operation, { ...input, parameters: {} }),
    ),
  );
  return results.flatMap(({ answer: response }) => (response === undefined ? [] : [response as T]));
}

/**
 * Returns the state of the topic's latest reset. The processes share no counter of resets, so
 * `resetNumber` is derived from the leader epochs: a replaced topic starts above all earlier
 * epochs.
 */
async function fetchResetState(
  topic: string,
  controlledBrokers: readonly ControlledBroker[],
  input: ValidatedInput,
) {
  const resets = await collectResponses<LatestReset>(controlledBrokers, LATEST_RESET_OPERATION, {
    ...input,
    body: { topic },
  });
  const replicas = resets.flatMap((reset) => reset.replicas);

  return {
    isBeingReplaced: resets.some(({ isUnderWay }) => isUnderWay),
    resetNumber: replicas.reduce(
      (maxEpoch, { leaderEpoch }) => Math.max(maxEpoch, leaderEpoch + 1),
      0,
    ),
    getEndOffsetAtReset: (index: number) =>
      replicas.find((replica) => replica.index === index)?.endOffset,
  };
}
