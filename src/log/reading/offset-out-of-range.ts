/**
 * Thrown if an offset is below the log start offset, or above the highest offset that is allowed.
 * The client gets OFFSET_OUT_OF_RANGE.
 */
export class OffsetOutOfRange extends Error {
  override readonly name = 'OffsetOutOfRange';
}
