/** Builds the wheels for Python: one with the portable script for all systems, and one for each executable. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { strFromU8, strToU8, unzipSync, type Zippable, zipSync } from 'fflate';
import type { Script } from '../binary/script.ts';
import { LIBATOMIC } from '../image/library-path.ts';
import { NOTICES } from '../notices.ts';
import { DATE, type PackagedExecutable } from './packaged-executable.ts';

/** The systems on which Node.js runs, in the names of wheels: glibc 2.28 on Linux, and macOS 13.5. */
const TAGS: Readonly<Record<string, string>> = {
  'linux-x64': 'manylinux_2_28_x86_64',
  'linux-arm64': 'manylinux_2_28_aarch64',
  'macos-arm64': 'macosx_13_0_arm64',
  'windows-x64': 'win_amd64',
};

/** The tag of the wheel that pip selects if no other one fits. */
const ANY = 'py3-none-any';

/** Writes the wheels into the folder `destination`. */
export function buildWheels(
  destination: string,
  version: string,
  script: Script,
  executables: readonly PackagedExecutable[],
): void {
  const pip = ['-m', 'pip', 'wheel', '--quiet', '--no-deps', '--config-settings', 'executable=none'];
  execFileSync('python3', [...pip, '--wheel-dir', destination, 'clients/python'], { stdio: ['ignore', 'inherit', 'inherit'] });
  completeWheels(destination, version, script, executables);
}

/** Adds the script to the wheel that flit wrote into `destination`, and writes a copy of the wheel with each executable. */
export function completeWheels(
  destination: string,
  version: string,
  script: Script,
  executables: readonly Omit<PackagedExecutable, 'zst'>[],
): void {
  const path = join(destination, `blumfeld-${version}-${ANY}.whl`);
  const about = `blumfeld-${version}.dist-info`;
  const pure = { ...unzipSync(readFileSync(path)), [`${about}/licenses/LICENSE`]: readFileSync('LICENSE') };
  const notices = `${about}/licenses/${NOTICES}`;
  writeFileSync(
    path,
    wheelWith(pure, about, ANY, { 'blumfeld_executable/blumfeld.cjs': script.content, [notices]: script.notices }),
  );
  for (const executable of executables) {
    const tag = `py3-none-${TAGS[executable.platform]}`;
    writeFileSync(
      join(destination, `blumfeld-${version}-${tag}.whl`),
      wheelWith(pure, about, tag, {
        'blumfeld_executable/blumfeld.properties': strToU8(executable.facts),
        'blumfeld_executable/blumfeld.xz': executable.xz,
        ...(executable.libatomic && { [`blumfeld_executable/${LIBATOMIC}`]: executable.libatomic }),
        [notices]: executable.notices,
      }),
    );
  }
}

type Files = Readonly<Record<string, Uint8Array>>;

function wheelWith(pure: Files, about: string, tag: string, added: Files): Uint8Array {
  const { [`${about}/RECORD`]: _record, [`${about}/WHEEL`]: wheel = new Uint8Array(), ...others } = pure;
  const text = strFromU8(wheel)
    .replace(ANY, tag)
    .replace(/(?<=Root-Is-Purelib: ).*/, String(tag === ANY));
  const files: Files = { ...others, ...added, [`${about}/WHEEL`]: strToU8(text) };
  const record = Object.entries(files).map(
    ([path, content]) => `${path},sha256=${createHash('sha256').update(content).digest('base64url')},${content.length}\n`,
  );
  const all: Zippable = {
    ...Object.fromEntries(
      Object.entries(files).map(([path, content]) => [path, [content, { level: path.endsWith('.xz') ? 0 : 6 }]]),
    ),
    [`${about}/RECORD`]: strToU8(`${record.join('')}${about}/RECORD,,\n`),
  };
  return zipSync(all, { mtime: DATE });
}
