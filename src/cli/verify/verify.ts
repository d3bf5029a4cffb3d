/** `blumfeld verify DIR [--json]`: reports damage in an offline data directory, by file and byte, and changes nothing. */
import { resolve } from 'node:path';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { type Finding, Findings } from './findings.ts';
import { VERIFY_HELP } from '../help.ts';
import { onePath } from '../arguments.ts';
import { verifyDirectory } from './directory.ts';
import { isInUse } from '../../log/directory-lock.ts';
import { LOCK_FILE } from '../../log/log-directory.ts';
import { isError } from '../../basics/thrown.ts';

/** Returns all findings for the directory. Rejects with an Error if it is not a directory, or in use. */
export async function verifiedDirectory(files: Files, path: string): Promise<Findings> {
  if (files.stat(path)?.directory !== true) throw new Error(`${path} is not a directory; name a data directory`);
  await refuseInUse(files, path);
  const findings = new Findings(path);
  verifyDirectory(files, path, findings);
  return findings;
}

export async function refuseInUse(files: Files, path: string): Promise<void> {
  if (await isInUse(files, path)) throw new Error(`${path} is in use by a broker (${LOCK_FILE} is locked); stop it first`);
}

const textOf = ({ path, position, what, isHarmless }: Finding): string =>
  `${isHarmless ? 'note ' : 'wrong'} ${path}${position === undefined ? '' : ` at byte ${position}`}: ${what}`;

/** Returns the exit code: 0 if nothing is wrong. */
export async function verify(args: readonly string[]): Promise<number> {
  try {
    const given = onePath('verify', args, 'blumfeld verify DIR [--json] takes one data directory');
    if (given === undefined) {
      process.stdout.write(VERIFY_HELP);
      return 0;
    }
    const { path, json } = given;
    const findings = await verifiedDirectory(new NodeFiles(), resolve(path));
    const lines = findings.all.map((finding) => (json ? JSON.stringify(finding) : textOf(finding)));
    if (!json) lines.push(`${findings.fileCount} files looked at, ${findings.wrongCount} things wrong`);
    process.stdout.write(lines.map((line) => `${line}\n`).join(''));
    return findings.wrongCount === 0 ? 0 : 1;
  } catch (error) {
    if (!isError(error)) throw error;
    process.stderr.write(`${error.message}\n`);
    return 1;
  }
}
