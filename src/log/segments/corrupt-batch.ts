/**
 * Thrown if the log has no valid batch at a position where a batch must begin. Source: Apache
 * Kafka's CorruptRecordException.
 */
export class CorruptBatch extends Error {
  override readonly name = 'CorruptBatch';
  readonly path: string;
  readonly position: number;
  readonly reason: string;

  constructor(path: string, position: number, reason: string) {
    super(`${path} has no record batch at position ${position}: ${reason}`);
    this.path = path;
    this.position = position;
    this.reason = reason;
  }
}

export const TORN_REASON = 'the batch is truncated or missing';
export const OUT_OF_ORDER_REASON = 'its offsets are out of order with the batches around it';
export const CHECKSUM_REASON = 'the checksum does not match';
