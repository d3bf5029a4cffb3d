/** Shows a key, value or header as a tree, as text or in hex. */
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { stringifyDataFormat } from '../../registry/records/plain/data-format.ts';
import { isTimeHeader, decodeNumericHeader } from '../../registry/records/plain/known-headers.ts';
import { buildPageUrl } from '../address.ts';
import { formatBytes, formatDateTime, getTimeZone } from '../formatting.ts';
import { CopyButton } from '../parts/copy.tsx';
import { useIsWide } from '../parts/width.ts';
import { sanitizeToSingleLine, sanitizeText } from '../sanitize.ts';
import { useDecodedContent } from '../schemas/decoded.ts';
import { detectContent, formatHex, formatHexDump, isJsonObjectOrArray } from './format.ts';
import type { EncodedContent } from './message.ts';
import { parseExactJson } from '../parts/exact-json.ts';
import { FieldButton, type FieldSelection, JsonTree } from '../parts/json-tree.tsx';
import { downloadFile } from './download.ts';

type View = 'tree' | 'text' | 'hex';

interface RecordContentProps {
  readonly title: string;
  readonly encodedContent: EncodedContent;
  /** The name of the header, for the value of a header. */
  readonly headerName?: string;
  /** File name for saving, without its extension. */
  readonly fileName: string;
  /**
   * Lets the user click a field or a header name to show or hide it as a column of the message
   * list.
   */
  readonly fieldSelection: FieldSelection;
}

const FILE_EXTENSION_BY_FORMAT: Readonly<Record<string, string>> = { json: 'json', text: 'txt' };
/** The width in pixels at which a hex dump has sixteen bytes in each row instead of eight. */
const WIDE_HEX_DUMP_MIN_WIDTH_PX = 570;
const MAX_DISPLAYED_CHARS = 200_000;
const UTF8_DECODER = new TextDecoder();

export function RecordContent({
  title,
  encodedContent,
  headerName,
  fileName,
  fieldSelection,
}: RecordContentProps): JSX.Element {
  const sectionRef = useRef<HTMLElement>(null);
  const isWide = useIsWide(sectionRef, WIDE_HEX_DUMP_MIN_WIDTH_PX);

  const { base64, schemaIdHeader, format } = encodedContent;
  const content = useMemo(() => detectContent(encodedContent), [base64, schemaIdHeader]);
  const { bytes, schema } = content;
  const numericHeaderText =
    headerName === undefined ? undefined : decodeNumericHeader(headerName, bytes);
  const decodedContent = useDecodedContent(
    numericHeaderText === undefined ? encodedContent : { base64: null },
    content,
    'writable',
  );
  const plainText = content.text === '' ? undefined : content.text;
  const readableText = numericHeaderText ?? decodedContent.text ?? plainText;
  const isTree = useMemo(
    () => readableText !== undefined && isJsonObjectOrArray(readableText),
    [readableText],
  );
  const [selectedView, setSelectedView] = useState<View | undefined>();

  // Many binary numbers begin like a schema id, so a header counts as data with a schema only if
  // its name ends with `_schema_id`.
  const mayHaveSchema = headerName === undefined || headerName.endsWith('_schema_id');
  const hasSchema =
    format === undefined &&
    (decodedContent.json !== undefined || (mayHaveSchema && content.format === 'schema'));

  const views: readonly View[] = isTree ? ['tree', 'text', 'hex'] : ['text', 'hex'];
  const defaultView = readableText === undefined ? 'hex' : views[0];
  const view = views.find((viewName) => viewName === selectedView) ?? defaultView;

  const isEmpty = bytes.length === 0 && !readableText;
  const text = useMemo(() => {
    if (view === 'hex') return formatHexDump(bytes, isWide ? 16 : 8);
    return readableText ?? UTF8_DECODER.decode(bytes);
  }, [view, bytes, readableText, isWide]);
  const isTime = headerName !== undefined && isTimeHeader(headerName) && /^\d{1,15}$/.test(text);

  const saveAsFile = (): void => {
    const extension = FILE_EXTENSION_BY_FORMAT[content.format] ?? 'bin';
    downloadFile(`${fileName}.${extension}`, 'application/octet-stream', bytes);
  };

  return (
    <section ref={sectionRef} class={`content${headerName === undefined ? '' : ' is-small'}`}>
      <header>
        <h3>
          <bdi>
            {headerName ? (
              <FieldButton pathSegments={[headerName]} fieldSelection={fieldSelection} />
            ) : (
              title
            )}
          </bdi>
        </h3>
        <span class="dim">{isEmpty ? content.format : formatBytes(bytes.length)}</span>
        {hasSchema && <SchemaTag id={schema?.id} />}
        {format !== undefined && decodedContent.json !== undefined && (
          <bdi class="dim">{sanitizeToSingleLine(stringifyDataFormat(format))}</bdi>
        )}
        {!isEmpty && (
          <>
            <span class="room" />
            <span class="views" role="group" aria-label={`${title} as`}>
              {views.map((viewName) => (
                <button
                  key={viewName}
                  class="quiet"
                  aria-pressed={viewName === view}
                  onClick={() => setSelectedView(viewName)}
                >
                  {viewName}
                </button>
              ))}
            </span>
            <CopyButton
              text={
                view === 'hex' || readableText === undefined
                  ? () => formatHex(bytes, bytes.length)
                  : text
              }
            />
            <button class="quiet" onClick={saveAsFile}>
              Save
            </button>
          </>
        )}
      </header>
      {decodedContent.problem !== undefined && (hasSchema || format !== undefined) && (
        <p class="dim">
          {sanitizeText(
            format === undefined
              ? decodedContent.problem
              : `Does not fit ${stringifyDataFormat(format)}: ${decodedContent.problem}`,
          )}
        </p>
      )}
      {!isEmpty && view === 'tree' && (
        <JsonTree
          value={parseExactJson(text)}
          fieldSelection={
            headerName === undefined && decodedContent.hasTypeNames !== true
              ? fieldSelection
              : undefined
          }
        />
      )}
      {!isEmpty && view !== 'tree' && (
        <pre tabIndex={0} dir="auto" class={view === 'hex' ? 'hex' : undefined}>
          {sanitizeText(text.slice(0, MAX_DISPLAYED_CHARS))}
          {isTime && (
            <span class="dim">{` (${formatDateTime(Number(text))} ${getTimeZone()})`}</span>
          )}
          {text.length > MAX_DISPLAYED_CHARS && '\n… Save the file to see the rest'}
        </pre>
      )}
    </section>
  );
}

/**
 * Only a numeric id links to the schema's page, because registries do not list the subjects of a
 * GUID.
 */
function SchemaTag({ id }: { readonly id: number | string | undefined }): JSX.Element {
  if (typeof id !== 'number') return <span class="tag">schema {id}</span>;

  return (
    <a class="tag" href={buildPageUrl(['schemas'], { id })} data-page>
      schema {id}
    </a>
  );
}
