/** Reads the pages of the manual, and extracts their code blocks. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export interface Example {
  /** The file and line of the code block, for example `README.md:39`. */
  readonly place: string;
  readonly language: string;
  /** The word after the language, which says how the block is checked. It is empty for a block that the tests run. */
  readonly kind: string;
  readonly text: string;
}

/** With this variable, the examples come from the manual of that commit. `compat/run released` sets it. */
export const MANUAL_COMMIT = process.env['MANUAL_COMMIT'];

const GUIDES_OF_CLIENTS = ['clients/README.md', 'clients/java/README.md', 'clients/python/README.md'];

const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' });

/** Without a commit, lists today's pages. */
export function listManualPages(commit: string | undefined): string[] {
  const paths =
    commit === undefined
      ? readdirSync('docs', { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`)
      : git('ls-tree', '-r', '--name-only', commit, 'docs').split('\n');
  return ['README.md', ...paths.filter((path) => path.endsWith('.md')), ...GUIDES_OF_CLIENTS];
}

export const readManualPage = (path: string, commit: string | undefined): string =>
  commit === undefined ? readFileSync(path, 'utf8') : git('show', `${commit}:${path}`);

/** Returns today's pages of docs/reference by their file names. */
export const readReferencePages = (): ReadonlyMap<string, string> =>
  new Map(
    readdirSync('docs/reference')
      .filter((name) => /^\w.*\.md$/.test(name))
      .map((name) => [name, readFileSync(`docs/reference/${name}`, 'utf8')]),
  );

export function parseExamples(path: string, document: string): Example[] {
  const blocks = document.matchAll(/^( *)```(\w*) ?(.*)\n([^]*?)^\1```$/gm);
  return [...blocks].map(({ index, 1: indent = '', 2: language = '', 3: kind = '', 4: text = '' }) => ({
    place: `${path}:${document.slice(0, index).split('\n').length}`,
    language,
    kind,
    text: text.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  }));
}

/** Whether `test/examples.system.test.ts` runs the block. */
export const isRunByTests = ({ language, kind }: Example): boolean => kind === '' && ['sh', 'js', 'ts'].includes(language);

export const examplesIn = (path: string): Example[] => parseExamples(path, readManualPage(path, MANUAL_COMMIT));
