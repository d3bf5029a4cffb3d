/**
 * Records a run for compat/run. `start FOLDER/SUITE` prints the folder of the run, or nothing if it cannot count for a release.
 * `end FOLDER/SUITE RUN-FOLDER PART PASSED FAILED SECONDS USER-SECONDS SYSTEM-SECONDS` stores its result.
 */
import { readPlan } from './plan.ts';
import { findObstacle, recordEnd, recordStart } from './results.ts';

const [command, suiteId, runFolder = '', part = '', ...figures] = process.argv.slice(2);
const suite = readPlan().find(({ id }) => id === suiteId);

if (suite !== undefined && command === 'start' && findObstacle(suite) === undefined) console.log(recordStart(suite));

if (suite !== undefined && command === 'end') {
  const [passedCount = 0, failedCount = 1, seconds = 0, userSeconds = 0, systemSeconds = 0] = figures.map(Number);
  recordEnd(suite, runFolder, { part, passedCount, failedCount, seconds, cpuSeconds: userSeconds + systemSeconds });
}
