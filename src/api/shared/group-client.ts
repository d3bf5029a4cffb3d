/** What the group coordinator knows about the clients of group members. */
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
