/** Finds the links to the manual in pages and in messages, and checks their targets. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isFileManagerFile } from '../../src/basics/file-manager-files.ts';

export interface Link {
  /** The file that contains the link. */
  readonly from: string;
  /** The target, relative to the repository's root. */
  readonly path: string;
  readonly anchor: string;
}

/** Folders that builds and installations create. */
const CREATED = /^(?:node_modules|build|target|__pycache__|\..*)$/;

export function filesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !CREATED.test(name) && !isFileManagerFile(name))
    .flatMap((entry) => (entry.isDirectory() ? filesIn(join(folder, entry.name)) : [join(folder, entry.name)]));
}

export const withoutCodeBlocks = (text: string): string => text.replaceAll(/^ *```[\s\S]*?^ *```/gm, '');

/** Returns the anchors that GitHub generates for the headings of a page. */
function anchorsOf(path: string): string[] {
  const headings = withoutCodeBlocks(readFileSync(path, 'utf8')).match(/(?<=^#+ ).*$/gm) ?? [];
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w\s-]/g, '')
      .trim()
      .replaceAll(' ', '-'),
  );
}

/** Returns the links and pictures of a page, except those to other sites. */
export function linksOfPage(from: string): Link[] {
  const text = withoutCodeBlocks(readFileSync(from, 'utf8')).replaceAll(/`[^`]*`/g, '');
  return [...text.matchAll(/(?:\]\(|\bsrc(?:set)?=")(?!https?:)([^)"#\s]*)(?:#([^)"\s]+))?[)"]/g)].map(
    ([, path = '', anchor = '']) => ({ from, path: path === '' ? from : join(dirname(from), path), anchor }),
  );
}

/**
 * Returns the pages that messages and comments name: by their path, as `docs/prove.md#next` and `"Title" in clients/README.md`
 * do, or in a Markdown link, which the generated tables copy to docs/reference.
 */
export function linksOfCode(from: string): Link[] {
  const text = readFileSync(from, 'utf8');
  const byPath = [...text.matchAll(/(?:"([\w ]+)" in )?\b((?:docs|clients)\/[\w/-]+\.md)(?:#([\w-]+))?/g)].map(
    ([, title = '', path = '', anchor]) => ({ from, path, anchor: anchor ?? title.toLowerCase().replaceAll(' ', '-') }),
  );
  const inMarkdown = [...text.matchAll(/\]\(([\w-]+\.md)(?:#([\w-]+))?\)/g)].map(([, name = '', anchor = '']) => ({
    from,
    path: join('docs/reference', basename(name)),
    anchor,
  }));
  return [...byPath, ...inMarkdown];
}

export function brokenLinks(links: readonly Link[]): string[] {
  return links
    .filter(({ path, anchor }) => !existsSync(path) || (anchor !== '' && !anchorsOf(path).includes(anchor)))
    .map(({ from, path, anchor }) => `${from}: ${path}${anchor === '' ? '' : `#${anchor}`}`);
}
