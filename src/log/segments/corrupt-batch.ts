/**
 * Thrown if the log has no valid batch at a position where a batch must begin. Source: Apache
 * Kafka's CorruptRecordException.
 */
export class CorruptBatch extends Error {
  override readonly name = 'CorruptBatch';

  constructor(path: string, position: number, reason: string) {
    super(`${path} has no record batch at position ${position}: ${reason}`);
  }
}
