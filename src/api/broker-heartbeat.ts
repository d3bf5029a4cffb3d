/**
 * BrokerHeartbeat, versions 0 to 2 (KIP-631): a broker keeps its session alive. Only controllers
 * serve it.
 */
import type { Handler } from './context.ts';

export const brokerHeartbeat: Handler<'brokerHeartbeat'> = (request, { controller }) =>
  controller.submit('brokerHeartbeat', request);
