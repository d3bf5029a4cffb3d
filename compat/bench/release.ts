/**
 * Compares the current build with the last release: startup, idle memory, and the counts for each request. Fails if a figure has
 * grown too much.
 * `node build/compat/bench/release.js COMMIT FOLDER`
 * FOLDER contains the build of the release.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { MAIN } from '../../test/support/child-broker.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { IS_QUICK, IS_WHOLE } from './options.ts';
import { type Counts, type ReleaseRun, releaseReport } from './release-report.ts';
import { writeReports } from './results.ts';
import { minuteNow, writeRaw } from './samples.ts';
import { compared, startup } from './variants.ts';

const STARTS = IS_QUICK ? 8 : 30;

async function countsIn(checkout: string, label: string): Promise<Counts> {
  const child = endsWithThis(fork(new URL('count.js', import.meta.url), [checkout, label]));
  let counts: Counts | undefined;
  child.on('message', (message: Counts) => (counts = message));
  const [code] = (await once(child, 'close')) as [number | null];
  if (counts === undefined) throw new Error(`counting the requests of ${checkout} has ended with ${code}`);
  return counts;
}

const [commit = '', folder = ''] = process.argv.slice(2);
const begun = minuteNow();
const release = { main: join(folder, 'build/bin/main.cjs') };
const current = { main: MAIN };
// The first startups read the files from the disk.
for (const variant of [release, current]) await startup(variant);
const pairs = await compared(release, current, STARTS, startup);
// Other work on the machine does not change the counts, so both builds run at once.
const [before, now] = await Promise.all([countsIn(folder, `${commit}: `), countsIn('.', 'current: ')]);
const run: ReleaseRun = { commit, begun, pairs, counts: { release: before, current: now } };
if (IS_WHOLE) {
  writeRaw('release', run);
  writeReports();
}
const { text, isTooMuch } = releaseReport(commit, pairs, run.counts);
console.log(`\n${text}`);
process.exitCode = isTooMuch ? 1 : 0;
