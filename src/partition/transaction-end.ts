/**
 * Appends the control batch that ends a transaction in one partition (KIP-98). Source:
 * EndTransactionMarker.
 */
import type { AppendResult } from '../log/log-contract.ts';
import { writeControlRecord } from '../wire/control-record.ts';
import { buildBatch } from '../wire/record-batch-builder.ts';
import type { Partition } from './partition.ts';
import { ACKS_ALL } from '../wire/special-values.ts';

export interface EndTransactionMarker {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly committed: boolean;
  /**
   * The producer's transaction version. From version 2 on, the marker has a higher epoch than the
   * transaction (KIP-1228).
   */
  readonly transactionVersion: number;
}

/** Appends the marker as partition leader. Use `onCommitted` to wait until it is committed. */
export function appendEndMarker(
  partition: Partition,
  marker: EndTransactionMarker,
  timestamp: number,
): AppendResult {
  const { producerId, producerEpoch, coordinatorEpoch, committed, transactionVersion } = marker;
  const { key, value } = writeControlRecord({
    kind: committed ? 'Commit' : 'Abort',
    value: { coordinatorEpoch },
  });
  const batch = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: partition.leaderEpoch,
    records: [{ key, value, timestamp }],
    producerId,
    producerEpoch,
    transactional: true,
    control: true,
  });

  return partition.append(batch, {
    requiredAcks: ACKS_ALL,
    origin: 'coordinator',
    transactionVersion,
  });
}
