/** Lets a start follow `rm -rf data` at once, while the old process still has the port. */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { getPortNotePath } from './state-file.ts';

/** Without a note, which is the usual case, this loads no further code. */
export async function waitForAbandonedPort(port: number): Promise<void> {
  if (tryOrUndefined(() => new NodeFiles().stat(getPortNotePath(port))) === undefined) return;
  await (await import('./port-owner.ts')).waitForOwnerWithoutData(port);
}
