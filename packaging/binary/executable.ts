/**
 * Builds executables that contain Node.js. Node.js can embed a program in its own executable, including the executables for other
 * platforms.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LIBATOMIC, setLibraryPathToOwnFolder } from '../image/library-path.ts';
import { nodeExecutable, nodeLicense, withoutSymbols } from '../image/runtime.ts';
import { compileParts } from '../compiled.ts';
import { installedModules, type Platform } from '../installed.ts';
import { noticesIn } from '../notices.ts';
import { embedding } from './embedding.ts';
import type { Libatomic } from './libatomic.ts';
import { signForMac, unsignForWindows } from './sign.ts';
import { removeUnusedData } from './unused-data.ts';

/** The newest release that the registry contains for every target. */
const RELEASE = '26.15.0';

export interface Target extends Platform {
  /** The package in the registry that contains the runtime. */
  readonly runtime: string;
}

export const TARGETS = {
  'linux-x64': { os: 'linux', cpu: 'x64', runtime: 'linux-x64' },
  'linux-arm64': { os: 'linux', cpu: 'arm64', runtime: 'linux-arm64' },
  'macos-arm64': { os: 'darwin', cpu: 'arm64', runtime: 'bin-darwin-arm64' },
  'windows-x64.exe': { os: 'win32', cpu: 'x64', runtime: 'win-x64' },
} satisfies Record<string, Target>;

/**
 * Files that executables leave out: add-ons of koffi for other systems, and the launcher with its user caches, which the script
 * inside the executable replaces.
 */
const UNUSED =
  /^(?:@koromix\/(?!koffi-linux-(\w+)\/linux_\1\/)|blumfeld\/build\/bin\/(?:main|user-caches|make-caches|compile)\.)/;

/** The folder that caches the runtimes and the signing tool for macOS between builds. */
const KEPT = resolve('build/binary');

/** Returns the path of the smaller copy of Node.js from which `buildExecutable` builds the executable `name`. */
export const runtimeOf = (name: string): string => join(KEPT, name, 'node');

/** Returns the notices that `buildExecutable` has put into the executable `name`. */
export const noticesOf = (name: string): Buffer => readFileSync(noticesIn(join(KEPT, name, 'node_modules')));

/** Returns the library that belongs beside the executable `name`. Only those for Linux have one. */
export function libatomicOf(name: string): Buffer | undefined {
  const path = join(KEPT, name, LIBATOMIC);
  return existsSync(path) ? readFileSync(path) : undefined;
}

export const runsHere = ({ os, cpu }: Platform): boolean => os === process.platform && cpu === process.arch;

/** Returns the path of the release of Node.js that builds the executables. */
export function nodeForThisMachine(): string {
  const own = Object.values(TARGETS).find(runsHere);
  if (own === undefined) throw new Error(`executables are built on one of ${Object.keys(TARGETS).join(', ')}`);
  return nodeExecutable(own.runtime, KEPT, RELEASE);
}

/**
 * Builds the executable `output` for one target from the program in this checkout's build. `version` is the package's version.
 */
export function buildExecutable(
  name: string,
  target: Target,
  version: string,
  output: string,
  getLibatomic: () => Libatomic,
): void {
  const builder = nodeForThisMachine();
  const node = nodeExecutable(target.runtime, KEPT, RELEASE);
  const place = join(KEPT, name);
  const modules = installedModules(place, target);
  compileParts(join(modules, 'blumfeld/build/bin/parts'), runsHere(target) ? node : undefined);

  const libatomic = target.os === 'linux' ? getLibatomic() : undefined;
  if (libatomic !== undefined) writeFileSync(join(place, LIBATOMIC), libatomic.content);

  const runtime = { release: RELEASE, license: nodeLicense(KEPT, RELEASE), libatomicLicense: libatomic?.license };
  const program = embedding(modules, UNUSED, version, runtime);
  const main = join(place, 'main.cjs');
  writeFileSync(main, program.entry());
  const config = {
    main,
    executable: smaller(node, target, runtimeOf(name)),
    output,
    disableExperimentalSEAWarning: true,
    assets: program.files,
  };
  writeFileSync(join(place, 'config.json'), JSON.stringify(config));
  execFileSync(builder, ['--build-sea', join(place, 'config.json')], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  if (target.os === 'linux') setLibraryPath(output);
  if (target.os === 'darwin') signForMac(output, KEPT);
  if (target.os === 'win32') unsignForWindows(output);
}

/** Writes a smaller copy of Node.js to `path`, which it returns. */
function smaller(node: string, { os }: Target, path: string): string {
  // Node.js for Windows has no symbols to strip, because they are in a separate file.
  const runtime = os === 'win32' ? readFileSync(node) : withoutSymbols(node, os);
  removeUnusedData(runtime);
  writeFileSync(path, runtime);
  chmodSync(path, 0o755);
  return path;
}

function setLibraryPath(path: string): void {
  const executable = readFileSync(path);
  setLibraryPathToOwnFolder(executable);
  writeFileSync(path, executable);
}
