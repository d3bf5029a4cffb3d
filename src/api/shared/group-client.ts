/** What the group coordinator knows about the clients of group members. */
import { javaAddress } from '../../basics/java-address.ts';
import type { Context } from '../context.ts';

export function groupClientOf(context: Context): {
  readonly apiVersion: number;
  readonly clientId: string;
  readonly host: string;
} {
  const { apiVersion, clientId, requester } = context;
  return { apiVersion, clientId: clientId ?? '', host: javaAddress(requester.host) };
}
