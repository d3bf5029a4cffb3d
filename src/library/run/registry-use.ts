/** Tells `blumfeld check` that a client has asked a schema registry of its run. */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { SharedDirectory } from '../../world/node/node-shared-directory.ts';

/** A file in BLUMFELD_REPORT_DIR. A registry may run in another process than the nodes. */
export const REGISTRY_USED_FILE = 'registry-used';

/** Never throws, because the variable can outlive its run. */
export function noteRegistryUse(): void {
  const path = process.env['BLUMFELD_REPORT_DIR'];
  if (path) tryOrUndefined(() => new SharedDirectory(path).replaceFile(REGISTRY_USED_FILE));
}
