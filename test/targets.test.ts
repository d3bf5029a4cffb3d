/** Tests how the targets of the Makefile divide the test files. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { listFolder } from '../packaging/folders.ts';
import { listProjectFiles } from './support/project-files.ts';

const filesIn = (commands: string): string[] => commands.match(/\btest\/\S+\.test\.ts/g) ?? [];
const filesOf = (target: string): string[] => filesIn(execFileSync('make', ['--dry-run', target], { encoding: 'utf8' }));

/** The suite for CI repeats one file of the suite `browser`. */
function browserFiles(): string[] {
  const patterns = filesIn(readFileSync('compat/console/suites', 'utf8').replaceAll('.test.js', '.test.ts'));
  return [...new Set(filesIn(execFileSync('sh', ['-c', `echo ${patterns.join(' ')}`], { encoding: 'utf8' })))];
}

describe('the test targets', () => {
  it('run each test file exactly once: in the command that its suffix names', () => {
    const all = listFolder('test', { recursive: true })
      .filter((name) => !name.startsWith('fixtures/') && /\.(?:tests?|spec)\.(?:\w+\.)*[cm]?[jt]sx?$/.test(name))
      .map((name) => `test/${name}`);
    const runFiles = [...['test', 'check', 'test-system', 'test-long'].flatMap(filesOf), ...browserFiles()];

    expect(
      all.filter((file) => !runFiles.includes(file)),
      'see "Test files" in CONTRIBUTING.md',
    ).to.deep.equal([]);
    expect(runFiles).to.have.length(all.length);
  });

  it('keep kafkajs against a broker in make test', () => {
    const files = ['produce', 'consume', 'transactions', 'stop'].map((name) => `test/e2e/${name}.test.ts`);
    expect(filesOf('test')).to.include.members(files);
  });

  it('keep a test of each room in make test', () => {
    const testedRooms = filesOf('test').map((file) => file.split('/')[1]);
    expect(testedRooms).to.include.members(listFolder('src'));
  });

  it('run in the workflows on the release of Node.js that the package requires', () => {
    const major = /"node": ">=(\d+)/.exec(readFileSync('package.json', 'utf8'))?.[1];
    const releases = listProjectFiles('.github').flatMap(
      (file) => readFileSync(file, 'utf8').match(/(?<=node-version: ).*/g) ?? [],
    );
    expect([...new Set(releases)]).to.deep.equal([major]);
  });
});

describe('each path in a list of the build or the suites', () => {
  for (const file of [
    '.oxlintrc.json',
    'biome.json',
    'compat/mutation/selection.ts',
    'packaging/runners.ts',
    'test/house.check.test.ts',
  ]) {
    it(`matches a file, in ${file}`, () => {
      const files = listProjectFiles();
      const paths =
        readFileSync(file, 'utf8').match(/(?<=['"]!?(?:\.\.\/)?)(?:src|test|compat|packaging|protocol)\/[\w./*-]+(?=['"])/g) ??
        [];
      const hasMatch = (path: string): boolean => {
        const pattern = new RegExp(`^${path.replace(/\.js$/, '.ts').replaceAll(/\*+(?:\/\*+)?/g, '.*')}`);
        return files.some((name) => pattern.test(name));
      };

      expect(paths).not.to.have.length(0);
      expect(paths.filter((path) => !hasMatch(path))).to.deep.equal([]);
    });
  }
});
