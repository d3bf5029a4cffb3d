/**
 * GetTelemetrySubscriptions, version 0 (KIP-714): tells a client which metrics to push. ApiVersions
 * lists this API only while the broker's metrics are being scraped.
 */
import type { Handler } from './context.ts';

export const getTelemetrySubscriptions: Handler<'getTelemetrySubscriptions'> = async (
  request,
  context,
) => {
  const clientMetrics = await context.clientMetrics();
  return clientMetrics.subscribe(request, context);
};
