/**
 * DescribeCluster, versions 0 to 2: returns the brokers, the cluster id, and a broker that forwards
 * requests to the controller.
 *
 * - A request for controllers (KIP-919, version 1) gets MISMATCHED_ENDPOINT_TYPE. A request for an
 *   unknown type gets UNSUPPORTED_ENDPOINT_TYPE.
 * - From version 2 on, clients can request that fenced brokers are listed as well (KIP-1073).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  ALL_CLUSTER_OPERATIONS,
  AUTHORIZED_OPERATIONS_OMITTED,
} from './shared/authorized-operations.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';
import { chooseAdvertisedControllerId } from './shared/partition-view.ts';

const EndpointType = { BROKER: 1, CONTROLLER: 2 } as const;

type DescribeClusterResponse = Response<'describeCluster'>;

export const describeCluster: Handler<'describeCluster'> = (request, context) =>
  describeNodes(request, context, 'BROKER', () => ({
    controllerId: chooseAdvertisedControllerId(context),
    brokers: listBrokers(request.includeFencedBrokers, context),
  }));

/**
 * Builds the DescribeCluster response of a broker or a controller. `localEndpointType` is the type
 * of the endpoint that has received the request; a request for another type gets an error.
 */
export function describeNodes(
  { endpointType, includeClusterAuthorizedOperations }: Request<'describeCluster'>,
  { clusterId }: RequestContext,
  localEndpointType: keyof typeof EndpointType,
  getNodes: () => Pick<DescribeClusterResponse, 'controllerId' | 'brokers'>,
): DescribeClusterResponse {
  if (endpointType === EndpointType[localEndpointType]) {
    const clusterAuthorizedOperations = includeClusterAuthorizedOperations
      ? ALL_CLUSTER_OPERATIONS
      : AUTHORIZED_OPERATIONS_OMITTED;
    const baseResponse = {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      endpointType,
      clusterId,
    };
    return { ...baseResponse, ...getNodes(), clusterAuthorizedOperations };
  }

  const otherEndpointType = localEndpointType === 'BROKER' ? 'CONTROLLER' : 'BROKER';
  const isMismatch = endpointType === EndpointType[otherEndpointType];
  const errorCode = isMismatch
    ? ErrorCode.MISMATCHED_ENDPOINT_TYPE
    : ErrorCode.UNSUPPORTED_ENDPOINT_TYPE;
  const errorMessage = isMismatch
    ? `The request was sent to an endpoint of type ${localEndpointType}, but we wanted an endpoint of type ${otherEndpointType}`
    : `Unsupported endpoint type ${endpointType}`;

  return { throttleTimeMs: 0, errorCode, errorMessage, clusterId: '', brokers: [] };
}

function listBrokers(
  includeFenced: boolean,
  context: RequestContext,
): DescribeClusterResponse['brokers'] {
  return [...context.image.brokers.values()].flatMap(({ id: brokerId, fenced: isFenced }) => {
    if (isFenced && !includeFenced) return [];

    const endpoint = context.endpointOf(brokerId, context.connection);
    if (endpoint === undefined) return [];
    return [{ brokerId, host: endpoint.host, port: endpoint.port, rack: endpoint.rack, isFenced }];
  });
}
