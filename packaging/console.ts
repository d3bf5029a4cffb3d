/**
 * Bundles the pages of src/console into build/bin/console, for the control interface: one HTML page for all URLs, scripts and
 * styles. Code that only some pages need is in separate files.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { inputsOf } from './notices.ts';

/**
 * esbuild writes a file for each set of pages that share code, which splits the first page into many small files. If every
 * component imports the shell, all pages share the code of the first page, and it stays together.
 */
const wholeFirstPage = (source: string): Plugin => ({
  name: 'whole-first-page',
  setup: (bundler) => {
    const shell = JSON.stringify(resolve(source, 'shell/shell.tsx'));
    bundler.onLoad({ filter: /\.tsx$/ }, ({ path }) => ({
      contents: `${readFileSync(path, 'utf8')}import ${shell};`,
      loader: 'tsx',
    }));
  },
});

/**
 * `source` is src/console. File names contain a hash of the contents, so that browsers can cache them. Returns the paths of the
 * bundled files.
 */
export async function bundleConsole(source: string, target: string): Promise<string[]> {
  rmSync(target, { recursive: true, force: true });
  const assets = join(target, 'assets');
  mkdirSync(assets, { recursive: true });
  const { metafile } = await build({
    entryPoints: [
      ...['main.tsx', 'main.css', 'pages.css', 'schemas/decoder.ts'].map((path) => join(source, path)),
      'uplot/dist/uPlot.min.css',
    ],
    outdir: assets,
    bundle: true,
    minify: true,
    splitting: true,
    metafile: true,
    format: 'esm',
    target: ['chrome123', 'firefox120', 'safari17.5'],
    entryNames: '[name]-[hash]',
    chunkNames: '[name]-[hash]',
    charset: 'utf8',
    legalComments: 'eof',
    logLevel: 'warning',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins: [wholeFirstPage(source)],
  });
  let page = readFileSync(join(source, 'page.html'), 'utf8');
  for (const [path, { entryPoint }] of Object.entries(metafile.outputs)) {
    // The page refers to the entry files by their names without a hash.
    if (entryPoint !== undefined) page = page.replace(basename(path).replace(/-\w{8}\./, '.'), basename(path));
  }
  // Preloads the scripts that main.tsx imports. Otherwise, the browser would request them only
  // after it has read the main script.
  const main = Object.values(metafile.outputs).find(({ entryPoint }) => entryPoint?.endsWith('main.tsx'));
  const preloads = (main?.imports ?? [])
    .filter(({ kind }) => kind === 'import-statement')
    .map(({ path }) => `<link rel="modulepreload" href="/assets/${basename(path)}" />\n`);
  writeFileSync(join(target, 'index.html'), page.replace('</head>', `${preloads.join('')}</head>`));
  cpSync(join(source, 'icon.svg'), join(assets, 'icon.svg'));
  return inputsOf(metafile);
}
