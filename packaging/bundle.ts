/**
 * Bundles build/src into build/bin: the launcher of the command, the library with its types, the parts that both of them load,
 * V8's code caches of these parts, the pages of the console, the JSON Schema of profiles, and the notices of the bundled
 * packages. Does not bundle packages that are loaded on demand.
 */
import { chmodSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildOptions, buildSync, type Plugin } from 'esbuild';
import { readPackageVersion } from '../src/library/version.ts';
import { formatProfileJsonSchema } from '../src/profile/format.ts';
import { compileParts } from './compiled.ts';
import { bundleConsole } from './console.ts';
import { deferredApis } from './deferred-apis.ts';
import { bundleLibrary } from './library.ts';
import { bundledNotices, inputsOf, NOTICES } from './notices.ts';
import { originOf } from './origin.ts';
import { bundleParts } from './parts.ts';
import { bundleRunners } from './runners.ts';

const here = fileURLToPath(new URL('.', import.meta.url));
const target = join(here, '../bin');
/** The new bundle is built here, and replaces the previous one when it is complete, because the previous one may be in use. */
const bin = `${target}.new`;
const parts = join(bin, 'parts');

const COMMON: BuildOptions = {
  bundle: true,
  platform: 'node',
  format: 'cjs',
  target: 'node20',
  charset: 'ascii',
  // Keeps names for stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  logLevel: 'warning',
};

/**
 * Brokers use one half of each codec, and clients the other. esbuild does not divide modules, so clients import a second copy.
 * Each copy then contains only the functions that are used.
 */
const CODEC_HALVES: Plugin = {
  name: 'codec-halves',
  setup: (build) => {
    build.onResolve({ filter: /\/[a-z-]+\.js$/ }, ({ path, importer, resolveDir }) => {
      const codec = join(resolveDir, path);
      const isClient = /wire\/generated\/apis\.js$|connections\/peer-apis\.js$/.test(importer);
      return isClient && CODEC.test(codec) ? { path: codec, suffix: '?client' } : undefined;
    });
  },
};
const CODEC = /wire\/generated\/(?!server-apis)[a-z-]+\.js$/;

rmSync(bin, { recursive: true, force: true });
const source = join(here, '../src');
const origin = originOf(join(here, '../..'), readPackageVersion());
const ofLibrary = await bundleLibrary(COMMON, bin, !process.argv.includes('--without-types'));
await bundleRunners(COMMON, bin);
const entryPoints = {
  command: join(source, 'cli/main.js'),
  start: join(source, 'cli/start/start.js'),
  client: join(source, 'cli/client.js'),
  library: join(here, 'classes.js'),
};
const ofParts = await bundleParts(
  {
    ...COMMON,
    entryPoints,
    define: { buildOrigin: JSON.stringify(origin) },
    plugins: [CODEC_HALVES, deferredApis()],
  },
  { first: 'start', second: 'client' },
  parts,
);

const launcher = buildSync({
  ...COMMON,
  metafile: true,
  stdin: {
    contents:
      "import { getArgsWithKafkaToolName } from '../src/cli/client-commands.js';\nimport { runCompiled } from './launcher.js';\n" +
      'process.argv = getArgsWithKafkaToolName(process.argv, process.argv0);\nrunCompiled(`${__dirname}/parts`, require);\n',
    resolveDir: here,
  },
  outfile: join(bin, 'main.cjs'),
  banner: { js: '#!/usr/bin/env node' },
});
// npm sets this mode only when it links the command, and a link to a checkout outlives the build.
chmodSync(join(bin, 'main.cjs'), 0o755);

const ofConsole = await bundleConsole(join(here, '../../src/console'), join(bin, 'console'));

// The log cleaner's worker thread has its own, smaller file. The parts load this file from their own folder.
const cleaner = buildSync({
  ...COMMON,
  metafile: true,
  entryPoints: [join(here, '../src/broker/storage/cleaner-main.js')],
  outfile: join(parts, 'cleaner-main.js'),
  format: 'esm',
  packages: 'external',
});

// The WebAssembly of the compressors contains functions of AssemblyScript's standard library.
const ofWasm = ['node_modules/assemblyscript/std'];
const inputs = [ofLibrary, ofParts, inputsOf(launcher.metafile), ofConsole, inputsOf(cleaner.metafile), ofWasm];
writeFileSync(join(bin, NOTICES), bundledNotices(inputs.flat()));
writeFileSync(join(bin, 'profile.schema.json'), formatProfileJsonSchema());

compileParts(parts, process.execPath);
rmSync(target, { recursive: true, force: true });
renameSync(bin, target);
// `clients/checkout.mjs` bundles again if the origin changes.
writeFileSync(join(here, '../origin.txt'), origin);
