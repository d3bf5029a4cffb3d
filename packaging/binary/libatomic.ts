/** Gets the library of GCC that Node.js needs on Linux, and that the packages put beside the executable. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Entry } from '../image/layer.ts';
import { LIBATOMIC } from '../image/library-path.ts';
import { downloadBothSystems, downloadSystem } from '../image/systems.ts';

export interface Libatomic {
  readonly content: Buffer;
  readonly license: string;
}

/** The image has the same packages, so both share their downloads. */
const KEPT = resolve('build/image');
const NOTICE =
  'Copyright Free Software Foundation, Inc. Under the GNU General Public License 3 or later, with the GCC Runtime Library\n' +
  'Exception 3.1. The source is the folder libatomic of GCC, at https://gcc.gnu.org.';
/** The versions of glibc after 2.28, with which the library would refuse systems that run Node.js. */
const NEWER_GLIBC = /GLIBC_(?:2\.(?:29|[3-9]\d)|ABI_\w+)/;

/** For files that others get. Needs apt. */
export function downloadLibatomic(cpu: string): Libatomic {
  const architecture = cpu === 'arm64' ? 'arm64' : 'amd64';
  const systems = cpu === process.arch ? [downloadSystem(architecture, KEPT)] : downloadBothSystems(KEPT, console.log);
  const files = systems.flatMap((system) => (system.architecture === architecture ? system.files : []));

  const content = contentOf(files, /\/libatomic\.so\.1\./);
  const needed = NEWER_GLIBC.exec(content.toString('latin1'));
  if (needed !== null) throw new Error(`the ${LIBATOMIC} of this machine's mirror needs ${needed[0]}; build on Debian 12 or 13`);

  const texts = [/\/doc\/gcc-\d+-base\/copyright$/, /\/common-licenses\/GPL-3$/].map((path) => contentOf(files, path));
  return { content, license: [NOTICE, ...texts].join('\n\n') };
}

/** For a package that its user builds, on any distribution: the copy that `node` loads on this machine. */
export function readOwnLibatomic(node: string): Libatomic {
  const program = `process.report.getReport().sharedObjects.find((path) => path.endsWith('/${LIBATOMIC}'))`;
  const path = execFileSync(node, ['-p', program], { encoding: 'utf8' }).trim();
  return { content: readFileSync(path), license: NOTICE };
}

function contentOf(files: readonly Entry[], path: RegExp): Buffer {
  for (const file of files) if ('content' in file && path.test(file.path)) return Buffer.from(file.content);
  throw new Error(`the packages of this machine's mirror have no file that matches ${path}; build on Debian`);
}
