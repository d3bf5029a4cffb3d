/** Replaces the generated parts of documents, which are between `<!-- mark -->` and `<!-- /mark -->`. */

/** Returns `document` with `content` between the marks. */
export function withPart(document: string, mark: string, content: string): string {
  const begin = `<!-- ${mark} -->`;
  const end = `<!-- /${mark} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the document has no ${begin} before ${end}`);
  return `${document.slice(0, from + begin.length)}\n${content}\n${document.slice(to)}`;
}
