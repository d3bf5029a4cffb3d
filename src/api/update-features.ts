/**
 * UpdateFeatures, versions 0 to 2 (KIP-584, KIP-778, KIP-1022): changes the finalized levels of
 * features. All changes of a request succeed or fail together.
 *
 * - An error concerns the whole request, and its message names the feature. Only versions 0 and 1
 *   return results for each feature, and only if the request succeeds.
 * - Version 0 cannot lower a level, since Apache Kafka's controller ignores `allowDowngrade` in
 *   this version.
 * - timeoutMs has no effect.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler, Response } from './context.ts';

type FeatureUpdateResult = NonNullable<Response<'updateFeatures'>['results']>[number];

const LAST_VERSION_WITH_RESULTS = 1;

export const updateFeatures: Handler<'updateFeatures'> = async (request, context) => {
  // Passes an imitated Kafka release on to the controller only if that release knows features other
  // than metadata.version (KIP-1022).
  const release = context.olderRelease?.behaviourFlags.hasFeatureLevels
    ? context.olderRelease
    : undefined;
  const { error, message } = await context.controller.submit(
    'updateFeatures',
    { ...request, release },
    context,
  );

  if (error !== ErrorCode.NONE) {
    const errorMessage = `The update failed for all features since the following feature had an error: ${message}`;
    return { throttleTimeMs: 0, errorCode: error, errorMessage, results: [] };
  }

  const reportedUpdates =
    context.apiVersion <= LAST_VERSION_WITH_RESULTS ? request.featureUpdates : [];
  const results = reportedUpdates.map(({ feature }): FeatureUpdateResult => {
    return { feature, errorCode: ErrorCode.NONE, errorMessage: 'NONE' };
  });
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, results };
};
