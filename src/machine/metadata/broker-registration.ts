/**
 * The controller's decision on BrokerRegistration from other nodes: which brokers may register, and
 * with which properties (KIP-631, KIP-858). Source: ClusterControlManager.
 */
import type { Request } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { isReservedDirectoryId } from '../../wire/directory-id.ts';
import { toFeatureRangeMap } from './broker-image.ts';
import { registerBroker } from './broker-operations.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { KRAFT_VERSION_FEATURE } from './features.ts';
import { supportsDirectoryAssignment } from './record-versions.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

export interface RegistrationReply extends ApiError {
  /** The epoch of the registration; -1 if it was refused. */
  readonly brokerEpoch: number;
}

export function registerRemoteBroker(
  request: Request<'brokerRegistration'>,
  context: ControllerContext,
): ControllerResult<RegistrationReply> {
  const { brokerId, incarnationId } = request;
  const registrationError = validateRegistration(request, context);
  if (registrationError !== undefined) {
    return { records: [], reply: { ...registrationError, brokerEpoch: -1 } };
  }

  const isNewIncarnation = context.image.brokers.get(brokerId)?.incarnationId !== incarnationId;
  const features = toFeatureRangeMap(request.features);
  const previousBrokerEpoch = Number(request.previousBrokerEpoch);
  const registration = { ...request, endpoints: request.listeners, features, previousBrokerEpoch };
  const { records, reply } = registerBroker(registration, context);

  const registeredOffset = context.nextOffset + records.length - 1;
  if (isNewIncarnation) context.sessions.register(brokerId, registeredOffset, context.monotonicMs);
  return {
    records,
    reply: { error: ErrorCode.NONE, message: null, brokerEpoch: reply.brokerEpoch },
  };
}

function validateRegistration(
  request: Request<'brokerRegistration'>,
  context: ControllerContext,
): ApiError | undefined {
  const { image, sessions, monotonicMs, otherVoterIds = [] } = context;
  const isSoleVoterBroker = request.brokerId === context.nodeId && otherVoterIds.length === 0;
  const existingBroker = image.brokers.get(request.brokerId);
  const isOtherIncarnation =
    existingBroker !== undefined && existingBroker.incarnationId !== request.incarnationId;

  // Refuse a second process while the first is alive, or both would act as the leader of the same
  // partitions.
  const isIdInUse =
    isOtherIncarnation &&
    !existingBroker.fenced &&
    (isSoleVoterBroker || sessions.hasValidSession(request.brokerId, monotonicMs));
  if (isIdInUse) {
    return {
      error: ErrorCode.DUPLICATE_BROKER_REGISTRATION,
      message: 'Another broker is registered with that broker id.',
    };
  }

  if (request.isMigratingZkBroker) {
    return {
      error: ErrorCode.BROKER_ID_NOT_REGISTERED,
      message: 'Controller does not support registering ZK brokers.',
    };
  }

  const directoryError = supportsDirectoryAssignment(image)
    ? findDirectoryProblem(request, context)
    : undefined;
  if (directoryError !== undefined) {
    return { error: ErrorCode.INVALID_REGISTRATION, message: directoryError };
  }

  if (!toFeatureRangeMap(request.features).has(METADATA_VERSION)) {
    return {
      error: ErrorCode.INVALID_REGISTRATION,
      message: "Request features do not contain 'metadata.version'",
    };
  }

  const featureError = findFeatureProblem(request, context);
  return featureError === undefined
    ? undefined
    : { error: ErrorCode.UNSUPPORTED_VERSION, message: featureError };
}

function findDirectoryProblem(
  { brokerId, logDirs }: Request<'brokerRegistration'>,
  { image }: ControllerContext,
): string | undefined {
  if (logDirs.length === 0) return 'No directories specified in request';
  if (logDirs.some(isReservedDirectoryId)) return 'Reserved directory ID in request';
  if (new Set(logDirs).size < logDirs.length) return 'Duplicate directory ID in request';

  for (const { id, logDirs: registeredDirectories } of image.brokers.values()) {
    if (id === brokerId) continue;
    const conflictingDirectory = logDirs.find((directory) =>
      registeredDirectories.includes(directory),
    );
    if (conflictingDirectory !== undefined) {
      return `Broker ${id} is already registered with directory ${conflictingDirectory}`;
    }
  }

  return undefined;
}

/**
 * The broker must support the level of every finalized feature. If it does not name a feature, it
 * supports only level 0.
 */
function findFeatureProblem(
  request: Request<'brokerRegistration'>,
  { image, kraftVersion }: ControllerContext,
): string | undefined {
  const ranges = toFeatureRangeMap(request.features);
  for (const [name, level] of [...image.features, [KRAFT_VERSION_FEATURE, kraftVersion] as const]) {
    const { min, max } = ranges.get(name) ?? { min: 0, max: 0 };
    if (level >= min && level <= max) continue;
    return (
      `Unable to register because the broker does not support finalized version ${level} of ${name}. ` +
      `The broker wants a version between ${min} and ${max}, inclusive.`
    );
  }

  return undefined;
}
