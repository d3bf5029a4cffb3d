/**
 * Finds the limit that applies to a client, for one type of quota (KIP-55, KIP-546). Limits can be
 * set for a user, a client id, or a client id of a user, with a default for each. The most specific
 * limit applies, in this order: user and client id, user and default client id, user, default user
 * and client id, default user and default client id, default user, client id, default client id.
 *
 * All clients with the same holder share a limit. For a user quota, the holder is the user with all
 * client ids; for a client id quota, the holder is the client id with all users.
 *
 * Source: ClientQuotaManager.DefaultQuotaCallback in Apache Kafka, including its treatment of
 * clients without an id.
 */
import type { ClientQuotaImage } from '../metadata/image.ts';

/**
 * The sender of a request, or the holder of a limit. For a holder, an empty name means all users or
 * all client ids.
 */
export interface QuotaClient {
  readonly user: string;
  readonly clientId: string;
}

/**
 * The name of a user or a client id in a quota. Null stands for the default user or client id.
 * Undefined means that the limit does not depend on the user, or on the client id.
 */
type EntityName = string | null | undefined;

/** A limit, and the entity for which it is set. */
export interface Quota {
  readonly user: EntityName;
  readonly clientId: EntityName;
  readonly limit: number;
}

/** The limit of a client without a quota. It is finite, so that it can be used in arithmetic. */
const UNLIMITED = 2 ** 63;

export class QuotaLimits {
  readonly #quotasByUser = new Map<EntityName, Map<EntityName, Quota>>();
  readonly #hasClientIdQuotas: boolean;
  readonly #hasUserQuotas: boolean;
  readonly #hasUserClientIdQuotas: boolean;

  /** `quotaType` is the key of the quota, such as producer_byte_rate. */
  constructor(quotas: Iterable<ClientQuotaImage>, quotaType: string) {
    let hasClientIdQuotas = false;
    let hasUserQuotas = false;
    let hasUserClientIdQuotas = false;

    for (const { entity, values } of quotas) {
      const limit = values.get(quotaType);
      if (limit === undefined) continue;

      const getEntityName = (type: string): EntityName =>
        entity.find(({ entityType }) => entityType === type)?.entityName;
      const user = getEntityName('user');
      const clientId = getEntityName('client-id');
      if (user === undefined && clientId === undefined) continue;

      if (user === undefined) hasClientIdQuotas = true;
      else if (clientId === undefined) hasUserQuotas = true;
      else hasUserClientIdQuotas = true;
      this.#quotasByUser
        .getOrInsertComputed(user, () => new Map())
        .set(clientId, { user, clientId, limit });
    }

    this.#hasClientIdQuotas = hasClientIdQuotas;
    this.#hasUserQuotas = hasUserQuotas;
    this.#hasUserClientIdQuotas = hasUserClientIdQuotas;
  }

  get isEmpty(): boolean {
    return this.#quotasByUser.size === 0;
  }

  resolveQuotaEntity({ user, clientId }: QuotaClient): QuotaClient {
    if (!this.#hasUserQuotas && !this.#hasUserClientIdQuotas) return { user: '', clientId };
    if (!this.#hasClientIdQuotas && !this.#hasUserQuotas) return { user, clientId };
    if (!this.#hasClientIdQuotas && !this.#hasUserClientIdQuotas) return { user, clientId: '' };

    for (const name of [user, null]) {
      if (
        this.#findQuota(name, clientId) !== undefined ||
        this.#findQuota(name, null) !== undefined
      ) {
        return { user, clientId };
      }
      if (this.#findQuota(name, undefined) !== undefined) return { user, clientId: '' };
    }

    return { user: '', clientId };
  }

  getLimit(quotaEntity: QuotaClient): number {
    return this.#findEntityQuota(quotaEntity)?.limit ?? UNLIMITED;
  }

  /** Returns the quota that applies to a client. */
  findClientQuota(client: QuotaClient): Quota | undefined {
    return this.#findEntityQuota(this.resolveQuotaEntity(client));
  }

  #findEntityQuota({ user, clientId }: QuotaClient): Quota | undefined {
    if (user === '' && clientId === '') return undefined;

    const users = user === '' ? [undefined] : [user, null];
    const clientIds = clientId === '' ? [undefined] : [clientId, null];
    for (const name of users) {
      for (const id of clientIds) {
        const quota = this.#findQuota(name, id);
        if (quota !== undefined) return quota;
      }
    }

    return undefined;
  }

  #findQuota(user: EntityName, clientId: EntityName): Quota | undefined {
    return this.#quotasByUser.get(user)?.get(clientId);
  }
}
