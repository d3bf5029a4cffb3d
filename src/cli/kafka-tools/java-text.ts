/**
 * Apache Kafka's tools read all input as UTF-8. Blumfeld's versions of them write the same records,
 * but warn if the input has another encoding, a byte-order mark or CR line ends.
 */
import { detectEncodingIssues } from '../client/encoding-issues.ts';
import { printToStderr } from './tool.ts';

/**
 * Passes `input` through unchanged, and prints at most one warning, which begins with `inputName`.
 * `separators` are the characters between records.
 */
export const withEncodingWarning = (
  input: AsyncIterable<Buffer> | Iterable<Buffer>,
  inputName: string,
  separators: string,
): AsyncGenerator<Buffer> =>
  detectEncodingIssues(input, Buffer.from(separators), ({ problem }) =>
    printToStderr(
      `Warning: ${inputName} ${problem}; save it as UTF-8 without a byte-order mark, and with LF as line ends\n`,
    ),
  );
