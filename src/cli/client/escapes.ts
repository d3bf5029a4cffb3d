/** Parses backslash escapes in formats and delimiters, like kcat. */

const CHARACTER_BY_ESCAPE: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/**
 * Supports `\n`, `\t`, `\r`, `\xFF`, and octal or decimal codes as in C. Any other character after
 * a backslash stands for itself.
 */
export function parseBackslashEscapes(text: string): Buffer {
  const parts: Buffer[] = [];
  const pattern = /\\(?:x([\da-f]{1,2})|(0[0-7]{0,3}|[1-9]\d{0,2})|([\s\S]))|[^\\]+|\\/gi;

  for (const [fullMatch, hex, code, character] of text.matchAll(pattern)) {
    if (hex !== undefined) {
      parts.push(Buffer.of(Number.parseInt(hex, 16)));
    } else if (code !== undefined) {
      parts.push(Buffer.of(Number.parseInt(code, code.startsWith('0') ? 8 : 10)));
    } else if (character === undefined) {
      parts.push(Buffer.from(fullMatch));
    } else {
      parts.push(Buffer.from(CHARACTER_BY_ESCAPE[character] ?? character));
    }
  }

  return Buffer.concat(parts);
}
