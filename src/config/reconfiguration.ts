/**
 * Checks of dynamic updates that involve several broker configs (KIP-226). Each value has already
 * passed its own checks. An update is rejected if a broker could not start with the result, if the
 * update changes a value by too much, or if it names a class that Blumfeld does not have.
 *
 * Source: DynamicBrokerConfig, DynamicThreadPool, DynamicLogConfig, SocketServer and
 * LogCleaner.validateReconfiguration in Apache Kafka 4.4.
 */
import { findBrokerRequirementProblem } from './broker-requirements.ts';
import { getEffectiveBrokerConfigValue, getEffectiveTopicDefault } from './effective-values.ts';
import {
  type ConfigLayers,
  getExplicitBrokerConfig,
  getListenerConfigBaseName,
} from './sources.ts';
import { splitCommaList } from './list.ts';
import { findListenersProblem, findListenerChangeProblem } from './listener-requirements.ts';

/**
 * Sizes of Kafka's thread pools, in the order in which Kafka validates them. Blumfeld has no such
 * pools, so the values have no effect, but the same rules apply.
 */
const THREAD_POOL_CONFIGS = [
  'num.io.threads',
  'num.replica.fetchers',
  'num.recovery.threads.per.data.dir',
  'background.threads',
  'num.network.threads',
  'remote.log.reader.threads',
  'remote.log.manager.copier.thread.pool.size',
  'remote.log.manager.expiration.thread.pool.size',
  'remote.log.manager.follower.thread.pool.size',
] as const;

/**
 * Kafka's error message for a dynamic update from `oldLayers` to `newLayers`; null when it is
 * valid. The caller has checked the types of all values.
 */
export function validateReconfiguration(
  oldLayers: ConfigLayers,
  newLayers: ConfigLayers,
): string | null {
  const startupProblem = findListenersProblem(newLayers) ?? findBrokerRequirementProblem(newLayers);
  if (startupProblem !== null) return startupProblem;

  const updateProblem =
    findReportersProblem(newLayers) ??
    findConnectionLimitsProblem(newLayers) ??
    findThreadCountProblem(oldLayers, newLayers) ??
    findLocalRetentionProblem(oldLayers, newLayers) ??
    findListenerChangeProblem(oldLayers, newLayers);
  return updateProblem === null ? null : formatDynamicConfigError(updateProblem);
}

/**
 * Wraps a problem in Apache Kafka's message, including its mistake: the exception stands where the
 * value belongs, and a fixed text where the config's name belongs.
 */
const formatDynamicConfigError = (problem: string): string =>
  `Invalid value org.apache.kafka.common.config.ConfigException: ${problem} for configuration Invalid dynamic configuration`;

/** Metrics reporters are Java classes. Only Apache Kafka's own JmxReporter is accepted. */
function findReportersProblem(newLayers: ConfigLayers): string | null {
  const name = 'metric.reporters';
  const jmxReporterClass = 'org.apache.kafka.common.metrics.JmxReporter';
  if (getExplicitBrokerConfig(newLayers, name) === undefined) return null;

  const reporters = splitCommaList(getEffectiveBrokerConfigValue(newLayers, name));
  if (reporters.every((reporter) => reporter === jmxReporterClass)) return null;
  return `Validation of dynamic config update of Set(${name}) failed with class class kafka.server.DynamicMetricsReporters`;
}

/**
 * Returns an error message if a dynamic connection limit is zero or less. A broker may start with a
 * limit of zero, but a dynamic update to zero is refused.
 */
export function findConnectionLimitProblem(name: string, text: string | undefined): string | null {
  const baseName = getListenerConfigBaseName(name) ?? name;
  const isLimit = baseName === 'max.connections' || baseName === 'max.connection.creation.rate';
  return isLimit && Number(text) <= 0 ? `Invalid ${baseName} ${Number(text)}` : null;
}

function findConnectionLimitsProblem(newLayers: ConfigLayers): string | null {
  for (const name of [...newLayers.perBroker.keys(), ...newLayers.clusterDefault.keys()]) {
    const problem = findConnectionLimitProblem(name, getExplicitBrokerConfig(newLayers, name));
    if (problem !== null) return problem;
  }
  return null;
}

function findThreadCountProblem(oldLayers: ConfigLayers, newLayers: ConfigLayers): string | null {
  for (const name of THREAD_POOL_CONFIGS) {
    const oldCount = Number(getEffectiveBrokerConfigValue(oldLayers, name));
    const newCount = Number(getEffectiveBrokerConfigValue(newLayers, name));

    const messagePrefix = `Dynamic thread count update validation failed for ${name}=${newCount}, value should`;
    if (newCount < Math.trunc(oldCount / 2)) {
      return `${messagePrefix} be at least half the current value ${oldCount}`;
    }
    if (newCount > oldCount * 2) {
      return `${messagePrefix} not be greater than double the current value ${oldCount}`;
    }
  }

  return findCleanerThreadsProblem(oldLayers, newLayers);
}

function findCleanerThreadsProblem(
  oldLayers: ConfigLayers,
  newLayers: ConfigLayers,
): string | null {
  const name = 'log.cleaner.threads';
  if (getEffectiveBrokerConfigValue(newLayers, 'log.cleaner.enable') !== 'true') return null;

  const oldCount = Number(getEffectiveBrokerConfigValue(oldLayers, name));
  const newCount = Number(getEffectiveBrokerConfigValue(newLayers, name));
  if (newCount < Math.trunc(oldCount / 2)) {
    return `Log cleaner threads cannot be reduced to less than half the current value ${oldCount}`;
  }
  return newCount > oldCount * 2
    ? `Log cleaner threads cannot be increased to more than double the current value ${oldCount}`
    : null;
}

/**
 * Each row names the broker configs for total retention, local retention and remote copy lag, then
 * the topic config for total retention. The first row is for time, the second for size.
 */
const RETENTION_CONFIG_NAMES = [
  ['log.retention.ms', 'log.local.retention.ms', 'log.remote.copy.lag.ms', 'retention.ms'],
  [
    'log.retention.bytes',
    'log.local.retention.bytes',
    'log.remote.copy.lag.bytes',
    'retention.bytes',
  ],
] as const;

const UNLIMITED_RETENTION = -1n;
const SAME_AS_TOTAL_RETENTION = -2n;

/**
 * Checks that local retention does not exceed total retention, and that the remote copy lag does
 * not exceed local retention. As in Apache Kafka, this is checked only when one of these configs
 * changes, so a broker can start with values that fail it.
 */
function findLocalRetentionProblem(
  oldLayers: ConfigLayers,
  newLayers: ConfigLayers,
): string | null {
  const isChanged = (name: string): boolean =>
    getExplicitBrokerConfig(oldLayers, name) !== getExplicitBrokerConfig(newLayers, name);
  if (!RETENTION_CONFIG_NAMES.flat().some(isChanged)) return null;

  for (const [totalConfigName, localConfigName, , topicConfigName] of RETENTION_CONFIG_NAMES) {
    const totalRetention = getEffectiveTopicDefault(newLayers, topicConfigName);
    const localRetention = BigInt(getEffectiveBrokerConfigValue(newLayers, localConfigName));
    if (totalRetention < 0n || localRetention === SAME_AS_TOTAL_RETENTION) continue;

    const messagePrefix = `Invalid value ${localRetention} for configuration ${localConfigName}: Value must not be`;
    if (localRetention === UNLIMITED_RETENTION) {
      return `${messagePrefix} -1 as ${totalConfigName} value is set as ${totalRetention}.`;
    }
    if (localRetention > totalRetention) {
      return `${messagePrefix} more than ${totalConfigName} property value: ${totalRetention}`;
    }
  }

  for (const [, localConfigName, lagConfigName, topicConfigName] of RETENTION_CONFIG_NAMES) {
    const configuredLocalRetention = BigInt(
      getEffectiveBrokerConfigValue(newLayers, localConfigName),
    );
    const copyLag = BigInt(getEffectiveBrokerConfigValue(newLayers, lagConfigName));
    const localRetention =
      configuredLocalRetention === SAME_AS_TOTAL_RETENTION
        ? getEffectiveTopicDefault(newLayers, topicConfigName)
        : configuredLocalRetention;

    if (copyLag <= 0n || localRetention < 0n || copyLag <= localRetention) continue;
    return `Invalid value ${copyLag} for configuration ${lagConfigName}: Value must not exceed ${localConfigName} (effective value: ${localRetention})`;
  }

  return null;
}
