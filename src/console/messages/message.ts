/** A record as the control interface returns it for the console. */
import type { Message as AnyMessage } from '../../control/operations/messages.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';

/**
 * The console requests records with `bytes=base64`, so keys, values and header values are base64 or
 * `null`.
 */
export interface Message extends Omit<AnyMessage, 'key' | 'value' | 'headers'> {
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly { readonly key: string; readonly value: string | null }[];
}

/** A record to produce. Without a partition, its key selects the partition. */
export interface RecordToProduce extends Pick<Message, 'key' | 'value' | 'headers'> {
  readonly partition?: number | undefined;
}

/** Returns the value, in base64, of the header that holds the schema id of the key or value. */
export const findSchemaHeader = (
  { headers }: Pick<Message, 'headers'>,
  part: RecordPart,
): string | null | undefined => headers.findLast(({ key }) => key === `__${part}_schema_id`)?.value;

export const RECORD_PARTS = ['key', 'value'] as const;

/** The formats that the user has chosen. A part without one is detected from its bytes. */
export type RecordFormats = { readonly [Part in RecordPart]?: DataFormat | undefined };

/** The bytes of a key, value or header, with everything that decides how they are decoded. */
export interface EncodedContent {
  readonly base64: string | null;
  readonly format?: DataFormat | undefined;
  readonly schemaIdHeader?: string | null | undefined;
  /**
   * The record's subject, which selects the registry context in which the schema id is looked up.
   */
  readonly subject?: string | undefined;
  /** The size before truncation. Set only if the bytes are truncated. */
  readonly fullSizeBytes?: number | undefined;
}

export interface TopicWithFormats {
  readonly topic: string;
  readonly formats?: RecordFormats | undefined;
}

export const toEncodedContent = (
  message: Message,
  part: RecordPart,
  { topic, formats }: TopicWithFormats,
): EncodedContent => ({
  base64: message[part],
  format: formats?.[part],
  schemaIdHeader: findSchemaHeader(message, part),
  subject: `${topic}-${part}`,
  fullSizeBytes: part === 'value' ? message.valueSize : undefined,
});

export const toMessageId = ({ partition, offset }: Pick<Message, 'partition' | 'offset'>): string =>
  `${partition}-${offset}`;

export function parseMessageId(
  id: string,
): { readonly partition: number; readonly offset: number } | undefined {
  const match = /^(\d+)-(\d+)$/.exec(id);
  return match === null ? undefined : { partition: Number(match[1]), offset: Number(match[2]) };
}
