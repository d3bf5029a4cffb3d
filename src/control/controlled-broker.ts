/** Runs an operation on one broker, or on all brokers of a cluster, and merges their responses. */
import { METADATA_CATCH_UP_TIMEOUT_MS } from '../api/shared/metadata-catch-up.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import {
  PENDING_WORK_TIMEOUT_MS,
  type PendingWorkScope,
  waitForPendingWorkOnAllNodes,
  formatPendingWorkWarning,
} from '../lab/settling.ts';
import { Failure, type FailureCode, toFailure } from './failure.ts';
import { withUnresponsiveBrokerTimeout } from './silent-brokers.ts';
import type { ValidatedInput, Operation } from './operation.ts';
import {
  METADATA_CATCH_UP_OPERATION,
  AWAIT_BACKGROUND_WORK_OPERATION,
  METADATA_OFFSET_OPERATION,
} from './operations/nodes.ts';
import {
  type UnresponsiveNodeTimeout,
  SharedProbes,
  detectUnresponsiveNode,
} from './silence-timeout.ts';
import type { ErrorFields } from '../wire/refusal.ts';

/** A broker that the interface controls, in this process or another. */
export interface ControlledBroker {
  readonly id: number;
  /** Whether the broker runs in another process. */
  readonly isRemote: boolean;
  /**
   * Resolves with the operation's response. If the broker is not running, rejects with the code
   * `unavailable`, unless the operation has `respondWhileDown`.
   */
  runOperation(operation: Operation, input: ValidatedInput): Promise<unknown>;
}

export interface BrokerResult {
  /** The id of the broker. */
  readonly broker: number;
  /**
   * The broker's response, if the operation succeeded. The name `answer` appears in responses of
   * the HTTP API, and so must not change.
   */
  readonly answer?: unknown;
  readonly error?: ErrorFields & { readonly code: FailureCode; readonly message: string };
}

/**
 * Wraps a broker in this process. `getLaboratory` returns the object through which operations act
 * on the broker, or undefined while the broker is not running.
 */
export function createLocalControlledBroker(
  id: number,
  getLaboratory: () => Promise<Laboratory> | undefined,
  getStartupBlocker?: () => string | undefined,
): ControlledBroker {
  return {
    id,
    isRemote: false,
    runOperation: async (operation, input) => {
      const runningLaboratory = await getLaboratory();
      if (runningLaboratory !== undefined) return runOnBroker(operation, runningLaboratory, input);

      if (operation.respondWhileDown !== undefined) {
        return operation.respondWhileDown(getStartupBlocker?.());
      }
      throw new Failure('unavailable', `broker ${id} is not running, or still starting`);
    },
  };
}

function runOnBroker(operation: Operation, laboratory: Laboratory, input: ValidatedInput): unknown {
  if (operation.runsOn === 'registry') {
    throw new Error(`${operation.path} needs the schema registry, not a broker`);
  }

  if (operation.runsOn === 'inspectionSource') {
    return operation.run(laboratory.inspectionSource, input);
  }
  if (operation.runsOn !== 'kafka') return operation.run(laboratory, input);
  return operation.run(
    withUnresponsiveBrokerTimeout(laboratory.kafka, laboratory, input.timeout),
    input,
  );
}

/**
 * How long a liveness probe of a suspended process stays pending. A process that resumes within
 * this time responds to it. Afterwards, a new probe is sent.
 */
const LIVENESS_PROBE_TIMEOUT_MS = 60_000;

/**
 * Wraps a broker so that a request with `input.timeout` treats a suspended process like one that is
 * not running, instead of waiting for it.
 */
export function withSuspendedProcessDetection(
  controlledBroker: ControlledBroker,
): ControlledBroker {
  const { id } = controlledBroker;
  const livenessProbes = new SharedProbes<BrokerResult>();
  const probeLiveness = (): Promise<BrokerResult> =>
    runAndCaptureResult(controlledBroker, METADATA_OFFSET_OPERATION, {
      parameters: {},
      body: {},
      signal: AbortSignal.timeout(LIVENESS_PROBE_TIMEOUT_MS),
      accept: undefined,
    });

  const runOperation: ControlledBroker['runOperation'] = async (operation, input) => {
    const { timeout } = input;
    if (timeout === undefined) return controlledBroker.runOperation(operation, input);

    if (!livenessProbes.isOverdue(id, timeout)) {
      const pendingResponse = controlledBroker.runOperation(operation, input);
      const isUnresponsive = await detectUnresponsiveNode(
        pendingResponse,
        timeout,
        async () => (await livenessProbes.probe(id, timeout, probeLiveness)) === undefined,
      );
      if (!isUnresponsive) return pendingResponse;
    }

    timeout.unresponsiveBrokerIds.add(id);
    if (operation.respondWhileDown !== undefined) {
      return operation.respondWhileDown('the broker does not respond');
    }
    throw new Failure('unavailable', `broker ${id} does not respond`);
  };

  return { ...controlledBroker, runOperation };
}

/** Returns the broker with the given id, or all brokers if `requestedBrokerId` is undefined. */
export function selectBrokers(
  brokers: readonly ControlledBroker[],
  requestedBrokerId: string | undefined,
): readonly ControlledBroker[] {
  if (requestedBrokerId === undefined) return brokers;

  const matchingBrokers = brokers.filter(({ id }) => String(id) === requestedBrokerId);
  if (matchingBrokers.length > 0) return matchingBrokers;

  const knownIds = brokers.map(({ id }) => id).join(', ');
  throw new Failure('missing', `there is no broker ${requestedBrokerId}; there are ${knownIds}`);
}

/**
 * Runs the operation on each broker, or on the first available one if it has `runsOnOneBroker`.
 * Skips brokers that are not running, but fails if none is. If another broker fails, the operation
 * fails; if some have succeeded, the error lists the result of each.
 */
export async function runOnAllBrokers(
  brokers: readonly ControlledBroker[],
  operation: Operation,
  input: ValidatedInput,
): Promise<unknown> {
  const { runsOnOneBroker = false } = operation;
  const runsPerProcess =
    runsOnOneBroker === 'in each process' && brokers.some(({ isRemote }) => isRemote);
  if (runsOnOneBroker !== false && !runsPerProcess) {
    return runOnFirstAvailableBroker(brokers, operation, input);
  }

  const results = await Promise.all(
    brokers.map((controlledBroker) => runAndCaptureResult(controlledBroker, operation, input)),
  );
  const successes = results.filter(({ error }) => error === undefined);

  const firstFailure = results.find(
    ({ error }) => error !== undefined && (error.code !== 'unavailable' || successes.length === 0),
  );
  if (firstFailure?.error !== undefined) {
    const { code, message } = firstFailure.error;
    if (results.every(({ error }) => error?.message === message)) throw new Failure(code, message);
    if (results.every(({ error }) => error?.code === 'unavailable')) {
      throw new Failure(code, explainUnavailability(results), {}, results);
    }

    // The brokers that succeeded are not rolled back, so the caller must learn which they are.
    const partialResults = successes.length === 0 ? undefined : results;
    throw new Failure(code, `broker ${firstFailure.broker}: ${message}`, {}, partialResults);
  }

  if (runsPerProcess) return successes[0]?.answer;
  if (operation.merge === undefined) return { brokers: results };

  const responses = successes.map(({ answer: response }) => response);
  const brokerIds = successes.map(({ broker }) => broker);
  return operation.merge(responses, brokerIds);
}

/**
 * Waits until the running brokers have applied all committed metadata, and returns the ids of those
 * that have not caught up. The wait has a timeout, because a broker's process may be suspended.
 */
export async function waitForMetadataCatchUp(
  brokers: readonly ControlledBroker[],
): Promise<readonly number[]> {
  const input = {
    parameters: {},
    body: undefined,
    signal: AbortSignal.timeout(METADATA_CATCH_UP_TIMEOUT_MS),
    accept: undefined,
  };
  const results = await Promise.all(
    brokers.map((controlledBroker) =>
      runAndCaptureResult(controlledBroker, METADATA_CATCH_UP_OPERATION, input),
    ),
  );

  return results
    .filter(({ error }) => error !== undefined && error.code !== 'unavailable')
    .map(({ broker }) => broker);
}

/**
 * Waits until the brokers have finished the background work for changes that they have already
 * acknowledged. Resolves with a warning if some is unfinished. `isWholeCluster` says that `brokers`
 * are all brokers of a cluster.
 */
export async function waitForBrokersPendingWork(
  brokers: readonly ControlledBroker[],
  isWholeCluster: boolean,
  topic: string | undefined,
  timeout?: UnresponsiveNodeTimeout,
): Promise<string | undefined> {
  const runWithTimeout = (
    controlledBroker: ControlledBroker,
    operation: Operation,
    body: object,
    maxWaitMs: number,
  ): Promise<BrokerResult> =>
    runAndCaptureResult(controlledBroker, operation, {
      parameters: {},
      body,
      signal: AbortSignal.timeout(maxWaitMs),
      accept: undefined,
      timeout,
    });

  const describeMissingResponse = ({ broker, error }: BrokerResult): readonly string[] =>
    error?.code === 'unavailable' ? [] : [`broker ${broker} does not respond`];

  const finishPendingWork = async (
    controlledBroker: ControlledBroker,
    scope: PendingWorkScope,
  ): Promise<readonly string[]> => {
    const result = await runWithTimeout(
      controlledBroker,
      AWAIT_BACKGROUND_WORK_OPERATION,
      scope,
      PENDING_WORK_TIMEOUT_MS + METADATA_CATCH_UP_TIMEOUT_MS,
    );
    const response = result.answer as { readonly unfinished?: readonly string[] } | undefined;
    return response?.unfinished ?? describeMissingResponse(result);
  };

  if (!isWholeCluster) {
    const unfinishedWork = await Promise.all(
      brokers.map((controlledBroker) => finishPendingWork(controlledBroker, { topic })),
    );
    return formatPendingWorkWarning(unfinishedWork.flat());
  }

  const pendingNodes = brokers.map(async (controlledBroker) => {
    const result = await runWithTimeout(
      controlledBroker,
      METADATA_OFFSET_OPERATION,
      {},
      METADATA_CATCH_UP_TIMEOUT_MS,
    );
    if (result.error?.code === 'unavailable') return [];

    const { metadataOffset = 0 } = (result.answer ?? {}) as { readonly metadataOffset?: number };
    const settleBroker = async (scope: PendingWorkScope) =>
      result.error === undefined
        ? finishPendingWork(controlledBroker, scope)
        : describeMissingResponse(result);
    return [
      { id: controlledBroker.id, metadataOffset: () => metadataOffset, settle: settleBroker },
    ];
  });

  const runningNodes = (await Promise.all(pendingNodes)).flat();
  return waitForPendingWorkOnAllNodes(runningNodes, topic);
}

async function runOnFirstAvailableBroker(
  brokers: readonly ControlledBroker[],
  operation: Operation,
  input: ValidatedInput,
): Promise<unknown> {
  const unavailableResults: BrokerResult[] = [];
  for (const controlledBroker of brokers) {
    const result = await runAndCaptureResult(controlledBroker, operation, input);
    if (result.error === undefined) return result.answer;
    if (result.error.code !== 'unavailable') {
      throw new Failure(result.error.code, result.error.message);
    }
    unavailableResults.push(result);
  }

  throw new Failure('unavailable', explainUnavailability(unavailableResults));
}

/**
 * Builds the message for an operation that no broker could run. One broker may have answered that
 * another one, the leader or coordinator, must run it. If that one has failed too, the message
 * gives its error and why it was needed.
 */
function explainUnavailability(results: readonly BrokerResult[]): string {
  for (const { error } of results) {
    // A referral names the broker that can do the operation.
    const referral = error?.referral;
    const referredResult = results.find(({ broker }) => broker === referral?.brokerId);
    if (referredResult?.error !== undefined) {
      return `${referredResult.error.message}; ${referral?.reason}`;
    }
  }

  return results.at(-1)?.error?.message ?? 'no broker is running yet';
}

export async function runAndCaptureResult(
  controlledBroker: ControlledBroker,
  operation: Operation,
  input: ValidatedInput,
): Promise<BrokerResult> {
  try {
    return {
      broker: controlledBroker.id,
      answer: await controlledBroker.runOperation(operation, input),
    };
  } catch (error) {
    const { code, message, fields } = toFailure(error);
    return { broker: controlledBroker.id, error: { code, message, ...fields } };
  }
}
