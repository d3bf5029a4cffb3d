/** Finds the latest offsets of partitions as consumers see them. The partitions may be led by any broker of the cluster. */
import { appendTo } from '../../basics/map-entries.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Partitions } from '../../partition/partitions.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ListOffsetsRequestDraft, ListOffsetsResponse } from '../../wire/generated/list-offsets.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { CONSUMER_REPLICA_ID, READ_UNCOMMITTED } from '../../wire/special-values.ts';

export interface OffsetSources {
  readonly image: MetadataImage;
  readonly partitions: Pick<Partitions, 'nodeId' | 'find'>;
  /** Undefined if there are no other brokers. Resolves with undefined if the broker does not respond. */
  readonly listOffsets?:
    | ((brokerId: number, request: ListOffsetsRequestDraft) => Promise<ListOffsetsResponse | undefined>)
    | undefined;
}

export interface LatestOffset {
  readonly errorCode: number;
  /** -1 after an error. */
  readonly offset: number;
}

interface Wanted {
  readonly topic: string;
  readonly index: number;
}

/** The latest offsets by `topic/index`. */
export async function latestOffsets(
  sources: OffsetSources,
  wanted: readonly Wanted[],
): Promise<ReadonlyMap<string, LatestOffset>> {
  const found = new Map<string, LatestOffset>();
  const elsewhere = new Map<number, Wanted[]>();
  for (const one of wanted) {
    const { topic, index } = one;
    const leader = sources.image.partition(topic, index)?.leader ?? -1;
    if (leader === sources.partitions.nodeId) found.set(`${topic}/${index}`, await latestHere(sources, one));
    else if (leader < 0) found.set(`${topic}/${index}`, { errorCode: ErrorCode.LEADER_NOT_AVAILABLE, offset: -1 });
    else appendTo(elsewhere, leader, one);
  }
  await Promise.all([...elsewhere].map(([brokerId, those]) => latestThere(sources, brokerId, those, found)));
  return found;
}

async function latestHere({ partitions }: OffsetSources, { topic, index }: Wanted): Promise<LatestOffset> {
  const partition = partitions.find(topic, index);
  if (partition?.isLeader !== true) return { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, offset: -1 };
  const latest = await partition.lookUpOffset(LATEST_TIMESTAMP, 'highWatermark');
  return 'error' in latest ? { errorCode: latest.error, offset: -1 } : { errorCode: ErrorCode.NONE, offset: latest.offset };
}

async function latestThere(
  sources: OffsetSources,
  brokerId: number,
  wanted: readonly Wanted[],
  found: Map<string, LatestOffset>,
): Promise<void> {
  const topics = [...groupedBy(wanted, ({ topic }) => topic)].map(([name, those]) => ({
    name,
    partitions: those.map(({ index }) => ({ partitionIndex: index, timestamp: LATEST_TIMESTAMP })),
  }));
  const answer = await sources.listOffsets?.(brokerId, {
    replicaId: CONSUMER_REPLICA_ID,
    isolationLevel: READ_UNCOMMITTED,
    topics,
  });
  for (const { topic, index } of wanted) {
    found.set(`${topic}/${index}`, { errorCode: ErrorCode.REQUEST_TIMED_OUT, offset: -1 });
  }
  for (const { name, partitions } of answer?.topics ?? []) {
    for (const { partitionIndex, errorCode, offset } of partitions) {
      found.set(`${name}/${partitionIndex}`, { errorCode, offset: Number(offset) });
    }
  }
}
