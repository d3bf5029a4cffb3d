/**
 * UnregisterBroker, version 0 (KIP-500): removes a broker from the metadata log.
 *
 * - An unknown broker gets BROKER_ID_NOT_REGISTERED.
 * - A node that unregisters itself leads no partitions until it is restarted, which registers the
 *   node again.
 */
import type { Handler } from './context.ts';

export const unregisterBroker: Handler<'unregisterBroker'> = async ({ brokerId }, context) => {
  const { error, message } = await context.controller.submit(
    'unregisterBroker',
    { brokerId },
    context,
  );
  return { throttleTimeMs: 0, errorCode: error, errorMessage: message };
};
