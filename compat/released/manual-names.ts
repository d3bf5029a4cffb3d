/** Finds the names that a manual promises, and those of them that a later manual has dropped without an update step. */

/** The text of each file by its path: the pages of the manual, and `packaging/published.ts`. */
export type Manual = ReadonlyMap<string, string>;

export interface PromisedName {
  readonly kind: string;
  readonly name: string;
  /** Set for a flag in the table of a command, because several commands have flags of the same name. */
  readonly command?: string;
}

export const EXPORTS_FILE = 'packaging/published.ts';
const FLAGS_PATTERN = /<!-- (?:common flags|flag(?:s| names) of (\S+)) -->([^]*?)<!-- \//g;

/** The first group of each pattern is a name. */
const PATTERN_BY_KIND: Readonly<Record<string, RegExp>> = {
  command: /(?:^##? |`)(blumfeld [a-z][a-z-]+|kafka-[a-z-]+(?=[ `]))/gm,
  flag: /`(--[a-z][a-z0-9.-]*[a-z0-9])/g,
  // The first cell of a row. It also has the routes that the manual lists below `/api/`.
  option: /(?<=^\| (?:[^|\n]* )?)`([a-z]\w*(?:[./-]\w+)*)(?=[`:? ])/gm,
  variable: /\b((?:BLUMFELD|KAFKA|SCHEMA_REGISTRY)_[A-Z0-9_]*[A-Z0-9])\b/g,
  route: /(\/(?:api\/[\w/-]*\w|metrics\b|openapi\.json))/g,
  metric: /`((?:kafka|jvm|process|blumfeld)_\w+)[`{ ]/g,
  function: /[`.]([a-z]\w+)\(/g,
};

/** A call in a block of JavaScript, such as `broker.reset()`. */
const METHOD_PATTERN = /\b(?:broker|cluster)(?:\.faults|\.time)?\.(\w+)\(/g;
const JAVASCRIPT_BLOCK_PATTERN = /^```[jt]s\b[^]*?^```$/gm;

const findAll = (text: string, pattern: RegExp): string[] => [
  ...new Set(Array.from(text.matchAll(pattern), ([, name = '']) => name)),
];

const joinPages = (manual: Manual): string =>
  [...manual].flatMap(([path, text]) => (path.endsWith('.md') ? [text] : [])).join('\n');

function hasWord(text: string, name: string): boolean {
  const start = name.startsWith('/') ? '' : '(?<![\\w-])';
  return new RegExp(`${start}${name.replaceAll('.', '\\.')}(?![\\w-])`).test(text);
}

/** The generated flags of each command, and the actions in its heading, such as `topic list|create`. */
function listCommandParts(manual: Manual): PromisedName[] {
  const text = joinPages(manual);

  const flags = [...text.matchAll(FLAGS_PATTERN)].flatMap(([, command = 'any cluster', part = '']) => {
    // The description of a flag may name those of other commands.
    const withoutDescriptions = part.replaceAll(/^(\| .*?) \|.*/gm, '$1');
    return findAll(withoutDescriptions, /`(--[a-z][a-z0-9.-]*)/g).map((name) => ({ kind: 'flag', name, command }));
  });

  const actions = [...text.matchAll(/^##? blumfeld (\S+) ([a-z|]+\|[a-z]+)/gm)].flatMap(([, command = '', names = '']) =>
    names.split('|').map((name) => ({ kind: 'action', name, command })),
  );
  return [...flags, ...actions];
}

const listExports = (manual: Manual): string[] =>
  findAll(manual.get(EXPORTS_FILE) ?? '', /^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => findAll(list, /(\w+)\s*(?:,|$)/g));

/** The text below each heading "When you update" in the sections of the CHANGELOG that are newer than the release. */
export function extractUpdateSteps(changelog: string, releasedVersion: string): string {
  const [newSections = ''] = changelog.split(`\n## ${releasedVersion}\n`);
  return findAll(newSections, /^### When you update\n([^]*?)(?=^#{2,3} |$(?![^]))/gm).join('\n');
}

export interface TodaysProject {
  readonly manual: Manual;
  /** The published types of the library for Node.js. */
  readonly declarations: string;
  readonly updateSteps: string;
}

/** Returns every name of the released manual, and whether it is lost: gone from today's, and without an update step. */
export function compareManuals(released: Manual, today: TodaysProject): (PromisedName & { readonly isLost: boolean })[] {
  const releasedText = joinPages(released);
  const todaysText = joinPages(today.manual);
  const judge = (promised: PromisedName, isKept: boolean): PromisedName & { isLost: boolean } => ({
    ...promised,
    isLost: !isKept && !hasWord(today.updateSteps, promised.name),
  });

  const words = Object.entries(PATTERN_BY_KIND).flatMap(([kind, pattern]) =>
    findAll(releasedText, pattern).map((name) => judge({ kind, name }, hasWord(todaysText, name))),
  );

  const todaysParts = new Set(listCommandParts(today.manual).map((part) => JSON.stringify(part)));
  const parts = listCommandParts(released).map((part) => judge(part, todaysParts.has(JSON.stringify(part))));

  const todaysExports = listExports(today.manual);
  const exports = listExports(released).map((name) => judge({ kind: 'export', name }, todaysExports.includes(name)));

  const javaScript = (releasedText.match(JAVASCRIPT_BLOCK_PATTERN) ?? []).join('\n');
  const methods = findAll(javaScript, METHOD_PATTERN).map((name) =>
    judge({ kind: 'method', name }, hasWord(today.declarations, name)),
  );

  return [...words, ...parts, ...exports, ...methods];
}
