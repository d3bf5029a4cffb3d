/**
 * Heartbeat, versions 0 to 4: keeps a session alive and reports rebalances. Version 3 adds static
 * members (KIP-345).
 */
import type { Handler } from './context.ts';

export const heartbeat: Handler<'heartbeat'> = (request, context) =>
  context.groups.heartbeat(request);
