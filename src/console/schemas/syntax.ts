/** Splits a schema into pieces with different colours. The text of all pieces together is the text of the schema. */

export interface Piece {
  readonly text: string;
  /** Undefined for text in the usual colour. */
  readonly kind?: string | undefined;
}

const TEXT = /"(?:[^"\\\n]|\\.)*"/.source;
const LITERAL = /-?\b\d[\w.]*|\b(?:true|false|null)\b/.source;
const KEYWORDS =
  'syntax edition package import option message enum oneof service rpc reserved extend extensions repeated optional required';
const TYPES = /\b(?:double|float|[us]?int(?:32|64)|s?fixed(?:32|64)|bool|string|bytes|map)\b(?!\s*=)/.source;

const JSON_PIECES = new RegExp(`(?<member>${TEXT}(?=\\s*:))|(?<string>${TEXT})|(?<literal>${LITERAL})`, 'g');
/** A keyword may also be the name of a field. */
const PROTOBUF_PIECES = new RegExp(
  [
    /(?<dim>\/\/.*|\/\*[\s\S]*?(?:\*\/|$))/.source,
    `(?<string>${TEXT}|'[^'\\n]*')`,
    `(?<member>\\b(?:${KEYWORDS.replaceAll(' ', '|')})\\b(?!\\s*=\\s*\\d))`,
    `(?<type>${TYPES})`,
    `(?<literal>${LITERAL})`,
  ].join('|'),
  'g',
);

/** A browser would need seconds for the pieces of a longer schema. */
const MOST_LETTERS = 200_000;

export function piecesOf(text: string, schemaType: string): readonly Piece[] {
  if (text.length > MOST_LETTERS) return [{ text }];
  const pieces: Piece[] = [];
  let end = 0;
  for (const { 0: found, index, groups = {} } of text.matchAll(schemaType === 'PROTOBUF' ? PROTOBUF_PIECES : JSON_PIECES)) {
    pieces.push(
      { text: text.slice(end, index) },
      { text: found, kind: Object.keys(groups).find((kind) => groups[kind] !== undefined) },
    );
    end = index + found.length;
  }
  return [...pieces, { text: text.slice(end) }];
}
