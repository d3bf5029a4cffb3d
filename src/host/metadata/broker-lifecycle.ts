/**
 * The life cycle of a broker in its cluster: registration, heartbeats and controlled shutdown
 * (KIP-631, KIP-841).
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { computeBackoffMs } from '../../basics/backoff.ts';
import { sleep } from '../../basics/sleep.ts';
import type { FeatureRange, ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { randomUuid } from '../../wire/uuid.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Random } from '../../world/random.ts';
import type { ControllerChannel } from './controller-channel.ts';

export interface BrokerLifecycleOptions {
  readonly clock: Clock;
  readonly random: Random;
  /**
   * The channel to the controller. It is used only for registration and heartbeats, so that slow
   * requests do not delay them.
   */
  readonly channel: ControllerChannel;
  readonly clusterId: string;
  readonly brokerId: number;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly rack: string | null;
  /**
   * Ids of the online log directories. `getOfflineLogDirIds` returns those that have failed since
   * startup.
   */
  getLogDirIds(): readonly string[];
  getOfflineLogDirIds(): readonly string[];
  /**
   * Ids of the log directories that must get no new replicas (`cordoned.log.dirs`). Null if the
   * cluster's metadata.version does not support that.
   */
  getCordonedLogDirIds(): readonly string[] | null;
  readonly previousBrokerEpoch: number;
  /** The last offset of the metadata log that this broker has applied. */
  metadataOffset(): number;
  /** Resolves when this broker's own metadata shows that the registration is unfenced. */
  waitUntilUnfencedInMetadata(brokerEpoch: number): Promise<unknown>;
  /** Whether a sync or a read of this node's metadata log hangs. */
  isStalled?(): boolean;
  /** Returns advice to append to the error message for INCONSISTENT_CLUSTER_ID. */
  getClusterIdMismatchHint?(): string;
  readonly heartbeatIntervalMs: number;
  readonly registrationTimeoutMs: number;
  /**
   * How long the controllers may need to replace their leader. Unanswered heartbeats cause no
   * warning during this time. Default: 0, for a single controller.
   */
  readonly maxElectionMs?: number;
  log(message: string): void;
}

type Phase = 'starting' | 'caughtUp' | 'serving' | 'leaving' | 'gone';

/**
 * The longest delay between heartbeats while the broker starts or shuts down, since each step waits
 * for a heartbeat.
 */
const TRANSITION_HEARTBEAT_MS = 10;

/** Unanswered heartbeats cause no warning for this many heartbeat intervals. */
const TOLERATED_FAILED_HEARTBEATS = 2;

const NO_CONTROLLER_MESSAGE =
  'no controller accepts heartbeats: existing leaders keep serving, but no topic is created and no leader elected, and producers with acks=all wait for lost replicas';

/** Errors that a retry cannot resolve. */
const FATAL_ERRORS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.INCONSISTENT_CLUSTER_ID,
  ErrorCode.INVALID_REGISTRATION,
]);

export class BrokerLifecycle {
  readonly #options: BrokerLifecycleOptions;
  readonly incarnationId: string;
  #epoch = -1;
  #phase: Phase = 'starting';
  #wantsToServe = false;
  #timer: Timer | undefined;
  #isHeartbeatInFlight = false;
  /** Whether the last heartbeat has not reached the active controller. */
  #isLastHeartbeatUnanswered = false;
  /**
   * The number of quick heartbeats since the last change of the phase. The delay between them grows
   * with it.
   */
  #heartbeatCount = 0;
  #phaseWaiters: (() => void)[] = [];
  /** Time of the first failed heartbeat, and the message that was logged for it. */
  #failingSinceMs: number | undefined;
  #loggedFailure: string | undefined;

  constructor(options: BrokerLifecycleOptions) {
    this.#options = options;
    this.incarnationId = randomUuid(options.random);
  }

  /** The broker epoch of this process's registration; -1 until it is registered. */
  get brokerEpoch(): number {
    return this.#epoch;
  }

  /**
   * Registers this broker, and starts its heartbeats. Resolves once the controller considers the
   * broker's metadata caught up. Rejects with a message for the operator.
   */
  async join(): Promise<void> {
    const { clock, registrationTimeoutMs, heartbeatIntervalMs } = this.#options;
    const deadline = clock.monotonic() + registrationTimeoutMs;

    let lastError: ErrorCode | undefined;
    while (this.#epoch < 0 && this.#phase !== 'gone') {
      const error = await this.#register();
      if (error === ErrorCode.NONE) break;

      if (error === ErrorCode.UNSUPPORTED_VERSION) {
        const featuresMessage = await this.#fetchUnsupportedFeaturesMessage();
        throw new Error(featuresMessage ?? this.#describeRegistrationError(error));
      }
      if (error !== undefined && FATAL_ERRORS.has(error)) {
        throw new Error(this.#describeRegistrationError(error));
      }

      if (error !== undefined && error !== lastError && error !== ErrorCode.NOT_CONTROLLER) {
        this.#options.log(`${this.#describeRegistrationError(error)}; trying again`);
      }
      lastError = error;

      if (clock.monotonic() >= deadline) throw new Error(this.#formatTimeoutMessage(error));
      const retryDelayMs =
        error === undefined ? TRANSITION_HEARTBEAT_MS : Math.min(100, heartbeatIntervalMs);
      await sleep(this.#options.clock, retryDelayMs);
    }

    this.#runHeartbeatLoop();
    await this.#waitUntil(() => this.#phase !== 'starting');
  }

  /**
   * Asks the controller to unfence this broker. Resolves once the broker's own metadata shows it as
   * unfenced, so that its Metadata responses list it.
   */
  async serve(): Promise<void> {
    if (this.#phase !== 'caughtUp') {
      throw new Error(`a broker that is ${this.#phase} cannot start serving clients`);
    }

    this.#wantsToServe = true;
    this.#triggerHeartbeat();
    await this.#waitUntil(() => this.#phase !== 'caughtUp');

    // Also wait for the record that unfences the broker, because the response to the heartbeat may
    // arrive before it.
    await Promise.race([
      this.#options.waitUntilUnfencedInMetadata(this.#epoch),
      this.#waitUntil(() => this.#phase !== 'serving'),
    ]);
  }

  /**
   * Controlled shutdown: resolves when other brokers lead this broker's partitions, or after
   * `timeoutMs`.
   */
  async runControlledShutdown(timeoutMs: number): Promise<void> {
    if (this.#phase === 'gone') return;

    if (this.#epoch >= 0) {
      this.#transitionTo('leaving');
      this.#triggerHeartbeat();
      const timer = this.#options.clock.after(timeoutMs, () => this.#transitionTo('gone'));
      await this.#waitUntil(() => this.#phase === 'gone');
      timer.cancel();
    }
    this.kill();
  }

  /** Stops all requests immediately. */
  kill(): void {
    this.#timer?.cancel();
    this.#transitionTo('gone');
    this.#options.channel.stop();
  }

  async #register(): Promise<ErrorCode | undefined> {
    const options = this.#options;
    const features = [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
      name,
      minSupportedVersion: min,
      maxSupportedVersion: max,
    }));
    const request = {
      brokerId: options.brokerId,
      clusterId: options.clusterId,
      incarnationId: this.incarnationId,
      listeners: options.endpoints,
      features,
      rack: options.rack,
      logDirs: [...options.getLogDirIds()].sort(),
      previousBrokerEpoch: options.previousBrokerEpoch,
    };

    const response = await options.channel.requestFromLeader((peer) =>
      peer.request('brokerRegistration', request),
    );
    if (response === undefined) return undefined;

    if (response.errorCode === ErrorCode.NONE) this.#epoch = Number(response.brokerEpoch);
    return response.errorCode as ErrorCode;
  }

  /**
   * Fetches the cluster's feature levels, and describes those that this broker does not support.
   * The controller's UNSUPPORTED_VERSION error does not name them.
   */
  async #fetchUnsupportedFeaturesMessage(): Promise<string | undefined> {
    const client = { clientSoftwareName: 'blumfeld', clientSoftwareVersion: '1' };
    return this.#options.channel.requestFromLeader(async (peer) => {
      const { finalizedFeatures } = await peer.request('apiVersions', client, { version: 3 });
      const featureLevels = finalizedFeatures.map(({ name, maxVersionLevel }) => ({
        name,
        level: maxVersionLevel,
      }));
      return describeUnsupportedFeatures(featureLevels, peer.name);
    });
  }

  #describeRegistrationError(error: ErrorCode): string {
    const { brokerId, clusterId } = this.#options;
    if (error === ErrorCode.DUPLICATE_BROKER_REGISTRATION) {
      return `another process is registered as broker ${brokerId}, or was until a moment ago: stop it, or give this broker another node.id`;
    }
    if (error === ErrorCode.INCONSISTENT_CLUSTER_ID) {
      const restoreHint = this.#options.getClusterIdMismatchHint?.() ?? '';
      return `the controllers belong to another cluster (this broker's data belongs to ${clusterId}): check controller.quorum.bootstrap.servers and log.dirs${restoreHint}`;
    }
    return `the controller refuses to register broker ${brokerId}: ${ERROR_NAMES.get(error) ?? error}`;
  }

  #formatTimeoutMessage(error: ErrorCode | undefined): string {
    const reason =
      error === undefined
        ? 'no controller answers; check controller.quorum.bootstrap.servers'
        : this.#describeRegistrationError(error);
    return `broker ${this.#options.brokerId} could not register within ${this.#options.registrationTimeoutMs} ms: ${reason}`;
  }

  #triggerHeartbeat(): void {
    this.#timer?.cancel();
    if (!this.#isHeartbeatInFlight) this.#runHeartbeatLoop();
  }

  #runHeartbeatLoop(): void {
    if (this.#phase === 'gone' || this.#isHeartbeatInFlight) return;

    this.#isHeartbeatInFlight = true;
    assertNeverRejects(
      this.#sendHeartbeat().finally(() => {
        this.#isHeartbeatInFlight = false;
        if (this.#phase === 'gone') return;
        this.#timer = this.#options.clock.after(this.#computeNextDelayMs(), () =>
          this.#runHeartbeatLoop(),
        );
      }),
    );
  }

  #computeNextDelayMs(): number {
    const isWaiting =
      this.#phase === 'starting' ||
      this.#phase === 'leaving' ||
      (this.#phase === 'caughtUp' && this.#wantsToServe);
    if (isWaiting) return computeBackoffMs(1, this.#heartbeatCount++, TRANSITION_HEARTBEAT_MS);

    // Repeat an unanswered heartbeat at once, because the session is running out or the broker is
    // fenced already. The channel has already waited for its own backoff.
    return this.#isLastHeartbeatUnanswered ? 1 : this.#options.heartbeatIntervalMs;
  }

  async #sendHeartbeat(): Promise<void> {
    this.#isLastHeartbeatUnanswered = false;
    // While its metadata log hangs, this broker would not learn of the partitions that it is
    // assigned. It sends no heartbeat, so that its session expires.
    if (this.#phase === 'serving' && this.#options.isStalled?.() === true) return;

    const { channel, brokerId, heartbeatIntervalMs, maxElectionMs = 0 } = this.#options;
    const request = {
      brokerId,
      brokerEpoch: this.#epoch,
      currentMetadataOffset: this.#options.metadataOffset(),
      // An unfenced broker can be elected leader, so it stays fenced until it can serve clients.
      wantFence: !this.#wantsToServe,
      wantShutDown: this.#phase === 'leaving',
      offlineLogDirs: this.#options.getOfflineLogDirIds(),
      // The broker knows its cordoned directories only after it has read its dynamic configs.
      cordonedLogDirs: this.#wantsToServe ? this.#options.getCordonedLogDirIds() : null,
    };

    const response = await channel.requestFromLeader((peer) =>
      peer.request('brokerHeartbeat', request, { timeoutMs: Math.max(1000, heartbeatIntervalMs) }),
    );
    if (response === undefined || response.errorCode === ErrorCode.NOT_CONTROLLER) {
      this.#isLastHeartbeatUnanswered = true;
      this.#recordHeartbeatFailure(
        NO_CONTROLLER_MESSAGE,
        Math.max(maxElectionMs, TOLERATED_FAILED_HEARTBEATS * heartbeatIntervalMs),
      );
      return response === undefined ? undefined : channel.backOff();
    }

    if (response.errorCode !== ErrorCode.NONE) {
      // The broker keeps running, as in Apache Kafka. If it was unregistered, the operator has to
      // restart it.
      const error = ERROR_NAMES.get(response.errorCode) ?? response.errorCode;
      this.#recordHeartbeatFailure(
        `the controller rejects this broker's heartbeats (${error}): restart the broker if this continues`,
      );
      return;
    }

    this.#recordHeartbeatSuccess();
    if (this.#phase === 'starting' && response.isCaughtUp) {
      this.#transitionTo('caughtUp');
    } else if (this.#phase === 'caughtUp' && this.#wantsToServe && !response.isFenced) {
      this.#transitionTo('serving');
    } else if (this.#phase === 'leaving' && response.shouldShutDown) {
      this.#transitionTo('gone');
    }
  }

  /** Logs the message once, after heartbeats have failed for `graceMs`. */
  #recordHeartbeatFailure(reason: string, graceMs = 0): void {
    const nowMs = this.#options.clock.monotonic();
    this.#failingSinceMs ??= nowMs;
    const isWithinGrace = nowMs - this.#failingSinceMs < graceMs;
    if (reason === this.#loggedFailure || isWithinGrace || this.#phase === 'gone') return;

    this.#loggedFailure = reason;
    this.#options.log(reason);
  }

  #recordHeartbeatSuccess(): void {
    if (this.#loggedFailure !== undefined) {
      const seconds = (this.#options.clock.monotonic() - (this.#failingSinceMs ?? 0)) / 1000;
      this.#options.log(
        `the controller accepts this broker's heartbeats again, after ${seconds.toFixed(1)} s`,
      );
    }

    this.#failingSinceMs = undefined;
    this.#loggedFailure = undefined;
  }

  #transitionTo(phase: Phase): void {
    this.#phase = phase;
    this.#heartbeatCount = 0;

    const waiters = this.#phaseWaiters;
    this.#phaseWaiters = [];
    for (const resolveWaiter of waiters) resolveWaiter();
  }

  async #waitUntil(isReached: () => boolean): Promise<void> {
    while (!isReached() && this.#phase !== 'gone') {
      await new Promise<void>((resolve) => {
        this.#phaseWaiters.push(resolve);
      });
    }
  }
}

const UNSUPPORTED_RANGE: FeatureRange = { min: 0, max: 0 };

/**
 * Returns a message for the operator, or undefined if all levels are supported. `controller`: host
 * and port of a controller.
 */
function describeUnsupportedFeatures(
  featureLevels: readonly { readonly name: string; readonly level: number }[],
  controller: string,
): string | undefined {
  const mismatches = featureLevels
    .map(({ name, level }) => ({
      name,
      level,
      ...(SUPPORTED_FEATURES.get(name) ?? UNSUPPORTED_RANGE),
    }))
    .filter(({ level, min, max }) => level < min || level > max);
  if (mismatches.length === 0) return undefined;

  const clusterLevelsText = mismatches.map(({ name, level }) => `${name}=${level}`).join(' and ');
  const supportedRangesText = mismatches
    .map(({ name, min, max }) => (min === max ? `${name} ${min} only` : `${name} ${min} to ${max}`))
    .join(' and ');
  const verb = mismatches.some(({ level, max }) => level > max) ? 'downgrade' : 'upgrade';
  const featureFlags = mismatches.map(({ name, max }) => `--feature ${name}=${max}`).join(' ');

  return `the cluster has ${clusterLevelsText}, and this broker supports ${supportedRangesText}: run kafka-features.sh --bootstrap-controller ${controller} ${verb} ${featureFlags}, or format a new cluster with ${featureFlags}`;
}
