/** Guesses the formats of binary keys and values from the newest records of a topic. */
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import { guessDataFormat } from '../../registry/records/plain/proposal.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { ControlError } from '../control-client.ts';
import { decodeContent } from '../schemas/decoded.ts';
import { hasRegistry, fetchSchema } from '../schemas/registry.ts';
import { detectContent, type DetectedContent } from './format.ts';
import { type EncodedContent, toEncodedContent } from './message.ts';
import { fetchMessagePage } from './source.ts';

/** `format` is undefined if the bytes allow no confident guess. */
interface FormatGuess {
  readonly format?: DataFormat;
  readonly example?: string;
}

/**
 * The guesses for keys and for values. A guess is undefined if none is needed, because each sample
 * is text or may have a registered schema.
 */
export type FormatGuesses = Readonly<Record<RecordPart, FormatGuess | undefined>>;

const SAMPLE_SIZE = 50;
const MAX_EXAMPLE_CHARS = 40;

/** The newest keys or values that are not null. */
export async function fetchNewestKeysAndValues(
  topic: string,
  signal: AbortSignal,
): Promise<Readonly<Record<RecordPart, readonly EncodedContent[]>>> {
  const { messages } = await fetchMessagePage(
    { topic, from: 'newest' },
    {
      limit: SAMPLE_SIZE,
      nextCursor: undefined,
      signal,
      includeFullValues: true,
      onUnresponsiveBrokers: () => undefined,
    },
  );

  const extractSamples = (part: RecordPart): EncodedContent[] =>
    messages
      .map((message) => toEncodedContent(message, part, { topic }))
      .filter(({ base64 }) => base64 !== null);

  return { key: extractSamples('key'), value: extractSamples('value') };
}

export async function guessTopicFormats(
  topic: string,
  signal: AbortSignal,
): Promise<FormatGuesses> {
  const { key, value } = await fetchNewestKeysAndValues(topic, signal);
  return { key: await guessPartFormat(key, 'key'), value: await guessPartFormat(value, 'value') };
}

async function guessPartFormat(
  samples: readonly EncodedContent[],
  part: RecordPart,
): Promise<FormatGuess | undefined> {
  const contents = samples.map(detectContent);
  const binaryContents = contents.filter(
    ({ format }) => format === 'binary' || format === 'schema',
  );
  const mayBeRegisteredResults = await Promise.all(
    binaryContents.map((content) => mayBeRegistered(content, samples[0]?.subject)),
  );
  if (mayBeRegisteredResults.every(Boolean)) return undefined;

  const bytes = contents.map((content) => content.bytes);
  const format = mayBeRegisteredResults.includes(true) ? undefined : guessDataFormat(bytes, part);
  if (format === undefined) return {};

  const decodedSamples = await Promise.all(
    samples.filter(({ base64 }) => base64).map((sample) => decodeContent({ ...sample, format })),
  );
  if (decodedSamples.some(({ problem }) => problem !== undefined)) return {};

  const text = decodedSamples[0]?.text ?? '';
  return {
    format,
    example: text.length > MAX_EXAMPLE_CHARS ? `${text.slice(0, MAX_EXAMPLE_CHARS)}…` : text,
  };
}

/**
 * Whether the bytes may be data with a registered schema. The registry is asked because a schema id
 * and three bytes of data also look like a Long. Any error but 404 counts as yes, because the
 * registry may still have the schema.
 */
async function mayBeRegistered(
  { schema }: DetectedContent,
  subject: string | undefined,
): Promise<boolean> {
  if (schema === undefined || !(await hasRegistry())) return false;

  return fetchSchema(schema.id, subject).then(
    () => true,
    (error: unknown) => !(error instanceof ControlError && error.status === 404),
  );
}
