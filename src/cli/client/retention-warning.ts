/**
 * Warns once if a command writes a record that is so old that the topic's retention deletes it
 * soon.
 */
import { describeConfigs } from '../../admin/configs.ts';
import { formatDuration } from '../../basics/duration.ts';
import type { Kafka } from '../../client/kafka.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { warn } from '../warn.ts';

const RETENTION_CONFIG_NAMES = ['retention.ms', 'cleanup.policy', 'message.timestamp.type'];
const DEFAULT_RETENTION_MS = 604_800_000;
/** Only a record older than this makes the command request the topic's configs. */
const MIN_CHECKED_AGE_MS = 60_000;
/** A record counts as about to expire when its age reaches this fraction of `retention.ms`. */
const NEAR_EXPIRY_RATIO = 0.9;

export class RetentionWarning {
  readonly #kafka: Kafka;
  readonly #topic: string;
  readonly #suggestions: readonly string[];
  #oldestAgeMs = MIN_CHECKED_AGE_MS;
  #warningThreshold: { readonly ageMs: number; readonly reason: string } | undefined;
  /** The request for the configs, which runs beside the writes. It never rejects. */
  pendingConfigRequest: Promise<void> | undefined;

  /** `suggestions`: the command's own remedies, which the warning lists first. */
  constructor(kafka: Kafka, topic: string, suggestions: readonly string[] = []) {
    this.#kafka = kafka;
    this.#topic = topic;
    this.#suggestions = [...suggestions, "raise the topic's retention.ms"];
  }

  /**
   * Takes the timestamp of a record that is being written, and warns if it is about to expire.
   * Ignores -1, which is Kafka's value for a record without a timestamp.
   */
  observeTimestamp(timestamp = -1): void {
    const ageMs = timestamp < 0 ? 0 : this.#kafka.clock.now() - timestamp;
    if (ageMs <= this.#oldestAgeMs) return;

    this.#oldestAgeMs = ageMs;
    this.pendingConfigRequest ??= this.#fetchRetentionConfigs();
    this.#warnIfNearExpiry();
  }

  async #fetchRetentionConfigs(): Promise<void> {
    const resource = { type: ConfigResourceType.TOPIC, name: this.#topic };
    const configsResult = await describeConfigs(
      resource,
      this.#kafka,
      RETENTION_CONFIG_NAMES,
    ).catch(() => undefined);
    const [retention, policy, timestampType] = RETENTION_CONFIG_NAMES.map(
      (config) => configsResult?.configs.find(({ name }) => name === config)?.value,
    );

    const retentionMs = Number(retention ?? DEFAULT_RETENTION_MS);
    const isUnaffected =
      retentionMs < 0 || policy?.includes('delete') === false || timestampType === 'LogAppendTime';
    if (isUnaffected) return;

    const caveat = retention === undefined ? ', whose configs cannot be read, by default' : '';
    const reason = `topic ${this.#topic}${caveat} keeps records for ${formatDuration(retentionMs)}`;
    this.#warningThreshold = { ageMs: NEAR_EXPIRY_RATIO * retentionMs, reason };
    this.#warnIfNearExpiry();
  }

  #warnIfNearExpiry(): void {
    if (this.#warningThreshold === undefined || this.#oldestAgeMs < this.#warningThreshold.ageMs) {
      return;
    }

    const age = formatDuration(this.#oldestAgeMs);
    const { reason } = this.#warningThreshold;
    const advice = this.#suggestions.join(', or ');
    warn(`A record is ${age} old, and ${reason}, so the broker may delete it soon; ${advice}`);
    this.#warningThreshold = undefined;
  }
}
