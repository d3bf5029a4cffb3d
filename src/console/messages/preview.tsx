/** Shows the beginning of a key or value on one line. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { line } from '../plain.ts';
import { useDecoded } from '../schemas/decoded.ts';
import { type FormattedBytes, detectFormat, hex } from './format.ts';

const SHOWN_LETTERS = 400;

interface PreviewProps {
  readonly base64: string | null;
  readonly schemaHeader?: string | null | undefined;
  /** Selects the context of the schema's id. */
  readonly subject?: string | undefined;
  /** The decoded contents of a record in an internal topic, which the broker decodes. */
  readonly decoded?: unknown;
}

export function Preview({ base64, schemaHeader, subject, decoded }: PreviewProps): JSX.Element {
  const content = useMemo(() => detectFormat(base64, schemaHeader), [base64, schemaHeader]);
  const { format, text, bytes, schema } = content;
  if (decoded !== undefined) return <Text text={JSON.stringify(decoded)} />;
  if (format === 'null' || format === 'empty') return <span class="mono dim">{format}</span>;
  if (schema !== undefined) return <WithSchema content={content} base64={base64} schemaHeader={schemaHeader} subject={subject} />;
  if (format === 'binary') return <span class="mono dim">{hex(bytes)}</span>;
  return <Text text={text} />;
}

const Text = ({ text }: { readonly text: string }): JSX.Element => <bdi class="mono">{line(text.slice(0, SHOWN_LETTERS))}</bdi>;

interface WithSchemaProps extends Pick<PreviewProps, 'base64' | 'schemaHeader' | 'subject'> {
  readonly content: FormattedBytes;
}

function WithSchema({ content, base64, schemaHeader, subject }: WithSchemaProps): JSX.Element {
  const { json } = useDecoded(content, base64, schemaHeader, subject);
  const { format, bytes, schema } = content;
  if (json !== undefined) return <Text text={json} />;
  if (format === 'binary') return <span class="mono dim">{hex(bytes)}</span>;
  return (
    <span class="mono">
      <span class="dim">schema {schema?.id}</span> {hex(schema?.data ?? bytes)}
    </span>
  );
}
