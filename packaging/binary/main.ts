/** `make binary`: builds executables that contain Node.js, in build/release. Arguments select targets, such as `linux-x64`. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { layerOf } from '../image/layer.ts';
import { LIBATOMIC } from '../image/library-path.ts';
import { NOTICES } from '../notices.ts';
import { buildExecutable, libatomicOf, noticesOf, TARGETS } from './executable.ts';
import { downloadLibatomic } from './libatomic.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const folder = resolve('build/release');
const chosen = process.argv.slice(2);
const unknown = chosen.find((name) => !Object.hasOwn(TARGETS, name));
if (unknown !== undefined) throw new Error(`unknown target ${unknown}; use ${Object.keys(TARGETS).join(', ')}`);

/** Writes the executable `path` into an archive, with the library that it needs. */
async function writeArchive(name: string, path: string, libatomic: Buffer): Promise<void> {
  const { blob } = await layerOf([
    { path: 'blumfeld', content: readFileSync(path), mode: 0o755 },
    { path: LIBATOMIC, content: libatomic, mode: 0o644 },
    { path: 'LICENSE', content: readFileSync('LICENSE'), mode: 0o644 },
    { path: NOTICES, content: noticesOf(name), mode: 0o644 },
  ]);
  writeFileSync(`${path}.tar.gz`, blob);
}

mkdirSync(folder, { recursive: true });
for (const [name, target] of Object.entries(TARGETS)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const output = join(folder, `blumfeld-${version}-${name}`);
  buildExecutable(name, target, version, output, () => downloadLibatomic(target.cpu));
  const libatomic = libatomicOf(name);
  if (libatomic !== undefined) await writeArchive(name, output, libatomic);
  process.stdout.write(`${output}: ${(statSync(output).size / 1e6).toFixed(0)} MB\n`);
}
