/** `blumfeld verify DIR [--json]`: reports damage in an offline data directory, by file and byte, and changes nothing. */
import { resolve } from 'node:path';
import { escapeJsonControlCharacters, escapeControlCharacters } from '../../basics/control-characters.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { type Finding, Findings } from './findings.ts';
import { toggle } from '../flags.ts';
import { command, plainComplaint } from '../command.ts';
import { verifyDirectory } from './directory.ts';
import { isDirectoryLocked } from '../../log/directory-lock.ts';
import { LOCK_FILE } from '../../log/log-directory.ts';

/** Returns all findings for the directory. Rejects with an Error if it is not a directory, or in use. */
export async function verifiedDirectory(files: Files, path: string): Promise<Findings> {
  if (files.stat(path)?.directory !== true) throw new Error(`${path} is not a directory; name a data directory`);
  await refuseInUse(files, path);
  const findings = new Findings(path);
  verifyDirectory(files, path, findings);
  return findings;
}

export async function refuseInUse(files: Files, path: string): Promise<void> {
  if (await isDirectoryLocked(files, path))
    throw new Error(`${path} is in use by a broker (${LOCK_FILE} is locked); stop it first`);
}

const textOf = ({ path, position, what, isHarmless }: Finding): string =>
  `${isHarmless ? 'note ' : 'wrong'} ${path}${position === undefined ? '' : ` at byte ${position}`}: ${what}`;

export const VERIFY = command({
  usage: 'DIR [--json]',
  about: 'reports damage in a data directory, without changing anything',
  flags: { json: toggle('prints one JSON value for each problem, for programs') },
  complaint: plainComplaint,
  async run({ values: { json }, positionals: [path, ...more] }) {
    if (path === undefined || more.length > 0) throw new Error('blumfeld verify DIR [--json] takes one data directory');
    const findings = await verifiedDirectory(new NodeFiles(), resolve(path));
    const lines = findings.all.map((finding) =>
      json ? escapeJsonControlCharacters(JSON.stringify(finding)) : escapeControlCharacters(textOf(finding)),
    );
    if (!json) lines.push(`${findings.fileCount} files looked at, ${findings.wrongCount} things wrong`);
    process.stdout.write(lines.map((line) => `${line}\n`).join(''));
    return findings.wrongCount === 0 ? 0 : 1;
  },
});
