/**
 * Notes what the clients of one node use that differs between the releases of Apache Kafka: the
 * versions of requests, message formats, topic configs, and timestamps in the future. It only
 * collects facts, and `cli/run/releases/findings.ts` compares them with the releases.
 */
import type { BrokerServices, ConnectionInfo, Request } from '../../api/context.ts';
import { TOPIC_CONFIGS_BY_NAME } from '../../config/topic-configs.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { MAGIC_POSITION, NO_TIMESTAMP, RecordBatch } from '../../wire/record-batch.ts';
import { truncateToLimitMemory } from '../client-errors.ts';
import { BoundedTable, describeDroppedRows } from './bounded-table.ts';
import { replaceRandomParts, toClientIdPattern } from './stable-names.ts';

export const FUTURE_LIMIT_CONFIG = 'message.timestamp.after.max.ms';
export const FUTURE_LIMIT_SETTING = `log.${FUTURE_LIMIT_CONFIG}`;
export const CURRENT_FUTURE_LIMIT_MS = Number(
  TOPIC_CONFIGS_BY_NAME.get(FUTURE_LIMIT_CONFIG)?.default,
);

const RECORD_BATCHES_FROM_VERSION = 3;
/** A client uses far fewer, but refused requests may have any version. */
const MAX_VERSIONS_PER_CLIENT = 200;
const MAX_SOFTWARE_PER_CLIENT = 10;
const UNKNOWN_SOFTWARE = 'unknown';

export interface RequestCount {
  readonly api: string;
  readonly version: number;
  count: number;
}

export interface ClientUse {
  readonly clientId: string;
  /** The names and versions that the client's libraries have sent in ApiVersions. */
  readonly software: readonly string[];
  readonly requests: readonly RequestCount[];
}

export interface UsedMessageFormat {
  readonly clientId: string;
  readonly magic: number;
}

export interface UsedTopicConfig {
  readonly clientId: string;
  /** Of topics whose names differ only in random parts, the first one. */
  readonly topic: string;
  readonly name: string;
  readonly value: string;
}

/** The furthest that a record was ahead of the clock, in a topic with the default limit. */
export interface FutureTimestamp {
  readonly topic: string;
  aheadMs: number;
}

export interface ReleaseUseNotes {
  /** The imitated release, such as `kafka:3.9`. */
  readonly release: string | undefined;
  readonly clients: readonly ClientUse[];
  readonly messageFormats: readonly UsedMessageFormat[];
  readonly topicConfigs: readonly UsedTopicConfig[];
  readonly futureTimestamps: readonly FutureTimestamp[];
  readonly gaps: readonly string[];
}

export type RequestCounter = (header: ParsedRequestHeader) => void;

interface CountedClient {
  readonly clientId: string;
  readonly software: BoundedTable<string>;
  readonly requests: BoundedTable<RequestCount>;
}

export class ReleaseUseTracker {
  #release: string | undefined;
  readonly #clients = new BoundedTable<CountedClient>();
  readonly #messageFormats = new BoundedTable<UsedMessageFormat>();
  readonly #topicConfigs = new BoundedTable<UsedTopicConfig>();
  readonly #futureTimestamps = new BoundedTable<FutureTimestamp>();

  /** Call it again after a restart of the broker. */
  observe({ olderRelease, partitions, clock, image, configs }: BrokerServices): void {
    this.#release = olderRelease?.name;
    const formerLimit = olderRelease?.defaults.get(FUTURE_LIMIT_SETTING);
    if (formerLimit === undefined) return;

    const hasDefaultLimit = (topic: string): boolean =>
      configs.string(FUTURE_LIMIT_SETTING) === formerLimit &&
      !image.configsOf(ConfigResourceType.TOPIC, topic).has(FUTURE_LIMIT_CONFIG);

    // Most Produce requests are never decoded, but this hook sees every batch.
    const { onClientAppend } = partitions.trafficHooks;
    partitions.trafficHooks.onClientAppend = (partition, records, result, clientId) => {
      onClientAppend?.(partition, records, result, clientId);
      if (result.logAppendTimeMs !== NO_TIMESTAMP) return;

      const { topic } = partition;
      // Some clients leave the batch's maximum to the broker, which may have set it only in a copy.
      const batch = new RecordBatch(records);
      const aheadMs = Math.max(batch.baseTimestamp, batch.maxTimestamp) - clock.now();
      if (aheadMs <= CURRENT_FUTURE_LIMIT_MS || !hasDefaultLimit(topic)) return;

      const row = this.#futureTimestamps.getOrAdd([topic], { topic, aheadMs });
      row.aheadMs = Math.max(row.aheadMs, aheadMs);
    };
  }

  /** Returns the function that counts the requests with this client id on this connection. */
  createCounter(clientId: string, connection: ConnectionInfo): RequestCounter {
    const latestRowByKey: (RequestCount | undefined)[] = [];

    return (header) => {
      const { key } = header.servedApi.api;
      let row = latestRowByKey[key];
      if (row?.version !== header.apiVersion) {
        row = this.#findRow(header, clientId, connection);
        latestRowByKey[key] = row;
      }
      row.count++;
    };
  }

  #findRow(
    { servedApi, apiVersion: version, body }: ParsedRequestHeader,
    clientId: string,
    { clientSoftwareName, clientSoftwareVersion }: ConnectionInfo,
  ): RequestCount {
    const row = { api: servedApi.api.name, version, count: 0 };
    // A request without a header is the broker's own wrapping of a client's raw SASL token.
    if (body.position === 0) return row;

    const pattern = toClientIdPattern(clientId);
    const client = this.#clients.getOrAdd([pattern], {
      clientId: pattern,
      software: new BoundedTable(MAX_SOFTWARE_PER_CLIENT),
      requests: new BoundedTable(MAX_VERSIONS_PER_CLIENT),
    });
    if (clientSoftwareName !== UNKNOWN_SOFTWARE) {
      const software = `${clientSoftwareName} ${clientSoftwareVersion}`;
      client.software.getOrAdd([software], software);
    }
    return client.requests.getOrAdd([row.api, version], row);
  }

  trackRequest(
    { servedApi: { name }, apiVersion, clientId }: ParsedRequestHeader,
    request: object,
  ): void {
    if (name === 'produce' && apiVersion < RECORD_BATCHES_FROM_VERSION) {
      this.#trackMessageFormats(clientId, request as Request<'produce'>);
    } else if (name === 'createTopics') {
      for (const topic of (request as Request<'createTopics'>).topics) {
        this.#trackTopicConfigs(clientId, topic.name, topic.configs);
      }
    } else if (name === 'alterConfigs' || name === 'incrementalAlterConfigs') {
      for (const resource of (request as Request<'alterConfigs'>).resources) {
        if (resource.resourceType !== ConfigResourceType.TOPIC) continue;
        this.#trackTopicConfigs(clientId, resource.resourceName, resource.configs);
      }
    }
  }

  #trackMessageFormats(fullClientId: string, { topicData }: Request<'produce'>): void {
    const clientId = toClientIdPattern(fullClientId);
    for (const { records } of topicData.flatMap(({ partitionData }) => partitionData)) {
      const magic = records?.[MAGIC_POSITION];
      if (magic !== 0 && magic !== 1) continue;
      this.#messageFormats.getOrAdd([clientId, magic], { clientId, magic });
    }
  }

  #trackTopicConfigs(
    fullClientId: string,
    topic: string,
    configs: readonly { name: string; value: string | null; configOperation?: number }[],
  ): void {
    const clientId = toClientIdPattern(fullClientId);
    for (const { name, value, configOperation = ConfigOperation.SET } of configs) {
      if (value === null || configOperation !== ConfigOperation.SET) continue;

      const row = { clientId, topic: truncateToLimitMemory(topic), name, value };
      this.#topicConfigs.getOrAdd(
        [clientId, name, value, replaceRandomParts(row.topic, () => '*')],
        row,
      );
    }
  }

  getNotes(): ReleaseUseNotes {
    const clients = this.#clients.rows;
    return {
      release: this.#release,
      clients: clients.map(({ clientId, software, requests }) => ({
        clientId,
        software: software.rows,
        requests: requests.rows,
      })),
      messageFormats: this.#messageFormats.rows,
      topicConfigs: this.#topicConfigs.rows,
      futureTimestamps: this.#futureTimestamps.rows,
      gaps: describeDroppedRows('findings on releases', [
        this.#clients,
        this.#messageFormats,
        this.#topicConfigs,
        this.#futureTimestamps,
        ...clients.map(({ requests }) => requests),
      ]),
    };
  }
}
