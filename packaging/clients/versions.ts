/** package.json has the version. The libraries repeat it, because their own tools build them, too. So do dependency lines. */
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

/** The changelog also names earlier versions. */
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
