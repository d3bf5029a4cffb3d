/**
 * Checks that involve several broker configs. They run at startup and on every dynamic update,
 * after each value has passed its own checks.
 *
 * Source: KafkaConfig and the classes that it uses, in Apache Kafka 4.4. The order of the checks
 * and the messages are Kafka's.
 */
import { getEffectiveBrokerConfigValue, getEffectiveTopicDefault } from './effective-values.ts';
import { type ConfigLayers, getExplicitBrokerConfig } from './sources.ts';
import { parseConnectionOverrides } from './connection-overrides.ts';
import { findCordonedDirsProblem } from './cordoned-directories.ts';
import { findGroupSettingsProblem } from './group-requirements.ts';

/** Apache Kafka begins most of the messages in this file with this prefix. */
export const REQUIREMENT_FAILED_PREFIX = 'requirement failed: ';

const MEBIBYTE = 1024 * 1024;
const PRINCIPAL_BUILDER_CONFIG = 'principal.builder.class';

const DEFAULT_PRINCIPAL_BUILDER =
  'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder';

/**
 * Kafka's error message, or null when the configs are valid. The caller has checked the types of
 * all values.
 */
export function findBrokerRequirementProblem(layers: ConfigLayers): string | null {
  const withRequirementPrefix = (problem: string | null): string | null =>
    problem === null ? null : REQUIREMENT_FAILED_PREFIX + problem;

  return (
    findGroupSettingsProblem(layers) ??
    withRequirementPrefix(findLogConfigProblem(layers)) ??
    findCleanerProblem(layers) ??
    withRequirementPrefix(findReplicaFetchProblem(layers)) ??
    withRequirementPrefix(findCordonedDirsProblem(layers)) ??
    withRequirementPrefix(findRequestMemoryProblem(layers)) ??
    findConnectionOverridesProblem(layers) ??
    withRequirementPrefix(findIdleTimeoutProblem(layers) ?? findPrincipalBuilderProblem(layers))
  );
}

function findLogConfigProblem(layers: ConfigLayers): string | null {
  if (getEffectiveTopicDefault(layers, 'segment.ms') < 1n) {
    return 'log.roll.ms must be greater than or equal to 1';
  }

  const jitterMs = BigInt(getExplicitBrokerConfig(layers, 'log.roll.jitter.ms')?.trim() ?? '0');
  if (jitterMs < 0n) return 'log.roll.jitter.ms must be greater than or equal to 0';

  return getEffectiveTopicDefault(layers, 'retention.ms') === 0n
    ? 'log.retention.ms must be unlimited (-1) or, greater than or equal to 1'
    : null;
}

function findCleanerProblem(layers: ConfigLayers): string | null {
  const threads = Number(getEffectiveBrokerConfigValue(layers, 'log.cleaner.threads'));
  // Kafka divides by the number of threads unchecked, and reports Java's ArithmeticException.
  if (threads === 0) return '/ by zero';

  const dedupeBufferBytes = Number(
    getEffectiveBrokerConfigValue(layers, 'log.cleaner.dedupe.buffer.size'),
  );
  if (Math.trunc(dedupeBufferBytes / threads) > MEBIBYTE) return null;
  return `${REQUIREMENT_FAILED_PREFIX}log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread.`;
}

function findReplicaFetchProblem(layers: ConfigLayers): string | null {
  const waitMs = Number(getEffectiveBrokerConfigValue(layers, 'replica.fetch.wait.max.ms'));
  const socketTimeoutMs = Number(
    getEffectiveBrokerConfigValue(layers, 'replica.socket.timeout.ms'),
  );
  const lagMs = Number(getEffectiveBrokerConfigValue(layers, 'replica.lag.time.max.ms'));

  if (waitMs > socketTimeoutMs) {
    return 'replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms to prevent unnecessary socket timeouts';
  }
  return waitMs > lagMs
    ? 'replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms to prevent frequent changes in ISR'
    : null;
}

function findRequestMemoryProblem(layers: ConfigLayers): string | null {
  const maxQueuedBytes = Number(getEffectiveBrokerConfigValue(layers, 'queued.max.request.bytes'));
  if (maxQueuedBytes <= 0) return null;

  const maxRequestBytes = Number(getEffectiveBrokerConfigValue(layers, 'socket.request.max.bytes'));
  return maxQueuedBytes >= maxRequestBytes
    ? null
    : 'queued.max.request.bytes must be larger or equal to socket.request.max.bytes';
}

function findConnectionOverridesProblem(layers: ConfigLayers): string | null {
  const overrides = parseConnectionOverrides(
    getEffectiveBrokerConfigValue(layers, 'max.connections.per.ip.overrides'),
  );

  const isPerIpLimitZero =
    Number(getEffectiveBrokerConfigValue(layers, 'max.connections.per.ip')) === 0;
  if (overrides.ok && isPerIpLimitZero && overrides.limitsByHost.size === 0) {
    return `${REQUIREMENT_FAILED_PREFIX}max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set.`;
  }
  return overrides.ok ? null : overrides.problem;
}

function findIdleTimeoutProblem(layers: ConfigLayers): string | null {
  const idleConfigName = 'connections.max.idle.ms';
  const delayConfigName = 'connection.failed.authentication.delay.ms';
  const idleMs = getEffectiveBrokerConfigValue(layers, idleConfigName);
  const delayMs = getEffectiveBrokerConfigValue(layers, delayConfigName);

  if (Number(idleMs) < 0 || Number(delayMs) < Number(idleMs)) return null;
  return `${delayConfigName}=${delayMs} should always be less than ${idleConfigName}=${idleMs} to prevent failed authentication responses from timing out`;
}

function findPrincipalBuilderProblem(layers: ConfigLayers): string | null {
  return getEffectiveBrokerConfigValue(layers, PRINCIPAL_BUILDER_CONFIG) ===
    DEFAULT_PRINCIPAL_BUILDER
    ? null
    : `${PRINCIPAL_BUILDER_CONFIG} must implement KafkaPrincipalSerde`;
}
