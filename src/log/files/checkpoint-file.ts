/**
 * Kafka's checkpoint files: version, number of entries, one line per entry. Source: Apache Kafka's
 * CheckpointFile.
 */
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { Files } from '../../world/files.ts';

const VERSION = '0';

/** The fields of each line; undefined if the file is missing, empty or damaged. */
export function readCheckpoint(files: Files, path: string): string[][] | undefined {
  if (files.stat(path) === undefined) return undefined;

  const lines = files.readFile(path).toString('utf8').split('\n');
  const [version, count] = lines;
  if (version?.trim() !== VERSION || count === undefined) return undefined;

  const entries = lines.slice(2).filter((line) => line.trim() !== '');
  if (entries.length !== Number(count)) return undefined;
  return entries.map((line) => line.trim().split(/\s+/));
}

export function formatCheckpoint(lines: readonly string[]): string {
  return [VERSION, String(lines.length), ...lines].join('\n') + '\n';
}

/**
 * Reads a checkpoint file of offsets into a map by `topic-partition`. Invalid lines are skipped,
 * and a missing or damaged file gives an empty map.
 */
export function readOffsetCheckpoint(files: Files, path: string): Map<string, number> {
  const offsetsByPartition = new Map<string, number>();
  for (const [topic = '', partition, offset] of readCheckpoint(files, path) ?? []) {
    const parsedOffset = Number(offset);
    if (partition !== undefined && Number.isSafeInteger(parsedOffset)) {
      offsetsByPartition.set(formatPartitionName(topic, partition), parsedOffset);
    }
  }
  return offsetsByPartition;
}

export interface PartitionOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export const formatOffsetCheckpointLine = ({ topic, partition, offset }: PartitionOffset): string =>
  `${topic} ${partition} ${offset}`;
