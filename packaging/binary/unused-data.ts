/**
 * Removes data from Node.js that the broker does not use, over a quarter of its compressed size: all languages but English, and
 * the compiler for TypeScript. Node.js itself can be built like this (`--with-intl=small-icu`, `--without-amaro`).
 */

/** The header of the archive in which the library ICU keeps its data: two bytes that mark ICU's files, then the format's name. */
const MARK = Buffer.from([0xda, 0x27]);
const FORMAT = 'CmnD';

interface Item {
  /** A path such as `icudt78l/zone/de.res`. */
  readonly name: string;
  readonly entry: Buffer;
  readonly start: number;
}

/** Changes the runtime in place, and keeps its size: the removed data takes no space in compressed files. */
export function removeUnusedData(runtime: Buffer): void {
  removeLanguages(runtime);
  removeCompiler(runtime);
}

/** The compiler is a WebAssembly module, as text in a script of Node.js. The modules of the HTTP client are much smaller. */
function removeCompiler(runtime: Buffer): void {
  const start = '"AGFzbQ';
  for (let at = runtime.indexOf(start); at >= 0; at = runtime.indexOf(start, at + 1)) {
    const end = runtime.indexOf('"', at + 1);
    if (end - at > 1_000_000) runtime.fill('A', at + 1, end);
  }
}

/** Removes items from the archive's table of contents, and overwrites their data with zeros. */
function removeLanguages(runtime: Buffer): void {
  const header = headerIn(runtime);
  const table = header + runtime.readUInt16LE(header);
  const items = Array.from({ length: runtime.readUInt32LE(table) }, (_unused, i): Item => {
    const entry = Buffer.from(runtime.subarray(table + 4 + 8 * i, table + 12 + 8 * i));
    const name = table + entry.readUInt32LE(0);
    return {
      name: runtime.toString('latin1', name, runtime.indexOf(0, name)),
      entry,
      start: table + entry.readUInt32LE(4),
    };
  });
  // The table does not contain the size of the last item, so that item keeps its data.
  for (const [i, { name, start }] of items.entries()) if (!isKept(name)) runtime.fill(0, start, items[i + 1]?.start ?? start);
  const kept = items.filter(({ name }) => isKept(name));
  runtime.writeUInt32LE(kept.length, table);
  for (const [i, { entry }] of kept.entries()) entry.copy(runtime, table + 4 + 8 * i);
}

function headerIn(runtime: Buffer): number {
  let at = runtime.indexOf(FORMAT);
  while (at >= 0 && !runtime.subarray(at - 10, at - 8).equals(MARK)) at = runtime.indexOf(FORMAT, at + 1);
  if (at < 0) throw new Error('this Node.js contains no data of ICU; use one from the npm registry');
  return at - 12;
}

/**
 * Whether an item of ICU's archive stays. Languages other than English, old character sets,
 * dictionaries for word boundaries, and transliterations are removed. The files that all languages
 * share stay in each folder.
 */
function isKept(path: string): boolean {
  const [, folder = '', name = '', type = ''] = /^[^/]+\/(?:(\w+)\/)?([^/]+)\.(\w+)$/.exec(path) ?? [];
  if (['root', 'pool', 'res_index'].includes(name)) return true;
  if (['cnv', 'dict'].includes(type) || ['rbnf', 'translit'].includes(folder)) return false;
  const isLanguage = type === 'res' && /^[a-z]{2,3}(?:_\w*)?$/.test(name);
  return !isLanguage || /^en(?:_US|_001|_US_POSIX)?$/.test(name);
}
