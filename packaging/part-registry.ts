import { sep } from 'node:path';

/** The code of a part. */
export type Run = (exports: unknown, require: NodeJS.Require, module: object, filename: string, folder: string) => void;

/** `id` begins with `./`. `join` would look at each character, until V8 starts its optimizing compiler for that. */
export const getPartPath = (folder: string, id: string): string => folder + sep + id.slice(2);

/**
 * Returns a `require` function that runs each part of `folder` once, and loads other modules with `require`. The parts need their
 * own registry, because test runners clear the registry of Node.js. A part that is loaded later would then get a second copy of
 * the classes.
 */
export function requireFrom(folder: string, require: NodeJS.Require, codeOf: (id: string) => Run): NodeJS.Require {
  const loaded = new Map<string, unknown>();
  const requirePart = (id: string): unknown => {
    if (!id.startsWith('./')) return explainFailure(id, () => require(id) as unknown);
    if (!loaded.has(id)) {
      const module = { exports: {} };
      const run = explainFailure(id, () => codeOf(id));
      run(module.exports, required, module, getPartPath(folder, id), folder);
      loaded.set(id, module.exports);
    }
    return loaded.get(id);
  };
  const required = Object.assign(requirePart, require);
  return required;
}

function explainFailure<T>(id: string, load: () => T): T {
  try {
    return load();
  } catch (error) {
    const { code, message, name } = error as NodeJS.ErrnoException;
    if (name === 'ReferenceError' && process.env['JEST_WORKER_ID'] !== undefined) {
      const remedy = 'await each call of the broker, and for concurrent tests, use useBroker({ thread: true })';
      throw new ReferenceError(`Jest does not let blumfeld load a file now; ${remedy} (${message})`, { cause: error });
    }

    // Errors of packages are passed on unchanged, because the callers of an optional package handle
    // its absence.
    if (!id.startsWith('./') || (code !== 'MODULE_NOT_FOUND' && code !== 'ENOENT')) throw error;
    throw new Error(`a file of blumfeld is missing; after an upgrade, restart the program (${message.split('\n')[0]})`, {
      cause: error,
    });
  }
}
