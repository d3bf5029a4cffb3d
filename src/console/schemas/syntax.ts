/**
 * Splits a schema into pieces with different colours. The text of all pieces together is the text
 * of the schema.
 */

export interface SyntaxToken {
  readonly text: string;
  /** Undefined for text in the usual colour. */
  readonly kind?: string | undefined;
}

const STRING_PATTERN = /"(?:[^"\\\n]|\\.)*"/.source;
const LITERAL_PATTERN = /-?\b\d[\w.]*|\b(?:true|false|null)\b/.source;

const PROTOBUF_KEYWORDS =
  'syntax edition package import option message enum oneof service rpc reserved extend extensions repeated optional required';

const PROTOBUF_TYPE_PATTERN =
  /\b(?:double|float|[us]?int(?:32|64)|s?fixed(?:32|64)|bool|string|bytes|map)\b(?!\s*=)/.source;

const JSON_TOKEN_PATTERN = new RegExp(
  `(?<member>${STRING_PATTERN}(?=\\s*:))|(?<string>${STRING_PATTERN})|(?<literal>${LITERAL_PATTERN})`,
  'g',
);

/**
 * Matches the tokens of a Protobuf schema. A keyword before `= NUMBER` is the name of a field, and
 * is not highlighted.
 */
const PROTOBUF_TOKEN_PATTERN = new RegExp(
  [
    /(?<dim>\/\/.*|\/\*[\s\S]*?(?:\*\/|$))/.source,
    `(?<string>${STRING_PATTERN}|'[^'\\n]*')`,
    `(?<member>\\b(?:${PROTOBUF_KEYWORDS.replaceAll(' ', '|')})\\b(?!\\s*=\\s*\\d))`,
    `(?<type>${PROTOBUF_TYPE_PATTERN})`,
    `(?<literal>${LITERAL_PATTERN})`,
  ].join('|'),
  'g',
);

/**
 * A longer schema is not highlighted, because a browser would need seconds to render its tokens.
 */
const MAX_HIGHLIGHTED_CHARS = 200_000;

export function tokenizeSchema(text: string, schemaType: string): readonly SyntaxToken[] {
  if (text.length > MAX_HIGHLIGHTED_CHARS) return [{ text }];

  const tokenPattern = schemaType === 'PROTOBUF' ? PROTOBUF_TOKEN_PATTERN : JSON_TOKEN_PATTERN;
  const tokens: SyntaxToken[] = [];
  let lastMatchEnd = 0;
  for (const { 0: matchedText, index, groups = {} } of text.matchAll(tokenPattern)) {
    // The name of each group in the pattern is a class in the stylesheet.
    const kind = Object.keys(groups).find((groupName) => groups[groupName] !== undefined);
    tokens.push({ text: text.slice(lastMatchEnd, index) }, { text: matchedText, kind });
    lastMatchEnd = index + matchedText.length;
  }

  return [...tokens, { text: text.slice(lastMatchEnd) }];
}
