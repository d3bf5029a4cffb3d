/** Creates message sets in the legacy format (magic 1), which clients before 0.11 use. */
import { legacyMessage, legacyWrapper } from './wire-bytes.ts';

/**
 * Returns a single message, or several messages in a gzip wrapper. The wrapper has the last offset, and the messages in it have
 * offsets relative to the first one. The timestamp increases by one for each message.
 */
export function legacyBatch(offsets: readonly number[], codec: 'none' | 'gzip' = 'none', timestamp = 0n): Buffer {
  const [first = 0] = offsets;
  const plain = offsets.map((offset, index) =>
    legacyMessage({
      offset: codec === 'gzip' ? offset - first : offset,
      value: Buffer.from('value'),
      timestamp: timestamp + BigInt(index),
    }),
  );
  if (codec === 'none') return Buffer.concat(plain);
  return legacyWrapper(plain, { offset: offsets.at(-1) ?? 0, timestamp: timestamp + BigInt(offsets.length - 1) });
}
