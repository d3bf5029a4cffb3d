/** A broker that was started with `--detach` is no child of the test, so only its state file shows that it still runs. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../compat/until.ts';
import { readState } from '../../src/cli/background/occupant.ts';
import { isProcessRunning } from '../../src/world/node/node-claimant.ts';

/** Does not follow symbolic links, which may lead to the checkout. */
function listFolders(folder: string): string[] {
  const children = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return [folder, ...children.flatMap(({ name }) => listFolders(join(folder, name)))];
}

/**
 * Kills the brokers whose data is below `folder`, waits for their end, and returns their data directories.
 * The removal of a folder can fail while a broker writes to it.
 */
export async function killDetachedBrokers(folder: string): Promise<string[]> {
  const dataDirs = [];
  for (const dataDir of listFolders(folder)) {
    const owner = readState(dataDir)?.owner;
    if (owner === undefined || owner.pid === process.pid || !isProcessRunning(owner.pid, owner.startedAt)) continue;

    dataDirs.push(dataDir);
    process.kill(owner.pid, 'SIGKILL');
    await until(`the end of the broker in ${dataDir}`, () => !isProcessRunning(owner.pid, owner.startedAt));
  }
  return dataDirs;
}
