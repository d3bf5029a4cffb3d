/** Makes damaged records valid at first sight, so that the broker also parses the damaged part. */
import { DecodeError } from '../../src/wire/decode-error.ts';
import { parseBatches, CRC_POSITION, LEGACY_CRC_POSITION } from '../../src/wire/record-batch.ts';

/** Corrects the checksums of all batches, in place. Does nothing if the bytes are not complete batches. */
export function correctChecksums(bytes: Buffer): void {
  try {
    for (const batch of parseBatches(bytes))
      bytes.writeUInt32BE(batch.computeCrc(), batch.position + (batch.magic < 2 ? LEGACY_CRC_POSITION : CRC_POSITION));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
}
