/**
 * Bundles the command and the library into a shared set of parts. A part is a CommonJS file that Node.js and test runners can load
 * like any other. The launcher loads it with V8's code cache.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transform } from 'esbuild';
import { type ChunkingContext, type CodeSplittingGroup, type OutputChunk, type Plugin, rolldown } from 'rolldown';
import { deferredApis } from './deferred-apis.ts';
import { NODE_TARGET } from './node-release.ts';

export interface Part {
  readonly fileName: string;
  readonly code: string;
  /** The paths of the bundled files. */
  readonly inputs: readonly string[];
  /** Source maps as JSON, if they were asked for. The first leads from `code` to the text that the second describes. */
  readonly sourceMaps: readonly string[];
}

const compiledPathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const ENTRY_POINTS = { command: compiledPathOf('../src/cli/main.js'), library: compiledPathOf('published.js') };
const START_MODULE = compiledPathOf('../src/cli/start/start.js');
/** What the client commands and `--version` load, also to find the broker of their folder. They need none of its code. */
const BROKERLESS_MODULES = [
  ENTRY_POINTS.command,
  compiledPathOf('../src/cli/client.js'),
  compiledPathOf('../src/cli/project/folder-broker.js'),
  compiledPathOf('../src/library/version.js'),
];

/**
 * A part is only a function, which `requireFrom` runs. `require` returns the function. The launcher defines no `module`, so there
 * the file evaluates to the function. The global `module` of `node --eval` is not the part's.
 */
const BEGIN =
  '(typeof module==="object"&&module!==globalThis.module?run=>{module.exports=run}:run=>run)((function(exports,require,module,__filename,__dirname){';
const END = '}))';

/**
 * esbuild numbers a variable that hides another one: `e2`, `e3`. If the minifier had used up these names, each such variable
 * would be longer, and the part `start` by a twentieth.
 */
const NUMBERED_NAMES = 'abcdefghijklmnopqrstuvwxyz'
  .split('')
  .flatMap((letter) => [2, 3, 4, 5, 6, 7, 8, 9].map((digit) => `${letter}${digit}`));

/** `origin` is the text that `blumfeld --version` adds. */
export async function generateParts(origin: string, hasSourceMaps = false): Promise<Part[]> {
  const bundle = await rolldown({
    input: ENTRY_POINTS,
    platform: 'node',
    // Optional accelerators of ws, which works without them.
    external: ['bufferutil', 'utf-8-validate'],
    preserveEntrySignatures: 'allow-extension',
    // A constant in another part would cost an export, and a call at each use.
    optimization: { inlineConst: { mode: 'all' } },
    transform: { target: NODE_TARGET, define: { buildOrigin: JSON.stringify(origin) } },
    plugins: [OWN_REQUIRE, splitCodecs(), deferredApis()],
    checks: { ineffectiveDynamicImport: false, pluginTimings: false },
  });

  const { output } = await bundle.generate({
    format: 'cjs',
    entryFileNames: '[name].cjs',
    // The hash in the name makes a program that runs during an upgrade fail to find a part, instead
    // of loading a part of the other version.
    chunkFileNames: '[name]-[hash].cjs',
    hashCharacters: 'base36',
    // `import()` is not available in code that the launcher compiles.
    dynamicImportInCjs: false,
    externalLiveBindings: false,
    minifyInternalExports: true,
    esModule: false,
    codeSplitting: { groups: groupStartupModules() },
    // V8 keeps the text of a part in memory. Functions and classes keep their names, for stack traces.
    minify: { compress: false, mangle: { keepNames: true, reserved: NUMBERED_NAMES }, codegen: { removeWhitespace: true } },
    comments: { legal: true, annotation: false, jsdoc: false },
    sourcemap: hasSourceMaps && 'hidden',
  });
  await bundle.close();

  return Promise.all(output.flatMap((file) => (file.type === 'chunk' ? wrapChunk(file) : [])));
}

export function writeParts(parts: readonly Part[], folder: string): void {
  mkdirSync(folder, { recursive: true });
  for (const { fileName, code } of parts) writeFileSync(join(folder, fileName), code);
}

/**
 * Groups the modules that `start` imports into two parts, so that a broker does not read a hundred
 * files on startup. Commands without a broker load only the part `shared`, not `start`.
 */
function groupStartupModules(): CodeSplittingGroup[] {
  const importsByModule = new Map<string, ReadonlySet<string>>();
  const isImportedBy = (root: string, id: string, context: ChunkingContext): boolean => {
    if (!importsByModule.has(root)) importsByModule.set(root, listStaticImports(root, context));
    return importsByModule.get(root)?.has(id) === true;
  };

  const isShared = (id: string, context: ChunkingContext): boolean =>
    isImportedBy(START_MODULE, id, context) && BROKERLESS_MODULES.some((root) => isImportedBy(root, id, context));
  return [
    { name: (id, context) => (isShared(id, context) ? 'shared' : undefined), priority: 1 },
    { name: (id, context) => (isImportedBy(START_MODULE, id, context) ? 'start' : undefined) },
  ];
}

function listStaticImports(root: string, context: ChunkingContext): ReadonlySet<string> {
  if (context.getModuleInfo(root) === null) throw new Error(`the bundle lacks ${root}; adapt packaging/parts.ts`);

  const ids = new Set([root]);
  for (const id of ids) for (const importedId of context.getModuleInfo(id)?.importedIds ?? []) ids.add(importedId);
  return ids;
}

async function wrapChunk({ fileName, code, map, moduleIds }: OutputChunk): Promise<Part> {
  // Node.js prints the source line of an uncaught error, so lines must not be too long. The launcher reads Latin-1.
  const wrapped = await transform(code.replace(/^#!.*/, ''), {
    banner: BEGIN,
    footer: END,
    lineLimit: 200,
    minifyWhitespace: true,
    minifySyntax: true,
    charset: 'ascii',
    target: NODE_TARGET,
    sourcemap: map !== null && 'external',
  });

  return {
    fileName,
    code: `${wrapped.code}//${createHash('sha256').update(wrapped.code).digest('hex')}`,
    inputs: moduleIds,
    sourceMaps: map === null ? [] : [wrapped.map, map.toString()],
  };
}

/**
 * Replaces `createRequire` with the `require` function that each part already has, because creating
 * another one takes a millisecond.
 */
const OWN_REQUIRE: Plugin = {
  name: 'own-require',
  resolveId: {
    filter: { id: /^node:module$/ },
    handler: (id, importer) => (importer?.includes('node_modules') ? undefined : `\0${id}`),
  },
  load: {
    filter: { id: /^\0node:module$/ },
    handler: () => 'export const createRequire = () => require;',
  },
};

const CLIENT_TABLE_PATTERN = /generated[\\/]apis\.js$|connections[\\/]peer-apis\.js$/;
const CODEC_PATTERN = /wire[\\/]generated[\\/](?!server-apis)[a-z-]+\.js$/;
const CLIENT_SUFFIX = '?client';

/**
 * Brokers use one half of each codec, and clients the other. The bundler does not divide modules, so clients import a second copy.
 * Each copy then contains only the functions that are used.
 */
function splitCodecs(): Plugin {
  const clientTables = new Set<string>();

  return {
    name: 'codec-halves',
    resolveId(id, importer = '') {
      const path = join(dirname(importer), id);
      if (!CLIENT_TABLE_PATTERN.test(importer) || !CODEC_PATTERN.test(path)) return undefined;

      clientTables.add(importer);
      return path + CLIENT_SUFFIX;
    },
    load: {
      filter: { id: /\?client$/ },
      handler(id) {
        return this.fs.readFile(id.slice(0, -CLIENT_SUFFIX.length), { encoding: 'utf8' });
      },
    },
    buildEnd(error) {
      if (error !== undefined || clientTables.size === 2) return;
      throw new Error(`${CLIENT_TABLE_PATTERN} matches ${clientTables.size} of two files; adapt packaging/parts.ts`);
    },
  };
}
