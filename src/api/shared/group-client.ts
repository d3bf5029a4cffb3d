/** What the group coordinator and the test functions know about the clients of group members. */
import { javaAddress } from '../../basics/java-address.ts';
import type { ConnectionInfo, Context } from '../context.ts';

export function groupClientOf(context: Context): {
  readonly apiVersion: number;
  readonly clientId: string;
  readonly host: string;
} {
  const { apiVersion, clientId, requester } = context;
  return { apiVersion, clientId: clientId ?? '', host: javaAddress(requester.host) };
}

/** Clients can invent member ids, which must not fill the memory. */
const [MOST_MEMBERS, MOST_CHARACTERS] = [100, 500];

/** A test that advances the clock keeps only members whose clients are still connected. */
export function noteMember({ connection }: { readonly connection: Pick<ConnectionInfo, 'memberIds'> }, memberId: string): void {
  const noted = (connection.memberIds ??= new Set());
  if (noted.size < MOST_MEMBERS && memberId.length <= MOST_CHARACTERS) noted.add(memberId);
}
