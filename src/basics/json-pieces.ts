/** Writes JSON in pieces, so that long texts in it do not block the event loop. */

/** About this number of characters. */
const PIECE_LENGTH = 256 * 1024;

const isPlain = (value: unknown): value is object =>
  Array.isArray(value) ||
  (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype && !('toJSON' in value));

/** The length of the texts in `value`. Stops counting above `most`. */
function textLength(value: unknown, most: number): number {
  if (typeof value === 'string') return value.length;
  if (!isPlain(value)) return 0;
  let length = 0;
  for (const inner of Object.values(value)) {
    length += textLength(inner, most - length);
    if (length > most) break;
  }
  return length;
}

/** Whether the JSON of `value` has several pieces. */
export const hasLongTexts = (value: unknown): boolean => textLength(value, PIECE_LENGTH) > PIECE_LENGTH;

/** Together, the pieces are the result of `JSON.stringify`. */
export function* jsonPieces(value: unknown): Generator<string, void, undefined> {
  let piece = '';
  for (const part of partsOf(value)) {
    piece += part;
    if (piece.length < PIECE_LENGTH) continue;
    yield piece;
    piece = '';
  }
  if (piece !== '') yield piece;
}

function* partsOf(value: unknown): Generator<string, void, undefined> {
  if (!hasLongTexts(value)) return yield JSON.stringify(value) ?? 'null';
  if (typeof value === 'string') return yield* partsOfText(value);
  const isArray = Array.isArray(value);
  let before = isArray ? '[' : '{';
  for (const [name, inner] of Object.entries(value as object)) {
    if (inner === undefined && !isArray) continue;
    yield isArray ? before : `${before}${JSON.stringify(name)}:`;
    yield* partsOf(inner);
    before = ',';
  }
  yield isArray ? ']' : '}';
}

function* partsOfText(text: string): Generator<string, void, undefined> {
  yield '"';
  for (let start = 0; start < text.length; ) {
    const splitsPair = (text.codePointAt(start + PIECE_LENGTH - 1) ?? 0) > 0xffff;
    const end = start + PIECE_LENGTH + Number(splitsPair);
    yield JSON.stringify(text.slice(start, end)).slice(1, -1);
    start = end;
  }
  yield '"';
}
