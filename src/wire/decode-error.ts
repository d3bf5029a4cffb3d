/**
 * The only error that decoding throws: the bytes do not follow the protocol. `position` is the
 * buffer position of the error.
 */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
  /** The message without the position. */
  readonly reason: string;
  readonly position: number;

  constructor(message: string, position: number) {
    super(`${message} at byte ${position}`);
    this.reason = message;
    this.position = position;
  }
}

/** Compressed bytes expand beyond the limit that the caller has given. They may be valid. */
export class ExpansionError extends DecodeError {}
