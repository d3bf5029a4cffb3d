/**
 * Finds the limit that applies to a client, for one type of quota (KIP-55, KIP-546). Limits can be set for a user, a client id,
 * or a client id of a user, with a default for each. The most specific limit applies, in this order: user and client id, user and
 * default client id, user, default user and client id, default user and default client id, default user, client id, default
 * client id.
 *
 * All clients with the same holder share a limit. For a user quota, the holder is the user with all client ids; for a client id
 * quota, the holder is the client id with all users.
 *
 * Source: ClientQuotaManager.DefaultQuotaCallback in Apache Kafka, including its treatment of clients without an id.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { ClientQuotaImage } from '../metadata/image.ts';

/** The sender of a request, or the holder of a limit. For a holder, an empty name means all users or all client ids. */
export interface Client {
  readonly user: string;
  readonly clientId: string;
}

/**
 * Null is the default entity, as in the image. Undefined means that the limit does not depend on the user, or on the client id.
 */
type Name = string | null | undefined;

/** A limit, and the entity for which it is set. */
export interface Quota {
  readonly user: Name;
  readonly clientId: Name;
  readonly limit: number;
}

/** Finite, so that it can be used in arithmetic. */
const UNLIMITED = 2 ** 63;

export class QuotaLimits {
  private readonly byUser = new Map<Name, Map<Name, Quota>>();
  private readonly ofClients: boolean;
  private readonly ofUsers: boolean;
  private readonly ofBoth: boolean;

  /** `key` is the quota type, such as producer_byte_rate. */
  constructor(quotas: Iterable<ClientQuotaImage>, key: string) {
    let [ofClients, ofUsers, ofBoth] = [false, false, false];
    for (const { entity, values } of quotas) {
      const limit = values.get(key);
      if (limit === undefined) continue;
      const nameOf = (type: string): Name => entity.find(({ entityType }) => entityType === type)?.entityName;
      const [user, clientId] = [nameOf('user'), nameOf('client-id')];
      if (user === undefined && clientId === undefined) continue;
      if (user === undefined) ofClients = true;
      else if (clientId === undefined) ofUsers = true;
      else ofBoth = true;
      getOrAdd(this.byUser, user, () => new Map()).set(clientId, { user, clientId, limit });
    }
    this.ofClients = ofClients;
    this.ofUsers = ofUsers;
    this.ofBoth = ofBoth;
  }

  get isEmpty(): boolean {
    return this.byUser.size === 0;
  }

  holderOf({ user, clientId }: Client): Client {
    if (!this.ofUsers && !this.ofBoth) return { user: '', clientId };
    if (!this.ofClients && !this.ofUsers) return { user, clientId };
    if (!this.ofClients && !this.ofBoth) return { user, clientId: '' };
    for (const name of [user, null]) {
      if (this.find(name, clientId) !== undefined || this.find(name, null) !== undefined) return { user, clientId };
      if (this.find(name, undefined) !== undefined) return { user, clientId: '' };
    }
    return { user: '', clientId };
  }

  limitOf(holder: Client): number {
    return this.quotaOfHolder(holder)?.limit ?? UNLIMITED;
  }

  /** Returns the quota that applies to a client. */
  quotaOf(client: Client): Quota | undefined {
    return this.quotaOfHolder(this.holderOf(client));
  }

  private quotaOfHolder({ user, clientId }: Client): Quota | undefined {
    if (user === '' && clientId === '') return undefined;
    const users = user === '' ? [undefined] : [user, null];
    const clientIds = clientId === '' ? [undefined] : [clientId, null];
    for (const name of users) {
      for (const id of clientIds) {
        const quota = this.find(name, id);
        if (quota !== undefined) return quota;
      }
    }
    return undefined;
  }

  private find(user: Name, clientId: Name): Quota | undefined {
    return this.byUser.get(user)?.get(clientId);
  }
}
