/** Extracts the details of a request's client that the group coordinator needs. */
import { formatJavaAddress } from '../../basics/java-address.ts';
import type { RequestContext } from '../context.ts';

export function toGroupClientInfo(context: RequestContext): {
  readonly apiVersion: number;
  readonly clientId: string;
  readonly host: string;
} {
  const { apiVersion, clientId, requester } = context;
  return { apiVersion, clientId: clientId ?? '', host: formatJavaAddress(requester.host) };
}
