/**
 * The files of the libraries that repeat the version of package.json, because Maven and pip build
 * them, too. Dependency lines in the manual also repeat the version.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

const LIBRARIES = ['clients/java/pom.xml', 'clients/python/src/blumfeld/__init__.py'];
const BEFORE_VERSION = [
  String.raw`<artifactId>blumfeld(?:-executable)?</artifactId>\s*<version>`,
  '__version__ = "',
  ':blumfeld(?:-executable)?:',
  String.raw`blumfeld(?:-|==|\.git[#@]v)`,
];
const VERSION = new RegExp(String.raw`(?<=${BEFORE_VERSION.join('|')})\d+\.\d+\.\d+`, 'g');

/** Throws an error if a file names a version other than that of `package.json`. */
export function checkVersions(version: string, paths: readonly string[] = LIBRARIES): void {
  for (const path of paths) {
    const other = readFileSync(path, 'utf8')
      .match(VERSION)
      ?.find((one) => one !== version);
    if (other !== undefined)
      throw new Error(`${path} has version ${other}, and package.json ${version}; run \`npm run version\` after \`make build\``);
  }
}

/**
 * The files that name the current version. The changelog is left out, because it also names earlier
 * versions.
 */
export function filesWithVersion(): string[] {
  const pages = execFileSync('git', ['ls-files', '*.md', ':!CHANGELOG.md'], { encoding: 'utf8' });
  return [...LIBRARIES, ...pages.trim().split('\n')];
}

export function copyVersion(version: string): void {
  for (const path of filesWithVersion()) {
    const text = readFileSync(path, 'utf8');
    const changed = text.replace(VERSION, version);
    if (changed !== text) writeFileSync(path, changed);
  }
}
