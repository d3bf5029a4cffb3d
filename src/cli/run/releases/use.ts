/** Merges what the clients have used of the protocol at all nodes of a run. */
import type {
  ClientUse,
  FutureTimestamp,
  RequestCount,
  UsedMessageFormat,
  UsedTopicConfig,
} from '../../../lab/needs-and-risks/release-use.ts';
import type { ReviewNotes } from '../../../lab/needs-and-risks/review-observer.ts';

/** A version of a request that a client has sent to a broker of this release. */
export interface UsedVersion {
  readonly clientId: string;
  readonly api: string;
  readonly version: number;
  /** Undefined for a broker without `--like`. */
  readonly release: string | undefined;
  readonly isRefused: boolean;
}

export interface RunReleaseUse {
  readonly clients: readonly ClientUse[];
  readonly versions: readonly UsedVersion[];
  readonly messageFormats: readonly UsedMessageFormat[];
  readonly topicConfigs: readonly UsedTopicConfig[];
  readonly futureTimestamps: readonly FutureTimestamp[];
}

interface MergedClient {
  readonly software: Set<string>;
  readonly requests: Map<string, RequestCount>;
}

const toKey = (...parts: readonly unknown[]): string => JSON.stringify(parts);

/** Keeps each fact once, because a run may start thousands of brokers for the same clients. */
export class RunReleaseUseCollector {
  readonly gaps = new Set<string>();
  readonly #clients = new Map<string, MergedClient>();
  readonly #versions = new Map<string, UsedVersion>();
  readonly #messageFormats = new Map<string, UsedMessageFormat>();
  readonly #topicConfigs = new Map<string, UsedTopicConfig>();
  readonly #futureTimestamps = new Map<string, FutureTimestamp>();

  add({ releaseUse, clientRequests }: ReviewNotes): void {
    if (releaseUse === undefined) return;

    const refusedKeys = new Set(
      clientRequests.refusedVersions.map(({ clientId, api, version }) =>
        toKey(clientId, api, version),
      ),
    );
    for (const client of releaseUse.clients) {
      this.#addClient(client, releaseUse.release, refusedKeys);
    }

    for (const format of releaseUse.messageFormats) this.#messageFormats.set(toKey(format), format);
    for (const config of releaseUse.topicConfigs) {
      this.#topicConfigs.getOrInsertComputed(
        toKey(config.clientId, config.name, config.value),
        () => config,
      );
    }
    for (const timestamp of releaseUse.futureTimestamps) {
      const row = this.#futureTimestamps.getOrInsertComputed(timestamp.topic, () => ({
        ...timestamp,
      }));
      row.aheadMs = Math.max(row.aheadMs, timestamp.aheadMs);
    }
    for (const gap of releaseUse.gaps) this.gaps.add(gap);
  }

  #addClient(
    { clientId, software, requests }: ClientUse,
    release: string | undefined,
    refusedKeys: ReadonlySet<string>,
  ): void {
    const client = this.#clients.getOrInsertComputed(clientId, () => ({
      software: new Set<string>(),
      requests: new Map<string, RequestCount>(),
    }));
    for (const name of software) client.software.add(name);

    for (const { api, version, count } of requests) {
      client.requests.getOrInsertComputed(toKey(api, version), () => ({
        api,
        version,
        count: 0,
      })).count += count;

      const isRefused = refusedKeys.has(toKey(clientId, api, version));
      const usedVersion = { clientId, api, version, release, isRefused };
      this.#versions.set(toKey(usedVersion), usedVersion);
    }
  }

  getUse(): RunReleaseUse {
    return {
      clients: Array.from(this.#clients, ([clientId, { software, requests }]) => ({
        clientId,
        software: [...software],
        requests: [...requests.values()],
      })),
      versions: [...this.#versions.values()],
      messageFormats: [...this.#messageFormats.values()],
      topicConfigs: [...this.#topicConfigs.values()],
      futureTimestamps: [...this.#futureTimestamps.values()],
    };
  }
}
