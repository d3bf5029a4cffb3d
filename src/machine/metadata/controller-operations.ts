/**
 * Registrations of controllers (KIP-919): their ids, endpoints and supported features. Source:
 * ClusterControlManager in Apache Kafka.
 */
import type { ApiError } from '../../wire/api-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type ListenerEndpoint, toFeatureRangeList } from './broker-image.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { SUPPORTED_FEATURES } from './features.ts';
import {
  supportsControllerRegistration,
  supportsControllerUnregistration,
} from './record-versions.ts';

export interface ControllerRegistration {
  readonly controllerId: number;
  readonly endpoints: readonly ListenerEndpoint[];
  /** Identifies the controller's process. Default: a new id. */
  readonly incarnationId?: string;
  /** The feature levels that the controller supports. Default: SUPPORTED_FEATURES. */
  readonly features?: ReturnType<typeof toFeatureRangeList>;
}

export function registerController(
  registration: ControllerRegistration,
  context: ControllerContext,
): ControllerResult<ErrorCode> {
  if (!supportsControllerRegistration(context.image)) {
    return { records: [], reply: ErrorCode.UNSUPPORTED_VERSION };
  }

  const {
    controllerId,
    endpoints,
    incarnationId = context.generateUuid(),
    features = toFeatureRangeList(SUPPORTED_FEATURES),
  } = registration;
  const value = {
    controllerId,
    incarnationId,
    zkMigrationReady: false,
    endPoints: [...endpoints],
    features,
  };

  return { records: [{ kind: 'RegisterControllerRecord', value }], reply: ErrorCode.NONE };
}

export function unregisterController(
  { controllerId }: { readonly controllerId: number },
  { image, nodeId }: ControllerContext,
): ControllerResult<ApiError> {
  if (!supportsControllerUnregistration(image)) {
    const message = 'The current MetadataVersion is too old to support controller unregistration.';
    return { records: [], reply: { error: ErrorCode.UNSUPPORTED_VERSION, message } };
  }

  // Check this before looking up the registration. The controller of a single node is not
  // registered, and would get CONTROLLER_ID_NOT_REGISTERED instead.
  if (controllerId === nodeId) {
    return {
      records: [],
      reply: {
        error: ErrorCode.INVALID_REQUEST,
        message: 'Controller cannot unregister itself while it is active.',
      },
    };
  }

  if (!image.controllers.has(controllerId)) {
    const message = `Controller ID ${controllerId} is not currently registered.`;
    return { records: [], reply: { error: ErrorCode.CONTROLLER_ID_NOT_REGISTERED, message } };
  }

  return {
    records: [{ kind: 'UnregisterControllerRecord', value: { controllerId } }],
    reply: { error: ErrorCode.NONE, message: null },
  };
}
