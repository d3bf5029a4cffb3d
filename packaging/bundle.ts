/**
 * Bundles build/src into build/bin: the launcher of the command, the library with its types, the parts that both of them load,
 * V8's code caches of these parts, the pages of the console, the JSON Schemas, and the notices of the bundled
 * packages. Does not bundle packages that are loaded on demand.
 */
import { chmodSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildOptions, buildSync } from 'esbuild';
import { formatProjectJsonSchema } from '../src/cli/project/format.ts';
import { readPackageVersion } from '../src/library/version.ts';
import { formatProfileJsonSchema } from '../src/profile/format.ts';
import { compileParts } from './compiled.ts';
import { bundleConsole } from './console.ts';
import { bundleLibrary } from './library.ts';
import { COMMAND_RELEASE_CHECK, NODE_TARGET } from './node-release.ts';
import { bundledNotices, inputsOf, NOTICES } from './notices.ts';
import { originOf } from './origin.ts';
import { generateParts, writeParts } from './parts.ts';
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
  target: NODE_TARGET,
  charset: 'ascii',
  // Keeps names for stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  logLevel: 'warning',
};

rmSync(bin, { recursive: true, force: true });
const origin = originOf(join(here, '../..'), readPackageVersion());
const ofLibrary = await bundleLibrary(COMMON, bin, !process.argv.includes('--without-types'));
await bundleRunners(COMMON, bin);
const generatedParts = await generateParts(origin);
writeParts(generatedParts, parts);
const ofParts = generatedParts.flatMap(({ inputs }) => inputs);

const launcher = buildSync({
  ...COMMON,
  metafile: true,
  stdin: {
    contents:
      "import { getArgsWithKafkaToolName } from '../src/cli/client-commands.js';\nimport { runCompiled } from './launcher.js';\nimport { sep } from 'node:path';\n" +
      'process.argv = getArgsWithKafkaToolName(process.argv, process.argv0);\n' +
      "runCompiled(`${__dirname}${sep}parts`, require, (...args) => require('./user-caches.cjs').findUserCaches(...args));\n",
    resolveDir: here,
  },
  external: ['./user-caches.cjs'],
  outfile: join(bin, 'main.cjs'),
  banner: { js: `#!/usr/bin/env node\n${COMMAND_RELEASE_CHECK}` },
});
// Makes the command executable. npm does so only when it links the command, and a link to a
// checkout stays in use after the next build.
chmodSync(join(bin, 'main.cjs'), 0o755);

// These files are separate from the launcher, so that a package whose caches fit does not read them.
buildSync({
  ...COMMON,
  entryPoints: {
    'user-caches': join(here, 'user-caches/lookup.js'),
    'make-caches': join(here, 'user-caches/maker.js'),
    compile: join(here, 'compile.js'),
  },
  outdir: bin,
  outExtension: { '.js': '.cjs' },
});

const ofConsole = await bundleConsole(join(here, '../../src/console'), join(bin, 'console'));

// The log cleaner's worker thread has its own, smaller file. The parts load this file from their own folder.
const cleaner = buildSync({
  ...COMMON,
  metafile: true,
  entryPoints: [join(here, '../src/broker/storage/cleaner-main.js')],
  outfile: join(parts, 'cleaner-main.js'),
  format: 'esm',
});

// The notices include AssemblyScript, because the WebAssembly of the compressors contains functions
// of its standard library.
const ofWasm = ['node_modules/assemblyscript/std'];
const inputs = [ofLibrary, ofParts, inputsOf(launcher.metafile), ofConsole, inputsOf(cleaner.metafile), ofWasm];
writeFileSync(join(bin, NOTICES), bundledNotices(inputs.flat()));
writeFileSync(join(bin, 'profile.schema.json'), formatProfileJsonSchema());
writeFileSync(join(bin, 'blumfeld.schema.json'), formatProjectJsonSchema());

compileParts(parts, process.execPath);
rmSync(target, { recursive: true, force: true });
renameSync(bin, target);
// `clients/checkout.mjs` bundles again if the origin changes.
writeFileSync(join(here, '../origin.txt'), origin);
