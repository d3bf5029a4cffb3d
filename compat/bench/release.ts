/**
 * Compares the current build with the last release: startup, idle memory, and CPU time for each request. Fails if a figure has
 * grown too much.
 * `node build/compat/bench/release.js COMMIT FOLDER`
 * FOLDER contains the build of the release.
 */
import { join } from 'node:path';
import { MAIN } from '../../test/support/child-broker.ts';
import { releaseReport } from './release-report.ts';
import { type ReleaseRun, writeReports } from './results.ts';
import { minuteNow, writeRaw } from './samples.ts';
import { compared, requests, startup } from './variants.ts';

const STARTS = 30;
const LOADS = 8;

const [commit = '', folder = ''] = process.argv.slice(2);
const begun = minuteNow();
const [release, current] = [{ main: join(folder, 'build/bin/main.cjs') }, { main: MAIN }];
// The first startups read the files from the disk.
for (const variant of [release, current]) await startup(variant);
const pairs = [...(await compared(release, current, STARTS, startup)), ...(await compared(release, current, LOADS, requests))];
writeRaw('release', { commit, begun, pairs } satisfies ReleaseRun);
writeReports();
const { text, isTooMuch } = releaseReport(commit, pairs);
console.log(`\n${text}`);
process.exitCode = isTooMuch ? 1 : 0;
