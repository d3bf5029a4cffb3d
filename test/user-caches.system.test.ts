/** Tests the code caches that a package keeps in the user's cache folder if its own do not fit. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { expect } from 'chai';
import { isWritableByOthers } from '../packaging/cache-folder.ts';
import { compileParts, listCompiledCommands } from '../packaging/compiled.ts';
import { copyFileOrFolder } from '../packaging/folders.ts';
import { findPart } from './support/bundle-parts.ts';
import { type ChildBroker, runCommand } from './support/child-broker.ts';
import { eventually } from './support/kafkajs.ts';
import { needsLinux } from './support/skips.ts';

/** Preloaded into the command. Its last line of output says what V8 and the launcher have done. */
const OBSERVER = `
  const vm = require('node:vm');
  const children = require('node:child_process');
  const seen = { cached: [], compiled: [], processCount: 0 };
  vm.Script = class extends vm.Script {
    constructor(source, options) {
      super(source, options);
      if (options) seen[this.cachedDataRejected === false ? 'cached' : 'compiled'].push(require('node:path').basename(options.filename));
    }
  };
  const { spawn } = children;
  children.spawn = (...args) => (seen.processCount++, spawn(...args));
  setImmediate(() => process.on('exit', () => {
    const files = Object.keys(require.cache).filter((path) => path.endsWith('.cjs') && path !== __filename);
    console.log(JSON.stringify({ ...seen, files }));
  }));`;

interface Seen {
  readonly cached: readonly string[];
  readonly compiled: readonly string[];
  readonly processCount: number;
  readonly files: readonly string[];
}

interface Launch {
  readonly env?: Readonly<Record<string, string>>;
  readonly flags?: readonly string[];
  readonly main?: string;
}

const DAY_MS = 24 * 60 * 60 * 1000;
const START = ['start', '--host', '127.0.0.1', '--port', '0', '--temporary'];

describe("the code caches in the user's cache folder", function () {
  this.timeout(180_000);

  let root = '';
  let foreignMain = '';
  let home = '';
  let folder = '';
  let made: { readonly name: string; readonly content: Buffer } | undefined;

  function copyPackage(name: string): string {
    for (const path of ['package.json', 'build/bin']) copyFileOrFolder(path, join(root, name, path));
    const parts = join(root, name, 'build/bin/parts');

    // To the launcher, these caches come from another Node.js.
    for (const file of readdirSync(parts).filter((one) => one.endsWith('.cache'))) {
      writeFileSync(join(parts, file), readFileSync(join(parts, file)).fill('?', 72, 77));
    }
    return join(parts, '../main.cjs');
  }

  function copyWholePackage(): string {
    for (const path of ['package.json', 'build/bin']) copyFileOrFolder(path, join(home, 'package', path));
    return join(home, 'package/build/bin/main.cjs');
  }

  function launch(args: readonly string[], { env = {}, flags = [], main = foreignMain }: Launch = {}): ChildBroker {
    const variables = { XDG_CACHE_HOME: join(home, '.cache'), HOME: home, NODE_DISABLE_COMPILE_CACHE: '', NODE_OPTIONS: '' };
    return runCommand(args, { ...variables, ...env }, undefined, ['--require', join(root, 'observer.cjs'), ...flags], main);
  }

  async function observe(child: ChildBroker): Promise<Seen> {
    const { code, stdout, stderr } = await child.ended;
    expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
    return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Seen;
  }

  async function startAndStop(options?: Launch): Promise<Seen> {
    const child = launch(START, options);
    await child.ready;
    child.process.kill('SIGTERM');
    return observe(child);
  }

  const printVersion = (options?: Launch): Promise<Seen> => observe(launch(['--version'], options));

  /** Resolves with the names in the folder, once it has some and no maker is at work. */
  const awaitMaker = (): Promise<string[]> =>
    eventually(
      async () => (existsSync(folder) ? readdirSync(folder) : []),
      (names) => names.length > 0 && !names.some((name) => name.endsWith('.work')),
    );

  /** Returns the path of a whole file for the foreign package. It is made only once, because that takes seconds. */
  async function provideCaches(): Promise<string> {
    if (made === undefined) {
      await printVersion();
      const [name = ''] = await awaitMaker();
      made = { name, content: readFileSync(join(folder, name)) };
    }

    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, made.name), made.content, { mode: 0o600 });
    return join(folder, made.name);
  }

  function setAge(path: string, ageMs: number): void {
    const time = new Date(Date.now() - ageMs);
    utimesSync(path, time, time);
  }

  before(function () {
    needsLinux(this, 'the tests use its permissions, links and folders');
    root = mkdtempSync(join(tmpdir(), 'blumfeld user caches-'));
    symlinkSync(resolve('node_modules'), join(root, 'node_modules'));
    writeFileSync(join(root, 'observer.cjs'), OBSERVER);
    foreignMain = copyPackage('foreign');
  });
  after(() => rmSync(root, { recursive: true, force: true }));
  beforeEach(() => {
    home = mkdtempSync(join(root, 'home-'));
    folder = join(home, '.cache/blumfeld/code-caches');
  });

  it('are made while the first broker runs, and serve later brokers and commands', async () => {
    const first = launch(START, { env: { XDG_CACHE_HOME: '' } });
    await first.ready;
    const names = await awaitMaker();
    first.process.kill('SIGTERM');
    expect(await observe(first)).to.deep.include({ cached: [], processCount: 1 });
    expect([folder, ...names.map((name) => join(folder, name))].map((path) => statSync(path).mode & 0o777)).to.deep.equal([
      0o700, 0o600,
    ]);

    const second = await startAndStop();
    expect(second.cached).to.include.members(['command.cjs', findPart('start'), findPart('shared')]);
    expect(second.processCount).to.equal(0);
    expect(await observe(launch(['topic', '--help']))).to.deep.include({ compiled: [], processCount: 0 });
  });

  it('cover the startup of a broker after a short command, and are made without the settings of the user', async () => {
    const data = join(home, 'data');
    const env = { KAFKA_METADATA_LOG_DIR: data, KAFKA_NUM_PARTITIONS: 'many', NODE_OPTIONS: '--no-deprecation' };
    await printVersion({ env });
    const [name = ''] = await awaitMaker();

    // This text is only in the function that runs when a broker locks its data directory.
    expect(readFileSync(join(folder, name), 'latin1')).to.include('/proc/sys/kernel/random/boot_id');
    expect(readdirSync(home)).to.deep.equal(['.cache']);
  });

  it('are made by a broker that leaves the default ports to the user', async () => {
    const child = runCommand(listCompiledCommands(process.execPath, home).at(-1) ?? []);
    const ports = [...(await child.ready).matchAll(/:(\d{4,5})\b/g)].map(([, port]) => Number(port));
    child.process.kill('SIGTERM');
    await child.ended;

    expect(ports).to.have.length(2);
    expect(ports.filter((port) => port >= 9080 && port < 9200)).to.deep.equal([]);
  });

  it('cost a package whose own caches fit no file and no process', async () => {
    const main = copyPackage('fitting');
    compileParts(join(main, '../parts'), process.execPath);

    const { cached, files, processCount } = await startAndStop({ main });
    expect(cached).to.include(findPart('start'));
    expect(files.map((path) => basename(path))).to.deep.equal(['main.cjs']);
    expect([processCount, readdirSync(home)]).to.deep.equal([0, []]);

    // Before Node.js 26, V8 rejects the package's caches with another size of the heap.
    const flags = ['--max-old-space-size=777'];
    const { compiled } = await printVersion({ main, flags });
    if (compiled.includes('command.cjs')) await awaitMaker();
    expect((await startAndStop({ main, flags })).cached).to.include(findPart('start'));
  });

  /** Returns a program that writes a record with the library beside `main`. */
  function writeLibraryProgram(main: string): string {
    const path = join(main, '../program.cjs');
    writeFileSync(
      path,
      `require('./broker.cjs').Broker.start({ port: 0, topics: { orders: 1 } }).then(async (broker) => {
        await broker.produce('orders', 'one');
        await broker.stop();
      });`,
    );
    return path;
  }

  it('are made for a program that loads the library, and serve the next one and the command', async () => {
    const main = writeLibraryProgram(foreignMain);
    expect(await observe(launch([], { main }))).to.deep.include({ cached: [], processCount: 1 });
    await awaitMaker();

    const second = await observe(launch([], { main }));
    expect(second.cached).to.include.members(['library.cjs', findPart('start')]);
    expect(second).to.deep.include({ compiled: [], processCount: 0 });
    expect((await startAndStop()).cached).to.include(findPart('start'));
  });

  it("are not needed by the library if the package's own fit", async () => {
    const seen = await observe(launch([], { main: writeLibraryProgram(copyWholePackage()) }));
    expect(seen.cached).to.include.members(['library.cjs', findPart('start')]);
    expect(seen).to.deep.include({ compiled: [], processCount: 0 });
  });

  it('are not used without WebAssembly', async () => {
    const flags = ['--import', 'data:text/javascript,delete globalThis.WebAssembly'];
    expect(await printVersion({ main: copyWholePackage(), flags })).to.deep.include({ cached: [], processCount: 0 });
  });

  const packageDamages: Readonly<Record<string, (content: Buffer) => Buffer>> = {
    'overwritten bytes': (content) => content.fill(0xff, 400_000, 500_000),
    'a zeroed page': (content) => content.fill(0, 409_600, 413_696),
    'one changed bit at its end': (content) => content.fill((content.at(-1) ?? 0) ^ 0x80, content.length - 1),
    'a missing end': (content) => content.subarray(0, 500_000),
    'no content': (content) => content.subarray(0, 0),
  };
  for (const [damage, apply] of Object.entries(packageDamages)) {
    it(`are not needed if a cache of the package has ${damage}: that part is compiled`, async () => {
      const main = copyWholePackage();
      const cache = join(main, '../parts', findPart('start').replace('.cjs', '.cache'));
      writeFileSync(cache, apply(readFileSync(cache)));

      const { cached, compiled } = await startAndStop({ main });
      expect(compiled).to.include(findPart('start'));
      expect(cached).to.include(findPart('shared'));
    });
  }

  it('are made once for several starts at once', async () => {
    const starts = await Promise.all([1, 2, 3].map(() => printVersion()));
    expect(await awaitMaker()).to.have.length(1);
    expect(starts.map(({ processCount }) => processCount)).to.have.members([1, 0, 0]);
    expect((await printVersion()).compiled).not.to.include('command.cjs');
  });

  const damages: Readonly<Record<string, (path: string, content: Buffer) => void>> = {
    'changed bytes in a cache': (path, content) => writeFileSync(path, content.fill(0xff, 400_000, 900_000)),
    'a changed length of the index': (path, content) => writeFileSync(path, content.fill(0xff, 0, 4)),
    'a missing end': (path) => truncateSync(path, 500_000),
    'write access for others': (path) => chmodSync(path, 0o666),
    'a link in place of the file': (path) => {
      renameSync(path, join(home, 'planted'));
      symlinkSync(join(home, 'planted'), path);
    },
    'a named pipe in place of the file': (path) => {
      rmSync(path);
      execFileSync('mkfifo', [path]);
    },
  };
  for (const [damage, apply] of Object.entries(damages)) {
    it(`are not used, and are replaced, after ${damage}`, async () => {
      const path = await provideCaches();
      apply(path, readFileSync(path));

      expect((await startAndStop()).compiled).to.include(findPart('start'));
      await awaitMaker();
      expect((await startAndStop()).cached).to.include.members([findPart('start'), findPart('shared')]);
    });
  }

  for (const level of ['.cache/blumfeld', '.cache/blumfeld/code-caches']) {
    it(`are neither read nor made if others can write to ${level}, or if it is a link`, async () => {
      await provideCaches();
      chmodSync(join(home, level), 0o770);
      expect(await printVersion()).to.deep.include({ cached: [], processCount: 0 });

      chmodSync(join(home, level), 0o700);
      expect((await printVersion()).cached).to.include('command.cjs');

      renameSync(join(home, level), join(home, 'planted'));
      symlinkSync(join(home, 'planted'), join(home, level));
      expect(await printVersion()).to.deep.include({ cached: [], processCount: 0 });
    });
  }

  it('are not trusted if they belong to another user', () => {
    const statusWith = (uid: number) => Object.assign(statSync(home), { uid });
    expect([7, 0, 8].map((owner) => isWritableByOthers(statusWith(owner), 7))).to.deep.equal([false, false, true]);
  });

  it("are not made in a home that is missing, read-only or another user's", async () => {
    // Permissions do not stop root, and only root can give a folder away.
    if (process.getuid?.() === 0) chownSync(home, 54_321, 54_321);
    else chmodSync(home, 0o500);

    const missing = join(root, 'missing');
    for (const HOME of [home, missing, '']) {
      expect((await startAndStop({ env: { HOME, XDG_CACHE_HOME: '' } })).processCount).to.equal(0);
    }
    expect([readdirSync(home), existsSync(missing)]).to.deep.equal([[], false]);
  });

  it('are neither read nor made with NODE_DISABLE_COMPILE_CACHE', async () => {
    await provideCaches();
    expect(await printVersion({ env: { NODE_DISABLE_COMPILE_CACHE: '1' } })).to.deep.include({ cached: [], processCount: 0 });
  });

  it('are not used for a changed package of the same version', async () => {
    await provideCaches();
    const main = copyPackage('changed');
    const path = join(main, '../parts/command.cjs');

    // V8 itself would accept the old cache, because the length stays the same.
    const code = readFileSync(path, 'latin1').slice(0, -64).replace('--version', '--VERSION');
    writeFileSync(path, code + createHash('sha256').update(code).digest('hex'));

    expect((await observe(launch(['--VERSION'], { main }))).cached).to.deep.equal([]);
    expect(await awaitMaker()).to.have.length(2);
  });

  it('are tried again five minutes after a maker has failed', async () => {
    const path = await provideCaches();
    const workFolder = path.replace(/caches$/, 'work');
    rmSync(path);
    mkdirSync(workFolder);

    setAge(workFolder, 60_000);
    expect((await printVersion()).processCount).to.equal(0);

    setAge(workFolder, 301_000);
    await printVersion();
    expect(await awaitMaker()).to.deep.equal([basename(path)]);
  });

  for (const [rule, agesInDays, keptCount] of [
    ['after 30 days without use', [1, 29, 31], 2],
    ['beyond the ten most recently used', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11], 9],
  ] as const) {
    it(`are removed ${rule}`, async () => {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      const old = agesInDays.map((days) => `node-18.0.${days}-${'a'.repeat(24)}.caches`);
      for (const [index, name] of [...old, 'notes.txt'].entries()) {
        writeFileSync(join(folder, name), '');
        setAge(join(folder, name), (agesInDays[index] ?? 100) * DAY_MS);
      }

      await printVersion();
      const kept = (await awaitMaker()).filter((name) => !name.startsWith(`node-${process.versions.node}-`));
      expect(kept).to.have.members([...old.slice(0, keptCount), 'notes.txt']);
    });
  }

  it('count as used when a start reads them', async () => {
    const path = await provideCaches();
    setAge(path, 29 * DAY_MS);
    await printVersion();
    expect(Date.now() - statSync(path).mtimeMs).to.be.below(DAY_MS);
  });
});
