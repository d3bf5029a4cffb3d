/**
 * The controller's decision on BrokerRegistration from other nodes: which brokers may register, and with which properties
 * (KIP-631, KIP-858). Source: ClusterControlManager.
 */
import type { Request } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { isReservedDirectory } from '../../wire/directory-id.ts';
import { featuresOf } from './broker-image.ts';
import { registerBroker } from './broker-operations.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { KRAFT_VERSION } from './features.ts';
import { hasDirectories } from './record-versions.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

export interface RegistrationReply extends ApiError {
  /** -1 with an error. */
  readonly brokerEpoch: number;
}

export function registerRemoteBroker(request: Request<'brokerRegistration'>, around: Surroundings): Decision<RegistrationReply> {
  const { brokerId, incarnationId } = request;
  const refused = problemOf(request, around);
  if (refused !== undefined) return { records: [], reply: { ...refused, brokerEpoch: -1 } };
  const isNew = around.image.brokers.get(brokerId)?.incarnationId !== incarnationId;
  const features = featuresOf(request.features);
  const previousBrokerEpoch = Number(request.previousBrokerEpoch);
  const registration = { ...request, endpoints: request.listeners, features, previousBrokerEpoch };
  const { records, reply } = registerBroker(registration, around);
  const registeredOffset = around.nextOffset + records.length - 1;
  if (isNew) around.sessions.register(brokerId, registeredOffset, around.monotonicMs);
  return { records, reply: { error: ErrorCode.NONE, message: null, brokerEpoch: reply.brokerEpoch } };
}

function problemOf(request: Request<'brokerRegistration'>, around: Surroundings): ApiError | undefined {
  const { image, sessions, monotonicMs, otherVoterIds = [] } = around;
  const isOwn = request.brokerId === around.nodeId && otherVoterIds.length === 0;
  const existing = image.brokers.get(request.brokerId);
  const isOther = existing !== undefined && existing.incarnationId !== request.incarnationId;
  if (isOther && !existing.fenced && (isOwn || sessions.isValid(request.brokerId, monotonicMs))) {
    return { error: ErrorCode.DUPLICATE_BROKER_REGISTRATION, message: 'Another broker is registered with that broker id.' };
  }
  if (request.isMigratingZkBroker) {
    return { error: ErrorCode.BROKER_ID_NOT_REGISTERED, message: 'Controller does not support registering ZK brokers.' };
  }
  const invalid = hasDirectories(image) ? directoryProblem(request, around) : undefined;
  if (invalid !== undefined) return { error: ErrorCode.INVALID_REGISTRATION, message: invalid };
  if (!featuresOf(request.features).has(METADATA_VERSION)) {
    return { error: ErrorCode.INVALID_REGISTRATION, message: "Request features do not contain 'metadata.version'" };
  }
  const unsupported = featureProblem(request, around);
  return unsupported === undefined ? undefined : { error: ErrorCode.UNSUPPORTED_VERSION, message: unsupported };
}

function directoryProblem({ brokerId, logDirs }: Request<'brokerRegistration'>, { image }: Surroundings): string | undefined {
  if (logDirs.length === 0) return 'No directories specified in request';
  if (logDirs.some(isReservedDirectory)) return 'Reserved directory ID in request';
  if (new Set(logDirs).size < logDirs.length) return 'Duplicate directory ID in request';
  for (const { id, logDirs: taken } of image.brokers.values()) {
    const shared = id === brokerId ? undefined : logDirs.find((directory) => taken.includes(directory));
    if (shared !== undefined) return `Broker ${id} is already registered with directory ${shared}`;
  }
  return undefined;
}

/** The broker must support the level of every finalized feature. If it does not name a feature, it supports only level 0. */
function featureProblem(request: Request<'brokerRegistration'>, { image, kraftVersion }: Surroundings): string | undefined {
  const ranges = featuresOf(request.features);
  for (const [name, level] of [...image.features, [KRAFT_VERSION, kraftVersion] as const]) {
    const { min, max } = ranges.get(name) ?? { min: 0, max: 0 };
    if (level >= min && level <= max) continue;
    return (
      `Unable to register because the broker does not support finalized version ${level} of ${name}. ` +
      `The broker wants a version between ${min} and ${max}, inclusive.`
    );
  }
  return undefined;
}
