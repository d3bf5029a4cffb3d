/** Tests how the targets of the Makefile divide the test files. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { listFolder } from '../packaging/folders.ts';
import { listProjectFiles } from './support/project-files.ts';

const filesIn = (commands: string): string[] => commands.match(/build\/test\/\S+\.test\.js/g) ?? [];
const filesOf = (target: string): string[] => filesIn(execFileSync('make', ['--dry-run', target], { encoding: 'utf8' }));

function browserFiles(): string[] {
  const patterns = filesIn(readFileSync('compat/console/suites', 'utf8'));
  return filesIn(execFileSync('sh', ['-c', `echo ${patterns.join(' ')}`], { encoding: 'utf8' }));
}

describe('the test targets', () => {
  it('run each test file exactly once: in make test, make check, make test-system or a browser', () => {
    const all = listFolder('test', { recursive: true })
      .filter((name) => /\.test\.[cm]?tsx?$/.test(name))
      .map((name) => `build/test/${name.replace(/tsx?$/, 'js')}`);
    expect([...['test', 'check', 'test-system'].flatMap(filesOf), ...browserFiles()].sort()).to.deep.equal(all.sort());
  });

  it('keep kafkajs against a broker in make test', () => {
    const files = ['produce', 'consume', 'transactions', 'stop'].map((name) => `build/test/e2e/${name}.test.js`);
    expect(filesOf('test')).to.include.members(files);
  });

  it('keep a test of each room in make test', () => {
    const testedRooms = filesOf('test').map((file) => file.split('/')[2]);
    expect(testedRooms).to.include.members(listFolder('src'));
  });

  it('run in CI, with the check of types and the lint', () => {
    expect(readFileSync('.ci/run', 'utf8').match(/(?<=^step .* make )\S+$/gm)).to.have.members(['test', 'check', 'test-system']);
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
