/**
 * `partition.metadata`: the topic id of a partition directory. Synced before the first record is
 * synced.
 */
import type { Files } from '../../world/files.ts';

export const PARTITION_METADATA_FILE = 'partition.metadata';

const formatPartitionMetadata = (topicId: string): string => `version: 0\ntopic_id: ${topicId}`;

/**
 * Writes the file without a sync, for a new directory. The first sync in this directory includes
 * the file.
 */
export function writePartitionMetadata(files: Files, directory: string, topicId: string): void {
  files.writeFile(`${directory}/${PARTITION_METADATA_FILE}`, formatPartitionMetadata(topicId));
}

/** The topic id; undefined if the file is missing or has none. */
export function readPartitionMetadata(files: Files, directory: string): string | undefined {
  const path = `${directory}/${PARTITION_METADATA_FILE}`;
  if (files.stat(path) === undefined) return undefined;

  const content = files.readFile(path).toString('utf8');
  return /^topic_id:\s*([\w-]{22})\s*$/m.exec(content)?.[1];
}

/**
 * Writes `topicId` if the directory has none. Rejects with an Error if it belongs to another topic.
 */
export async function ensureTopicId(
  files: Files,
  directory: string,
  topicId: string | null,
): Promise<string | null> {
  const storedTopicId = readPartitionMetadata(files, directory);
  if (storedTopicId !== undefined && topicId !== null && topicId !== storedTopicId) {
    throw new Error(
      `${directory} belongs to topic id ${storedTopicId}, not ${topicId}: move it away if it belongs to an earlier topic with this name, ` +
        `or remove its ${PARTITION_METADATA_FILE} if that file is damaged`,
    );
  }

  if (storedTopicId === undefined && topicId !== null) {
    await files.replaceFile(
      `${directory}/${PARTITION_METADATA_FILE}`,
      formatPartitionMetadata(topicId),
    );
  }
  return storedTopicId ?? topicId;
}
