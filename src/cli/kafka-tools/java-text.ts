/** Apache Kafka's tools read all input as UTF-8. These tools write the same records, and warn if the file has another form. */
import { watched } from '../client/saved-form.ts';
import { tell } from './tool.ts';

/** `name` begins the warning. `separators`: the characters between records. */
export const asJavaReads = (
  input: AsyncIterable<Buffer> | Iterable<Buffer>,
  name: string,
  separators: string,
): AsyncGenerator<Buffer> =>
  watched(input, Buffer.from(separators), ({ problem }) =>
    tell(`Warning: ${name} ${problem}; save it as UTF-8 without a byte-order mark, and with LF as line ends\n`),
  );
