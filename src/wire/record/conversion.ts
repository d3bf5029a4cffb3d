/** The result of converting the records of one partition between message formats. */
import { DecodeError, ExpansionError } from '../decode-error.ts';
import { ErrorCode } from '../generated/errors.ts';

export interface ConversionResult {
  readonly error: ErrorCode;
  /** Empty if there is an error. */
  readonly records: Buffer;
  /** Why a client's records are refused. */
  readonly reason?: string;
}

/**
 * The rules of conversion that differ between the older Apache Kafka releases that the broker can
 * imitate.
 */
export interface ConversionRules {
  /**
   * Whether a message set may have messages of both formats, or a compressed message besides
   * others.
   */
  readonly allowsMixedSets: boolean;
  /**
   * Whether a client may set the timestamp type LogAppendTime, although the topic uses CreateTime.
   */
  readonly allowsAppendTime: boolean;
  /** Whether the release has the codec zstd (KIP-110). */
  readonly knowsZstd: boolean;
  /**
   * Whether converted records are cut or padded to the size that they had before the conversion
   * (KIP-283).
   */
  readonly keepsSize: boolean;
}

/** The rules of the newest release that converts records. */
export const LATEST_CONVERSION_RULES: ConversionRules = {
  allowsMixedSets: false,
  allowsAppendTime: true,
  knowsZstd: true,
  keepsSize: true,
};

export const NO_RECORDS: Buffer = Buffer.alloc(0);

/** Thrown to end a conversion with an error code. `runConversion` turns it into the result. */
export class Refused extends Error {
  readonly error: ErrorCode;
  readonly reason: string | undefined;

  constructor(error: ErrorCode, reason?: string) {
    super(`records refused with error ${error}`);
    this.error = error;
    this.reason = reason;
  }
}

export function runConversion(convert: () => Buffer): ConversionResult {
  try {
    return { error: ErrorCode.NONE, records: convert() };
  } catch (cause) {
    if (!(cause instanceof Refused)) throw cause;

    const { error, reason } = cause;
    return { error, records: NO_RECORDS, ...(reason !== undefined && { reason }) };
  }
}

/** Refuses the records if `decode` throws a DecodeError. */
export function decodeOrFailConversion<T>(error: ErrorCode, decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    if (cause instanceof ExpansionError) {
      throw new Refused(ErrorCode.MESSAGE_TOO_LARGE, cause.reason);
    }
    if (cause instanceof DecodeError) throw new Refused(error, cause.reason);
    throw cause;
  }
}
