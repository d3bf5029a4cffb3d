/** Stands for an option's value in the files of a broker. */
import { crc32c } from '../../wire/crc32c.ts';

/**
 * Only a 32-bit checksum is stored of a value that may be secret. It shows a change, but is too short
 * to contain a password.
 */
export const computeOptionChecksum = (value: unknown): number =>
  crc32c(Buffer.from(JSON.stringify(value)));
