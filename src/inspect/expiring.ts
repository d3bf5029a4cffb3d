/**
 * Counts the records that retention and compaction may delete after a change of the clock or of a
 * config.
 */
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

export interface ExpiryScenario {
  /** The time at which retention runs. */
  readonly atMs: number;
  /**
   * A config change to assume. If it is set, only topics whose retention rules it changes are
   * counted.
   */
  readonly change?: ConfigChange | undefined;
}

/** The configs that decide which records are deleted. */
export interface RetentionRules {
  readonly cleanupPolicy: readonly ('compact' | 'delete')[];
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

/** Counts the expiring records of a topic, in the partitions that one broker leads. */
export interface TopicExpiryCounter {
  readonly topic: string;
  /**
   * Returns the rules that this broker would apply to the topic if the cluster had these configs.
   */
  resolveRetentionRules(configs: ConfigsByResource): RetentionRules;
  /**
   * Returns the number of records that retention deletes with these rules, or with `all` the number
   * of all records.
   */
  countExpiringRecords(rules: RetentionRules | 'all', atMs: number): Promise<number>;
}

/** Returns the topics that have records to delete, each with their number. */
export async function countExpiringRecordsByTopic(
  topics: Iterable<TopicExpiryCounter>,
  configs: ConfigsByResource,
  { atMs, change }: ExpiryScenario,
) {
  const changedConfigs = change === undefined ? configs : withConfigChange(configs, change);
  const recordCountByTopic = new Map<string, number>();

  for (const { topic, resolveRetentionRules, countExpiringRecords } of topics) {
    if (INTERNAL_TOPICS.has(topic)) continue;

    const currentRules = resolveRetentionRules(configs);
    const futureRules = resolveRetentionRules(changedConfigs);
    if (change !== undefined && serializeRules(currentRules) === serializeRules(futureRules)) {
      continue;
    }
    if (Number.isNaN(futureRules.retentionMs + futureRules.retentionBytes)) {
      throw new Refusal(
        'invalid',
        `${change?.config} takes a number, not ${JSON.stringify(change?.value)}`,
      );
    }

    // Only reading the keys would show which records compaction deletes, so all count as at risk.
    const isNewlyCompacted =
      futureRules.cleanupPolicy.includes('compact') &&
      !currentRules.cleanupPolicy.includes('compact');
    const recordCount = await countExpiringRecords(isNewlyCompacted ? 'all' : futureRules, atMs);
    if (recordCount > 0) {
      recordCountByTopic.set(topic, (recordCountByTopic.get(topic) ?? 0) + recordCount);
    }
  }

  return [...recordCountByTopic].map(([topic, records]) => ({ topic, records }));
}

const withConfigChange = (
  configs: ConfigsByResource,
  { type, resource, config, value }: ConfigChange,
): ConfigsByResource => ({
  configsOf(resourceType, name) {
    const resourceConfigs = configs.configsOf(resourceType, name);
    if (resourceType !== type || name !== resource) return resourceConfigs;

    const otherEntries = [...resourceConfigs].filter(([configName]) => configName !== config);
    return new Map(value === undefined ? otherEntries : [...otherEntries, [config, value]]);
  },
});

const serializeRules = ({ cleanupPolicy, retentionMs, retentionBytes }: RetentionRules): string =>
  JSON.stringify([[...cleanupPolicy].sort(), retentionMs, retentionBytes]);
