/**
 * Configs and values that Apache Kafka 0.10 to 3.9 accept but 4.4 does not. Many properties files
 * still contain them, so this table lists their replacements. Source: a comparison of the config
 * definitions of these releases.
 */
import { LEGACY_MIN_SEGMENT_BYTES } from '../../config/small-segments.ts';
import { parseConfigValue } from '../../config/value.ts';
import type { ConfigFact } from '../../wire/generated/configs.ts';

const NO_ZOOKEEPER_REASON = 'there is no ZooKeeper since Apache Kafka 4';
const NO_GENERATED_IDS_REASON = 'since Apache Kafka 4, node.id is never generated';

const SHUTDOWN_VIA_HEARTBEAT_REASON =
  'since Apache Kafka 4, brokers announce a controlled shutdown in their heartbeats';

const NO_PLUGINS_REASON = 'plug-ins are not loaded';
const DEFAULT_QUOTA_HINT = 'set a default quota with kafka-configs';

let hintByRemovedConfig: ReadonlyMap<string, string> | undefined;

/**
 * Returns why a config of an older release has no effect, and its replacement; undefined for any
 * other name.
 */
export function explainRemovedConfig(name: string): string | undefined {
  if (/^(?:authorizer\.)?zookeeper\.|^password\.encoder\./.test(name)) return NO_ZOOKEEPER_REASON;

  // The table is built on first use, since it is rarely needed at startup.
  hintByRemovedConfig ??= new Map([
    ['advertised.host.name', 'use advertised.listeners'],
    ['advertised.port', 'use advertised.listeners'],
    ['auto.include.jmx.reporter', 'use metric.reporters'],
    ['broker.id.generation.enable', NO_GENERATED_IDS_REASON],
    ['control.plane.listener.name', 'use controller.listener.names'],
    ['controlled.shutdown.max.retries', SHUTDOWN_VIA_HEARTBEAT_REASON],
    ['controlled.shutdown.retry.backoff.ms', SHUTDOWN_VIA_HEARTBEAT_REASON],
    ['delegation.token.master.key', 'use delegation.token.secret.key'],
    [
      'eligible.leader.replicas.enable',
      'Apache Kafka 4 has the feature eligible.leader.replicas.version instead',
    ],
    ['group.coordinator.new.enable', 'Apache Kafka 4 has one group coordinator'],
    ['group.share.enable', 'Apache Kafka 4 has the feature share.version instead'],
    ['group.share.max.groups', 'Apache Kafka 4 has no such limit'],
    ['host.name', 'use listeners'],
    ['inter.broker.protocol.version', 'Apache Kafka 4 has metadata.version instead'],
    [
      'leader.imbalance.per.broker.percentage',
      'Apache Kafka 4 brings back every leader that was moved',
    ],
    ['log.message.downconversion.enable', 'Apache Kafka 4 converts no messages'],
    ['log.message.format.version', 'Apache Kafka 4 writes one format'],
    [
      'log.message.timestamp.difference.max.ms',
      'use log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms',
    ],
    ['metadata.log.segment.min.bytes', 'use metadata.log.segment.bytes'],
    ['offsets.commit.required.acks', 'Apache Kafka 4 waits for all replicas in sync'],
    ['port', 'use listeners'],
    ['quota.consumer.default', DEFAULT_QUOTA_HINT],
    ['quota.producer.default', DEFAULT_QUOTA_HINT],
    ['reserved.broker.max.id', NO_GENERATED_IDS_REASON],
  ]);
  return hintByRemovedConfig.get(name);
}

/**
 * Whether `imitatedRelease`, such as `kafka:3.9`, is older than `major.minor`. The name is parsed
 * here, so that reading settings does not have to load the table of Kafka releases.
 */
export function isReleaseBefore(
  imitatedRelease: string | undefined,
  major: number,
  minor: number,
): boolean {
  if (imitatedRelease === undefined) return false;

  const [, releaseMajor, releaseMinor] = /(\d+)\.(\d+)/.exec(imitatedRelease) ?? [];
  return (
    Number(releaseMajor) < major || (Number(releaseMajor) === major && Number(releaseMinor) < minor)
  );
}

/**
 * For releases before 4.0: replaces `log.message.timestamp.difference.max.ms` by the `before` and
 * `after` limits with the same value. A limit that is set itself keeps its value.
 */
export function withLegacyTimestampLimitApplied(
  values: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const toSettingName = (limit: string): string => `log.message.timestamp.${limit}.max.ms`;
  const text = values.get(toSettingName('difference'));
  const otherEntries = [...values].filter(([name]) => name !== toSettingName('difference'));
  return text === undefined
    ? values
    : new Map([[toSettingName('before'), text], [toSettingName('after'), text], ...otherEntries]);
}

export interface TranslatedValue {
  /** The replacement; undefined if the setting counts as not set. */
  readonly text: string | undefined;
  readonly reason: string;
}

/** The former minimum of configs whose minimum is higher now. */
const LEGACY_MINIMUM_BY_CONFIG: Readonly<Record<string, number>> = {
  'log.segment.bytes': LEGACY_MIN_SEGMENT_BYTES,
  'metadata.log.segment.bytes': 12,
};

/** Numeric configs that accepted any number in older releases. */
const FORMERLY_UNBOUNDED_PATTERN =
  /^(?:controller\.quorum\.(?:append\.linger|election\.backoff\.max|election\.timeout|fetch\.timeout|request\.timeout|retry\.backoff)\.ms|leader\.imbalance\.check\.interval\.seconds|log\.cleaner\.(?:delete\.retention\.ms|(?:max|min)\.compaction\.lag\.ms|min\.cleanable\.ratio)|num\.replica\.fetchers|remote\.log\.manager\.(?:copier|expiration)\.thread\.pool\.size)$/;

/** Lists that must not be empty. */
const NON_EMPTY_LIST_SETTINGS: ReadonlySet<string> = new Set(['listeners', 'log.dir', 'log.dirs']);

/**
 * Translates a value that only an older release or a plug-in accepts; undefined for all other
 * values.
 */
export function translateLegacyValue(
  definition: ConfigFact,
  text: string,
): TranslatedValue | undefined {
  const { name, type } = definition;
  if ((name === 'broker.id' || name === 'node.id') && /^\s*-\d+\s*$/.test(text)) {
    return { text: undefined, reason: NO_GENERATED_IDS_REASON };
  }
  if (name === 'principal.builder.class' && text.trim() !== definition.default) {
    return { text: undefined, reason: NO_PLUGINS_REASON };
  }
  if (parseConfigValue(definition, text).ok) return undefined;

  switch (type) {
    case 'CLASS':
      return { text: undefined, reason: NO_PLUGINS_REASON };
    case 'LIST': {
      const members = text.split(',').filter((member) => member.trim() !== '');
      if (members.length > 0) {
        return { text: members.join(','), reason: 'a list may not have empty entries' };
      }
      return NON_EMPTY_LIST_SETTINGS.has(name)
        ? undefined
        : { text: undefined, reason: 'it may not be empty' };
    }
    case 'STRING': {
      if (name === 'compression.type') {
        // `none` counts as not set. It is a value of the producer's `compression.type`, and
        // environments often set producer configs next to the broker's configs.
        const codec = text.trim().toLowerCase();
        return {
          text: codec === 'none' ? undefined : codec,
          reason: 'brokers write uncompressed, zstd, lz4, snappy, gzip or producer',
        };
      }

      return name === 'security.inter.broker.protocol'
        ? { text: text.trim().toUpperCase(), reason: 'protocols are written in capitals' }
        : undefined;
    }
    case 'INT':
    case 'LONG':
    case 'DOUBLE':
      return clampLegacyNumber(definition, text);
    case 'SHORT':
    case 'BOOLEAN':
    case 'PASSWORD':
      return undefined;
  }
}

function clampLegacyNumber(
  { name, valid: validRange = '' }: ConfigFact,
  text: string,
): TranslatedValue | undefined {
  const value = text.trim() === '' ? Number.NaN : Number(text);
  const legacyMinimum = FORMERLY_UNBOUNDED_PATTERN.test(name)
    ? Number.NEGATIVE_INFINITY
    : LEGACY_MINIMUM_BY_CONFIG[name];
  const [, min, max] = /^\[(-?[\d.]+?)?,?\.\.\.,?(-?[\d.]+)?\]/.exec(validRange) ?? [];
  if (legacyMinimum === undefined || Number.isNaN(value) || value < legacyMinimum) return undefined;

  if (min !== undefined && value < Number(min)) {
    return { text: min, reason: `${min} is the least since Apache Kafka 4` };
  }
  if (max !== undefined && value > Number(max)) {
    return { text: max, reason: `${max} is the most since Apache Kafka 4` };
  }
  return undefined;
}
