/**
 * The security protocol of each listener. It is read before the configs are validated, because
 * other settings depend on it.
 */
import { splitCommaList } from './list.ts';

/** The listener that Blumfeld adds for the requests of a cluster's nodes to each other. */
export const INTER_NODE_LISTENER_NAME = 'NODES';

/** Security protocols by listener name in upper case, in the order of `listeners`. */
export function resolveListenerProtocols(
  properties: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const protocolsByListener = parseSecurityProtocolMap(properties);
  const names = splitCommaList(properties.get('listeners') ?? '').map((listener) =>
    (listener.split(':', 1)[0] as string).toUpperCase(),
  );
  return new Map(names.map((name) => [name, protocolsByListener.get(name) ?? name]));
}

/** `listener.security.protocol.map`, in upper case. */
export function parseSecurityProtocolMap(
  properties: ReadonlyMap<string, string>,
): Map<string, string> {
  const pairs = splitCommaList(properties.get('listener.security.protocol.map') ?? '').map((pair) =>
    pair.toUpperCase().split(':'),
  );
  return new Map(pairs.map(([name = '', protocol = '']) => [name.trim(), protocol.trim()]));
}

export const isSaslProtocol = (protocol: string): boolean => protocol.startsWith('SASL_');

export const isTlsProtocol = (protocol: string): boolean => protocol.endsWith('SSL');

/** Whether a setting is `ssl.client.auth`, for all listeners or for one. */
export const isClientAuthSetting = (name: string): boolean =>
  `.${name}`.endsWith('.ssl.client.auth');
