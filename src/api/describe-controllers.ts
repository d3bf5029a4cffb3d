/**
 * DescribeCluster at a controller, versions 1 and 2 (KIP-919): returns the controllers and the
 * active controller.
 *
 * A request for brokers gets MISMATCHED_ENDPOINT_TYPE.
 */
import type { Handler } from './context.ts';
import { describeNodes } from './describe-cluster.ts';

export const describeControllers: Handler<'describeCluster'> = (request, context) =>
  describeNodes(request, context, 'CONTROLLER', () => ({
    controllerId: context.controller.leaderId,
    // The response lists the controllers in its field `brokers`.
    brokers: context
      .controllers(context.connection)
      .map(({ nodeId: brokerId, host, port, rack }) => ({ brokerId, host, port, rack })),
  }));
