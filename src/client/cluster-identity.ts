/**
 * Keeps a client's connections within one cluster. An advertised address can lead elsewhere: a
 * remote cluster behind a tunnel often advertises `localhost:9092`, where another broker listens.
 */
import { ConnectionFailure, OTHER_CLUSTER_ERROR_CODE } from './connections/connection-failure.ts';

/** Null for a broker that has none, as before Apache Kafka 0.10.1. */
type ClusterId = string | null;

export interface IdentityConfig {
  /**
   * Refuses a cluster that has replaced the first one at the bootstrap servers. By default, the
   * client follows them, as a console must after a broker has started afresh.
   */
  readonly staysWithFirstCluster?: boolean;
  /** The clusters that the client may use, and the reason to give for any other. */
  readonly allowedClusters?: { readonly ids: readonly string[]; readonly reason: string };
}

interface NewConnection {
  readonly address: string;
  readonly isBootstrapServer: boolean;
  fetchClusterId(): Promise<ClusterId>;
}

const describeId = (id: ClusterId | undefined): string => (id ? `id ${id}` : 'no id');

export class ClusterIdentity {
  readonly #config: IdentityConfig;
  readonly #bootstrapServers: string;
  readonly #askBootstrapServers: () => Promise<void>;
  #id: ClusterId | undefined;

  /** `askBootstrapServers` has to end in a call of `learn`, or else to reject. */
  constructor(
    config: IdentityConfig,
    bootstrapServers: string,
    askBootstrapServers: () => Promise<void>,
  ) {
    this.#config = config;
    this.#bootstrapServers = bootstrapServers;
    this.#askBootstrapServers = askBootstrapServers;
  }

  /** Takes the answer of a bootstrap server. Returns true if it replaces another id. */
  learn(id: ClusterId): boolean {
    const isKnown = this.#id !== undefined;
    if (id === this.#id || (isKnown && this.#config.staysWithFirstCluster)) return false;

    this.#id = id;
    return isKnown;
  }

  /** Rejects with a ConnectionFailure if the connection leads to another cluster. */
  verify(connection: NewConnection): Promise<void> {
    return connection.isBootstrapServer
      ? this.#verifyBootstrapServer(connection)
      : this.#verifyAdvertisedAddress(connection);
  }

  /** Sends no request if any answer would be accepted, as on a client's first connection. */
  async #verifyBootstrapServer(connection: NewConnection): Promise<void> {
    const { allowedClusters, staysWithFirstCluster } = this.#config;
    const firstId = staysWithFirstCluster ? this.#id : undefined;
    if (allowedClusters === undefined && firstId === undefined) return;

    const id = await connection.fetchClusterId();
    if (allowedClusters?.ids.includes(id ?? '') === false) {
      throw createFailure(connection, allowedClusters.reason);
    }
    if (firstId !== undefined && id !== firstId) {
      throw createFailure(
        connection,
        `it has ${describeId(id)}, and this command began with the cluster with ${describeId(firstId)}; check which cluster you mean, and repeat the command`,
      );
    }
  }

  async #verifyAdvertisedAddress(connection: NewConnection): Promise<void> {
    const id = await connection.fetchClusterId();
    // The bootstrap servers may not have been asked yet, or have a new cluster by now.
    if (id !== this.#id) await this.#askBootstrapServers();
    if (id === this.#id) return;

    throw createFailure(
      connection,
      `the cluster on ${this.#bootstrapServers} (${describeId(this.#id)}) advertises ${connection.address}, but the broker there has ${describeId(id)}; make that address lead to the same cluster, for example with a tunnel on its port, or correct advertised.listeners`,
    );
  }
}

const createFailure = ({ address }: NewConnection, reason: string): ConnectionFailure =>
  new ConnectionFailure(address, reason, OTHER_CLUSTER_ERROR_CODE);
