/** Runs `make` and the install commands with a Node.js that cannot build Blumfeld, and without one. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { transformSync } from 'esbuild';
import { listFolder } from '../packaging/folders.ts';

const REFUSAL = 'blumfeld: Node.js 26.9.0 is too old; install Node.js 26.10 or newer';

describe('an unfit Node.js', () => {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-unfit-'));
  const checkout = join(folder, 'checkout');
  const pretence = join(folder, 'pretend.cjs');
  after(() => rmSync(folder, { recursive: true, force: true }));

  before(() => {
    const scripts = listFolder('clients').filter((name) => /\.[cm]js$/.test(name));
    for (const path of ['Makefile', 'package.json', ...scripts.map((name) => `clients/${name}`)])
      cpSync(path, join(checkout, path));
    writeFileSync(pretence, `Object.defineProperty(process.versions, 'node', { value: '26.9.0' });`);
  });

  function run(command: string, PATH = process.env['PATH']) {
    const { MAKEFLAGS: _flags, MAKELEVEL: _level, ...environment } = process.env;
    const env = { ...environment, PATH, NODE_OPTIONS: `--require ${JSON.stringify(pretence)}` };
    // Bash takes a socket on its input for a remote login, and then runs the user's .bashrc.
    const { status, stdout, stderr } = spawnSync(command, {
      cwd: checkout,
      env,
      encoding: 'utf8',
      shell: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });

    expect(readdirSync(checkout)).to.have.members(['Makefile', 'clients', 'package.json']);
    return { status, lines: (stdout + stderr).trim().split('\n') };
  }

  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly scripts: { readonly prepare: string } };
  for (const [what, command = what] of [
    ['make run'],
    ['make test'],
    ['make image'],
    ['node clients/install.mjs java'],
    ['node clients/install.mjs python --version'],
    ['node clients/pack.mjs node'],
    ['the script that npm runs after an install', scripts.prepare],
  ] as const) {
    it(`gets one line from ${what}`, () => {
      const { status, lines } = run(command);

      expect(lines).to.have.length(1);
      expect(lines[0]).to.include(REFUSAL);
      expect(status).to.be.above(0);
    });
  }

  it('gets one line from the built command, and an error from the library', () => {
    const load = (path: string) => spawnSync(process.execPath, ['--require', pretence, path], { encoding: 'utf8' });

    expect(load('build/bin/main.cjs')).to.include({ status: 1, stderr: `${REFUSAL}\n` });
    expect(load('build/bin/broker.cjs').stderr).to.include(`Error: ${REFUSAL}\n`);
  });

  it('is told from a fit one by the major and the minor release', () => {
    for (const [release, status] of Object.entries({ '25.11.0': 1, '26.2.0': 1, '26.10.0': 0, '27.0.0': 0 })) {
      const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${release}' })`;
      for (const args of [['clients/check-node.cjs'], ['build/bin/main.cjs', '--version']])
        expect(spawnSync(process.execPath, ['--import', pretend, ...args]).status, `${release} ${args[0]}`).to.equal(status);
    }
  });

  it('is told by the README what the check tells it', () => {
    expect(readFileSync('README.md', 'utf8')).to.include(REFUSAL.replace(/.*install /, ''));
  });

  it('does not stop make help', () => {
    expect(run('make help').status).to.equal(0);
  });

  it('gets one line from make if it is missing', () => {
    const programs = join(folder, 'programs');
    mkdirSync(programs);
    symlinkSync(execFileSync('sh', ['-c', 'command -v make'], { encoding: 'utf8' }).trim(), join(programs, 'make'));

    const { status, lines } = run('make run', programs);

    expect(lines).to.have.length(1);
    expect(lines[0]).to.include('node is not in the PATH; install Node.js');
    expect(status).to.equal(2);
  });

  for (const [path, target] of [
    ['clients/check-node.cjs', 'es5'],
    ['clients/install.mjs', 'node12.20'],
    ['clients/pack.mjs', 'node12.20'],
  ] as const) {
    it(`can parse ${path}, which needs only ${target}`, () => {
      const source = readFileSync(path, 'utf8');

      expect(transformSync(source, { target }).code).to.equal(transformSync(source).code);
    });
  }
});
