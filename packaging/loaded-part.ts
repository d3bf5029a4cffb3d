/** The package calls this function instead of `import()`. */
export async function loadedPart<T>(load: () => T): Promise<T> {
  return loadedNow(load);
}

/** The error is clear if an upgrade has replaced the files of the running program. */
export function loadedNow<T>(load: () => T): T {
  try {
    return load();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'MODULE_NOT_FOUND' && code !== 'ENOENT') throw error;
    throw new Error(`a file of blumfeld is missing; after an upgrade, restart the program (${message.split('\n')[0]})`, {
      cause: error,
    });
  }
}
