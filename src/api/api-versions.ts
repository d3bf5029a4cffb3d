/**
 * ApiVersions, versions 0 to 5 (KIP-35, KIP-511, KIP-584): returns the supported APIs, and the
 * supported and finalized features.
 *
 * - From version 3 on, clients send the name and version of their software. If these are malformed,
 *   the error is INVALID_REQUEST.
 * - Features with a minimum level of 0 are listed from version 4 on.
 * - The dispatch handles requests of unknown versions itself, and responds in version 0.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request } from './context.ts';
import { NO_BROKER, NO_EPOCH } from '../wire/special-values.ts';

const CLIENT_SOFTWARE_PATTERN = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export const apiVersions: Handler<'apiVersions'> = (request, context) => {
  const { apiVersion, connection } = context;
  if (apiVersion >= 3) {
    const isSoftwareValid =
      CLIENT_SOFTWARE_PATTERN.test(request.clientSoftwareName) &&
      CLIENT_SOFTWARE_PATTERN.test(request.clientSoftwareVersion);
    if (!isSoftwareValid) return { errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] };

    connection.clientSoftwareName = request.clientSoftwareName;
    connection.clientSoftwareVersion = request.clientSoftwareVersion;
  }

  const routingError = apiVersion >= 5 ? checkRouting(request, context) : ErrorCode.NONE;
  if (routingError !== ErrorCode.NONE) return { errorCode: routingError, apiKeys: [] };

  return {
    errorCode: ErrorCode.NONE,
    apiKeys: context.advertisedApis(),
    ...buildFeatureFields(context),
  };
};

/**
 * Checks that the client has reached the cluster and the node that it expects. A client must name
 * both, or neither.
 */
function checkRouting(
  { clusterId, nodeId }: Request<'apiVersions'>,
  context: RequestContext,
): ErrorCode {
  if (clusterId === null && nodeId === NO_BROKER) return ErrorCode.NONE;
  if (clusterId === null || nodeId === NO_BROKER) return ErrorCode.INVALID_REQUEST;
  return clusterId === context.clusterId && nodeId === context.nodeId
    ? ErrorCode.NONE
    : ErrorCode.REBOOTSTRAP_REQUIRED;
}

/**
 * A release with ZooKeeper reports epoch 0 if it has features, and no epoch otherwise. With KRaft,
 * the epoch is the offset of the metadata.
 */
function getFinalizedFeaturesEpoch({ olderRelease, image }: RequestContext): number {
  if (olderRelease?.hasZooKeeper !== true) return image.offset;
  return olderRelease.behaviourFlags.hasFeatures ? 0 : NO_EPOCH;
}

function buildFeatureFields(context: RequestContext) {
  if (context.apiVersion < 3) return {};

  const supportedRanges = [...context.supportedFeatures].filter(
    ([, { min, max }]) => max > 0 && (min > 0 || context.apiVersion >= 4),
  );
  return {
    supportedFeatures: supportedRanges.map(([name, { min, max }]) => ({
      name,
      minVersion: min,
      maxVersion: max,
    })),
    finalizedFeaturesEpoch: getFinalizedFeaturesEpoch(context),
    finalizedFeatures: context
      .finalizedFeatures()
      .map(({ name, level }) => ({ name, minVersionLevel: level, maxVersionLevel: level })),
  };
}
