/**
 * `blumfeld --licenses`. The standalone executable is a single file, so this command is the only
 * way to read the licences in it.
 */
import { fileURLToPath } from 'node:url';
import { NodeFiles } from '../world/node/node-files.ts';

/** The paths are relative to this module, which runs from build/bin/parts or from build/src/cli. */
const LICENSE_PATHS = ['../../../LICENSE', '../../bin/THIRD-PARTY-NOTICES.txt'];

/** Blumfeld's licence, then the notices of the software that it contains. */
export function readLicenses(): string {
  const files = new NodeFiles();
  return LICENSE_PATHS.map((path) =>
    files.readFile(fileURLToPath(new URL(path, import.meta.url))).toString(),
  ).join('\n');
}
