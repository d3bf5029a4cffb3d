import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const PARTS = 'build/bin/parts';

/** The bundler wraps lines anywhere, also inside strings, which would hide a text from a search. */
export const readPart = (fileName: string): string => readFileSync(join(PARTS, fileName), 'latin1').replaceAll(/\\?\n/g, '');
