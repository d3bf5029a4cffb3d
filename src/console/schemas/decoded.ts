/** Decodes data with a schema id to JSON, or returns the reason why the data cannot be decoded. */
import { useEffect, useState } from 'preact/hooks';
import { messageOf } from '../../basics/thrown.ts';
import type { FormattedBytes, SchemaOfBytes } from '../messages/format.ts';
import { decode } from './decoding.ts';
import { schemaOf } from './registry.ts';

export interface DecodedContent {
  readonly json?: string;
  readonly problem?: string;
}

/** Number of decoded values in the cache. Rows that scroll out of view and back are not decoded again. */
const CACHED = 2000;
const CACHED_LENGTH = 8192;
const cache = new Map<string, DecodedContent>();

const NOTHING: DecodedContent = {};

/** Returns an empty object if the bytes have no schema, or are not decoded yet. */
export function useDecoded(
  { schema }: FormattedBytes,
  base64: string | null,
  schemaHeader?: string | null,
  subject?: string,
): DecodedContent {
  const key = `${subject} ${schemaHeader ?? ''} ${base64}`;
  const [last, setLast] = useState<{ readonly of: string; readonly content: DecodedContent }>();
  const found = last?.of === key ? last.content : cache.get(key);
  useEffect(() => {
    if (found !== undefined || schema === undefined) return;
    let isGone = false;
    void decodedContent(schema, subject).then((content) => {
      if (content.json !== undefined && key.length <= CACHED_LENGTH) keep(key, content);
      if (!isGone) setLast({ of: key, content });
    });
    return () => {
      isGone = true;
    };
  }, [key]);
  return found ?? NOTHING;
}

export async function decodedContent({ id, data }: SchemaOfBytes, subject?: string): Promise<DecodedContent> {
  try {
    const schema = await schemaOf(id, subject);
    return { json: schema.schemaType === 'JSON' ? new TextDecoder().decode(data) : await decode(schema, data.slice()) };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}

function keep(key: string, content: DecodedContent): void {
  cache.set(key, content);
  const oldest = cache.size > CACHED ? cache.keys().next().value : undefined;
  if (oldest !== undefined) cache.delete(oldest);
}
