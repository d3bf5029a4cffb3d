/** Warns once if a command writes a record that is so old that the topic's retention deletes it soon. */
import { describeConfigs } from '../../admin/configs.ts';
import { formatDuration } from '../../basics/duration.ts';
import type { Kafka } from '../../client/kafka.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { warn } from './output.ts';

const CONFIGS = ['retention.ms', 'cleanup.policy', 'message.timestamp.type'];
const DEFAULT_RETENTION_MS = 604_800_000;
/** Younger records cost no request. */
const FRESH_MS = 60_000;
/** A record is about to expire after this part of the retention. */
const LATE = 0.9;

export class RetentionWarning {
  readonly #kafka: Kafka;
  readonly #topic: string;
  readonly #remedies: readonly string[];
  #oldestAgeMs = FRESH_MS;
  #limit: { readonly ageMs: number; readonly why: string } | undefined;
  /** The request for the configs, which runs beside the writes. It never rejects. */
  asking: Promise<void> | undefined;

  /** `remedies`: what the command itself offers. */
  constructor(kafka: Kafka, topic: string, remedies: readonly string[] = []) {
    this.#kafka = kafka;
    this.#topic = topic;
    this.#remedies = [...remedies, "raise the topic's retention.ms"];
  }

  /** Kafka writes -1 for a record without a timestamp. */
  note(timestamp = -1): void {
    const ageMs = timestamp < 0 ? 0 : this.#kafka.clock.now() - timestamp;
    if (ageMs <= this.#oldestAgeMs) return;
    this.#oldestAgeMs = ageMs;
    this.asking ??= this.#ask();
    this.#check();
  }

  async #ask(): Promise<void> {
    const owner = { type: ConfigResourceType.TOPIC, name: this.#topic };
    const found = await describeConfigs(owner, this.#kafka, CONFIGS).catch(() => undefined);
    const [retention, policy, type] = CONFIGS.map((config) => found?.configs.find(({ name }) => name === config)?.value);
    const retentionMs = Number(retention ?? DEFAULT_RETENTION_MS);
    if (retentionMs < 0 || policy?.includes('delete') === false || type === 'LogAppendTime') return;
    const doubt = retention === undefined ? ', whose configs cannot be read, by default' : '';
    const why = `topic ${this.#topic}${doubt} keeps records for ${formatDuration(retentionMs)}`;
    this.#limit = { ageMs: LATE * retentionMs, why };
    this.#check();
  }

  #check(): void {
    if (this.#limit === undefined || this.#oldestAgeMs < this.#limit.ageMs) return;
    const age = formatDuration(this.#oldestAgeMs);
    warn(`A record is ${age} old, and ${this.#limit.why}, so the broker may delete it soon; ${this.#remedies.join(', or ')}`);
    this.#limit = undefined;
  }
}
