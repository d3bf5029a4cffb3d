/** Writes the notices of other people's code: the name, version and licence text of each package that we distribute. */
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import type { Metafile } from 'esbuild';

/** The name of the file in build/bin, in wheels and in jars. */
export const NOTICES = 'THIRD-PARTY-NOTICES.txt';

export interface NodeRelease {
  readonly release: string;
  /** The path of the file with the licences of Node.js and its components. */
  readonly license: string;
  /** The licence text of the libatomic that is shipped beside Node.js. */
  readonly libatomicLicense?: string | undefined;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** The longest match is the innermost package. */
const PACKAGE_FOLDER = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^.@/][^/]*(?=\/)/;
const LICENSE_FILE = /^(?:licen[cs]e|copying)(?:[-_]\w+|-[\w.-]+\d)?(?:\.(?:md|txt))?$/i;
/**
 * The Apache License requires that a package's NOTICE file is passed on. That file does not count
 * as the package's licence.
 */
const NOTICE_FILE = /^notice(?:\.(?:md|txt))?$/i;
const RULE = '='.repeat(80);

/** The files that esbuild has read. It also lists the modules that a package disables for browsers, which it has not read. */
export const inputsOf = ({ inputs }: Metafile): string[] => Object.keys(inputs).filter((path) => !path.startsWith('(disabled):'));

/** The notices of the packages that contain the files `inputs`. Throws an error if a package has no licence text. */
export function bundledNotices(inputs: readonly string[]): string {
  return `Blumfeld contains the following software of others, under these licences.\n${noticesOfPackages(inputs)}`;
}

/** The path of the notices in a folder `node_modules` in which the package is installed. */
export const noticesIn = (modules: string): string => join(modules, 'blumfeld/build/bin', NOTICES);

/**
 * Images and executables also contain Node.js and the package's dependencies. Adds them to the notices in `modules`. `shipped` are
 * the paths of the files that are embedded or bundled. The portable script contains no Node.js.
 */
export function addRuntimeNotices(modules: string, shipped: readonly string[], node?: NodeRelease): void {
  const files = shipped.filter((path) => relative(join(modules, 'blumfeld'), path).startsWith('..'));
  const path = noticesIn(modules);
  const ofNode = node === undefined ? '' : section(`Node.js ${node.release}`, readFileSync(node.license, 'utf8'));
  const ofLibatomic = node?.libatomicLicense === undefined ? '' : section('libatomic', node.libatomicLicense);
  appendFileSync(path, noticesOfPackages(files, readFileSync(path, 'utf8')) + ofNode + ofLibatomic);
}

/** Omits the notices that are already in the text `known`. */
function noticesOfPackages(files: readonly string[], known = ''): string {
  const folders = new Set(files.flatMap((path) => PACKAGE_FOLDER.exec(relative('.', path).replaceAll('\\', '/'))?.[0] ?? []));
  const notices = new Set([...folders].map(noticeOf));
  return [...notices]
    .filter((notice) => !known.includes(notice))
    .sort()
    .join('');
}

function noticeOf(folder: string): string {
  const manifest = manifestOf(folder);
  const title = `${manifest.name} ${manifest.version}`;
  const text = licenseTextIn(folder) ?? licenseOfAddOn(manifest);
  if (text === undefined)
    throw new Error(
      `${title} is shipped, but ${folder} has no licence text; use a version with a LICENSE file, or another package`,
    );
  return section(title, text);
}

const section = (title: string, text: string): string =>
  `\n${RULE}\n${title}\n${RULE}\n\n${text.replaceAll('\r\n', '\n').trimEnd()}\n`;

const manifestOf = (folder: string): Manifest => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;

/** The package's own licence, then its notices and the licences of the code that it has copied into its folders. */
function licenseTextIn(folder: string): string | undefined {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => [LICENSE_FILE, NOTICE_FILE].some((name) => name.test(basename(path))) && !path.includes('node_modules/'))
    .sort()
    .map((path) => ({ path, text: readFileSync(join(folder, path), 'utf8').trimEnd() }))
    .filter(({ text }) => text !== '');
  const own = files.find(({ path }) => dirname(path) === '.' && LICENSE_FILE.test(path));
  if (own === undefined) return undefined;
  const others = files.filter((file) => file !== own).map(({ path, text }) => `--- ${path} ---\n\n${text}`);
  return [own.text, ...others].join('\n\n');
}

/**
 * A native add-on has one package for each platform, usually without a licence text. The text is in the add-on's main package in
 * this checkout, which has the same version and lists these packages as optional.
 */
function licenseOfAddOn({ name, version }: Manifest): string | undefined {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as { packages: Record<string, Manifest> };
  const main = Object.entries(packages).find(
    ([folder, one]) => folder !== '' && one.version === version && one.optionalDependencies?.[name] === version,
  );
  return main === undefined ? undefined : licenseTextIn(main[0]);
}
