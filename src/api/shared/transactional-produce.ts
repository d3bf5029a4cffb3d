/** Reads what a Produce request says about its transaction (KIP-98, KIP-890). */
import { BATCH_HEADER_BYTES, RecordBatch, readCompleteBatchSize } from '../../wire/record-batch.ts';
import type { ClientTransactionSupport } from '../context.ts';

const IMPLICIT_ADD_PARTITION_FROM_VERSION = 12;
const ABORTABLE_ERROR_FROM_VERSION = 11;

/**
 * Returns the first batch if it is transactional. Returns undefined otherwise, and also for a
 * truncated batch, since its header cannot be trusted.
 */
export function readTransactionalBatch(records: Buffer | null): RecordBatch | undefined {
  if (records === null || records.length < BATCH_HEADER_BYTES) return undefined;
  if (readCompleteBatchSize(records, 0) === undefined) return undefined;

  const batch = new RecordBatch(records);
  return batch.isTransactional ? batch : undefined;
}

export function getTxnVerificationMode(apiVersion: number): ClientTransactionSupport {
  if (apiVersion >= IMPLICIT_ADD_PARTITION_FROM_VERSION) return 'implicitAddPartitions';
  return apiVersion >= ABORTABLE_ERROR_FROM_VERSION ? 'abortableError' : 'none';
}
