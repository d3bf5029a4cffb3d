/** Topic names: internal topics, validation, and the names of partitions. */

/** Topic of the group coordinators. */
export const OFFSETS_TOPIC = '__consumer_offsets';
/** Topic of the transaction coordinators. */
export const TRANSACTION_TOPIC = '__transaction_state';
/** Topic of the share coordinators (KIP-932). */
export const SHARE_STATE_TOPIC = '__share_group_state';

/** The default topic of schema registries. Clients may write to it, as to any other topic. */
export const SCHEMAS_TOPIC = '_schemas';

/** Topics that the broker itself writes. Metadata marks them as internal. */
export const INTERNAL_TOPICS: ReadonlySet<string> = new Set([
  OFFSETS_TOPIC,
  TRANSACTION_TOPIC,
  SHARE_STATE_TOPIC,
]);

/** The cluster's metadata log. Clients do not see it as a topic. */
export const CLUSTER_METADATA_TOPIC = '__cluster_metadata';

export const formatPartitionName = (topic: string, partition: number | string): string =>
  `${topic}-${partition}`;

/** Topics with the same result collide, because their metrics would have the same names. */
export const unifyCollisionChars = (name: string): string => name.replaceAll('.', '_');

const MAX_NAME_LENGTH = 249;

/** Kafka's error message for an invalid topic name; null when it is valid. */
export function findTopicNameError(name: string): string | null {
  const reason = findInvalidReason(name);
  return reason === null ? null : `Topic name is invalid: ${reason}`;
}

/**
 * Whether Windows would treat the topic's directories as a device, because of the part before the
 * first dot.
 */
export const isWindowsDeviceName = (topic: string): boolean =>
  /^(?:con|prn|aux|nul|com[1-9]|lpt[1-9])\./i.test(topic);

function findInvalidReason(name: string): string | null {
  if (name === '') return 'the empty string is not allowed';
  if (name === '.' || name === '..') return `'${name}' is not allowed`;
  if (name.length > MAX_NAME_LENGTH) {
    return `the length of '${name}' is longer than the max allowed length ${MAX_NAME_LENGTH}`;
  }
  if (/[^a-zA-Z0-9._-]/.test(name)) {
    return `'${name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`;
  }
  return null;
}
