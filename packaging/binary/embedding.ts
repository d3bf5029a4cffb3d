/** What the executables and the portable script have in common: the files that they embed, and the code that unpacks them. */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type BuildOptions, buildSync } from 'esbuild';
import { listFolder } from '../folders.ts';
import { addRuntimeNotices, inputsOf, type NodeRelease } from '../notices.ts';

/**
 * The files to embed. The licence files of other packages are left out, because the notices file
 * contains their texts.
 */
const WANTED = /(?:\.(?:cjs|js|node|cache)|package\.json|^blumfeld\/LICENSE|NOTICES\.txt)$|^blumfeld\/build\/bin\/console\//;
const UNUSED =
  /^(?:node-forge\/dist\/|re2js\/build\/index\.(?:umd\.)?js|blumfeld\/build\/bin\/(?:broker\.|types\/|parts\/library\.))/;

const ENTRY: BuildOptions = {
  entryPoints: ['build/packaging/binary/entry.js'],
  bundle: true,
  platform: 'node',
  format: 'cjs',
  logLevel: 'warning',
};

export interface Embedding {
  /** The absolute path of each file, by its path in the unpacked folder. */
  readonly files: Readonly<Record<string, string>>;
  /** Returns the code that unpacks and runs the files. It contains `texts`. Without them, it reads the executable's assets. */
  entry(texts?: Readonly<Record<string, string>>): string;
}

/** Selects the files of the package that is installed in `modules`, except those that match `unused`, and adds their notices. */
export function embedding(modules: string, unused: RegExp, version: string, node?: NodeRelease): Embedding {
  const paths = listFolder(modules, { recursive: true })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => WANTED.test(path) && !UNUSED.test(path) && !unused.test(path) && statSync(join(modules, path)).isFile())
    .sort();
  const files = Object.fromEntries(paths.map((path) => [`node_modules/${path}`, join(modules, path)]));
  // This trial build only lists the bundled files for the notices. The final code contains a digest
  // that covers the notices, so it can only be built afterwards.
  const { metafile } = buildSync({ ...ENTRY, write: false, metafile: true });
  addRuntimeNotices(modules, [...inputsOf(metafile), ...Object.values(files)], node);
  const digest = createHash('sha256');
  for (const path of paths) digest.update(`${path}\0`).update(readFileSync(join(modules, path)));
  const programName = JSON.stringify(`${version}-${digest.digest('hex').slice(0, 16)}`);
  return {
    files,
    entry: (texts) => {
      const define = { programName, programTexts: texts === undefined ? 'undefined' : JSON.stringify(texts) };
      return buildSync({ ...ENTRY, write: false, define }).outputFiles[0]?.text ?? '';
    },
  };
}
