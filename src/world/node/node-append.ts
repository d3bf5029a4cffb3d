/** Adds text to a file without ever creating it, which would make a concurrent `rm -rf` fail. */
import * as fs from 'node:fs';

export function appendToExistingFile(path: string, text: string): void {
  const descriptor = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_APPEND);
  try {
    fs.writeFileSync(descriptor, text);
  } finally {
    fs.closeSync(descriptor);
  }
}
