/** Shows the beginning of a key or value on one line. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { isText } from '../../registry/records/plain/data-format.ts';
import { bytes as size } from '../formatting.ts';
import { line } from '../plain.ts';
import { useDecoded } from '../schemas/decoded.ts';
import { type FormattedBytes, detectFormat, hex } from './format.ts';
import type { Encoded } from './message.ts';

const SHOWN_LETTERS = 400;

interface PreviewProps {
  readonly encoded: Encoded;
  /** The decoded contents of a record in an internal topic, which the broker decodes. */
  readonly decoded?: unknown;
}

export function Preview({ encoded, decoded }: PreviewProps): JSX.Element {
  const { base64, schemaHeader, format } = encoded;
  const content = useMemo(() => detectFormat(base64, schemaHeader), [base64, schemaHeader]);
  if (decoded !== undefined) return <Text text={JSON.stringify(decoded)} />;
  if (base64 === null || (format ?? content.schema) === undefined) return <Detected content={content} />;
  return <Decoded encoded={encoded} content={content} />;
}

const shortened = (text: string): string => line(text.slice(0, SHOWN_LETTERS));

const Text = ({ text }: { readonly text: string }): JSX.Element => <bdi class="mono">{shortened(text)}</bdi>;

function Detected({ content: { format, text, bytes } }: { readonly content: FormattedBytes }): JSX.Element {
  if (format === 'null' || format === 'empty') return <span class="mono dim">{format}</span>;
  return text === '' ? <span class="mono dim">{hex(bytes)}</span> : <Text text={text} />;
}

function Decoded({ encoded, content }: { readonly encoded: Encoded; readonly content: FormattedBytes }): JSX.Element {
  const { text, problem } = useDecoded(encoded, content);
  const { format, wholeSize } = encoded;
  if (text) return <Text text={text} />;
  if (text === '') return <span class="mono dim">empty</span>;
  if (format === undefined && content.format === 'binary') return <Detected content={content} />;
  if (problem !== undefined) {
    const why = shortened(problem);
    return (
      <span title={why}>
        <span class="tag before warn">{format === undefined ? `schema ${content.schema?.id}` : 'does not fit'}</span>
        <bdi class="dim">{why}</bdi>
      </span>
    );
  }
  const isReadable = content.text !== '' && format !== undefined && (isText(format) || format.name === 'json');
  if (wholeSize === undefined || isReadable) return <Detected content={content} />;
  return <span class="dim">{size(wholeSize)}: open the record to decode it</span>;
}
