/** Splits a command line into words. Quotes work as in a shell; nothing is expanded. */
export function splitShellWords(line: string): string[] {
  if (line === '') return [];

  const words = line.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) =>
    word.replaceAll(
      /"([^"]*)"|'([^']*)'/g,
      (_match, doubleQuotedText?: string, singleQuotedText?: string) =>
        doubleQuotedText ?? singleQuotedText ?? '',
    ),
  );
}
