/**
 * Builds executables that contain Node.js. Node.js can embed a program in its own executable, including the executables for other
 * platforms.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { MODEST_RELEASE, nodeExecutable, nodeLicense, withoutSymbols } from '../image/runtime.ts';
import { compileParts } from '../compiled.ts';
import { installedModules, type Platform } from '../installed.ts';
import { noticesIn } from '../notices.ts';
import { embedding } from './embedding.ts';
import { signForMac, unsignForWindows } from './sign.ts';
import { removeUnusedData } from './unused-data.ts';

/** The newest release that the registry contains for every target. Since 25.5, Node.js can build such executables itself. */
const RELEASE = '26.14.0';

export interface Target extends Platform {
  /** The package in the registry that contains the runtime. */
  readonly runtime: string;
  /** The release of Node.js, if it is not `RELEASE`. */
  readonly release?: string;
}

export const TARGETS = {
  'linux-x64': { os: 'linux', cpu: 'x64', runtime: 'linux-x64', release: MODEST_RELEASE },
  'linux-arm64': { os: 'linux', cpu: 'arm64', runtime: 'linux-arm64', release: MODEST_RELEASE },
  'macos-arm64': { os: 'darwin', cpu: 'arm64', runtime: 'bin-darwin-arm64' },
  'windows-x64.exe': { os: 'win32', cpu: 'x64', runtime: 'win-x64' },
} satisfies Record<string, Target>;

/**
 * Files that executables leave out: add-ons of koffi for other systems, the zstd package, because
 * Node.js has its own zstd, and the launcher with its user caches, which the script inside the
 * executable replaces.
 */
const UNUSED =
  /^(?:@koromix\/(?!koffi-linux-(\w+)\/linux_\1\/)|@hpcc-js\/|blumfeld\/build\/bin\/(?:main|user-caches|make-caches|compile)\.)/;

/** The folder that caches the runtimes and the signing tool for macOS between builds. */
const KEPT = resolve('build/binary');

/** Returns the path of the smaller copy of Node.js from which `buildExecutable` builds the executable `name`. */
export const runtimeOf = (name: string): string => join(KEPT, name, 'node');

/** Returns the notices that `buildExecutable` has put into the executable `name`. */
export const noticesOf = (name: string): Buffer => readFileSync(noticesIn(join(KEPT, name, 'node_modules')));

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
export function buildExecutable(name: string, target: Target, version: string, output: string): void {
  const builder = nodeForThisMachine();
  const release = target.release ?? RELEASE;
  const node = nodeExecutable(target.runtime, KEPT, release);
  const place = join(KEPT, name);
  const modules = installedModules(place, target);
  compileParts(join(modules, 'blumfeld/build/bin/parts'), runsHere(target) ? node : undefined);

  const program = embedding(modules, UNUSED, version, { release, license: nodeLicense(KEPT, release) });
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
  if (release === MODEST_RELEASE) removeFormatOfScript(output);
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

/** The embedded program in an executable for Linux: the name of its note, and its first four bytes. */
const NOTE = Buffer.from('NODE_SEA_BLOB\0\0\0\x20\xda\x43\x01', 'latin1');
/** The position of the byte that says whether the script is a module. */
const FORMAT_AT = 9;

/**
 * Removes the byte for the script's format from the embedded program. The newer Node.js that builds
 * the executable writes this byte, but Node.js 24 does not expect it.
 */
function removeFormatOfScript(path: string): void {
  const executable = readFileSync(path);
  const name = executable.indexOf(NOTE);
  const program = name + 16;
  executable.copyWithin(program + FORMAT_AT, program + FORMAT_AT + 1, program + executable.readUInt32LE(name - 8));
  writeFileSync(path, executable);
}
