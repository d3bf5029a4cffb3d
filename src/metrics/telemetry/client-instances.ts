/**
 * The client instances that push their own metrics (KIP-714). Handles GetTelemetrySubscriptions and PushTelemetry, and keeps the
 * latest metrics of each client until shortly after it disconnects.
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
import { pushedMetrics } from './otlp.ts';
import { PushedSeries } from './pushed-series.ts';
import { type ClientTraits, type Subscription, subscriptionOf } from './subscriptions.ts';

const ACCEPTED = [ZSTD, LZ4, GZIP, SNAPPY];
/** Above this number, the instance with the oldest request is removed. */
const MAX_INSTANCES = 16_384;
const MIN_EXPIRY_MS = 60_000;
/** Keeps the last metrics of a disconnected client for the next scrape. By default, Prometheus scrapes every minute. */
const LEFT_MS = 120_000;

/** Reserved uuids: zero, and the id of the metadata topic. */
const NO_CLIENTS: ReadonlySet<string> = new Set([ZERO_UUID, 'AAAAAAAAAAAAAAAAAAAAAQ']);

/** After these errors, a client may request its subscription before the interval has passed. */
const MAY_RESUBSCRIBE: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_SUBSCRIPTION_ID,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
]);

interface Instance {
  readonly traits: ClientTraits;
  readonly series: PushedSeries;
  subscription: Subscription;
  /** The value of `ClientInstances.#version` when the subscription was computed. */
  version: number;
  subscribedMs: number;
  pushedMs: number;
  isTerminating: boolean;
  /** The error code of the last push. */
  error: ErrorCode;
  /**
   * Time by the monotonic clock at which the instance expires. Each scrape checks it, because a timer would keep the process
   * running.
   */
  expiresAtMs: number;
}

export class ClientInstances {
  readonly #services: BrokerServices;
  /** Connected instances by id, in the order of their last request. */
  readonly #instances = new Map<string, Instance>();
  /** Metrics of disconnected clients by instance id, in the order of their disconnection. */
  readonly #left = new Map<string, { readonly series: PushedSeries; readonly untilMs: number }>();
  /** The instance id in the last request of each connection. */
  readonly #byConnection = new Map<number, string>();
  /** Incremented with each change of a subscription. */
  #version = 0;

  constructor(services: BrokerServices) {
    this.#services = services;
    services.controller.onChange((changes) => {
      const isOurs = changes.some(
        (change) => change.kind === 'configsChanged' && change.resource.type === ConfigResourceType.CLIENT_METRICS,
      );
      if (isOurs) this.#version++;
    });
  }

  *series(): Iterable<PushedSeries> {
    const nowMs = this.#services.clock.monotonic();
    for (const [id, { series, expiresAtMs }] of this.#instances) {
      if (expiresAtMs > nowMs) yield series;
      else this.#instances.delete(id);
    }
    for (const [id, { series, untilMs }] of this.#left) {
      if (untilMs > nowMs) yield series;
      else this.#left.delete(id);
    }
  }

  subscribe(request: Request<'getTelemetrySubscriptions'>, context: RequestContext): Response<'getTelemetrySubscriptions'> {
    const { clock, random } = this.#services;
    const id = request.clientInstanceId === ZERO_UUID ? randomUuid(random) : request.clientInstanceId;
    const instance = this.#of(id, context);
    const { subscription } = instance;
    const nowMs = clock.now();
    const isDue = nowMs - Math.max(instance.subscribedMs, instance.pushedMs) >= subscription.pushIntervalMs;
    if (isDue) instance.subscribedMs = nowMs;
    else if (!MAY_RESUBSCRIBE.has(instance.error)) return { ...NOTHING, errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED };
    instance.error = ErrorCode.NONE;
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      clientInstanceId: id,
      subscriptionId: subscription.id,
      acceptedCompressionTypes: ACCEPTED,
      pushIntervalMs: subscription.pushIntervalMs,
      telemetryMaxBytes: this.#maxBytes,
      deltaTemporality: true,
      requestedMetrics: subscription.metrics,
    };
  }

  push(request: Request<'pushTelemetry'>, context: RequestContext): Response<'pushTelemetry'> {
    return { throttleTimeMs: 0, errorCode: this.#push(request, context) };
  }

  #push(request: Request<'pushTelemetry'>, context: RequestContext): ErrorCode {
    if (NO_CLIENTS.has(request.clientInstanceId)) return ErrorCode.INVALID_REQUEST;
    const instance = this.#of(request.clientInstanceId, context);
    instance.error = this.#errorOf(request, instance);
    instance.isTerminating = request.terminating;
    if (instance.error === ErrorCode.NONE && request.metrics.length > 0) instance.error = this.#take(request, instance.series);
    return instance.error;
  }

  #take(request: Request<'pushTelemetry'>, series: PushedSeries): ErrorCode {
    try {
      const payload = decompress(request.compressionType, request.metrics, this.#maxBytes);
      series.take([...pushedMetrics(payload)]);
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

  #errorOf(request: Request<'pushTelemetry'>, instance: Instance): ErrorCode {
    const nowMs = this.#services.clock.now();
    if (instance.isTerminating) return ErrorCode.INVALID_REQUEST;
    // The first push after a subscription may be early, because clients add jitter to the interval.
    const isDue = instance.subscribedMs > instance.pushedMs || nowMs - instance.pushedMs >= instance.subscription.pushIntervalMs;
    if (isDue) instance.pushedMs = nowMs;
    else if (!request.terminating) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    if (request.subscriptionId !== instance.subscription.id) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
    if (CODEC_NAMES[request.compressionType] === undefined) return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    return request.metrics.length > this.#maxBytes ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
  }

  #of(id: string, context: RequestContext): Instance {
    const { image, clock } = this.#services;
    const nowMs = clock.monotonic();
    let instance = this.#instances.get(id);
    if (instance === undefined || instance.expiresAtMs <= nowMs) {
      const traits = traitsOf(id, context);
      instance = {
        traits,
        series: this.#left.get(id)?.series ?? new PushedSeries(id, context.clientId ?? ''),
        subscription: subscriptionOf(id, traits, image),
        version: this.#version,
        ...INITIAL_STATE,
        expiresAtMs: nowMs,
      };
    } else if (instance.version < this.#version) {
      const subscription = subscriptionOf(id, instance.traits, image);
      Object.assign(instance, { subscription, version: this.#version, ...INITIAL_STATE });
    }
    this.#left.delete(id);
    this.#note(id, context.connection);
    this.#instances.delete(id);
    this.#instances.set(id, instance);
    if (this.#instances.size > MAX_INSTANCES)
      for (const oldest of [...this.#instances.keys()].slice(0, 1)) this.#instances.delete(oldest);
    instance.expiresAtMs = nowMs + Math.max(MIN_EXPIRY_MS, 3 * instance.subscription.pushIntervalMs);
    return instance;
  }

  /** Removes the client when the connection of its last request closes. */
  #note(id: string, connection: ConnectionInfo): void {
    const isKnown = this.#byConnection.has(connection.id);
    this.#byConnection.set(connection.id, id);
    if (isKnown) return;
    connection.onClosed(() => {
      const last = this.#byConnection.get(connection.id);
      this.#byConnection.delete(connection.id);
      if (last !== undefined) this.#leave(last);
    });
  }

  #leave(id: string): void {
    const series = this.#instances.get(id)?.series;
    this.#instances.delete(id);
    if (series === undefined || series.isEmpty) return;
    this.#left.set(id, { series, untilMs: this.#services.clock.monotonic() + LEFT_MS });
    if (this.#left.size > MAX_INSTANCES) for (const oldest of [...this.#left.keys()].slice(0, 1)) this.#left.delete(oldest);
  }
}

/**
 * The state of a new instance. An instance also returns to this state when its subscription changes, so that the client can get
 * the new subscription immediately.
 */
const INITIAL_STATE = { subscribedMs: 0, pushedMs: 0, isTerminating: false, error: ErrorCode.NONE };

const NOTHING = {
  throttleTimeMs: 0,
  clientInstanceId: ZERO_UUID,
  subscriptionId: 0,
  acceptedCompressionTypes: [],
  pushIntervalMs: 0,
  telemetryMaxBytes: 0,
  deltaTemporality: false,
  requestedMetrics: [],
};

function traitsOf(id: string, { clientId, connection }: RequestContext): ClientTraits {
  return {
    client_instance_id: id,
    client_id: clientId ?? '',
    client_software_name: connection.clientSoftwareName,
    client_software_version: connection.clientSoftwareVersion,
    client_source_address: connection.remoteHost,
    client_source_port: String(connection.remotePort),
  };
}
