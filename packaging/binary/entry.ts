/** The code inside an executable and inside the portable script. It unpacks the program's files, and runs the command there. */
import { createRequire } from 'node:module';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { getArgsWithKafkaToolName } from '../../src/cli/client-commands.ts';
import { storeCompiled } from '../compiled.ts';
import { runCompiled } from '../launcher.ts';
import { cacheFolders, type Program, unpack } from './unpack.ts';

/** The functions of `node:sea` that this script uses. */
interface Assets {
  getAssetKeys(): string[];
  getRawAsset(name: string): ArrayBuffer;
}

const BIN = 'node_modules/blumfeld/build/bin';

/** Defined by the build. */
declare const programName: string;
/** The files of the portable script, with one character for each byte. */
declare const programTexts: Readonly<Record<string, string>> | undefined;

function embedded(name: string): Program {
  const texts = programTexts;
  if (texts !== undefined)
    return { name, paths: Object.keys(texts), contentOf: (path) => Buffer.from(texts[path] ?? '', 'latin1') };
  const assets = process.getBuiltinModule('node:sea') as unknown as Assets;
  return { name, paths: assets.getAssetKeys(), contentOf: (path) => new Uint8Array(assets.getRawAsset(path)) };
}

function home(): string {
  try {
    return homedir();
  } catch {
    return ''; // The user of a container may have no entry in the system's list.
  }
}

function unpacked(program: Program): string | undefined {
  const uid = process.getuid?.();
  const { platform, env } = process;
  try {
    return unpack(program, cacheFolders({ platform, env, home: home(), temporary: tmpdir(), uid }), uid);
  } catch (error) {
    process.stderr.write(`blumfeld: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
    return undefined;
  }
}

/**
 * Returns the arguments as Node.js passes them to a script. `blumfeld cluster` forks its brokers with the name of the script as
 * the first argument. An executable can only run its embedded script, so this function removes that name.
 */
function argumentsOf(script: string): string[] {
  const [program = '', , ...args] = process.argv;
  if (args[0] === script) args.shift();
  return [...getArgsWithKafkaToolName([program, script, ...args], process.argv0)];
}

const folder = unpacked(embedded(programName));
if (folder !== undefined) {
  const bin = join(folder, BIN);
  process.argv = argumentsOf(join(bin, 'main.cjs'));
  const folderOfParts = join(bin, 'parts');
  const parts = runCompiled(folderOfParts, createRequire(join(folderOfParts, 'command.cjs')));
  // Executables for other platforms have no code caches, so the first run of a command stores them.
  process.on('exit', () => {
    try {
      storeCompiled(parts, folderOfParts);
    } catch {
      // If the cache cannot be stored, the next run compiles the code again.
    }
  });
}
