/** Copies the compiled code to a folder in which a search may change it. */
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export function copyBuild(folder: string): void {
  const filter = (path: string): boolean => !/\.(map|d\.ts|tsbuildinfo)$|\/build\/(bin|release)$/.test(path);

  for (const name of ['build', 'package.json']) cpSync(join(ROOT, name), join(folder, name), { recursive: true, filter });
  for (const name of ['node_modules', 'docs', 'protocol', 'src', 'test', 'build/bin'])
    symlinkSync(join(ROOT, name), join(folder, name));
}
