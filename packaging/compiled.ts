/** Stores V8's code caches of the parts where `runCompiled` looks for them. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheOf, type Compiled } from './launcher.ts';

/** Stores V8's code caches of the parts that ran. Keeps existing caches that V8 has accepted. */
export function storeCompiled(parts: readonly Compiled[]): void {
  for (const { filename, mark, script } of parts) {
    if (script.cachedDataRejected === false) continue;
    const path = cacheOf(filename);
    const temporary = `${path}.${process.pid}.tmp`;
    writeFileSync(temporary, Buffer.concat([Buffer.from(mark), script.createCachedData()]));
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
    // Each run replaces the caches of the parts that it loads. `start` runs last, because its startup matters most.
    for (const args of [
      ['run', '--report', '--', node, '--version'],
      ['topic', '--help'],
      ['start', '--host', '127.0.0.1', '--port', '0', '--topic', 'orders:2', '--data-dir', join(data, 'data')],
    ]) {
      const { status, stderr } = spawnSync(node, ['build/packaging/compile.js', folder, ...args], {
        stdio: ['ignore', 'ignore', 'pipe'],
        encoding: 'utf8',
      });
      if (status !== 0) throw new Error(`blumfeld ${args[0]} could not be run to compile it: ${stderr}`);
    }
  } finally {
    rmSync(data, { recursive: true, force: true });
  }
}
