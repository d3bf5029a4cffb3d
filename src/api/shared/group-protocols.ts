/**
 * Whether the cluster and the broker enable consumer (KIP-848), share (KIP-932) and streams groups
 * (KIP-1071).
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { BrokerServices, RequestContext, Handler } from '../context.ts';
import { buildErrorResponse } from '../refusals/table.ts';

export type GroupProtocol = Parameters<RequestContext['groups']['reportRefusedProtocol']>[0];

const FEATURE_BY_PROTOCOL = {
  consumer: 'group.version',
  share: 'share.version',
  streams: 'streams.version',
} as const;

export function isGroupProtocolEnabled(
  protocol: GroupProtocol,
  { image, configs, olderRelease }: BrokerServices,
): boolean {
  const feature = FEATURE_BY_PROTOCOL[protocol];
  const storedLevel = image.featureLevel(feature);
  const level = olderRelease?.getEffectiveFeatureLevel(feature, storedLevel) ?? storedLevel;
  if (level <= 0) return false;

  return (
    protocol === 'share' || configs.list('group.coordinator.rebalance.protocols').includes(protocol)
  );
}

/** Refuses the requests of a disabled protocol. */
export function requireGroupProtocol<N extends ApiName>(
  protocol: GroupProtocol,
  name: N,
  handler: Handler<N>,
): Handler<N> {
  return (request, context) => {
    if (isGroupProtocolEnabled(protocol, context)) return handler(request, context);

    // Reports only refused heartbeats, because only members send them. Tools send the other
    // requests, too, just to find out the type of a group.
    if (name.endsWith('Heartbeat')) context.groups.reportRefusedProtocol(protocol);
    return buildErrorResponse(name, request, ErrorCode.UNSUPPORTED_VERSION, context.apiVersion);
  };
}
