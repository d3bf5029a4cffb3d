/** Stores V8's code caches of the parts where `runCompiled` looks for them. */
import { spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { prependChecksum } from './checksum.ts';
import { cacheOf, type Compiled, LIBRARY_PART } from './launcher.ts';

/** Stores V8's code caches of the parts that ran. Keeps existing caches that V8 has accepted. */
export function storeCompiled(parts: readonly Compiled[], target: string): void {
  for (const { filename, mark, script } of parts) {
    if (script.cachedDataRejected === false) continue;
    const path = join(target, basename(cacheOf(filename)));
    const temporary = `${path}.${process.pid}.tmp`;
    writeFileSync(temporary, prependChecksum(Buffer.concat([Buffer.from(mark), script.createCachedData()])));
    renameSync(temporary, path);
  }
}

/**
 * Rebuilds the caches of the parts in `folder` with the Node.js executable `node`. If `node` is undefined, only removes the
 * caches.
 */
export function compileParts(folder: string, node: string | undefined): void {
  for (const name of readdirSync(folder)) if (name.endsWith('.cache')) rmSync(join(folder, name));
  if (node === undefined) return;
  const data = mkdtempSync(join(tmpdir(), 'blumfeld-compile-'));
  try {
    // Each run replaces the caches of the parts that it loads.
    for (const args of listCompiledCommands(node, data))
      compileCommand(node, ['build/packaging/compile.js', folder, folder, ...args]);
  } finally {
    rmSync(data, { recursive: true, force: true });
  }
}

/**
 * The commands whose code gets caches. `start` comes last, because its caches matter most. The
 * commands run beside the user's brokers, so they must take no default port, and no project's file. `scratch` is an empty
 * folder.
 */
export const listCompiledCommands = (node: string, scratch: string): string[][] => [
  ['run', '--project', 'none', '--report', '--', node, '--version'],
  ['topic', '--help'],
  [LIBRARY_PART],
  [
    'start',
    '--project',
    'none',
    '--host',
    '127.0.0.1',
    '--port',
    '0',
    '--control',
    '0',
    '--topic',
    'orders:2',
    '--data-dir',
    join(scratch, 'data'),
  ],
];

/** `args` are the path of `compile.ts` as JavaScript, and its arguments. */
export function compileCommand(node: string, args: readonly string[], options: SpawnSyncOptions = {}): void {
  const { status, stderr } = spawnSync(node, args, {
    ...options,
    stdio: ['ignore', 'ignore', 'pipe'],
    encoding: 'utf8',
    killSignal: 'SIGKILL',
    windowsHide: true,
  });
  if (status !== 0) throw new Error(`blumfeld ${args[3]} could not be run to compile it: ${stderr}`);
}
