/** The classes that `kafka-console-consumer --formatter` can name. */
import { createRecordFormatter, type RecordFormatter } from './record-formatter.ts';

/**
 * Returns the formatter for a Java class name. Rejects with an Error for an unsupported formatter
 * or deserializer.
 */
export async function loadFormatter(
  className: string,
  properties: ReadonlyMap<string, string>,
  warn: (text: string) => void,
): Promise<RecordFormatter> {
  const simpleName = className.split(/[.$]/).at(-1) ?? '';
  if (simpleName === 'NoOpMessageFormatter') return () => undefined;

  // LoggingMessageFormatter prints the same as DefaultMessageFormatter. It also logs each record,
  // but at a level that Apache Kafka's tools do not show.
  if (simpleName === 'DefaultMessageFormatter' || simpleName === 'LoggingMessageFormatter') {
    return createRecordFormatter(properties, warn);
  }

  // Import on demand, or every client command would load the codecs of the coordinators' records.
  const { createInternalFormatter } = await import('./internal-formatters.ts');
  return createInternalFormatter(className, simpleName);
}
