/**
 * The last steps of `clients/install.mjs`: packages the broker with one language's library. The first argument is `executable`
 * for this machine's executable, or `javascript`.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { buildExecutable, libatomicOf, nodeForThisMachine, noticesOf, runsHere, TARGETS } from '../binary/executable.ts';
import { readOwnLibatomic } from '../binary/libatomic.ts';
import { buildScript } from '../binary/script.ts';
import { LIBATOMIC } from '../image/library-path.ts';
import { NOTICES } from '../notices.ts';
import { buildVersionOf } from '../origin.ts';
import { factsOf, quickXz, quickZst } from './archives.ts';
import { buildJavaPackages, installJavaPackages } from './java.ts';
import type { PackagedExecutable } from './packaged-executable.ts';
import { completeWheels } from './python.ts';

const say = (step: string): void => void process.stdout.write(`blumfeld: ${step}\n`);

const [form, language, wheelFolder = '', python = 'python3'] = process.argv.slice(2);
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const folder = resolve('build/this-machine');
const changedAtMs = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** The libraries of both languages share the executable, until the broker is compiled again. */
function ownExecutable(): Omit<PackagedExecutable, 'zst' | 'xz'> & { readonly content: Buffer } {
  const own = Object.entries(TARGETS).find(([, target]) => runsHere(target));
  if (own === undefined) throw new Error(`executables are built on one of ${Object.keys(TARGETS).join(', ')}`);
  const [platform, target] = own;
  const path = join(folder, `blumfeld-${version}-${platform}`);
  const libraryPath = join(folder, LIBATOMIC);
  if (changedAtMs(path) < changedAtMs('build/bin/main.cjs')) {
    say(`downloading Node.js and building the executable for ${platform}`);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const unfinished = join(folder, 'blumfeld');
    buildExecutable(platform, target, version, unfinished, () => readOwnLibatomic(nodeForThisMachine()));
    writeFileSync(join(folder, NOTICES), noticesOf(platform));
    const library = libatomicOf(platform);
    if (library !== undefined) writeFileSync(libraryPath, library);
    renameSync(unfinished, path);
  }
  say('compressing the executable');
  const content = readFileSync(path);
  const libatomic = existsSync(libraryPath) ? readFileSync(libraryPath) : undefined;
  return { platform, content, libatomic, facts: factsOf(content, version), notices: readFileSync(join(folder, NOTICES)) };
}

const own = form === 'executable' ? ownExecutable() : undefined;
const script = buildScript(version);
if (language === 'python') {
  const executables = own === undefined ? [] : [{ ...own, xz: await quickXz(own.content, python) }];
  completeWheels(wheelFolder, buildVersionOf('.', version, 'python'), script, executables);
} else {
  const executables = own === undefined ? [] : [{ ...own, zst: await quickZst(own.content) }];
  say('building the library with Maven, which first downloads what it lacks');
  const repository = join(folder, 'maven');
  buildJavaPackages(repository, version, script, executables);
  installJavaPackages(repository, version, own?.platform);
  say(
    own === undefined
      ? `io.blumfeld:blumfeld:${version} is in the local Maven repository; its tests need Node.js`
      : `io.blumfeld:blumfeld:${version} and its executable for ${own.platform} are in the local Maven repository`,
  );
}
