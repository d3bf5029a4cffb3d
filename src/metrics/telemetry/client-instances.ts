/**
 * The client instances that push their own metrics (KIP-714). Handles GetTelemetrySubscriptions and
 * PushTelemetry, and keeps the latest metrics of each client until shortly after it disconnects.
 *
 * Source: Apache Kafka's ClientMetricsManager and ClientMetricsInstance.
 */
import type { ConnectionInfo, RequestContext, BrokerServices } from '../../api/context.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { CODEC_NAMES, decompress, GZIP, LZ4, SNAPPY, ZSTD } from '../../wire/compression/codec.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import { randomUuid, ZERO_UUID } from '../../wire/uuid.ts';
import { decodeOtlpMetrics } from './otlp.ts';
import { PushedSeries } from './pushed-series.ts';
import {
  type ClientMatchAttributes,
  type Subscription,
  computeSubscription,
} from './subscriptions.ts';

const ACCEPTED_COMPRESSION_TYPES = [ZSTD, LZ4, GZIP, SNAPPY];
/**
 * The most instances to keep. Above it, the instance whose last request is the oldest is removed.
 */
const MAX_INSTANCES = 16_384;
const MIN_EXPIRY_MS = 60_000;
/**
 * How long the last metrics of a disconnected client are kept, so that the next scrape gets them.
 * By default, Prometheus scrapes every minute.
 */
const DISCONNECTED_RETENTION_MS = 120_000;

/** Reserved uuids: zero, and the id of the metadata topic. */
const RESERVED_INSTANCE_IDS: ReadonlySet<string> = new Set([ZERO_UUID, 'AAAAAAAAAAAAAAAAAAAAAQ']);

/** After these errors, a client may request its subscription before the interval has passed. */
const ERRORS_ALLOWING_RESUBSCRIBE: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_SUBSCRIPTION_ID,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
]);

interface ClientInstance {
  readonly matchAttributes: ClientMatchAttributes;
  readonly series: PushedSeries;
  subscription: Subscription;
  /** The value of `ClientInstances.#subscriptionsVersion` when the subscription was computed. */
  subscriptionsVersion: number;
  subscribedMs: number;
  pushedMs: number;
  isTerminating: boolean;
  /** The error code of the last push. */
  error: ErrorCode;
  /**
   * Time by the monotonic clock at which the instance expires. Scrapes and requests check it,
   * instead of a timer, which would keep the process running.
   */
  expiresAtMs: number;
}

export class ClientInstances {
  readonly #services: BrokerServices;
  /** Connected instances by id, in the order of their last request. */
  readonly #instancesById = new Map<string, ClientInstance>();
  /** Metrics of disconnected clients by instance id, in the order of their disconnection. */
  readonly #disconnectedById = new Map<
    string,
    { readonly series: PushedSeries; readonly retainUntilMs: number }
  >();
  /** The instance id in the last request of each connection. */
  readonly #instanceIdByConnectionId = new Map<number, string>();
  /** Incremented with each change of a subscription. */
  #subscriptionsVersion = 0;

  constructor(services: BrokerServices) {
    this.#services = services;
    services.controller.onChange((changes) => {
      const affectsSubscriptions = changes.some(
        (change) =>
          change.kind === 'configsChanged' &&
          change.resource.type === ConfigResourceType.CLIENT_METRICS,
      );
      if (affectsSubscriptions) this.#subscriptionsVersion++;
    });
  }

  *listSeries(): Iterable<PushedSeries> {
    const nowMs = this.#services.clock.monotonic();
    for (const [id, { series, expiresAtMs }] of this.#instancesById) {
      if (expiresAtMs > nowMs) yield series;
      else this.#instancesById.delete(id);
    }

    for (const [id, { series, retainUntilMs }] of this.#disconnectedById) {
      if (retainUntilMs > nowMs) yield series;
      else this.#disconnectedById.delete(id);
    }
  }

  subscribe(
    request: Request<'getTelemetrySubscriptions'>,
    context: RequestContext,
  ): Response<'getTelemetrySubscriptions'> {
    const { clock, random } = this.#services;
    const id =
      request.clientInstanceId === ZERO_UUID ? randomUuid(random) : request.clientInstanceId;
    const instance = this.#getOrCreateInstance(id, context);
    const { subscription } = instance;

    const nowMs = clock.monotonic();
    const lastRequestMs = Math.max(instance.subscribedMs, instance.pushedMs);
    const isDue = nowMs - lastRequestMs >= subscription.pushIntervalMs;
    if (isDue) {
      instance.subscribedMs = nowMs;
    } else if (!ERRORS_ALLOWING_RESUBSCRIBE.has(instance.error)) {
      return { ...EMPTY_SUBSCRIPTION_RESPONSE, errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED };
    }

    instance.error = ErrorCode.NONE;
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      clientInstanceId: id,
      subscriptionId: subscription.id,
      acceptedCompressionTypes: ACCEPTED_COMPRESSION_TYPES,
      pushIntervalMs: subscription.pushIntervalMs,
      telemetryMaxBytes: this.#maxBytes,
      deltaTemporality: true,
      requestedMetrics: subscription.metrics,
    };
  }

  push(request: Request<'pushTelemetry'>, context: RequestContext): Response<'pushTelemetry'> {
    return { throttleTimeMs: 0, errorCode: this.#handlePush(request, context) };
  }

  noteError(instanceId: string, error: ErrorCode): void {
    const instance = this.#instancesById.get(instanceId);
    if (instance !== undefined) instance.error = error;
  }

  #handlePush(request: Request<'pushTelemetry'>, context: RequestContext): ErrorCode {
    if (RESERVED_INSTANCE_IDS.has(request.clientInstanceId)) return ErrorCode.INVALID_REQUEST;

    const instance = this.#getOrCreateInstance(request.clientInstanceId, context);
    instance.error = this.#validatePush(request, instance);
    instance.isTerminating = request.terminating;

    if (instance.error === ErrorCode.NONE && request.metrics.length > 0) {
      instance.error = this.#ingestMetrics(request, instance.series);
    }
    return instance.error;
  }

  #ingestMetrics(request: Request<'pushTelemetry'>, series: PushedSeries): ErrorCode {
    try {
      const payload = decompress(request.compressionType, request.metrics, this.#maxBytes);
      series.applyMetrics([...decodeOtlpMetrics(payload)]);
      return ErrorCode.NONE;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return ErrorCode.INVALID_RECORD;
    }
  }

  /** Maximum size of a push, both compressed and decompressed. */
  get #maxBytes(): number {
    return this.#services.settings.int('telemetry.max.bytes');
  }

  #validatePush(request: Request<'pushTelemetry'>, instance: ClientInstance): ErrorCode {
    const nowMs = this.#services.clock.monotonic();
    if (instance.isTerminating) return ErrorCode.INVALID_REQUEST;

    // The first push after a subscription may be early, because clients add jitter to the interval.
    const isDue =
      instance.subscribedMs > instance.pushedMs ||
      nowMs - instance.pushedMs >= instance.subscription.pushIntervalMs;
    if (isDue) instance.pushedMs = nowMs;
    else if (!request.terminating) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;

    if (request.subscriptionId !== instance.subscription.id) {
      return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
    }
    if (CODEC_NAMES[request.compressionType] === undefined) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return request.metrics.length > this.#maxBytes ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
  }

  #getOrCreateInstance(id: string, context: RequestContext): ClientInstance {
    const { image, clock } = this.#services;
    const nowMs = clock.monotonic();

    let instance = this.#instancesById.get(id);
    if (instance === undefined || instance.expiresAtMs <= nowMs) {
      const matchAttributes = buildMatchAttributes(id, context);
      instance = {
        matchAttributes,
        series:
          this.#disconnectedById.get(id)?.series ?? new PushedSeries(id, context.clientId ?? ''),
        subscription: computeSubscription(id, matchAttributes, image),
        subscriptionsVersion: this.#subscriptionsVersion,
        ...INITIAL_STATE,
        expiresAtMs: nowMs,
      };
    } else if (instance.subscriptionsVersion < this.#subscriptionsVersion) {
      const subscription = computeSubscription(id, instance.matchAttributes, image);
      Object.assign(instance, {
        subscription,
        subscriptionsVersion: this.#subscriptionsVersion,
        ...INITIAL_STATE,
      });
    }

    this.#disconnectedById.delete(id);
    this.#trackConnection(id, context.connection);

    // Moves the instance to the end of the map. Otherwise, an active client could be evicted before
    // an idle one.
    this.#instancesById.delete(id);
    this.#instancesById.set(id, instance);
    evictOldestIfOverLimit(this.#instancesById);

    instance.expiresAtMs =
      nowMs + Math.max(MIN_EXPIRY_MS, 3 * instance.subscription.pushIntervalMs);
    return instance;
  }

  /** Removes the client when the connection of its last request closes. */
  #trackConnection(id: string, connection: ConnectionInfo): void {
    const isKnown = this.#instanceIdByConnectionId.has(connection.id);
    this.#instanceIdByConnectionId.set(connection.id, id);
    if (isKnown) return;

    connection.onClosed(() => {
      const lastInstanceId = this.#instanceIdByConnectionId.get(connection.id);
      this.#instanceIdByConnectionId.delete(connection.id);
      if (lastInstanceId !== undefined) this.#handleDisconnect(lastInstanceId);
    });
  }

  #handleDisconnect(id: string): void {
    const series = this.#instancesById.get(id)?.series;
    this.#instancesById.delete(id);
    if (series === undefined || series.isEmpty) return;

    this.#disconnectedById.set(id, {
      series,
      retainUntilMs: this.#services.clock.monotonic() + DISCONNECTED_RETENTION_MS,
    });
    evictOldestIfOverLimit(this.#disconnectedById);
  }
}

/**
 * Removes the first entry if there are more than MAX_INSTANCES. Clients choose their instance ids,
 * so without a limit they could fill the broker's memory.
 */
function evictOldestIfOverLimit(entriesById: Map<string, unknown>): void {
  if (entriesById.size <= MAX_INSTANCES) return;

  const [oldestId] = entriesById.keys();
  if (oldestId !== undefined) entriesById.delete(oldestId);
}

/**
 * The state of a new instance. An instance also returns to this state when its subscription
 * changes, so that the client can get the new subscription immediately.
 */
const INITIAL_STATE = {
  subscribedMs: Number.NEGATIVE_INFINITY,
  pushedMs: Number.NEGATIVE_INFINITY,
  isTerminating: false,
  error: ErrorCode.NONE,
};

const EMPTY_SUBSCRIPTION_RESPONSE = {
  throttleTimeMs: 0,
  clientInstanceId: ZERO_UUID,
  subscriptionId: 0,
  acceptedCompressionTypes: [],
  pushIntervalMs: 0,
  telemetryMaxBytes: 0,
  deltaTemporality: false,
  requestedMetrics: [],
};

function buildMatchAttributes(
  id: string,
  { clientId, connection }: RequestContext,
): ClientMatchAttributes {
  return {
    client_instance_id: id,
    client_id: clientId ?? '',
    client_software_name: connection.clientSoftwareName,
    client_software_version: connection.clientSoftwareVersion,
    client_source_address: connection.remoteHost,
    client_source_port: String(connection.remotePort),
  };
}
