/**
 * Makes untrusted text safe to display. Escapes invisible and bidirectional control characters, so
 * that no name looks like another one. Keeps joined emoji whole.
 */
const INVISIBLE_CHARACTER_PATTERN =
  /(?![\t\n\r]|\u200d\p{Extended_Pictographic})[\p{Cc}\p{Cf}\u2028\u2029]/gu;

const escapeCharacter = (character: string): string =>
  `\\u${character.codePointAt(0)?.toString(16).padStart(4, '0')}`;

export const sanitizeText = (text: string): string =>
  text.replaceAll(INVISIBLE_CHARACTER_PATTERN, escapeCharacter);

/**
 * Escapes invisible characters, and replaces each run of whitespace, including line breaks, with
 * one space.
 */
export const sanitizeToSingleLine = (text: string): string =>
  sanitizeText(text).replaceAll(/\s+/g, ' ');
