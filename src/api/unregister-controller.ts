/**
 * UnregisterController, version 0: removes the registration of a decommissioned controller from the
 * metadata log.
 *
 * - An unknown controller gets CONTROLLER_ID_NOT_REGISTERED.
 * - The active controller cannot unregister itself.
 */
import type { Handler } from './context.ts';

export const unregisterController: Handler<'unregisterController'> = async (
  { controllerId },
  context,
) => {
  const { error, message } = await context.controller.submit(
    'unregisterController',
    { controllerId },
    context,
  );
  return { throttleTimeMs: 0, errorCode: error, errorMessage: message };
};
