/** Runs `.github/publish` with fake commands, which only print their arguments. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';

const FAKE = `#!/bin/sh
call="$(basename "$0") $*"
case "$call" in
  *' view '*) test -n "$PUBLISHED" && echo "$PUBLISHED" ;;
  *"$FAILING"*) exit 1 ;;
  *) echo "$call" ;;
esac
`;
const VARIABLES = { GITHUB_REF_NAME: 'v1.2.3', FAILING: 'nothing', GPG_KEY: 'key', MAVEN_TOKEN: 'token', MAVEN_UPLOAD: 'url' };

describe('the publication of a release', function () {
  this.timeout(60_000);
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-publish-'));
    mkdirSync(join(folder, 'build/release/maven/com'), { recursive: true });
    for (const name of ['blumfeld-1.2.3.tgz', 'maven/com/a.jar']) writeFileSync(join(folder, 'build/release', name), '');
    for (const name of ['gh', 'npm', 'gpg', 'zip', 'curl', 'tar', 'skopeo'])
      writeFileSync(join(folder, name), FAKE, { mode: 0o755 });
  });
  after(() => rmSync(folder, { recursive: true }));

  function publish(target: string, variables: Record<string, string> = {}): string[] {
    const env = { PATH: `${folder}:/usr/bin:/bin`, ...VARIABLES, ...variables };
    const { stdout, status } = spawnSync(resolve('.github/publish'), [target], { cwd: folder, env, encoding: 'utf8' });
    return [...stdout.split('\n').slice(0, -1), ...(status === 0 ? [] : ['failed'])];
  }

  it('has a job for each target that needs only the build, and no token for npm or PyPI', () => {
    const workflow = readFileSync('.github/workflows/release.yml', 'utf8');
    expect(workflow.match(/\w+(?=:\n +needs: build\n)/g)).to.deep.equal(['github', 'npm', 'pypi', 'maven', 'image']);
    expect(workflow).not.to.match(/secrets\.(?:NPM|PYPI)/);
  });

  it('continues an incomplete release on GitHub, and keeps the files of a complete one', () => {
    const create = 'gh release create v1.2.3 --draft --notes See CHANGELOG.md.';
    const uploads = ['gh release upload v1.2.3 --clobber blumfeld-1.2.3.tgz', 'gh release upload v1.2.3 SHA256SUMS'];
    const show = 'gh release edit v1.2.3 --draft=false';
    expect(publish('github')).to.deep.equal([create, ...uploads, show]);
    expect(publish('github', { FAILING: '.tgz' })).to.deep.equal([create, 'failed']);
    expect(publish('github', { PUBLISHED: 'blumfeld-1.2.3.tgz' })).to.deep.equal([...uploads, show]);
    expect(publish('github', { PUBLISHED: 'SHA256SUMS' })).to.deep.equal([show]);
  });

  it('skips a version that npm has', () => {
    expect(publish('npm')).to.deep.equal(['npm publish ./blumfeld-1.2.3.tgz']);
    expect(publish('npm', { FAILING: 'publish' })).to.deep.equal(['failed']);
    expect(publish('npm', { PUBLISHED: '1.2.3' })).to.deep.equal(['npm has blumfeld 1.2.3 already']);
  });

  it('uploads to Maven Central only if all files are signed', () => {
    expect(publish('maven').map((call) => call.split(' ')[0])).to.deep.equal(['gpg', 'gpg', 'zip', 'curl']);
    expect(publish('maven', { FAILING: 'a.jar' })).to.deep.equal(['gpg --batch --import', 'failed']);
  });

  it('copies the image, and fails without its secret', () => {
    const unpack = 'tar -xf blumfeld-1.2.3-image.tar -C ../published-image';
    expect(publish('image', { IMAGE: 'name', IMAGE_CREDENTIALS: 'a:b' })).to.deep.equal([
      unpack,
      'skopeo copy --all --dest-creds a:b oci:../published-image docker://name:1.2.3',
    ]);
    expect(publish('image', { IMAGE: 'name', IMAGE_CREDENTIALS: '' })).to.deep.equal([unpack, 'failed']);
  });
});
