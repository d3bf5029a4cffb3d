/**
 * Escapes the characters with which untrusted text could move the cursor of a terminal, or forge a
 * line of a log.
 */

/** C0 and C1 controls, line separators, and the marks that change the direction of text. */
const UNSAFE_CHARACTER_PATTERN =
  /[^ -~\xa0-\uffff]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const toHexCode = (character: string, digits: number): string =>
  character.charCodeAt(0).toString(16).padStart(digits, '0');

export const escapeCharacter = (character: string): string =>
  SHORT_ESCAPES[character] ??
  (character <= '\xff' ? `\\x${toHexCode(character, 2)}` : `\\u${toHexCode(character, 4)}`);

/** Escapes all control characters, including line breaks. */
export const escapeControlCharacters = (text: string): string =>
  text.replaceAll(UNSAFE_CHARACTER_PATTERN, escapeCharacter);

/** Escapes control characters except line breaks and tabs. */
export const escapeMultilineText = (text: string): string =>
  text.replaceAll(UNSAFE_CHARACTER_PATTERN, (character) =>
    character === '\n' || character === '\t' ? character : escapeCharacter(character),
  );

/** Escapes the control characters that JSON allows in strings. The JSON keeps its value. */
export const escapeJsonControlCharacters = (json: string): string =>
  json.replaceAll(UNSAFE_CHARACTER_PATTERN, (character) =>
    character < ' ' ? character : `\\u${toHexCode(character, 4)}`,
  );
