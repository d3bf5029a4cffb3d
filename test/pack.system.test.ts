/** Tests what the commands for packages do before a build. `compat/run install teams` tests the packages. */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { listFolder } from '../packaging/folders.ts';
import { gitIn, needsGit } from './support/git.ts';

describe('The commands for packages', () => {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-pack-'));
  /** It has no sources, so no test can start a build. */
  const checkout = join(folder, 'checkout');
  const pack = join(checkout, 'clients/pack.mjs');
  const run = (cwd: string, args: string[], PATH = process.env['PATH']): SpawnSyncReturns<string> =>
    spawnSync(process.execPath, args, { cwd, encoding: 'utf8', env: { ...process.env, PATH } });
  after(() => rmSync(folder, { recursive: true, force: true }));

  before(() => {
    for (const name of listFolder('clients').filter((one) => /\.[cm]js$/.test(one)))
      cpSync(join('clients', name), join(checkout, 'clients', name));
    mkdirSync(join(checkout, 'packaging'));
    writeFileSync(join(checkout, 'packaging/archived-commit.txt'), '1a2b3c4 tag: v1.2.3\n');
    const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as object;
    writeFileSync(join(checkout, 'package.json'), JSON.stringify({ ...manifest, version: '1.2.3' }));
  });

  it('name a wrong argument, a wrong folder or a missing tool, without a stack trace', () => {
    const cases: [string, string[], number, string][] = [
      [folder, [pack, 'go'], 2, 'node|python|java [FOLDER]'],
      [folder, [pack, 'node', '--out'], 2, 'node|python|java [FOLDER]'],
      [checkout, [pack, 'node'], 2, "this folder is Blumfeld's clone"],
      [folder, [pack, 'node', 'checkout/package.json'], 1, 'cannot write to checkout/package.json'],
      [folder, [pack, 'node'], 1, 'install npm'],
      [checkout, [resolve('build/packaging/release.js')], 1, 'make release needs apt-get'],
    ];
    for (const [cwd, args, code, message] of cases) {
      const { status, stderr } = run(cwd, args, folder);
      expect(stderr).to.include(message).and.not.to.include('    at ');
      expect(status, message).to.equal(code);
    }
  });

  it('keep the package of the same version, and name earlier and ignored packages', function () {
    needsGit(this);
    const project = join(folder, 'project');
    mkdirSync(join(project, 'our files'), { recursive: true });
    for (const name of ['blumfeld-1.2.3', 'blumfeld-1.2.2', 'other-1.2.2'])
      writeFileSync(join(project, `our files/${name}.tgz`), 'kept');
    writeFileSync(join(project, '.gitignore'), '*.tgz\n');
    gitIn(project)('init');
    const { stdout } = run(project, [pack, 'node', 'our files']);
    expect(stdout).to.include('npm install --save-dev "./our files/blumfeld-1.2.3.tgz"');
    expect(stdout).to.include('git add --force "our files/blumfeld-1.2.3.tgz"');
    expect(stdout.match(/(?<=delete ).*/g)).to.deep.equal(['our files/blumfeld-1.2.2.tgz']);
    expect(readFileSync(join(project, 'our files/blumfeld-1.2.3.tgz'), 'utf8')).to.equal('kept');
  });
});
