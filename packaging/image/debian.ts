/** Extracts the system files of the image from Debian packages: a shell, its tools and the libraries that Node.js needs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Architecture, Entry } from './layer.ts';
import { USUAL_BASE } from './public-base.ts';

export type AptSettings = Readonly<Record<string, string>>;

/** The mirror has not delivered what the image needs. */
export class AptError extends Error {}

export const PACKAGES = [
  'bash',
  'busybox-static',
  'coreutils',
  'libatomic1',
  'libbsd0',
  'libc6',
  'libgcc-s1',
  'libmd0',
  'libstdc++6',
  'libtinfo6',
  'netcat-openbsd',
  'tini',
];

/** The package with the texts of the GPL and other licences, to which the `copyright` files refer. */
export const COMMON_LICENSES = 'base-files';

export const PROGRAMS = ['bash', 'busybox', 'env', 'nc.openbsd', 'timeout', 'tini'];

/** Keeps only runtime files and licences of the packages. */
const WANTED = [
  /^lib(?:64)?\/(?:(?:x86_64|aarch64)-linux-gnu\/)?(?:ld-|lib)[^/]*\.so[^/]*$/,
  new RegExp(`^bin/(?:${PROGRAMS.join('|')})$`),
  /^share\/doc\/[^/]+\/copyright$/,
  // A package's folder can be a link to the folder of another package.
  /^share\/doc\/[^/]+$/,
  /^share\/common-licenses\//,
];

/**
 * The busybox tools that scripts and users need. The shell is bash. `timeout` and `env` are not from busybox, because busybox's
 * versions would run its own `nc`, which does not support `-z`.
 */
const TOOLS = (
  '[ awk base64 basename cat chmod chown clear cmp cp cut date df diff dirname du echo egrep expr false fgrep find free grep gunzip ' +
  'gzip head hexdump hostname id ip kill killall less ln ls md5sum mkdir mktemp more mv netstat nl nproc nslookup od paste pidof ping ' +
  'printf ps pwd readlink realpath rev rm rmdir sed seq setsid sha256sum shuf sleep sort stat strings tac tail tar tee telnet test ' +
  'top touch tr true tty uname uniq unzip usleep vi watch wc wget which who whoami xargs xxd yes'
).split(' ');

/** Needs apt and dpkg; the machine can have any architecture. `folder` is a cache. `sources` can name another mirror. */
export function debianFiles(architecture: Architecture, folder: string, sources: AptSettings): Entry[] {
  const root = join(folder, 'root');
  const licenses = join(folder, 'licenses');
  const complete = join(folder, 'complete');
  const contents = [...PACKAGES, COMMON_LICENSES].join();
  if (!existsSync(complete) || readFileSync(complete, 'utf8') !== contents) {
    rmSync(folder, { recursive: true, force: true });
    for (const name of ['lists/partial', 'archives/partial']) mkdirSync(join(folder, name), { recursive: true });
    writeFileSync(join(folder, 'status'), '');
    runApt(architecture, folder, sources, 'update');
    extract(architecture, folder, sources, PACKAGES, root);
    checkPrograms(architecture, root);
    extract(architecture, folder, sources, [COMMON_LICENSES, ...packagesLinkedFrom(root)], licenses);
    writeFileSync(complete, contents);
  }
  return [
    ...['bin', 'lib', 'lib64'].map((name) => ({ path: name, to: `usr/${name}` })),
    ...foundIn(root),
    ...foundIn(licenses, 'usr/share'),
    ...TOOLS.map((name) => ({ path: `usr/bin/${name}`, to: 'busybox' })),
    { path: 'usr/bin/sh', to: 'bash' },
    ...['nc', 'netcat'].map((name) => ({ path: `usr/bin/${name}`, to: 'nc.openbsd' })),
    textFile('etc/passwd', 'root:x:0:0:root:/root:/bin/bash\nappuser:x:1000:0:appuser:/home/appuser:/bin/bash\n'),
    textFile('etc/group', 'root:x:0:\nappuser:x:1000:\n'),
    textFile('etc/nsswitch.conf', 'hosts: files dns\n'),
  ];
}

const textFile = (path: string, content: string): Entry => ({ path, content, mode: 0o644 });

/**
 * Throws if the extracted packages lack a program. A distribution other than Debian may keep it in
 * another package.
 */
function checkPrograms(architecture: Architecture, root: string): void {
  const missing = PROGRAMS.filter((name) => !['bin', 'usr/bin'].some((place) => existsSync(join(root, place, name))));
  if (missing.length === 0) return;
  throw new AptError(`the packages for ${architecture} lack ${missing.join(', ')}; \`make image BASE=${USUAL_BASE}\` needs none`);
}

/** The packages that contain the `copyright` files of others, such as that of GCC for its libraries. */
function packagesLinkedFrom(root: string): Set<string> {
  const docs = join(root, 'usr/share/doc');
  const links = readdirSync(docs, { withFileTypes: true }).filter((entry) => entry.isSymbolicLink());
  return new Set(links.map(({ name }) => readlinkSync(join(docs, name))));
}

function extract(
  architecture: Architecture,
  folder: string,
  sources: AptSettings,
  packages: readonly string[],
  target: string,
): void {
  runApt(architecture, folder, sources, 'download', ...packages);
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.deb'))) {
    execFileSync('dpkg-deb', ['-x', join(folder, name), target]);
    rmSync(join(folder, name));
  }
}

/** Runs apt with separate lists and caches, so that it needs no root rights and changes nothing on the machine. */
function runApt(architecture: Architecture, folder: string, sources: AptSettings, ...command: string[]): void {
  const settings = {
    'Dir::State': folder,
    'Dir::State::status': join(folder, 'status'),
    'Dir::Cache': folder,
    'APT::Architecture': architecture,
    'APT::Architectures': architecture,
    'APT::Sandbox::User': 'root',
    ...sources,
  };
  const options = Object.entries(settings).flatMap(([name, value]) => ['-o', `${name}=${value}`]);
  const { status } = spawnSync('apt-get', [...options, '-qq', ...command], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  if (status !== 0) throw new AptError(`apt could not download the packages for ${architecture}; see its errors above`);
}

/** Returns the wanted files of the extracted packages, with all paths below `usr`, as in Debian. */
function foundIn(root: string, below = ''): Entry[] {
  return readdirSync(join(root, below), { recursive: true, encoding: 'utf8' }).flatMap((name): Entry[] => {
    const path = join(below, name);
    const inUsr = path.replace(/^usr\//, '');
    const source = join(root, path);
    const status = lstatSync(source);
    if (status.isDirectory() || !WANTED.some((pattern) => pattern.test(inUsr))) return [];
    if (status.isSymbolicLink()) return [{ path: `usr/${inUsr}`, to: readlinkSync(source).replace(/^\/lib/, '/usr/lib') }];
    return [{ path: `usr/${inUsr}`, content: readFileSync(source), mode: status.mode & 0o777 }];
  });
}
