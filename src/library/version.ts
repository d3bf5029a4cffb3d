/** The version in this package's package.json. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NodeFiles } from '../world/node/node-files.ts';

export function readPackageVersion(): string {
  const files = new NodeFiles();
  const moduleFolder = dirname(fileURLToPath(import.meta.url));

  for (let folder = moduleFolder; folder !== dirname(folder); folder = dirname(folder)) {
    const path = join(folder, 'package.json');
    if (files.stat(path) === undefined) continue;

    const manifest = JSON.parse(files.readFile(path).toString()) as {
      name?: string;
      version?: string;
    };
    if (manifest.name === 'blumfeld' && manifest.version !== undefined) return manifest.version;
  }

  return 'unknown';
}

/**
 * Says where a development build comes from. The bundler defines this constant, and leaves it empty
 * in a release.
 */
declare const buildOrigin: string | undefined;

export function formatVersionLine(): string {
  const origin = typeof buildOrigin === 'string' ? buildOrigin : '';
  return origin === ''
    ? `blumfeld ${readPackageVersion()}`
    : `blumfeld ${readPackageVersion()} (${origin})`;
}
