/** Collects the logs of nodes and clients in the folder COMPAT_LOGS, which `compat/run` keeps if the suite fails. */
import { appendFileSync, linkSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';

const FOLDER = process.env['COMPAT_LOGS'];

/** Writes at once, so that a suite that is ended at its time limit loses nothing. */
export function keepStream(fileName: string, stream: Readable | null): void {
  if (FOLDER === undefined) return;

  const path = join(FOLDER, fileName.replaceAll(/[^\w.]+/g, '-'));
  stream?.on('data', (chunk: Buffer) => appendFileSync(path, chunk));
}

/** A hard link grows with the file, and outlasts its temporary folder. */
export function keepFile(fileName: string, sourcePath: string): void {
  if (FOLDER === undefined) return;

  try {
    linkSync(sourcePath, join(FOLDER, fileName));
  } catch (error) {
    // A node that restarts has its link already.
    if ((error as { code?: string }).code !== 'EEXIST') console.log(`${sourcePath} is not kept: ${String(error)}`);
  }
}
