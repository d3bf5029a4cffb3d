/**
 * GetTelemetrySubscriptions, version 0 (KIP-714): which metrics to push. ApiVersions lists it while
 * metrics are scraped.
 */
import type { Handler } from './context.ts';

export const getTelemetrySubscriptions: Handler<'getTelemetrySubscriptions'> = async (
  request,
  context,
) => {
  const clientMetrics = await context.clientMetrics();
  return clientMetrics.subscribe(request, context);
};
