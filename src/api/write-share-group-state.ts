/**
 * WriteShareGroupState, versions 0 and 1 (KIP-932): writes state that this broker coordinates. Only
 * brokers send it.
 */
import type { Handler } from './context.ts';

export const writeShareGroupState: Handler<'writeShareGroupState'> = async (request, context) => {
  const shareCoordinator = await context.shareCoordinator();
  return shareCoordinator.write(request);
};
