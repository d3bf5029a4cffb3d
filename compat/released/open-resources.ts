/** Mocha loads this file. A timeout alone does not tell whether a test has waited for the disk, a socket or nothing. */
import { writeSync } from 'node:fs';

process.on('exit', () => {
  const resources = process.getActiveResourcesInfo().join(', ');
  writeSync(process.stderr.fd, `Open after the last test: ${resources || 'nothing'}\n`);
});
