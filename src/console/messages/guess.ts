/** Guesses the formats of binary keys and values from the newest records of a topic. */
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import { proposedFormat } from '../../registry/records/plain/proposal.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { ControlError } from '../control-client.ts';
import { decodedContent } from '../schemas/decoded.ts';
import { hasRegistry, schemaOf } from '../schemas/registry.ts';
import { detectFormat, type FormattedBytes } from './format.ts';
import { type Encoded, encodedPart } from './message.ts';
import { pageOf } from './source.ts';

/** Without a format if the bytes leave doubt. */
interface Guess {
  readonly format?: DataFormat;
  readonly example?: string;
}

/** Undefined for a part that is text, or has schemas. */
export type Guesses = Readonly<Record<RecordPart, Guess | undefined>>;

const SAMPLED = 50;
const EXAMPLE_LETTERS = 40;

/** The newest keys or values that are not null. */
export async function samplesOf(topic: string, signal: AbortSignal): Promise<Readonly<Record<RecordPart, readonly Encoded[]>>> {
  const { messages } = await pageOf(
    { topic, from: 'newest' },
    { limit: SAMPLED, next: undefined, signal, isWhole: true, onSilent: () => undefined },
  );
  const of = (part: RecordPart): Encoded[] =>
    messages.map((message) => encodedPart(message, part, { topic })).filter(({ base64 }) => base64 !== null);
  return { key: of('key'), value: of('value') };
}

export async function guessesFor(topic: string, signal: AbortSignal): Promise<Guesses> {
  const { key, value } = await samplesOf(topic, signal);
  return { key: await guessFor(key, 'key'), value: await guessFor(value, 'value') };
}

async function guessFor(samples: readonly Encoded[], part: RecordPart): Promise<Guess | undefined> {
  const contents = samples.map(({ base64, schemaHeader }) => detectFormat(base64, schemaHeader));
  const binary = contents.filter(({ format }) => format === 'binary' || format === 'schema');
  const registered = await Promise.all(binary.map((content) => mayBeRegistered(content, samples[0]?.subject)));
  if (registered.every(Boolean)) return undefined;
  const bytes = contents.map((content) => content.bytes);
  const format = registered.includes(true) ? undefined : proposedFormat(bytes, part);
  if (format === undefined) return {};
  const decoded = await Promise.all(samples.filter(({ base64 }) => base64).map((one) => decodedContent({ ...one, format })));
  if (decoded.some(({ problem }) => problem !== undefined)) return {};
  const text = decoded[0]?.text ?? '';
  return { format, example: text.length > EXAMPLE_LETTERS ? `${text.slice(0, EXAMPLE_LETTERS)}…` : text };
}

/** A schema's id and three bytes of data also look like a Long. A registry that fails may have the schema. */
async function mayBeRegistered({ schema }: FormattedBytes, subject: string | undefined): Promise<boolean> {
  if (schema === undefined || !(await hasRegistry())) return false;
  return schemaOf(schema.id, subject).then(
    () => true,
    (error: unknown) => !(error instanceof ControlError && error.status === 404),
  );
}
