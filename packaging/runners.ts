/** Builds the fixtures for test runners, such as `blumfeld/vitest`: each as CommonJS and as an ES module, with their types. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildOptions, build, type Plugin } from 'esbuild';

interface Runner {
  /** The expression that gives CommonJS the hooks. */
  readonly hooks: string;
  /** The module with the hooks, if only an ES module can load it. */
  readonly imported?: string;
  /** The types of the exports that only this runner has. */
  readonly exports?: Readonly<Record<string, string>>;
}

const OF_ALL = ['useBroker', 'useCluster', 'getBroker', 'getCluster'];
const OF_NODE = ['test', 'it', 'describe', 'before', 'beforeEach', 'afterEach', 'after'];
const RUNNERS: Readonly<Record<string, Runner>> = {
  'node-test': {
    hooks: "require('node:test')",
    exports: Object.fromEntries(OF_NODE.map((name) => [name, `typeof import('node:test').${name}`])),
  },
  vitest: { hooks: 'globalThis', imported: 'vitest' },
  // Jest itself provides this module to every file that it loads.
  jest: {
    hooks: "require('@jest/globals')",
    exports: { testOnBlumfeld: '(title: string, run: () => unknown, timeoutMs?: number) => void' },
  },
  mocha: { hooks: 'globalThis' },
};

/** The fixtures use the same classes as programs that import the library. */
const LIBRARY: Plugin = {
  name: 'library',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^\.\.\/(?:broker|cluster)\.js$/ }, () => ({ path: '../broker.cjs', external: true })),
};

export async function bundleRunners(options: BuildOptions, bin: string): Promise<void> {
  const outdir = join(bin, 'runners');
  const source = fileURLToPath(new URL('../src/library/runners', import.meta.url));
  const entryPoints = Object.keys(RUNNERS).map((name) => ({ in: join(source, `${name}.js`), out: `${name}-hooks` }));
  const common = { ...options, outdir, plugins: [LIBRARY] };
  await build({
    ...common,
    entryPoints,
    outExtension: { '.js': '.cjs' },
    define: { 'import.meta.url': 'importMetaUrl' },
    banner: { js: '"use strict";const importMetaUrl=require("node:url").pathToFileURL(__filename).href;' },
  });
  await build({ ...common, entryPoints: [join(source, '../thread/thread-main.js')], format: 'esm' });

  for (const [runner, { hooks, imported, exports = {} }] of Object.entries(RUNNERS)) {
    const write = (ending: string, ...lines: string[]): void =>
      writeFileSync(join(outdir, runner + ending), `${lines.join('\n')}\n`);
    const types = { ...Object.fromEntries(OF_ALL.map((name) => [name, `Fixtures['${name}']`])), ...exports };
    const names = `{ ${Object.keys(types).join(', ')} }`;
    const code = `'./${runner}-hooks.cjs'`;
    write('.cjs', `const ${names} = require(${code}).fixturesOf(${hooks});`, `module.exports = ${names};`);
    if (imported === undefined) write('.js', `export ${names} from './${runner}.cjs';`);
    else
      write(
        '.js',
        `import * as hooks from '${imported}';`,
        `import { fixturesOf } from ${code};`,
        `export const ${names} = fixturesOf(hooks);`,
      );
    const declarations = Object.entries(types).map(([name, type]) => `export declare const ${name}: ${type};`);
    for (const ending of ['.d.cts', '.d.ts'])
      write(ending, "import type { Fixtures } from '../types/library.js';", ...declarations);
  }
}
