/**
 * Apache Kafka's tools read all input as UTF-8. These tools write the same records, and warn if the
 * file has another form.
 */
import { detectEncodingIssues } from '../client/encoding-issues.ts';
import { printToStderr } from './tool.ts';

/** `inputName` begins the warning. `separators`: the characters between records. */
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
