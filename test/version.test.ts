import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { checkVersions, filesWithVersion } from '../packaging/clients/versions.ts';
import { buildVersionOf, originOf } from '../packaging/origin.ts';
import { gitIn, needsGit } from './support/git.ts';

describe('The version', () => {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-version-'));
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('is the same in package.json, the libraries and the manual', () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
    const paths = existsSync('.git') ? filesWithVersion() : undefined;
    expect(() => checkVersions(version, paths)).not.to.throw();
    expect(() => checkVersions('0.0.1', paths)).to.throw(`clients/java/pom.xml has version ${version}, and package.json 0.0.1`);
  });

  it('names the commit of a build, unless this commit is the unchanged release', function () {
    needsGit(this);
    const checkout = join(folder, 'checkout');
    const git = gitIn(checkout);
    const archived = (): string => {
      const place = mkdtempSync(join(checkout, 'archive-'));
      execFileSync('tar', ['x', '-C', place], { input: git('archive', 'HEAD') });
      return originOf(place, '1.2.3');
    };
    mkdirSync(join(checkout, 'packaging'), { recursive: true });
    cpSync('.gitattributes', join(checkout, '.gitattributes'));
    appendFileSync(join(checkout, 'packaging/archived-commit.txt'), '$Format:%h %D$\n');
    expect(originOf(checkout, '1.2.3')).to.equal('built from an unknown commit');

    git('init');
    git('add', '.');
    git('commit', '-m', 'first');
    git('tag', 'v1.2.30');
    const commit = git('rev-parse', '--short', 'HEAD').toString().trim();
    const other = `built from commit ${commit}`;
    expect([originOf(checkout, '1.2.3'), archived()]).to.deep.equal([other, other]);

    git('tag', 'v1.2.3');
    expect([originOf(checkout, '1.2.3'), archived()]).to.deep.equal(['', '']);
    git('clone', '--no-tags', '.', '../without-tags');
    expect(originOf(join(folder, 'without-tags'), '1.2.3')).to.equal(`built from commit ${commit}`);

    appendFileSync(join(checkout, '.gitattributes'), '\n');
    expect(originOf(checkout, '1.2.3')).to.equal(`built from commit ${commit} with changes`);
  });

  it('of a package differs for different sources, and has no label only in the release', function () {
    needsGit(this);
    const checkout = join(folder, 'sources');
    const git = gitIn(checkout);
    const current = (): string => buildVersionOf(checkout, '1.2.3', 'node');
    const afterChangeOf = (path: string): string => {
      mkdirSync(dirname(join(checkout, path)), { recursive: true });
      appendFileSync(join(checkout, path), 'x');
      return current();
    };
    const versions = ['packaging/archived-commit.txt', 'src/a.ts'].map(afterChangeOf);
    git('init');
    git('add', '.');
    git('commit', '-m', 'first');
    const commit = git('rev-parse', '--short', 'HEAD').toString().trim();
    expect([current(), buildVersionOf(checkout, '1.2.3', 'python')]).to.deep.equal([`1.2.3-g${commit}`, `1.2.3+g${commit}`]);
    git('tag', 'v1.2.3');
    for (const name of ['.DS_Store', '._a.ts', 'Thumbs.db', 'desktop.ini'])
      expect(afterChangeOf(`src/${name}`), name).to.equal('1.2.3');

    versions.push(...['clients/New.java', 'clients/New.java', 'src/a.ts'].map(afterChangeOf));
    expect([...new Set(versions)]).to.deep.equal(versions);
    for (const version of versions) expect(version).to.match(/^1\.2\.3-(?:g\w+\.)?d\w{8}$/);
    expect(afterChangeOf('src/wire/generated/fetch.ts')).to.equal(versions.at(-1));
  });
});
