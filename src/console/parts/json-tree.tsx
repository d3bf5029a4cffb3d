/** A collapsible JSON tree. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { isConnectEnvelope } from '../../inspect/filter/field-paths.ts';
import { sanitizeText } from '../sanitize.ts';
import { ExactNumber } from './exact-json.ts';

const INITIAL_OPEN_DEPTH = 3;
const INITIAL_CHILD_LIMIT = 200;

/** The names of members and the indexes of arrays that lead to a value. */
type PathSegments = readonly (string | number)[];

/**
 * Tells whether a field of the tree is shown as a column of the message list, and toggles that when
 * the user clicks the field's name.
 */
export interface FieldSelection {
  isChosen(pathSegments: PathSegments): boolean;
  toggle(pathSegments: PathSegments): void;
}

export function JsonTree({
  value,
  fieldSelection,
}: {
  readonly value: unknown;
  readonly fieldSelection?: FieldSelection | undefined;
}): JSX.Element {
  return (
    <div class="tree mono">
      <Node
        pathSegments={[]}
        value={value}
        openDepth={INITIAL_OPEN_DEPTH}
        fieldSelection={fieldSelection}
      />
    </div>
  );
}

interface NodeProps {
  readonly pathSegments: PathSegments;
  readonly value: unknown;
  /** Number of levels that are open at first. */
  readonly openDepth: number;
  readonly fieldSelection: FieldSelection | undefined;
}

function Node({ pathSegments, value, openDepth, fieldSelection }: NodeProps): JSX.Element {
  const [isOpen, setOpen] = useState(openDepth > 0);
  const [childLimit, setChildLimit] = useState(INITIAL_CHILD_LIMIT);

  const name = pathSegments.length === 0 ? undefined : sanitizeText(String(pathSegments.at(-1)));
  const label = name === undefined ? null : <span class="member">{name}: </span>;

  if (typeof value !== 'object' || value === null || value instanceof ExactNumber) {
    return (
      <div class="leaf">
        {fieldSelection === undefined || name === undefined ? (
          label
        ) : (
          <>
            <FieldButton pathSegments={pathSegments} fieldSelection={fieldSelection} />
            <span class="member">: </span>
          </>
        )}
        <Leaf value={value} />
      </div>
    );
  }

  // In the envelope of Kafka Connect's JSON converter (`schema` and `payload`), open the payload as
  // deeply as a plain value, and start with `schema` collapsed.
  const isEnvelope = pathSegments.length === 0 && isConnectEnvelope(value);
  const getChildOpenDepth = (childKey: string): number => {
    if (!isEnvelope) return openDepth - 1;
    return childKey === 'schema' ? 0 : openDepth;
  };

  const isList = Array.isArray(value);
  const children: readonly (readonly [string, unknown])[] = Object.entries(value);
  const openBracket = isList ? '[' : '{';
  const closeBracket = isList ? ']' : '}';
  if (children.length === 0) {
    return (
      <div class="leaf">
        {label}
        {openBracket}
        {closeBracket}
      </div>
    );
  }

  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {label}
        <span class="dim">
          {openBracket}
          {isOpen ? '' : ` ${children.length} ${closeBracket}`}
        </span>
      </summary>
      {isOpen && (
        <div class="branch">
          {children.slice(0, childLimit).map(([childKey, childValue]) => (
            <Node
              key={childKey}
              pathSegments={[...pathSegments, isList ? Number(childKey) : childKey]}
              value={childValue}
              openDepth={getChildOpenDepth(childKey)}
              fieldSelection={fieldSelection}
            />
          ))}
          {children.length > childLimit && (
            <button class="quiet" onClick={() => setChildLimit(childLimit * 10)}>
              {children.length - childLimit} more
            </button>
          )}
        </div>
      )}
    </details>
  );
}

/**
 * A button with the name of a field or header. A click shows or hides that field as a column of the
 * message list.
 */
export function FieldButton({
  pathSegments,
  fieldSelection,
}: {
  readonly pathSegments: PathSegments;
  readonly fieldSelection: FieldSelection;
}): JSX.Element {
  const isChosen = fieldSelection.isChosen(pathSegments);
  return (
    <button
      class="member"
      title={isChosen ? 'Hide this column' : 'Show as a column'}
      aria-pressed={isChosen}
      onClick={() => fieldSelection.toggle(pathSegments)}
    >
      {sanitizeText(String(pathSegments.at(-1)))}
    </button>
  );
}

function Leaf({ value }: { readonly value: unknown }): JSX.Element {
  if (typeof value === 'string') {
    return <span class="string">{sanitizeText(JSON.stringify(value))}</span>;
  }
  return <span class="literal">{value instanceof ExactNumber ? value.digits : String(value)}</span>;
}
