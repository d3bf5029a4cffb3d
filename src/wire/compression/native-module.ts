/**
 * Loads modules with native code. They are missing if optional dependencies were not installed, and
 * on rare platforms.
 */
import { createRequire } from 'node:module';

/**
 * Returns a function that loads the module when it is first called. If that fails, the function
 * returns the result of `createFallback`.
 */
export function createNativeModuleLoader<T>(
  name: string,
  createFallback: (require: NodeJS.Require) => T,
): () => T {
  let cachedModule: T | undefined;

  return () => {
    if (cachedModule !== undefined) return cachedModule;

    const require = createRequire(import.meta.url);
    try {
      cachedModule = require(name) as T;
    } catch {
      cachedModule = createFallback(require);
    }
    return cachedModule;
  };
}
