import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const PARTS = 'build/bin/parts';

/** The bundler wraps lines anywhere, also inside strings, which would hide a text from a search. */
export const readPart = (fileName: string): string => readFileSync(join(PARTS, fileName), 'latin1').replaceAll(/\\?\n/g, '');

/** The file name of the largest part with this name, which also has a hash. */
export function findPart(name: 'start' | 'shared' | 'client'): string {
  const fileNames = readdirSync(PARTS).filter((file) => new RegExp(`^${name}-\\w{8}\\.cjs$`).test(file));
  const [largest] = fileNames.sort((a, b) => readPart(b).length - readPart(a).length);
  if (largest === undefined) throw new Error(`${PARTS} has no part ${name}`);
  return largest;
}
