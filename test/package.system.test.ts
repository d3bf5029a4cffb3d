/** Tests the published package outside the repository, with only its own dependencies installed. */
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { expect } from 'chai';
import { packed } from '../packaging/packed.ts';
import { brokenLinks, filesIn, linksOfPage } from './support/links.ts';

/** Native add-ons for Linux system calls, one package for each architecture. */
const KOFFI = ['arm64', 'ppc64', 'riscv64', 'x64'].map((arch) => `@koromix/koffi-linux-${arch}`);
const DEPENDENCIES = ['@node-rs/crc32', 'crc-32', 'jose', 'lz4-napi', 'node-forge', 're2js', 'snappy', 'snappyjs'];

/** Runs a file from the folder in a separate process. Returns its output. */
function run(folder: string, name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return execFileSync(process.execPath, [name], { cwd: folder, encoding: 'utf8' }).trim();
}

describe('the npm package', function () {
  this.timeout(60_000);
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-package-'));
  const modules = join(folder, 'node_modules');
  after(() => rmSync(folder, { recursive: true, force: true }));

  before(() => {
    execFileSync('tar', ['xzf', packed(folder)], { cwd: folder });
    mkdirSync(modules);
    renameSync(join(folder, 'package'), join(modules, 'blumfeld'));
    for (const name of [...DEPENDENCIES, ...KOFFI, 'kafkajs', '@types/node', 'undici-types']) {
      mkdirSync(dirname(join(modules, name)), { recursive: true });
      symlinkSync(resolve('node_modules', name), join(modules, name));
    }
  });

  it('contains only the files that programs load, and the manual', () => {
    const { dependencies, optionalDependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as Record<string, object>;
    expect(Object.keys({ ...dependencies, ...optionalDependencies })).to.have.members([...DEPENDENCIES, ...KOFFI]);
    expect(readdirSync(join(modules, 'blumfeld'))).to.have.members([
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'build',
      'clients',
      'docs',
      'package.json',
    ]);
    expect(readdirSync(join(modules, 'blumfeld/build'))).to.deep.equal(['bin']);
  });

  it('contains each page of the manual that a link names, and --help names the index', () => {
    const root = realpathSync(join(modules, 'blumfeld'));
    const pages = filesIn(root).filter((path) => path.endsWith('.md'));
    const links = pages.flatMap(linksOfPage).filter(({ path }) => /^(?:docs|clients)\//.test(relative(root, path)));
    expect(links.map(({ path }) => path)).to.include(join(root, 'docs/teams.md'));
    expect(brokenLinks(links)).to.deep.equal([]);
    expect(filesIn(join(root, 'clients')).filter((path) => !pages.includes(path))).to.deep.equal([]);
    const help = execFileSync(process.execPath, [join(root, 'build/bin/main.cjs'), '--help'], { encoding: 'utf8' });
    expect(help).to.include(`The manual: ${join(root, 'docs/README.md')}\n`);
  });

  it('has an executable command, which prints the notices of the bundled packages', () => {
    for (const root of ['.', join(modules, 'blumfeld')])
      expect(execFileSync(resolve(root, 'build/bin/main.cjs'), ['--licenses'], { encoding: 'utf8' })).to.match(/^preact \d/m);
  });

  it('needs no install scripts, because npm would print warnings about them', () => {
    const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
      readonly packages: Readonly<Record<string, { readonly dev?: boolean; readonly hasInstallScript?: boolean }>>;
    };
    const { allowScripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly allowScripts: object };
    const withScripts = Object.entries(packages).filter(([, { hasInstallScript }]) => hasInstallScript === true);
    expect(withScripts.filter(([, { dev }]) => dev !== true)).to.deep.equal([]);
    expect(withScripts.map(([path]) => path.replace('node_modules/', ''))).to.have.members(Object.keys(allowScripts));
    expect(JSON.parse(readFileSync(join(modules, 'blumfeld/package.json'), 'utf8'))).not.to.have.property('scripts');
  });

  it('is built when a program installs the path of a checkout, also after make run, which builds no types', () => {
    const checkout = join(folder, 'checkout');
    const program = join(folder, 'program');
    const { scripts, engines } = JSON.parse(readFileSync('package.json', 'utf8')) as Record<string, object>;
    const build = `node -e "fs.writeFileSync('built', '')"`;
    for (const path of ['clients', 'packaging', 'protocol', 'src', 'build/bin', 'node_modules'])
      mkdirSync(join(checkout, path), { recursive: true });
    writeFileSync(join(checkout, 'package.json'), JSON.stringify({ name: 'blumfeld', engines, scripts: { ...scripts, build } }));
    for (const path of ['clients/check-node.cjs', 'packaging/prepare.mjs']) copyFileSync(path, join(checkout, path));
    symlinkSync(resolve('node_modules/.bin'), join(checkout, 'node_modules/.bin'));
    mkdirSync(program);
    writeFileSync(join(program, 'package.json'), '{}');
    execFileSync('npm', ['install', '--silent', '--offline', '--no-audit', '--no-fund', '../checkout'], { cwd: program });
    expect(readdirSync(checkout)).to.include('built');

    rmSync(join(checkout, 'built'));
    writeFileSync(join(checkout, 'build/bin/main.cjs'), '');
    execFileSync(process.execPath, ['packaging/prepare.mjs'], { cwd: checkout });
    expect(readdirSync(checkout)).to.include('built');
  });

  it('is packed in a fresh clone, which first gets its build tools', () => {
    const clone = join(folder, 'clone');
    const { scripts, engines } = JSON.parse(readFileSync('package.json', 'utf8')) as {
      scripts: { prepare: string };
      engines: object;
    };
    const files = {
      'package.json': JSON.stringify({
        name: 'blumfeld',
        version: '1.0.0',
        engines,
        scripts: { prepare: scripts.prepare, build: 'compile' },
        devDependencies: { compiler: 'file:compiler' },
      }),
      'compiler/package.json': JSON.stringify({ name: 'compiler', version: '1.0.0', bin: { compile: 'compile.js' } }),
      'compiler/compile.js': "#!/usr/bin/env node\nrequire('node:fs').writeFileSync('built', '');",
      'clients/check-node.cjs': readFileSync('clients/check-node.cjs'),
      'packaging/prepare.mjs': readFileSync('packaging/prepare.mjs'),
    };
    for (const name of ['compiler', 'clients', 'packaging']) mkdirSync(join(clone, name), { recursive: true });
    for (const [name, text] of Object.entries(files)) writeFileSync(join(clone, name), text);
    const npm = (...args: string[]) => execFileSync('npm', [...args, '--offline', '--silent'], { cwd: clone, encoding: 'utf8' });
    npm('install', '--package-lock-only', '--ignore-scripts');

    expect(npm('pack', '--dry-run')).to.equal('blumfeld-1.0.0.tgz\n');
    expect(readdirSync(clone)).to.include('built');
  });

  it('exports the same class Broker to require and import, and finds its worker thread', () => {
    const both = `
      import { existsSync, readFileSync } from 'node:fs';
      import { createRequire } from 'node:module';
      import { join } from 'node:path';
      import { setTimeout } from 'node:timers/promises';
      import { Broker } from 'blumfeld';
      import { Kafka, logLevel } from 'kafkajs';
      console.log(createRequire(import.meta.url)('blumfeld').Broker === Broker);
      const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' };
      const broker = await Broker.start({ port: 0, topics: { state: { partitions: 1, configs } }, settings: { 'log.cleaner.backoff.ms': 10 } });
      const producer = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING }).producer();
      await producer.connect();
      const cleaned = join(broker.dataDirs[0], 'cleaner-offset-checkpoint');
      while (!existsSync(cleaned) || !readFileSync(cleaned, 'utf8').includes('state 0')) {
        await producer.send({ topic: 'state', messages: [{ key: 'one', value: 'more' }] });
        await setTimeout(10);
      }
      await producer.disconnect();
      await broker.stop();`;
    expect(run(folder, 'both.mjs', both)).to.equal('true');
  });

  it('exports Cluster, whose brokers have the same class and find their worker threads', () => {
    const cluster = `
      import { createRequire } from 'node:module';
      import { Cluster } from 'blumfeld';
      console.log(createRequire(import.meta.url)('blumfeld').Cluster === Cluster);
      const cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 2, replicas: 2 } } });
      await cluster.brokers[0].kill();
      await cluster.stop();`;
    expect(run(folder, 'cluster.mjs', cluster)).to.equal('true');
  });

  it('compresses and decompresses records without native code', () => {
    const native = ['snappy', 'lz4-napi', '@node-rs/crc32', ...KOFFI];
    for (const name of native) rmSync(join(modules, name));
    const codecs = `
      import { statSync } from 'node:fs';
      import { Broker } from 'blumfeld';
      import { Kafka, logLevel } from 'kafkajs';
      const topics = Object.fromEntries(['gzip', 'snappy', 'lz4', 'zstd'].map((type) => [type, { partitions: 1, configs: { 'compression.type': type } }]));
      const broker = await Broker.start({ port: 0, topics, dataDir: 'data' });
      const producer = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING }).producer();
      await producer.connect();
      const value = 'a long value '.repeat(10_000);
      for (const topic of Object.keys(topics)) {
        await producer.send({ topic, messages: [{ value }] });
        const [message] = await broker.messages(topic);
        const storedBytes = statSync('data/' + topic + '-0/00000000000000000000.log').size;
        console.log(topic, message.value === value && storedBytes < value.length / 10);
      }
      await producer.disconnect();
      await broker.stop();`;
    try {
      expect(run(folder, 'codecs.mjs', codecs).split('\n')).to.deep.equal(['gzip true', 'snappy true', 'lz4 true', 'zstd true']);
    } finally {
      for (const name of native) symlinkSync(resolve('node_modules', name), join(modules, name));
    }
  });

  it('works in a separate VM context, which some test runners create', () => {
    const realm = `
      const { createContext, runInContext } = require('node:vm');
      const { readFileSync, mkdtempSync } = require('node:fs');
      const { dirname } = require('node:path');
      const { createRequire } = require('node:module');
      const context = createContext({});
      const ofLanguage = new Set(runInContext('Object.getOwnPropertyNames(globalThis)', context));
      const ofNode = Object.getOwnPropertyNames(globalThis).filter((name) => !ofLanguage.has(name));
      for (const name of [...ofNode, 'Uint8Array', 'ArrayBuffer']) context[name] = globalThis[name];
      const loaded = new Map();
      const load = (path) => {
        if (loaded.has(path)) return loaded.get(path).exports;
        const module_ = { exports: {} };
        loaded.set(path, module_);
        const ofNode = createRequire(path);
        const own = (id) => (id.startsWith('./') ? load(ofNode.resolve(id)) : ofNode(id));
        const source = '(function(exports, require, module, __filename, __dirname) {' + readFileSync(path, 'utf8') + '\\n})';
        runInContext(source, context)(module_.exports, own, module_, path, dirname(path));
        return module_.exports;
      };
      const { Broker } = load(require.resolve('blumfeld'));
      void (async () => {
        const dataDir = mkdtempSync('data-');
        for (let i = 0; i < 2; i++) {
          const broker = await Broker.start({ port: 0, dataDir, topics: { orders: 1 } });
          await broker.stop();
        }
        console.log(runInContext('Error', context) === Error, 'well');
      })();`;
    expect(run(folder, 'realm.cjs', realm)).to.equal('false well');
  });

  it('works after a test runner has cleared the module registry', () => {
    const cleared = `
      const { Broker } = require('blumfeld');
      const clear = () => { for (const path of Object.keys(require.cache)) delete require.cache[path]; };
      void (async () => {
        clear();
        const broker = await Broker.start({ port: 0, topics: { orders: 1 }, control: true });
        clear();
        await broker.reset();
        clear();
        await broker.snapshot('one');
        clear();
        await broker.restore('one');
        clear();
        const fork = await broker.fork();
        clear();
        await broker.time.advance('1h');
        await fork.stop();
        await broker.stop();
        const again = require('blumfeld');
        await (await again.Broker.start({ port: 0 })).stop();
        console.log('well');
      })();`;
    expect(run(folder, 'cleared.cjs', cleared)).to.equal('well');
  });

  it('has types for CommonJS and ES modules', () => {
    const program = `
      type IsAny<T> = 0 extends 1 & T ? true : false;
      import { Broker, type BrokerOptions, Cluster, type ClusterOptions } from 'blumfeld';
      import type { Condition, Faults, Message } from 'blumfeld';
      const options: BrokerOptions = { port: 0, topics: { orders: 3 }, clock: 'virtual' };
      export const started: Promise<Broker> = Broker.start(options);
      export const servers = started.then(({ bootstrapServers }) => bootstrapServers.split(','));
      const several: ClusterOptions = { brokers: 3, topics: { orders: { partitions: 6, replicas: 3 } } };
      export const killed = Cluster.start(several).then(({ brokers }) => brokers[1]?.kill());
      const condition = { topic: 'orders', messages: 1 } satisfies Condition;
      export const messages: Promise<readonly Message[]> = started.then((broker) => broker.waitFor(condition));
      export const faults: Promise<Faults> = started.then((broker) => broker.faults);
      export const isTyped: IsAny<Broker> | IsAny<Cluster> = false;`;
    const files = ['program.mts', 'program.cts'];
    for (const name of files) writeFileSync(join(folder, name), program);
    const options = ['--noEmit', '--strict', '--target', 'es2022', '--types', 'node', '--module', 'nodenext'];
    const args = [resolve('node_modules/typescript/bin/tsc'), ...options, ...files];
    expect(execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8' })).to.equal('');
  });
});
