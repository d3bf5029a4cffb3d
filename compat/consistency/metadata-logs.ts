/** Compares the metadata logs of stopped nodes byte by byte, and finds out from them which voters have led the quorum. */
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { readControlRecord } from '../../src/wire/control-record.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import type { RecordBatch } from '../../src/wire/record-batch.ts';
import type { Files } from '../../src/world/files.ts';
import { batchesIn, segmentsOf } from './replicas.ts';

export interface MetadataLogs {
  /** The number of batches that at least two nodes have, and that are equal. */
  readonly equal: number;
  /** The first difference of each node. */
  readonly differences: readonly string[];
  /** The id of the leader for each epoch that has a committed record. */
  readonly leaders: ReadonlyMap<number, number>;
}

/**
 * `dataDirs` has the directory with the metadata log for each node id. Every log must be complete from its own start to
 * `endOffset`. Later records are not compared, because they may not be committed.
 */
export function compareMetadataLogs(files: Files, dataDirs: ReadonlyMap<number, string>, endOffset: number): MetadataLogs {
  const known = new Map<number, { readonly node: number; readonly bytes: Buffer }>();
  const equal = new Set<number>();
  const leaders = new Map<number, number>();
  const differenceOf = (node: number, folder: string): string | undefined => {
    let next = segmentsOf(files, folder)[0]?.baseOffset ?? 0;
    for (const batch of batchesIn(files, folder, next, endOffset)) {
      if (batch.baseOffset !== next) return `has offset ${batch.baseOffset} in place of ${next}`;
      const other = known.get(next);
      if (other === undefined) known.set(next, { node, bytes: Buffer.from(batch.bytes) });
      else if (other.bytes.equals(batch.bytes)) equal.add(next);
      else return `differs from that of node ${other.node} in the batch at offset ${next}`;
      const leaderId = newLeaderIn(batch);
      if (leaderId !== undefined) leaders.set(batch.partitionLeaderEpoch, leaderId);
      next = batch.lastOffset + 1;
    }
    return next < endOffset ? `ends at offset ${next}, but is committed up to ${endOffset}` : undefined;
  };
  const differences = [...dataDirs].flatMap(([node, path]) => {
    const difference = differenceOf(node, `${path}/${METADATA_DIRECTORY}`);
    return difference === undefined ? [] : [`the metadata log of node ${node} ${difference}`];
  });
  return { equal: equal.size, differences, leaders };
}

function newLeaderIn(batch: RecordBatch): number | undefined {
  for (const { key, value } of batch.isControl ? decodeBatchRecords(batch) : []) {
    const record = key && value && readControlRecord(key, value);
    if (record?.kind === 'LeaderChange') return record.value.leaderId;
  }
  return undefined;
}
