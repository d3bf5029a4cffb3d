/** Shows a key, value or header in its detected format, or in a format that the user selects. */
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { addressOf } from '../address.ts';
import { bytes as size } from '../formatting.ts';
import { CopyButton } from '../parts/copy.tsx';
import { useIsWide } from '../parts/width.ts';
import { plain } from '../plain.ts';
import { useDecoded } from '../schemas/decoded.ts';
import { detectFormat, hexDump } from './format.ts';
import { JsonTree, parsed } from '../parts/json-tree.tsx';
import { save } from './saving.ts';

type View = 'tree' | 'text' | 'hex';

interface ContentProps {
  readonly title: string;
  readonly base64: string | null;
  readonly schemaHeader?: string | null | undefined;
  /** Selects the context of the schema's id. */
  readonly subject?: string | undefined;
  /** File name for saving, without its extension. */
  readonly name: string;
  readonly isSmall?: boolean;
}

const ENDINGS: Readonly<Record<string, string>> = { json: 'json', text: 'txt' };
/** The width in pixels at which a hex dump has sixteen bytes in each row instead of eight. */
const HEX_WIDTH = 570;
const SHOWN_LETTERS = 200_000;
const TEXT = new TextDecoder();

export function Content({ title, base64, schemaHeader, subject, name, isSmall }: ContentProps): JSX.Element {
  const section = useRef<HTMLElement>(null);
  const isWide = useIsWide(section, HEX_WIDTH);
  const content = useMemo(() => detectFormat(base64, schemaHeader), [base64, schemaHeader]);
  const { json, problem } = useDecoded(content, base64, schemaHeader, subject);
  const [chosen, setChosen] = useState<View | undefined>();
  const { bytes, schema } = content;
  const hasSchema = content.format === 'schema' || json !== undefined;
  const format = json === undefined ? content.format : 'json';
  const fitting: View = format === 'json' ? 'tree' : format === 'text' ? 'text' : 'hex';
  const view = chosen ?? fitting;
  const isNothing = format === 'null' || format === 'empty';
  const views: readonly View[] = format === 'json' ? ['tree', 'text', 'hex'] : ['text', 'hex'];
  const text = useMemo(
    () => (view === 'hex' ? hexDump(bytes, isWide ? 16 : 8) : (json ?? TEXT.decode(bytes))),
    [view, bytes, json, isWide],
  );
  return (
    <section ref={section} class={`content${isSmall === true ? ' is-small' : ''}`}>
      <header>
        <h3>
          <bdi>{title}</bdi>
        </h3>
        {isNothing ? <span class="dim">{format}</span> : <span class="dim">{size(bytes.length)}</span>}
        {hasSchema && <SchemaTag id={schema?.id} />}
        {!isNothing && (
          <>
            <span class="room" />
            <span class="views" role="group" aria-label={`${title} as`}>
              {views.map((one) => (
                <button key={one} class="quiet" aria-pressed={one === view} onClick={() => setChosen(one)}>
                  {one}
                </button>
              ))}
            </span>
            <CopyButton text={text} />
            <button
              class="quiet"
              onClick={() => save(`${name}.${ENDINGS[content.format] ?? 'bin'}`, 'application/octet-stream', bytes)}
            >
              Save
            </button>
          </>
        )}
      </header>
      {problem !== undefined && hasSchema && <p class="dim">{plain(problem)}</p>}
      {!isNothing && view === 'tree' && <JsonTree value={parsed(json ?? content.text)} />}
      {!isNothing && view !== 'tree' && (
        <pre tabIndex={0} dir="auto" class={view === 'hex' ? 'hex' : undefined}>
          {plain(text.slice(0, SHOWN_LETTERS))}
          {text.length > SHOWN_LETTERS && '\n… Save the file to see the rest'}
        </pre>
      )}
    </section>
  );
}

/** Only ids lead to the page of a schema, because registries do not list the subjects of a GUID. */
function SchemaTag({ id }: { readonly id: number | string | undefined }): JSX.Element {
  if (typeof id !== 'number') return <span class="tag">schema {id}</span>;
  return (
    <a class="tag" href={addressOf(['schemas'], { id })} data-page>
      schema {id}
    </a>
  );
}
