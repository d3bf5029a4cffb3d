/** File names in a partition's directory, as in Apache Kafka's LogFileUtils. */

export const LOG_SUFFIX = '.log';
export const OFFSET_INDEX_SUFFIX = '.index';
export const TIME_INDEX_SUFFIX = '.timeindex';
export const TRANSACTION_INDEX_SUFFIX = '.txnindex';
export const SNAPSHOT_SUFFIX = '.snapshot';
/** Suffix of deleted files, which are removed after file.delete.delay.ms or on the next startup. */
export const DELETED_SUFFIX = '.deleted';
/**
 * Suffix of the unfinished copy that replaces a hard-linked log file. It is removed on the next
 * startup.
 */
export const COPY_SUFFIX = `.copy${DELETED_SUFFIX}`;
/** Suffix for the output of an unfinished compaction, which is removed on the next startup. */
export const CLEANED_SUFFIX = '.cleaned';
/**
 * Suffix for the output of a finished compaction, which replaces the old segments, at the latest on
 * the next startup.
 */
export const SWAP_SUFFIX = '.swap';

/** The suffix of a deleted file. A number is added while earlier deleted files have that name. */
export const formatDeletedSuffix = (number: number): string =>
  number === 0 ? DELETED_SUFFIX : `.${number}${DELETED_SUFFIX}`;

const SEGMENT_FILE_PATTERN =
  /^\d{20}\.(?:log|index|timeindex|txnindex|snapshot)((?:\.cleaned|\.swap|(?:\.copy|\.\d+)?\.deleted)*)$/;

/** Recognizes the names of segments, indexes and producer snapshots, with each suffix above. */
export function classifySegmentFileName(name: string): 'current' | 'temporary' | undefined {
  const suffix = SEGMENT_FILE_PATTERN.exec(name)?.[1];
  if (suffix === undefined) return undefined;
  return suffix === '' ? 'current' : 'temporary';
}

/** `offset` padded to twenty digits. */
export const formatOffsetAsFileNamePrefix = (offset: number): string =>
  String(offset).padStart(20, '0');

/**
 * The name of a file that keeps bytes which a start has cut from the log. Apache Kafka ignores it:
 * it has no suffix of a log's files, and does not begin with an offset.
 */
export const formatCutFileName = (offset: number, number: number): string =>
  `cut-${formatOffsetAsFileNamePrefix(offset)}-${number}.bin`;

export const isCutFileName = (name: string): boolean => /^cut-\d{20}-\d+\.bin$/.test(name);

/** The offset before the first dot of a file name; undefined if there is none. */
export function parseOffsetFromFileName(name: string): number | undefined {
  const digits = /^(\d+)\./.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * Whether the file is deleted, and may stay for a while without harm. An unfinished copy does not
 * count: it must be removed at once, because the next copy needs its name.
 */
export const isDeletedFileName = (name: string): boolean =>
  name.endsWith(DELETED_SUFFIX) && !name.endsWith(COPY_SUFFIX);

export const isIndexFileName = (name: string): boolean =>
  name.endsWith(OFFSET_INDEX_SUFFIX) ||
  name.endsWith(TIME_INDEX_SUFFIX) ||
  name.endsWith(TRANSACTION_INDEX_SUFFIX);
