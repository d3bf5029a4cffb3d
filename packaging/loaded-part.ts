/** The package calls this function instead of `import()`. */
export async function loadedPart<T>(load: () => T): Promise<T> {
  return loadedNow(load);
}

/** The error is clear if an upgrade has replaced the files of the running program. */
export function loadedNow<T>(load: () => T): T {
  try {
    return load();
  } catch (error) {
    const { code, message, name } = error as NodeJS.ErrnoException;
    if (name === 'ReferenceError' && process.env['JEST_WORKER_ID'] !== undefined) {
      const remedy = 'await each call of the broker, and for concurrent tests, use useBroker({ thread: true })';
      throw new ReferenceError(`Jest does not let blumfeld load a file now; ${remedy} (${message})`, { cause: error });
    }

    if (code !== 'MODULE_NOT_FOUND' && code !== 'ENOENT') throw error;
    throw new Error(`a file of blumfeld is missing; after an upgrade, restart the program (${message.split('\n')[0]})`, {
      cause: error,
    });
  }
}
