/** The life cycle of a broker in its cluster: registration, heartbeats and controlled shutdown (KIP-631, KIP-841). */
import { backoffMs } from '../../basics/backoff.ts';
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
  /** Used only for registration and heartbeats, so that slow requests do not delay them. */
  readonly channel: ControllerChannel;
  readonly clusterId: string;
  readonly brokerId: number;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly rack: string | null;
  /** Ids of the online log directories, and of those that have failed since startup. */
  logDirIds(): readonly string[];
  offlineLogDirIds(): readonly string[];
  /** Null if the cluster's metadata.version does not support cordoned directories. */
  cordonedLogDirIds(): readonly string[] | null;
  readonly previousBrokerEpoch: number;
  /** The last offset of the metadata log that this broker has applied. */
  metadataOffset(): number;
  /** Whether a sync of this node's metadata log hangs. */
  isStalled?(): boolean;
  /** Further sentences for the message that the controllers have another cluster id. */
  restoring?(): string;
  readonly heartbeatIntervalMs: number;
  readonly registrationTimeoutMs: number;
  /** How long the controllers may need to replace their leader. Default: 0, for a single controller. */
  readonly electionMs?: number;
  log(message: string): void;
}

type Phase = 'starting' | 'caughtUp' | 'serving' | 'leaving' | 'gone';

/** The longest delay between heartbeats while the broker starts or shuts down, since each step waits for a heartbeat. */
const TRANSITION_HEARTBEAT_MS = 10;

/** This many heartbeats may fail without a warning. */
const LATE_HEARTBEATS = 2;
const NO_CONTROLLER =
  'no controller accepts heartbeats: existing leaders keep serving, but no topic is created and no leader elected, and producers with acks=all wait for lost replicas';

/** Errors that a retry cannot resolve. */
const FINAL: ReadonlySet<ErrorCode> = new Set([ErrorCode.INCONSISTENT_CLUSTER_ID, ErrorCode.INVALID_REGISTRATION]);

export class BrokerLifecycle {
  readonly #o: BrokerLifecycleOptions;
  readonly incarnationId: string;
  #epoch = -1;
  #phase: Phase = 'starting';
  #timer: Timer | undefined;
  #beating = false;
  /** Whether the last heartbeat has not reached the active controller. */
  #isUnanswered = false;
  /** Heartbeats since the last change of the phase. */
  #beats = 0;
  #changed: (() => void)[] = [];
  /** Time of the first failed heartbeat, and the message that was logged for it. */
  #refusedSinceMs: number | undefined;
  #complaint: string | undefined;

  constructor(o: BrokerLifecycleOptions) {
    this.#o = o;
    this.incarnationId = randomUuid(o.random);
  }

  /** The broker epoch of this process's registration; -1 until it is registered. */
  get brokerEpoch(): number {
    return this.#epoch;
  }

  /** Resolves once the controller considers this process caught up. Rejects with a message for the operator. */
  async join(): Promise<void> {
    const { clock, registrationTimeoutMs, heartbeatIntervalMs } = this.#o;
    const deadline = clock.monotonic() + registrationTimeoutMs;
    let lastError: ErrorCode | undefined;
    while (this.#epoch < 0 && this.#phase !== 'gone') {
      const error = await this.#register();
      if (error === ErrorCode.NONE) break;
      if (error === ErrorCode.UNSUPPORTED_VERSION) throw new Error((await this.#unsupported()) ?? this.#refusal(error));
      if (error !== undefined && FINAL.has(error)) throw new Error(this.#refusal(error));
      if (error !== undefined && error !== lastError && error !== ErrorCode.NOT_CONTROLLER)
        this.#o.log(`${this.#refusal(error)}; trying again`);
      lastError = error;
      if (clock.monotonic() >= deadline) throw new Error(this.#late(error));
      await sleep(this.#o.clock, error === undefined ? TRANSITION_HEARTBEAT_MS : Math.min(100, heartbeatIntervalMs));
    }
    this.#beat();
    await this.#until(() => this.#phase !== 'starting');
  }

  /** Resolves once the broker is unfenced. */
  async serve(): Promise<void> {
    if (this.#phase !== 'caughtUp') throw new Error(`a broker that is ${this.#phase} cannot start serving clients`);
    this.#wantsToServe = true;
    this.#beatSoon();
    await this.#until(() => this.#phase !== 'caughtUp');
  }

  #wantsToServe = false;

  /** Controlled shutdown: resolves when other brokers lead this broker's partitions, or after `timeoutMs`. */
  async leave(timeoutMs: number): Promise<void> {
    if (this.#phase === 'gone') return;
    if (this.#epoch >= 0) {
      this.#enter('leaving');
      this.#beatSoon();
      const timer = this.#o.clock.after(timeoutMs, () => this.#enter('gone'));
      await this.#until(() => this.#phase === 'gone');
      timer.cancel();
    }
    this.kill();
  }

  /** Stops all requests immediately. */
  kill(): void {
    this.#timer?.cancel();
    this.#enter('gone');
    this.#o.channel.stop();
  }

  async #register(): Promise<ErrorCode | undefined> {
    const o = this.#o;
    const features = [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
      name,
      minSupportedVersion: min,
      maxSupportedVersion: max,
    }));
    const request = {
      brokerId: o.brokerId,
      clusterId: o.clusterId,
      incarnationId: this.incarnationId,
      listeners: o.endpoints,
      features,
      rack: o.rack,
      logDirs: [...o.logDirIds()].sort(),
      previousBrokerEpoch: o.previousBrokerEpoch,
    };
    const answer = await o.channel.requestFromLeader((peer) => peer.request('brokerRegistration', request));
    if (answer === undefined) return undefined;
    if (answer.errorCode === ErrorCode.NONE) this.#epoch = Number(answer.brokerEpoch);
    return answer.errorCode as ErrorCode;
  }

  /** Finds out which feature levels are unsupported, because the controller does not return them. */
  async #unsupported(): Promise<string | undefined> {
    const client = { clientSoftwareName: 'blumfeld', clientSoftwareVersion: '1' };
    return this.#o.channel.requestFromLeader(async (peer) => {
      const { finalizedFeatures } = await peer.request('apiVersions', client, { version: 3 });
      const finalized = finalizedFeatures.map(({ name, maxVersionLevel }) => ({ name, level: maxVersionLevel }));
      return unsupportedFeatures(finalized, peer.name);
    });
  }

  #refusal(error: ErrorCode): string {
    const { brokerId, clusterId } = this.#o;
    if (error === ErrorCode.DUPLICATE_BROKER_REGISTRATION) {
      return `another process is registered as broker ${brokerId}, or was until a moment ago: stop it, or give this broker another node.id`;
    }
    if (error === ErrorCode.INCONSISTENT_CLUSTER_ID) {
      return `the controllers belong to another cluster (this broker's data belongs to ${clusterId}): check controller.quorum.bootstrap.servers and log.dirs${this.#o.restoring?.() ?? ''}`;
    }
    return `the controller refuses to register broker ${brokerId}: ${ERROR_NAMES.get(error) ?? error}`;
  }

  #late(error: ErrorCode | undefined): string {
    const why = error === undefined ? 'no controller answers; check controller.quorum.bootstrap.servers' : this.#refusal(error);
    return `broker ${this.#o.brokerId} could not register within ${this.#o.registrationTimeoutMs} ms: ${why}`;
  }

  #beatSoon(): void {
    this.#timer?.cancel();
    if (!this.#beating) this.#beat();
  }

  #beat(): void {
    if (this.#phase === 'gone' || this.#beating) return;
    this.#beating = true;
    void this.#heartbeat().finally(() => {
      this.#beating = false;
      if (this.#phase === 'gone') return;
      this.#timer = this.#o.clock.after(this.#nextPauseMs(), () => this.#beat());
    });
  }

  #nextPauseMs(): number {
    const isWaiting =
      this.#phase === 'starting' || this.#phase === 'leaving' || (this.#phase === 'caughtUp' && this.#wantsToServe);
    if (isWaiting) return backoffMs(1, this.#beats++, TRANSITION_HEARTBEAT_MS);

    // The session is running out, or the broker is fenced already. The channel has waited for its own backoff.
    return this.#isUnanswered ? 1 : this.#o.heartbeatIntervalMs;
  }

  async #heartbeat(): Promise<void> {
    this.#isUnanswered = false;
    // This broker would not learn of the partitions that it gets, so it lets its session expire.
    if (this.#phase === 'serving' && this.#o.isStalled?.() === true) return;
    const { channel, brokerId, heartbeatIntervalMs, electionMs = 0 } = this.#o;
    const request = {
      brokerId,
      brokerEpoch: this.#epoch,
      currentMetadataOffset: this.#o.metadataOffset(),
      wantFence: !this.#wantsToServe,
      wantShutDown: this.#phase === 'leaving',
      offlineLogDirs: this.#o.offlineLogDirIds(),
      // The broker does not know these until it has read its dynamic configs.
      cordonedLogDirs: this.#wantsToServe ? this.#o.cordonedLogDirIds() : null,
    };
    const answer = await channel.requestFromLeader((peer) =>
      peer.request('brokerHeartbeat', request, { timeoutMs: Math.max(1000, heartbeatIntervalMs) }),
    );
    if (answer === undefined || answer.errorCode === ErrorCode.NOT_CONTROLLER) {
      this.#isUnanswered = true;
      this.#refused(NO_CONTROLLER, Math.max(electionMs, LATE_HEARTBEATS * heartbeatIntervalMs));
      return answer && channel.refused();
    }
    if (answer.errorCode !== ErrorCode.NONE) {
      // The broker keeps running, as in Apache Kafka. If it was unregistered, the operator has to restart it.
      const error = ERROR_NAMES.get(answer.errorCode) ?? answer.errorCode;
      this.#refused(`the controller rejects this broker's heartbeats (${error}): restart the broker if this continues`);
      return;
    }
    this.#taken();
    if (this.#phase === 'starting' && answer.isCaughtUp) this.#enter('caughtUp');
    else if (this.#phase === 'caughtUp' && this.#wantsToServe && !answer.isFenced) this.#enter('serving');
    else if (this.#phase === 'leaving' && answer.shouldShutDown) this.#enter('gone');
  }

  /** Logs the message once, after heartbeats have failed for `graceMs`. */
  #refused(why: string, graceMs = 0): void {
    const nowMs = this.#o.clock.monotonic();
    this.#refusedSinceMs ??= nowMs;
    if (why === this.#complaint || nowMs - this.#refusedSinceMs < graceMs || this.#phase === 'gone') return;
    this.#complaint = why;
    this.#o.log(why);
  }

  #taken(): void {
    if (this.#complaint !== undefined) {
      const seconds = (this.#o.clock.monotonic() - (this.#refusedSinceMs ?? 0)) / 1000;
      this.#o.log(`the controller accepts this broker's heartbeats again, after ${seconds.toFixed(1)} s`);
    }
    this.#refusedSinceMs = undefined;
    this.#complaint = undefined;
  }

  #enter(phase: Phase): void {
    this.#phase = phase;
    this.#beats = 0;
    const changed = this.#changed;
    this.#changed = [];
    for (const run of changed) run();
  }

  async #until(isReached: () => boolean): Promise<void> {
    while (!isReached() && this.#phase !== 'gone') await new Promise<void>((resolve) => void this.#changed.push(resolve));
  }
}

const NONE: FeatureRange = { min: 0, max: 0 };

/** Returns a message for the operator, or undefined if all levels are supported. `controller`: host and port of a controller. */
function unsupportedFeatures(
  finalized: readonly { readonly name: string; readonly level: number }[],
  controller: string,
): string | undefined {
  const others = finalized
    .map(({ name, level }) => ({ name, level, ...(SUPPORTED_FEATURES.get(name) ?? NONE) }))
    .filter(({ level, min, max }) => level < min || level > max);
  if (others.length === 0) return undefined;
  const has = others.map(({ name, level }) => `${name}=${level}`).join(' and ');
  const supports = others
    .map(({ name, min, max }) => `${name} ${min === max ? `${min} only` : `${min} to ${max}`}`)
    .join(' and ');
  const verb = others.some(({ level, max }) => level > max) ? 'downgrade' : 'upgrade';
  const levels = others.map(({ name, max }) => `--feature ${name}=${max}`).join(' ');
  return `the cluster has ${has}, and this broker supports ${supports}: run kafka-features.sh --bootstrap-controller ${controller} ${verb} ${levels}, or format a new cluster with ${levels}`;
}
