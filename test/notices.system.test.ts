/** Tests the notices of the packages that the bundles, images and executables contain. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { build } from 'esbuild';
import { addRuntimeNotices, bundledNotices, inputsOf, NOTICES, noticesIn } from '../packaging/notices.ts';

const versionOf = (name: string): string =>
  (JSON.parse(readFileSync(`node_modules/${name}/package.json`, 'utf8')) as { version: string }).version;
const textOf = (path: string): string => readFileSync(path, 'utf8').replaceAll('\r\n', '\n').trimEnd();

describe('the notices', function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'blumfeld-notices-'))));
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  function write(files: Readonly<Record<string, string>>, place = ''): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, place, path)), { recursive: true });
      writeFileSync(join(folder, place, path), text);
    }
  }

  function install(name: string, version: string, files: Readonly<Record<string, string>>, place = 'node_modules'): void {
    write({ 'package.json': JSON.stringify({ name, version }), 'index.js': 'console.log(1);', ...files }, join(place, name));
  }

  /** Bundles a program that imports the package, as the build does. */
  async function noticesOfProgramWith(name: string): Promise<string> {
    write({ 'start.js': `import '${name}';` });
    const { metafile } = await build({ bundle: true, entryPoints: [join(folder, 'start.js')], metafile: true, write: false });
    return bundledNotices(inputsOf(metafile));
  }

  it('contain the version and licence of packages in the command and in the console', () => {
    const notices = readFileSync(join('build/bin', NOTICES), 'utf8');
    const files = {
      '@msgpack/msgpack': 'LICENSE',
      '@preact/signals-core': 'LICENSE',
      assemblyscript: 'NOTICE',
      fflate: 'LICENSE',
      preact: 'LICENSE',
      protobufjs: 'LICENSE',
      typebox: 'license',
      uplot: 'LICENSE',
    };
    for (const [name, file] of Object.entries(files))
      expect(notices)
        .to.include(`\n${name} ${versionOf(name)}\n`)
        .and.include(textOf(`node_modules/${name}/${file}`));
    expect(notices).not.to.include('\nmocha ');
  });

  it('are printed by --licenses, after Blumfeld’s licence', () => {
    const printed = execFileSync(process.execPath, ['build/bin/main.cjs', '--licenses'], { encoding: 'utf8' });
    expect(printed).to.equal(`${readFileSync('LICENSE', 'utf8')}\n${readFileSync(join('build/bin', NOTICES), 'utf8')}`);
  });

  it('contain nested packages and the licences of copied code, but no package that is not imported', async () => {
    install('@a/outer', '1.0.0', { 'index.js': "import 'inner';", 'LICENSE.md': 'Outer.', 'vendor/x/COPYING': 'Copied.' });
    install('inner', '2.0.0', { 'LICENSE-MIT': 'Inner.', NOTICE: 'Thanks.' }, 'node_modules/@a/outer/node_modules');
    install('inner', '3.0.0', { LICENSE: 'Unused.' });
    const lines = (await noticesOfProgramWith('@a/outer')).split('\n').filter((line) => !/^=*$/.test(line));
    expect(lines.slice(1)).to.deep.equal([
      '@a/outer 1.0.0',
      'Outer.',
      '--- vendor/x/COPYING ---',
      'Copied.',
      'inner 2.0.0',
      'Inner.',
      '--- NOTICE ---',
      'Thanks.',
    ]);
  });

  for (const [what, files] of Object.entries({
    'no licence file': { 'license.js': 'export default 1;' },
    'an empty licence file': { LICENSE: '\n' },
    'only a notice and the licence of other code': { NOTICE: 'Thanks.', 'vendor/LICENSE': 'Copied.' },
  }))
    it(`fail the build if a bundled package has ${what}`, async () => {
      install('bare', '1.2.3', files);
      const error = await noticesOfProgramWith('bare').catch((thrown: unknown) => thrown);
      expect(error).to.be.instanceOf(Error);
      expect(String(error)).to.match(/bare 1\.2\.3 is shipped, but .*node_modules\/bare has no licence text/);
    });

  it('of images and executables add Node.js, dependencies and native add-ons, each once', () => {
    const modules = join(folder, 'node_modules');
    const addOn = '@koromix/koffi-linux-arm64';
    install(addOn, versionOf('koffi'), {});
    install('both', '1.0.0', { LICENSE: 'Bundled and installed.' });
    install('bare', '1.0.0', {});
    install('blumfeld', '0.1.0', { [`build/bin/${NOTICES}`]: bundledNotices([join(modules, 'both/index.js')]) });
    write({ LICENSE: 'Of Node.' });
    const node = { release: '26.1.0', license: join(folder, 'LICENSE'), libatomicLicense: 'Of GCC.' };

    const filesOf = (...names: string[]): string[] => names.map((name) => join(modules, name, 'index.js'));
    const others = [addOn, '.bin/both'].map((path) => join(modules, path));
    addRuntimeNotices(modules, [...filesOf('blumfeld', 'both', addOn), ...others], node);
    const notices = readFileSync(noticesIn(modules), 'utf8');
    expect(notices.match(/(?<==\n).+(?=\n=)/g)).to.deep.equal([
      'both 1.0.0',
      `${addOn} ${versionOf('koffi')}`,
      'Node.js 26.1.0',
      'libatomic',
    ]);
    expect(notices).to.include(textOf('node_modules/koffi/LICENSE.txt')).and.include('Of Node.').and.include('Of GCC.');
    expect(() => addRuntimeNotices(modules, filesOf('bare'), node)).to.throw('bare 1.0.0 is shipped');
  });
});
