/** Downloads Node.js for images and executables from packages in the npm registry. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The release in the image. */
export const NODE_RELEASE = '26.15.1';

/** Returns the path of the executable. `platform` is the end of the package's name, such as `linux-x64`. `folder` is a cache. */
export function nodeExecutable(platform: string, folder: string, release = NODE_RELEASE): string {
  const target = join(folder, `node-${release}-${platform}`);
  const executable = join(target, platform.startsWith('win') ? 'node.exe' : 'node');
  if (existsSync(executable)) return executable;
  mkdirSync(target, { recursive: true });
  const packed = execFileSync('npm', ['pack', '--silent', `node-${platform}@${release}`], {
    cwd: target,
    encoding: 'utf8',
  }).trim();
  execFileSync('tar', ['-xzf', packed, '--strip-components', '2', 'package/bin'], { cwd: target });
  return executable;
}

/** The licences of Node.js and its components. Not every runtime package contains them. */
export function nodeLicense(kept: string, release = NODE_RELEASE): string {
  const folder = dirname(nodeExecutable('linux-x64', kept, release));
  const path = join(folder, 'LICENSE');
  if (!existsSync(path)) {
    const packed = readdirSync(folder).find((name) => name.endsWith('.tgz')) ?? '';
    execFileSync('tar', ['-xzf', packed, '--strip-components', '1', 'package/LICENSE'], { cwd: folder });
  }
  return path;
}

/** Strips the symbols, a quarter of the executable's size, if the machine has a tool for it. For macOS, it is `llvm-strip`. */
export function withoutSymbols(executable: string, os = 'linux'): Buffer {
  const stripped = `${executable}.stripped`;
  // Native add-ons need the global symbols, so `-x` keeps them on macOS. Executables for Linux have
  // a second copy of these symbols, which stripping keeps.
  const options = os === 'darwin' ? ['-x'] : [];
  const isDone = ['llvm-strip', 'strip'].some(
    (tool) => spawnSync(tool, [...options, '-o', stripped, executable], { stdio: 'ignore' }).status === 0,
  );
  return readFileSync(isDone ? stripped : executable);
}
