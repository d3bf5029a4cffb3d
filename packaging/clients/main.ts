/**
 * `make clients`: builds the packages for Java and Python in build/release, with the executables that are there. Arguments select
 * executables, such as `linux-x64`.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { zipSync } from 'fflate';
import { listFolder } from '../folders.ts';
import { libatomicOf, noticesOf, runtimeOf, TARGETS } from '../binary/executable.ts';
import { buildScript } from '../binary/script.ts';
import { packagedExecutable } from './archives.ts';
import { buildJavaPackages, DOCUMENTATION } from './java.ts';
import { DATE, type PackagedExecutable } from './packaged-executable.ts';
import { buildWheels } from './python.ts';
import { checkVersions } from './versions.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const folder = resolve('build/release');
checkVersions(version);
const chosen = process.argv.slice(2);

const found = Object.entries(TARGETS)
  .map(([name, { cpu }]) => {
    const platform = name.replace('.exe', '');
    return { name, platform, cpu, path: join(folder, `blumfeld-${version}-${name}`), runtime: runtimeOf(name) };
  })
  .filter(({ platform, path }) => existsSync(path) && (chosen.length === 0 || chosen.includes(platform)));
if (found.length === 0) throw new Error(`${folder} contains no executable; run make binary`);

const executables: PackagedExecutable[] = [];
for (const { name, ...executable } of found)
  executables.push(await packagedExecutable({ ...executable, notices: noticesOf(name), libatomic: libatomicOf(name) }, version));

const repository = join(folder, 'maven');
rmSync(repository, { recursive: true, force: true });
const script = buildScript(version);
buildJavaPackages(repository, version, script, executables, DOCUMENTATION);
// Zips the Maven repository, because the download page of a release can offer files, but no
// folders.
const published = listFolder(repository, { recursive: true })
  .filter((path) => statSync(join(repository, path)).isFile())
  .sort()
  .map((path) => [`maven/${path}`, readFileSync(join(repository, path))] as const);
writeFileSync(join(folder, `blumfeld-${version}-maven.zip`), zipSync(Object.fromEntries(published), { level: 0, mtime: DATE }));
buildWheels(folder, version, script, executables);
process.stdout.write(`${repository}\n${folder}/blumfeld-${version}-py3-*.whl\n`);
