/**
 * PushTelemetry, version 0 (KIP-714): receives a client's metrics. ApiVersions lists this API only
 * while the broker's metrics are being scraped.
 */
import type { Handler } from './context.ts';

export const pushTelemetry: Handler<'pushTelemetry'> = async (request, context) => {
  const clientMetrics = await context.clientMetrics();
  return clientMetrics.push(request, context);
};
