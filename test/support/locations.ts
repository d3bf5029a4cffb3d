/** Finds files for tests, which run from their sources, and from `build` in the suites of compat. */
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

export const MODULE_EXTENSION = extname(import.meta.url);

const MODULES = new URL('../../', import.meta.url);
const BUILD = MODULE_EXTENSION === '.ts' ? new URL('build/', MODULES) : MODULES;

export const CHECKOUT = fileURLToPath(new URL('..', BUILD));

/** Takes the path of a source file, or of a folder with its last slash. */
export const urlOfModule = (path: string): string => new URL(path.replace(/\.ts$/, MODULE_EXTENSION), MODULES).href;
export const pathOfModule = (path: string): string => fileURLToPath(urlOfModule(path));

/** Takes the name of a file in `build/bin`. */
export const urlOfBundle = (name: string): string => new URL(`bin/${name}`, BUILD).href;
export const pathOfBundle = (name: string): string => fileURLToPath(urlOfBundle(name));
