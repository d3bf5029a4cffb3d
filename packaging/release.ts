/**
 * `make release`: writes the npm package, the image's archive, the executables, the packages for Java and Python, and their
 * checksums to build/release. Tests each of these files that can run on this machine, and prints how to publish them.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, createReadStream, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { basename, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isFileManagerFile } from '../src/basics/file-manager-files.ts';
import { runsHere, TARGETS } from './binary/executable.ts';
import { checkVersions } from './clients/versions.ts';
import { originOf } from './origin.ts';
import { packed } from './packed.ts';
import { type Command, tried } from './trial.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const origin = originOf('.', version);
const versionLine = origin === '' ? `blumfeld ${version}` : `blumfeld ${version} (${origin})`;
const folder = resolve('build/release');
const named = (end: string): string => join(folder, `blumfeld-${version}${end}`);
const START = ['start', '--port', '0', '--data-dir', 'data'];

const TOOLS = {
  'apt-get': "downloads the image's system files and libatomic; use Debian or Ubuntu",
  mvn: 'builds the library for Java; install Maven and a JDK',
  python3: 'builds the wheels; install Python with pip',
  tar: 'unpacks Node.js; install tar',
};

/**
 * Exits if a tool is missing, before the last release's files are deleted and before the long steps
 * begin.
 */
function checkTools(): void {
  const missing = Object.entries(TOOLS).filter(([tool]) => spawnSync(tool, ['--version']).status !== 0);
  if (missing.length === 0) return;
  for (const [tool, purpose] of missing) process.stderr.write(`make release needs ${tool}, which ${purpose}\n`);
  process.stderr.write(
    'For your team, clients/pack.mjs is enough: see docs/teams.md. `make binary` builds only the executables.\n',
  );
  process.exit(1);
}

function run(command: string, ...args: string[]): void {
  execFileSync(command, args, { stdio: ['ignore', 'inherit', 'inherit'] });
}

function say(path: string, result: string): void {
  process.stdout.write(`${basename(path)}: ${result}\n`);
}

async function attempt(path: string, broker: Command, client: Command, published?: string): Promise<void> {
  const said = execFileSync(client[0], [...client.slice(1), '--version'], { encoding: 'utf8' }).trim();
  if (said !== versionLine) throw new Error(`${basename(path)} is ${said}, and not ${versionLine}`);
  say(path, `tried, ready after ${(await tried(broker, client, published)).toFixed(0)} ms`);
}

/** Tests the image if `docker` is connected to an engine. */
async function attemptImage(path: string, client: Command): Promise<void> {
  if (spawnSync('docker', ['version'], { stdio: 'ignore' }).status !== 0) {
    say(path, 'not tried, no container engine answers');
    return;
  }
  execFileSync('docker', ['load', '--quiet', '--input', path], { stdio: ['ignore', 'ignore', 'inherit'] });
  const port = await freePort();
  const address = `localhost:${port}`;
  const options = [
    '--rm',
    '-p',
    `127.0.0.1:${port}:9092`,
    '-e',
    'KAFKA_LOG_CLEANER_BACKOFF_MS',
    '-e',
    `BLUMFELD_PUBLISHED=${address}`,
  ];
  await attempt(path, ['docker', 'run', ...options, 'blumfeld'], client, address);
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  return port;
}

async function checksumOf(path: string): Promise<string> {
  const digest = createHash('sha256');
  await pipeline(createReadStream(path), digest);
  return `${digest.digest('hex')}  ${basename(path)}\n`;
}

checkTools();
checkVersions(version);
// Bundles again if the build's origin is out of date. A commit or a tag changes the origin but no
// source file, so make does not notice it.
if (readFileSync('build/origin.txt', 'utf8') !== origin) run(process.execPath, 'build/packaging/bundle.js');
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
const program = packed(folder);
const image = named('-image.tar');
run(process.execPath, 'build/packaging/image/main.js', '--archive');
copyFileSync('build/image/blumfeld.tar', image);
run(process.execPath, 'build/packaging/binary/main.js');
run(process.execPath, 'build/packaging/clients/main.js');

const place = join(folder, 'installed');
run('npm', 'install', '--silent', '--no-audit', '--no-fund', '--prefix', place, program);
const installed = join(place, 'node_modules/.bin/blumfeld');
await attempt(program, [installed, ...START], [installed]);
await attemptImage(image, [installed]);
rmSync(place, { recursive: true });
for (const [name, target] of Object.entries(TARGETS)) {
  const path = named(`-${name}`);
  if (runsHere(target)) await attempt(path, [path, ...START], [path]);
  else say(path, 'not tried, it is for another system');
}

run('compat/run', 'testing', 'maven', 'python');

const sums = await Promise.all(
  readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && !isFileManagerFile(entry.name))
    .map(({ name }) => name)
    .sort()
    .map((name) => checksumOf(join(folder, name))),
);
writeFileSync(join(folder, 'SHA256SUMS'), sums.join(''));
process.stdout.write(sums.join(''));

const steps = /^`make release` ends with[^]*?^```sh\n([^]*?)^```$/m.exec(readFileSync('RELEASING.md', 'utf8'))?.[1];
if (steps === undefined) throw new Error('RELEASING.md does not contain the steps that publish a release');
if (origin !== '') process.stdout.write(`\nThese files are ${origin}. The first step below builds those to publish.\n`);
process.stdout.write(`\nTo publish version ${version}:\n\n${steps.replaceAll('VERSION', version)}`);
