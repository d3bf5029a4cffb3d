/**
 * Bundles several programs into a shared set of parts. A part is a CommonJS file that Node.js and test runners can load like any
 * other. The launcher loads it with V8's code cache.
 *
 * esbuild splits the code into ES modules, and the program would read a hundred of them on startup. So this file joins all
 * modules that an entry point needs immediately into one file, in which they call each other directly.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type BuildOptions, type Metafile, type Plugin, transform } from 'esbuild';
import { minifySync } from 'rolldown/utils';
import { inputsOf } from './notices.ts';

interface Chunk {
  readonly text: string;
  readonly output: Metafile['outputs'][string];
}

/** Chunks by their file name in esbuild. The name contains a hash of the code and its imports, except for entry points. */
type Chunks = ReadonlyMap<string, Chunk>;

/** The name of the part file that contains each chunk. */
type FilesByChunk = ReadonlyMap<string, string>;

const NAMESPACE = 'chunk';
const LOADED_PART = fileURLToPath(new URL('loaded-part.js', import.meta.url));
const IMPORT_META_URL = 'const importMetaUrl=()=>require("node:url").pathToFileURL(__filename).href;';

/**
 * A part is only a function, which `requireFrom` runs. `require` returns the function. The launcher defines no `module`, so there
 * the file evaluates to the function.
 */
const BEGIN =
  '(typeof module==="object"?run=>{module.exports=run}:run=>run)((function(exports,require,module,__filename,__dirname){';
const END = '}))';

/**
 * Two entry points that share code. They become `<first>.cjs`, `<second>.cjs`, and `shared.cjs` with the chunks that both need.
 */
interface Joined {
  /** Other parts may load every chunk of this entry point. */
  readonly first: string;
  /** Chunks that other parts also need stay in separate files. */
  readonly second: string;
}

/**
 * Writes the parts into `folder`. Each entry point gets a file `<name>.cjs` with a function `<name>`, which returns the exports.
 * Returns the paths of the bundled files.
 */
export async function bundleParts(options: BuildOptions, joined: Joined, folder: string): Promise<string[]> {
  const { chunks, inputs } = await split({ ...options, outdir: folder });
  const places = placesOf(chunks, joined);
  mkdirSync(folder, { recursive: true });
  await Promise.all(
    [...new Set(places.values())].map(async (file) => {
      const own = [...chunks.keys()].filter((name) => places.get(name) === file);
      const text = await partOf(options, chunks, places, own);
      writeFileSync(join(folder, file), `${text}//${createHash('sha256').update(text).digest('hex')}`);
    }),
  );
  return inputs;
}

async function split(options: BuildOptions): Promise<{ chunks: Chunks; inputs: string[] }> {
  const { outputFiles, metafile } = await build({
    ...options,
    format: 'esm',
    splitting: true,
    metafile: true,
    write: false,
    outExtension: { '.js': '.cjs' },
  });
  const outputs = new Map(Object.entries(metafile.outputs).map(([path, output]) => [basename(path), output]));
  const chunks: Chunks = new Map(
    outputFiles.flatMap(({ path, text }) => {
      const output = outputs.get(basename(path));
      return output === undefined ? [] : [[basename(path), { text, output }]];
    }),
  );
  return { chunks, inputs: inputsOf(metafile) };
}

function placesOf(chunks: Chunks, { first, second }: Joined): FilesByChunk {
  const [ofFirst, ofSecond] = [first, second].map((name) => loadedAtOnce(chunks, [`${name}.cjs`]));
  const others = loadedAtOnce(
    chunks,
    [...chunks.keys()].filter((name) => !ofFirst?.has(name) && !ofSecond?.has(name)),
  );
  const placeOf = (name: string): string => {
    if (ofFirst?.has(name)) return ofSecond?.has(name) ? 'shared.cjs' : `${first}.cjs`;
    return ofSecond?.has(name) && !others.has(name) ? `${second}.cjs` : name;
  };
  return new Map([...chunks.keys()].map((name) => [name, placeOf(name)]));
}

function loadedAtOnce(chunks: Chunks, names: readonly string[]): ReadonlySet<string> {
  const found = new Set(names);
  for (const name of found)
    for (const { path, kind, external } of chunks.get(name)?.output.imports ?? [])
      if (external !== true && kind !== 'dynamic-import') found.add(basename(path));
  return found;
}

/** Joins the chunks `own` in one file. It exports a function for each chunk, because most exports are never used. */
async function partOf(options: BuildOptions, chunks: Chunks, places: FilesByChunk, own: readonly string[]): Promise<string> {
  const contents = own.map((name, at) => {
    const names = chunks.get(name)?.output.exports ?? [];
    const imported = names.map((one) => `${one} as ${one}_${at}`);
    const values = names.map((one) => `${one}: ${one}_${at}`);
    return `import { ${imported.join()} } from './${name}';\nexport const ${nameOf(name)} = () => ({ ${values.join()} });\n`;
  });
  const { outputFiles } = await build({
    ...options,
    entryPoints: [],
    stdin: { contents: contents.join(''), resolveDir: '.' },
    write: false,
    // `import()` is not available in code that the launcher compiles, so this uses `require`.
    supported: { 'dynamic-import': false },
    inject: [LOADED_PART],
    plugins: [joining(chunks, places, new Set(own))],
  });
  return `${BEGIN}${IMPORT_META_URL}\n${await shortenLocalNames(outputFiles[0]?.text ?? '')}${END}\n`;
}

/** V8 keeps the text of a part in memory. Functions and classes keep their names, for stack traces. */
async function shortenLocalNames(code: string): Promise<string> {
  const { code: shortened, errors } = minifySync('part.cjs', code, {
    compress: false,
    codegen: { removeWhitespace: true, legalComments: 'inline' },
    mangle: { toplevel: false, keepNames: true },
  });
  if (errors.length > 0) throw new Error(`A part of the bundle cannot be minified: ${errors[0]?.message}`);

  // Node.js prints the source line of an uncaught error, so lines must not be too long.
  const wrapped = await transform(shortened, {
    lineLimit: 200,
    minifyWhitespace: true,
    minifySyntax: true,
    charset: 'ascii',
    target: 'node20',
  });
  return wrapped.code;
}

/** The name of a chunk's function: the chunk's name without characters that are invalid in identifiers. */
const nameOf = (chunk: string): string => chunk.replace(/\.cjs$/, '').replaceAll(/\W/g, '_');

const NAMED_IMPORT = /\bimport\{([^{}]*)\}from"\.\/([^"]+)";/g;

/**
 * Rewrites imports. Chunks in the same file refer to each other directly, and chunks in other files are loaded with `require`,
 * once for the whole file. `loadedNow(import(...))` loads a chunk synchronously.
 */
function joining(chunks: Chunks, places: FilesByChunk, own: ReadonlySet<string>): Plugin {
  const textOf = (name: string): string => chunks.get(name)?.text ?? '';
  const file = (name: string): string => `require("./${places.get(name)}")`;
  const exportsOf = (name: string): string => `${file(name)}.${nameOf(name)}()`;
  const imports = [...own].flatMap((name) => [...textOf(name).matchAll(NAMED_IMPORT)]);
  const foreign = (name: string): string => {
    const lists = imports.filter(([, , from]) => from === name).map(([, list = '']) => list.replaceAll(/ as [^,]+/g, ''));
    const used = new Set(lists.join().match(/[^,]+/g));
    return used.size === 0 ? `${file(name)};` : `export const{${[...used].join()}}=${exportsOf(name)};`;
  };
  const rewritten = (text: string): string =>
    text
      // Parts have a `require` function, and creating another one takes a millisecond.
      .replaceAll(/\bcreateRequire\d*\(import\.meta\.url\)/g, 'require')
      .replaceAll('import.meta.url', 'importMetaUrl()')
      .replaceAll(/\bloadedNow\(import\("\.\/([^"]+)"\)\)/g, (_, name: string) => `loadedNow(()=>${exportsOf(name)})`)
      .replaceAll(/\bimport\("\.\/([^"]+)"\)/g, (_, name: string) => `loadedPart(()=>${exportsOf(name)})`);
  return {
    name: 'joining',
    setup: (build) => {
      build.onResolve({ filter: /^\.\// }, ({ path, kind }) =>
        kind === 'require-call' ? { path, external: true } : { path: basename(path), namespace: NAMESPACE },
      );
      build.onResolve({ filter: /^[^.]/, namespace: NAMESPACE }, ({ path }) => ({ path, external: true, sideEffects: false }));
      build.onLoad({ filter: /./, namespace: NAMESPACE }, ({ path }) => ({
        contents: own.has(path) ? rewritten(textOf(path)) : foreign(path),
        loader: 'js',
      }));
    },
  };
}
