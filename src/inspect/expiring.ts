/** Counts the records that retention and compaction may delete after a change of the clock or of a config. */
import type { ConfigsByResource } from '../config/sources.ts';
import { Refusal } from '../wire/refusal.ts';
import { INTERNAL_TOPICS } from '../wire/topic-name.ts';

export interface ConfigChange {
  /** A ConfigResourceType. */
  readonly type: number;
  readonly resource: string;
  readonly config: string;
  /** Undefined if the config returns to its default. */
  readonly value: string | undefined;
}

export interface Expiry {
  /** The time at which retention runs. */
  readonly atMs: number;
  /** Counts only the topics for which this change matters. */
  readonly change?: ConfigChange | undefined;
}

/** The configs that decide which records are deleted. */
export interface Rules {
  readonly cleanupPolicy: readonly ('compact' | 'delete')[];
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

/** The partitions of a topic that one broker leads. */
export interface LedTopic {
  readonly topic: string;
  /** The rules of this broker for the topic. */
  rulesIn(configs: ConfigsByResource): Rules;
  /** Returns the number of records that retention deletes with these rules, or with `all` the number of all records. */
  count(which: Rules | 'all', atMs: number): Promise<number>;
}

/** Returns the topics with such records. */
export async function expiringIn(topics: Iterable<LedTopic>, configs: ConfigsByResource, { atMs, change }: Expiry) {
  const later = change === undefined ? configs : changed(configs, change);
  const found = new Map<string, number>();
  for (const { topic, rulesIn, count } of topics) {
    if (INTERNAL_TOPICS.has(topic)) continue;
    const [now, then] = [rulesIn(configs), rulesIn(later)];
    if (change !== undefined && textOf(now) === textOf(then)) continue;
    if (Number.isNaN(then.retentionMs + then.retentionBytes))
      throw new Refusal('invalid', `${change?.config} takes a number, not ${JSON.stringify(change?.value)}`);
    const isNewlyCompacted = then.cleanupPolicy.includes('compact') && !now.cleanupPolicy.includes('compact');
    const records = await count(isNewlyCompacted ? 'all' : then, atMs);
    if (records > 0) found.set(topic, (found.get(topic) ?? 0) + records);
  }
  return [...found].map(([topic, records]) => ({ topic, records }));
}

const changed = (image: ConfigsByResource, { type, resource, config, value }: ConfigChange): ConfigsByResource => ({
  configsOf(ofType, name) {
    const own = image.configsOf(ofType, name);
    if (ofType !== type || name !== resource) return own;
    const others = [...own].filter(([each]) => each !== config);
    return new Map(value === undefined ? others : [...others, [config, value]]);
  },
});

const textOf = ({ cleanupPolicy, retentionMs, retentionBytes }: Rules): string =>
  JSON.stringify([[...cleanupPolicy].sort(), retentionMs, retentionBytes]);
