/** Writes the reports again from the raw results, without measuring. */
import { writeReports } from './results.ts';

const paths = writeReports();
console.log(paths.length === 0 ? 'build/bench contains no whole run' : `Wrote ${paths.join(', ')}`);
process.exitCode = paths.length === 0 ? 1 : 0;
