/**
 * Appends text to a file without ever creating it. Creating the file could make a concurrent `rm
 * -rf` of its folder fail.
 */
import * as fs from 'node:fs';

export function appendToExistingFile(path: string, text: string): void {
  const descriptor = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_APPEND);
  try {
    fs.writeFileSync(descriptor, text);
  } finally {
    fs.closeSync(descriptor);
  }
}
