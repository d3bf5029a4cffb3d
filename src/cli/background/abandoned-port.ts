/**
 * Lets a broker start right after `rm -rf data`, by waiting for the old detached process to release
 * the port.
 */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { getPortNotePath } from './state-file.ts';

/**
 * Waits for the end of a detached process that has the port but has lost its data directory. Loads
 * the code for that only if a Blumfeld has left a note file for this port, which is rare.
 */
export async function waitForAbandonedPort(port: number): Promise<void> {
  if (tryOrUndefined(() => new NodeFiles().stat(getPortNotePath(port))) === undefined) return;
  await (await import('./port-owner.ts')).waitForOwnerWithoutData(port);
}
