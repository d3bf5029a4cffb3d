/**
 * Recognizes a counter in the results that has grown only by the undecodable records that `prove`
 * has added to the input. An application that never decodes values is right to count them.
 */
import type { ChangedRecord } from './comparison.ts';
import { BASE64_PREFIX } from './outputs.ts';

/** Whether the values differ only in one number, which has grown by at most `maxIncrease`. */
export function differsOnlyByIncreasedNumber(
  { expected, found: actual }: ChangedRecord,
  maxIncrease: number,
): boolean {
  const expectedTokens = splitAtNumbers(expected.value ?? '');
  const actualTokens = splitAtNumbers(actual.value ?? '');
  if (expectedTokens.length !== actualTokens.length) return false;

  const differences = actualTokens.flatMap((token, index) =>
    token === expectedTokens[index] ? [] : [Number(token) - Number(expectedTokens[index])],
  );
  if (differences.length !== 1) return false;

  const [increase = 0] = differences;
  return Number.isInteger(increase) && increase > 0 && increase <= maxIncrease;
}

/**
 * Splits text at its numbers. A binary value is read as one big-endian number, as Kafka's
 * serializers write it.
 */
function splitAtNumbers(value: string): readonly string[] {
  if (!value.startsWith(BASE64_PREFIX)) return value.split(/(\d+(?:\.\d+)?)/);

  const hexDigits = Buffer.from(value.slice(BASE64_PREFIX.length), 'base64').toString('hex');
  return [String(BigInt(`0x0${hexDigits}`))];
}
