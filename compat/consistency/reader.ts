/**
 * Reads logs like a `read_committed` consumer. It skips control batches, and the records of aborted transactions that the
 * response lists. If this list may be incomplete, it also looks for abort markers.
 */
import { readControlRecord } from '../../src/wire/control-record.ts';
import type { ListOffsetsResponse } from '../../src/wire/generated/list-offsets.ts';
import { LATEST_TIMESTAMP } from '../../src/wire/list-offsets-timestamp.ts';
import type { RecordBatch } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import type { Connection } from './connection.ts';
import type { Entry } from './history.ts';
import { logOf, type Partition } from './transactional-producer.ts';
import { STABLE_OFFSET_FETCH } from './versions.ts';
import { fetchedBatches } from '../../test/support/fetched-batches.ts';

/** A fetch with this size contains the markers of all transactions whose records are in the response. */
const WITH_MARKERS_BYTES = 1 << 20;

export interface Fetched {
  readonly entries: readonly Entry[];
  /** The complete values. `entries` contains only their names. */
  readonly texts: readonly string[];
  /** The offset for the next fetch. */
  readonly next: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

/** Returns the name in a value, without the padding. If no test client has sent the value, the returned text says so. */
function nameOf(value: Buffer | null): string {
  const text = value?.toString('latin1') ?? '';
  const name = /^([\w.-]+) \.*$/.exec(text)?.[1];
  return name ?? `something else: ${text.slice(0, 60)}`;
}

/** Returns committed records, beginning at the offset `from`. The size of the response is limited. */
export async function fetchCommitted(
  connection: Connection,
  { topic, index }: Partition,
  from: number,
  options: { readonly maxBytes: number; readonly untilMs: number; readonly maxWaitMs?: number },
): Promise<Fetched> {
  const maxBytes = connection.omitsAborted ? Math.max(options.maxBytes, WITH_MARKERS_BYTES) : options.maxBytes;
  const partitions = [{ partition: index, fetchOffset: BigInt(from), partitionMaxBytes: maxBytes }];
  const request = {
    replicaId: -1,
    maxWaitMs: options.maxWaitMs ?? 20,
    minBytes: 1,
    maxBytes,
    isolationLevel: 1,
    topics: [{ topic, partitions }],
    forgottenTopicsData: [],
  };
  const response = await connection.settle(
    'fetch',
    request,
    12,
    ({ errorCode, responses }) => errorCode || (responses[0]?.partitions[0]?.errorCode ?? -1),
    options.untilMs,
  );
  const data = response.responses[0]?.partitions[0];
  if (data === undefined) throw new Error(`no answer for ${logOf({ topic, index })}`);
  const aborted = (data.abortedTransactions ?? []).map((one) => ({
    producerId: Number(one.producerId),
    firstOffset: Number(one.firstOffset),
  }));
  const records = data.records ?? Buffer.alloc(0);
  return {
    ...committedIn(records, connection.omitsAborted ? [...aborted, ...abortedIn(records)] : aborted, from),
    lastStableOffset: Number(data.lastStableOffset),
    highWatermark: Number(data.highWatermark),
  };
}

/**
 * Returns the high watermark. A new leader may not know this offset yet. Fetch would then return too few records, but
 * ListOffsets returns an error, after which it is repeated.
 */
export async function endOf(connection: Connection, { topic, index }: Partition, untilMs: number): Promise<number> {
  const partitions = [{ partitionIndex: index, timestamp: BigInt(LATEST_TIMESTAMP) }];
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] };
  const errorOf = ({ topics }: ListOffsetsResponse): number => topics[0]?.partitions[0]?.errorCode ?? -1;
  const { topics } = await connection.settle('listOffsets', request, 5, errorOf, untilMs);
  return Number(topics[0]?.partitions[0]?.offset);
}

interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** Returns the transactions whose abort marker is in these records. */
function abortedIn(records: Buffer): Aborted[] {
  const firstOffsets = new Map<number, number>();
  const aborted: Aborted[] = [];
  for (const batch of fetchedBatches(records)) {
    const { producerId, baseOffset } = batch;
    if (batch.isControl) {
      const firstOffset = firstOffsets.get(producerId);
      if (firstOffset !== undefined && isAbort(batch)) aborted.push({ producerId, firstOffset });
      firstOffsets.delete(producerId);
    } else if (batch.isTransactional && !firstOffsets.has(producerId)) firstOffsets.set(producerId, baseOffset);
  }
  return aborted;
}

function isAbort(batch: RecordBatch): boolean {
  const [record] = decodeBatchRecords(batch);
  return Boolean(record?.key && record.value && readControlRecord(record.key, record.value)?.kind === 'Abort');
}

function committedIn(records: Buffer, aborted: readonly Aborted[], from: number): Pick<Fetched, 'entries' | 'texts' | 'next'> {
  const waiting = [...aborted].sort((a, b) => a.firstOffset - b.firstOffset);
  const open = new Set<number>();
  const entries: Entry[] = [];
  const texts: string[] = [];
  let next = from;
  for (const batch of fetchedBatches(records)) {
    while (waiting[0] !== undefined && waiting[0].firstOffset <= batch.lastOffset) open.add(waiting.shift()?.producerId ?? -1);
    next = Math.max(next, batch.lastOffset + 1);
    if (!batch.isValid) throw new Error(`the batch at ${batch.baseOffset} has a wrong checksum`);
    if (batch.isControl) {
      if (isAbort(batch)) open.delete(batch.producerId);
    } else if (!(batch.isTransactional && open.has(batch.producerId))) {
      for (const { offset, value } of decodeBatchRecords(batch)) {
        if (offset < from) continue;
        entries.push({ offset, value: nameOf(value) });
        texts.push(value?.toString() ?? 'null');
      }
    }
  }
  return { entries, texts, next };
}

/**
 * Returns the committed offset of a group, or -1 if there is none. Waits until no transaction with an offset of this group is
 * open.
 */
export async function committedOffset(
  connection: Connection,
  groupId: string,
  { topic, index }: Partition,
  untilMs: number,
): Promise<number> {
  const response = await connection.settle(
    'offsetFetch',
    { groupId, topics: [{ name: topic, partitionIndexes: [index] }], requireStable: true },
    STABLE_OFFSET_FETCH,
    ({ errorCode, topics }) => errorCode || (topics[0]?.partitions[0]?.errorCode ?? -1),
    untilMs,
  );
  return Number(response.topics[0]?.partitions[0]?.committedOffset);
}
