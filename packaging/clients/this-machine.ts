/** The last steps of `clients/install.mjs`: builds this machine's executable, and packages it with one language's library. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { buildExecutable, noticesOf, runsHere, TARGETS } from '../binary/executable.ts';
import { factsOf, quickXz, quickZst } from './archives.ts';
import { buildJavaPackages, installJavaPackages } from './java.ts';
import { completeWheels } from './python.ts';

const say = (step: string): void => void process.stdout.write(`blumfeld: ${step}\n`);

const [language, wheelFolder = '', python = 'python3'] = process.argv.slice(2);
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const own = Object.entries(TARGETS).find(([, target]) => runsHere(target));
if (own === undefined) throw new Error(`executables are built on one of ${Object.keys(TARGETS).join(', ')}`);
const [platform, target] = own;

const folder = resolve('build/this-machine');
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
say(`downloading Node.js and building the executable for ${platform}`);
const path = join(folder, 'blumfeld');
buildExecutable(platform, target, version, path);
const content = readFileSync(path);
const facts = factsOf(content, version);
const notices = noticesOf(platform);

say('compressing the executable');
if (language === 'python') {
  completeWheels(wheelFolder, version, [{ platform, facts, notices, xz: await quickXz(content, python) }]);
} else {
  const zst = await quickZst(content);
  say('building the library with Maven');
  const repository = join(folder, 'maven');
  buildJavaPackages(repository, version, [{ platform, facts, notices, zst }]);
  installJavaPackages(repository, version, platform);
  say(`io.blumfeld:blumfeld:${version} and its executable for ${platform} are in the local Maven repository`);
}
