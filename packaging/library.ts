/**
 * Builds the library that programs import: its classes, whose code is in the parts, and their types. The only implementation is
 * CommonJS, which test runners such as Jest load without configuration. The ES module re-exports the CommonJS module, so that a
 * program that uses both gets the same `Broker` class. The types also exist in both forms.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildOptions, buildSync } from 'esbuild';
import { formatReleaseCheck } from './node-release.ts';
import { inputsOf } from './notices.ts';

const here = fileURLToPath(new URL('.', import.meta.url));

/**
 * Loads the classes from the parts, with code caches if Node.js itself has loaded this file. Otherwise, all parts come through
 * `require`: Jest runs them in its own context, and bundlers find them because the path has a fixed beginning and end.
 */
const LOADED = `import { LIBRARY_PART, loadCompiled } from './launcher.js';
import { requireFrom } from './part-registry.js';
import { join } from 'node:path';
const folder = join(__dirname, 'parts');
const library = isLoadedByNode
  ? loadCompiled(folder, LIBRARY_PART, require, () => require('./user-caches.cjs').findUserCachesOfLibrary(folder)).exports
  : requireFrom(folder, require, codeOf)(\`./\${LIBRARY_PART}\`);
export const { Broker, Cluster } = library;
`;
/** The bundler would rewrite these uses of `require` and `module`. */
const UNBUNDLED =
  'const codeOf=id=>require(`./parts/${id.slice(2,-4)}.cjs`),' +
  'isLoadedByNode=module instanceof process.getBuiltinModule("node:module");';

/** Returns the paths of the bundled files. */
export async function bundleLibrary(options: BuildOptions, bin: string, hasTypes: boolean): Promise<string[]> {
  mkdirSync(bin, { recursive: true });
  const { metafile } = buildSync({
    ...options,
    metafile: true,
    stdin: { contents: LOADED, resolveDir: here },
    banner: { js: formatReleaseCheck('throw new Error(message)') + UNBUNDLED },
    external: ['./user-caches.cjs'],
    outfile: join(bin, 'broker.cjs'),
  });
  writeFileSync(join(bin, 'broker.js'), "export { Broker, Cluster } from './broker.cjs';\n");
  if (!hasTypes) return inputsOf(metafile);

  const { bundleTypes } = await import('./types.ts');
  const ofTypes = await bundleTypes(here, join(bin, 'types'));
  writeFileSync(join(bin, 'broker.d.ts'), "export * from './types/library.js';\n");
  return [...inputsOf(metafile), ...ofTypes];
}
