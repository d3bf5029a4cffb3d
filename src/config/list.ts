/**
 * Checks lists like Apache Kafka 4.4 (ConfigDef.ValidList): duplicates and empty items are invalid,
 * and some lists must not be empty.
 */
import type { ConfigFact } from '../wire/generated/configs.ts';

/** Splits a list at its commas and trims the items. An empty string gives an empty list. */
export function splitCommaList(text: string): readonly string[] {
  return text.trim() === '' ? [] : text.split(',').map((item) => item.trim());
}

/** Lists that must not be empty although their configs are not required. */
const NON_EMPTY_LIST_CONFIGS: ReadonlySet<string> = new Set([
  'advertised.listeners',
  'group.consumer.assignors',
  'group.coordinator.rebalance.protocols',
  'group.share.assignors',
  'group.streams.assignors',
  'listeners',
  'log.dir',
  'log.dirs',
]);

/** Lists for which Kafka has special validators instead of ValidList. */
const CONFIGS_WITH_CUSTOM_VALIDATORS: ReadonlySet<string> = new Set([
  'controller.quorum.bootstrap.servers',
  'controller.quorum.voters',
]);

const REPLICA_LIST_FORMAT = '[partitionId]:[brokerId]';

/** Drops duplicates, except in lists that Kafka does not validate with ValidList. */
export function deduplicateListConfig(
  { name, valid: validValues }: ConfigFact,
  values: readonly string[],
): readonly string[] {
  const isReplicaList = validValues?.startsWith(REPLICA_LIST_FORMAT) === true;
  if (isReplicaList || CONFIGS_WITH_CUSTOM_VALIDATORS.has(name)) return values;
  return [...new Set(values)];
}

/**
 * Kafka's error message for an invalid list; null when the list is valid. If `allowedValues` is
 * given, only its items are allowed.
 */
export function findListConfigProblem(
  definition: ConfigFact,
  values: readonly string[],
  allowedValues?: readonly string[],
): string | null {
  const { name, valid: validValues } = definition;
  if (validValues?.startsWith(REPLICA_LIST_FORMAT) === true) {
    return findReplicaListProblem(name, validValues, values);
  }
  if (CONFIGS_WITH_CUSTOM_VALIDATORS.has(name)) return null;

  if (values.length === 0 && (definition.required === true || NON_EMPTY_LIST_CONFIGS.has(name))) {
    return `Configuration '${name}' must not be empty. Valid values include: ${validValues ?? 'any non-empty value'}`;
  }
  if (new Set(values).size < values.length) {
    return `Configuration '${name}' values must not be duplicated.`;
  }

  for (const value of values) {
    if (value === '') return `Configuration '${name}' values must not be empty.`;
    if (allowedValues?.includes(value) === false) {
      return `Invalid value ${value} for configuration ${name}: String must be one of: ${allowedValues.join(', ')}`;
    }
  }
  return null;
}

function findReplicaListProblem(
  name: string,
  validValues: string,
  values: readonly string[],
): string | null {
  const isValid = values.every((value) => /^(\d+:\d+)?$/.test(value)) || values.join('') === '*';
  const rule = `${name} must be the literal '*' or a list of replicas in the following format: ${validValues}`;
  return isValid ? null : `Invalid value [${values.join(', ')}] for configuration ${name}: ${rule}`;
}
