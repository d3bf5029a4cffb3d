/**
 * `blumfeld verify DIR [--json]`: reports damage in an offline data directory, by file and byte,
 * and changes nothing.
 */
import { resolve } from 'node:path';
import {
  escapeJsonControlCharacters,
  escapeControlCharacters,
} from '../../basics/control-characters.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { type Finding, VerifyFindings } from './findings.ts';
import { booleanFlag } from '../framework/flags.ts';
import { defineCommand, describeErrorAsMessageOnly } from '../framework/command.ts';
import { verifyDirectory } from './directory.ts';
import { isDirectoryLocked, LOCK_FILE } from '../../log/directories/directory-lock.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { warn } from '../framework/warn.ts';

/**
 * Returns all findings for the directory. Rejects with an Error if it is not a directory, or in
 * use.
 */
export async function verifyStoppedBrokerDataDir(
  files: Files,
  path: string,
): Promise<VerifyFindings> {
  if (files.stat(path)?.directory !== true) {
    throw new Error(`${path} is not a directory; name a data directory`);
  }
  await assertDirectoryNotInUse(files, path);

  const findings = new VerifyFindings(path);
  verifyDirectory(files, path, findings);
  return findings;
}

export async function assertDirectoryNotInUse(files: Files, path: string): Promise<void> {
  if (await isDirectoryLocked(files, path)) {
    throw new Error(`${path} is in use by a broker (${LOCK_FILE} is locked); stop it first`);
  }
}

function formatFinding({ path, position, what: message, isHarmless }: Finding): string {
  const severity = isHarmless ? 'note ' : 'wrong';
  const location = position === undefined ? path : `${path} at byte ${position}`;
  return `${severity} ${location}: ${message}`;
}

export const VERIFY_COMMAND = defineCommand({
  usage: 'DIR [--json]',
  description: 'reports damage in a data directory, without changing anything',
  flags: { json: booleanFlag('prints one JSON value for each problem, for programs') },
  describeError: describeErrorAsMessageOnly,
  async run({ values: { json }, positionals: [path, ...extraArgs] }) {
    if (path === undefined || extraArgs.length > 0) {
      throw new Error('blumfeld verify DIR [--json] takes one data directory');
    }

    const files = new NodeFiles();
    const findings = await verifyStoppedBrokerDataDir(files, resolve(path));
    const lines = findings.entries.map((finding) =>
      json
        ? escapeJsonControlCharacters(JSON.stringify(finding))
        : escapeControlCharacters(formatFinding(finding)),
    );
    if (!json) {
      lines.push(`${findings.fileCount} files looked at, ${findings.errorCount} things wrong`);
    }

    process.stdout.write(lines.map((line) => `${line}\n`).join(''));
    if (!files.list(path).some(({ name }) => name === META_PROPERTIES_FILE || name === LOCK_FILE)) {
      warn(
        `${path} may not be a data directory; name the one with a node's ${META_PROPERTIES_FILE}, not that of a cluster or partition`,
      );
    }
    return findings.errorCount === 0 ? 0 : 1;
  },
});
