/**
 * Plants a mistake in each of eight rooms. A test of CI has to fail with it, and to pass without it.
 * `node build/compat/searches/room-mistakes.js [NAME...]`; by default, all of them.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync, unlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { changeCopy, type CodeChange, copyBuild } from '../build-copy.ts';
import { Checks } from '../checks.ts';

interface RoomMistake {
  readonly change: CodeChange;
  /** Below `test/`, without `.test.ts`. */
  readonly testFile: string;
  /** A part of the title of the test that catches it. */
  readonly title: string;
  /** Set if the test starts the command. */
  readonly needsBundle?: true;
}

const MISTAKES: Readonly<Record<string, RoomMistake>> = {
  'deletion-ignores-followers': {
    change: ['api/delete-records.js', 'partition.lowWatermark < startOffset', 'false'],
    testFile: 'partition/failover',
    title: 'DeleteRecords waits for all live replicas',
  },
  'tombstones-vanish-at-once': {
    change: ['log/compaction/segment-compactor.js', '!hasValue && !shouldRetainTombstones', '!hasValue'],
    testFile: 'log/compaction/log-compaction',
    title: 'keeps tombstones for delete.retention.ms',
  },
  'fenced-producer-ends-transaction': {
    change: ['machine/transaction/end-transaction.js', 'Epoch !== producerEpoch) {', 'Epoch < producerEpoch) {'],
    testFile: 'machine/transaction/end-transaction',
    title: 'fences the previous and the next epoch',
  },
  'acl-ignores-host': {
    change: ['security/authorizer.js', ' || acl.matchesAddress?.(host) === false', ''],
    testFile: 'security/authorizer',
    title: 'matches IPv4 and IPv6 address ranges',
  },
  'int-reads-long': {
    change: ['registry/formats/avro/compatibility.js', 'const PROMOTIONS = {', "const PROMOTIONS = { int: ['long'],"],
    testFile: 'registry/formats/avro',
    title: 'unless numbers become narrower',
  },
  'partitioner-negates-hash': {
    change: ['client/partitioner.js', '(murmur2(key) & ', '(Math.abs(murmur2(key) | 0) & '],
    testFile: 'client/partitioner.system',
    title: 'clients choose for its key',
  },
  'filter-takes-first-label': {
    change: ['containers/filters.js', 'this.get(name).every(', 'this.get(name).slice(0, 1).every('],
    testFile: 'cli/testcontainers-answers.system',
    title: 'answers as Docker does lists',
    needsBundle: true,
  },
  'pseudonyms-ignore-key': {
    change: ['copy/masking/pseudonyms.js', 'this.#secretHash + input', 'input'],
    testFile: 'copy/pseudonyms',
    title: 'depend on the secret',
  },
  'masks-keep-length': {
    change: [
      'copy/masking/part-masker.js',
      'if (place.field !== undefined)',
      "if (typeof json === 'string' && !shape.getConstant()) return 'x'.repeat(json.length); if (place.field !== undefined)",
    ],
    testFile: 'copy/promise',
    title: 'gives the same bytes',
  },
};

function runTest({ testFile, title }: RoomMistake, cwd: string): string {
  const args = ['--no-config', '--exit', '--timeout', '300000', '--fgrep', title, `build/test/${testFile}.test.js`];
  const { stdout, stderr } = spawnSync(process.execPath, ['node_modules/mocha/bin/mocha.js', ...args], { cwd, encoding: 'utf8' });
  return stdout + stderr;
}

function findFault(name: string, folder: string): string | undefined {
  const mistake = MISTAKES[name];
  if (mistake === undefined) throw new Error(`unknown mistake ${name}; choose from ${Object.keys(MISTAKES).join()}`);

  // The test has to pass in the same copy, or its failure could have another cause.
  copyBuild(folder);
  for (const path of ['clients', 'compat', 'packaging', 'LICENSE']) symlinkSync(resolve(path), join(folder, path));
  const rightOutput = runTest(mistake, folder);
  if (!/ [1-9]\d* passing/.test(rightOutput) || / \d+ failing/.test(rightOutput))
    return `it does not pass without the mistake:\n${rightOutput}`;

  changeCopy(folder, [mistake.change]);
  if (mistake.needsBundle === true) {
    unlinkSync(join(folder, 'build/bin'));
    execFileSync(process.execPath, ['build/packaging/bundle.js', '--without-types'], { cwd: folder, stdio: 'pipe' });
  }
  const wrongOutput = runTest(mistake, folder);
  return / \d+ failing/.test(wrongOutput) ? undefined : `it does not fail:\n${wrongOutput}`;
}

const checks = new Checks();
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(MISTAKES))
  await checks.inFolder(name, (folder) => checks.check(`a test catches ${name}`, findFault(name, folder)));
checks.end();
