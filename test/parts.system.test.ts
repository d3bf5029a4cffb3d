/** Tests which parts of the package are loaded on every startup, and which only if the settings need them. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { listFolder } from '../packaging/folders.ts';
import { requireFrom, type Run } from '../packaging/part-registry.ts';
import { Broker as BrokerClass } from '../src/library/broker.ts';
import { findPart, PARTS, readPart } from './support/bundle-parts.ts';
import { runCommand } from './support/child-broker.ts';
import { address, PlainClient } from './support/plain-client.ts';
import { requestFrame } from './support/requests.ts';
import { TokenServer } from './support/token-server.ts';
import { writeOnce } from './support/without-retries.ts';

/** One class from each part that is loaded separately. */
const APART = ['StandardAuthorizer', 'RegistryState', 'KeySet', 'ControllerListener', 'ControllerChannel', 'QuorumNetwork'];

const load = createRequire(import.meta.url);

/** Loads the parts anew and as Jest does, so that `load.cache` has those that this test needs. */
function loadBundledBroker(): typeof BrokerClass {
  const folder = resolve('build/bin');
  for (const path of Object.keys(load.cache)) if (path.startsWith(folder)) Reflect.deleteProperty(load.cache, path);
  const requirePart = requireFrom(resolve(PARTS), load, (id) => load(resolve(PARTS, id)) as Run);
  return (requirePart('./library.cjs') as { readonly Broker: typeof BrokerClass }).Broker;
}

/** The error output ends with the names of the parts that the command has loaded. */
function runWithParts(args: readonly string[], options = {}) {
  const program = `
    process.argv = ['node', 'blumfeld', ...${JSON.stringify(args)}];
    import(url.pathToFileURL(${JSON.stringify(resolve('build/packaging/launcher.js'))})).then(({ runCompiled }) => {
      const parts = runCompiled(${JSON.stringify(resolve(PARTS))}, require);
      process.on('exit', () => fs.writeSync(2, parts.map(({ filename }) => path.basename(filename)).join(' ')));
    });`;
  return spawnSync(process.execPath, ['--eval', program], { ...options, encoding: 'utf8' });
}

describe('the parts of the package', function () {
  this.timeout(60_000);

  const files = listFolder(PARTS).filter((name) => name.endsWith('.cjs'));
  const filesWith = (name: string): string[] =>
    files.filter((file) => new RegExp(`\\b(?:class ${name}|${name}=class)\\b`).test(readPart(file)));
  const startupFiles = [findPart('start'), findPart('shared')];
  const isRead = (file: string): boolean => startupFiles.includes(file);

  it('are separate from the files that every startup loads', () => {
    for (const name of APART) {
      expect(filesWith(name), name).to.have.length(1);
      expect(filesWith(name).filter(isRead)).to.deep.equal([]);
    }
  });

  it("keep the clients' halves of the codecs out of the startup", () => {
    const filesWithCodec = files.filter((file) => readPart(file).includes('function readProduceResponse('));
    expect(filesWithCodec).to.not.have.length(0);
    expect(filesWithCodec.filter(isRead)).to.deep.equal([]);
  });

  it('keep the documentation of the configs out of the startup', () => {
    const filesWithText = files.filter((file) => readPart(file).includes('What happens to old records'));
    expect(filesWithText).to.not.have.length(0);
    expect(filesWithText.filter(isRead)).to.deep.equal([]);
  });

  it('load the names of fields only for an unreadable request', async () => {
    const filesWithLayouts = files.filter((file) => readPart(file).includes('_tagged_fields'));
    const isLoaded = (): boolean => filesWithLayouts.some((file) => resolve(PARTS, file) in load.cache);
    const lines: string[] = [];
    const note = (line: string): void => void lines.push(line);
    const broker = await loadBundledBroker().start({
      port: 0,
      topics: { orders: 1 },
      log: { error: note, warn: note, info: note, debug: note },
    });
    try {
      await writeOnce(broker.bootstrapServers, 'orders');
      expect(isLoaded()).to.equal(false);

      const frame = requestFrame('heartbeat', 0, 1, { groupId: 'g', generationId: 1, memberId: 'm' }).subarray(4, -1);
      await new PlainClient(address(broker.bootstrapServers)).exchange(frame).catch(() => undefined);
      expect(lines.join()).to.include('Heartbeat version 0 cannot be read at memberId');
      expect(isLoaded()).to.equal(true);
    } finally {
      await broker.stop();
    }
  });

  it('contain the code that the library and the command share only once', () => {
    for (const name of ['Broker', 'Partition', 'Reader', 'Settings']) expect(filesWith(name), name).to.have.length(1);
    expect(filesWith('Broker').filter(isRead)).to.have.length(1);
  });

  it('have code caches with the functions that run at startup', () => {
    const cache = readFileSync(join(PARTS, findPart('shared').replace('.cjs', '.cache')), 'latin1');
    // This text is only in the function `thisProcess`, which runs when the broker locks its data directory.
    expect(cache).to.include('/proc/sys/kernel/random/boot_id');
  });

  it('use their code caches only on the release of Node.js that has made them', () => {
    const isCacheUsedOn = (release: string): boolean => {
      const program = `
        Object.defineProperty(process.versions, 'node', { value: '${release}' });
        process.argv = ['node', 'blumfeld', '--version'];
        import(url.pathToFileURL('build/packaging/launcher.js')).then(({ runCompiled }) => {
          const [{ script }] = runCompiled(path.resolve('${PARTS}'), require);
          if (script.cachedDataRejected === false) console.log('cache used');
        });`;

      // With NODE_OPTIONS, compat/macos gives Node.js another platform than the one that has made the caches.
      const env = { ...process.env, NODE_OPTIONS: undefined };
      return execFileSync(process.execPath, ['--eval', program], { env }).includes('cache used');
    };

    expect([process.versions.node, '20.0.0'].map(isCacheUsedOn)).to.deep.equal([true, false]);
  });

  it('load the Kafka client only for commands that need it', () => {
    const client = findPart('client');
    const users = files.filter((file) => readPart(file).includes(client) && !readPart(client).includes(file));
    expect(users).to.have.members(['command.cjs']);
  });

  for (const args of [
    ['--version'],
    ['produce', '--help'],
    ['consume', '--help'],
    ['copy', '--help'],
    ['kafka-topics', '--help'],
  ]) {
    it(`leave the broker out of \`blumfeld ${args.join(' ')}\``, () => {
      expect(runWithParts(args).stderr.split(/\s/)).to.include('command.cjs').and.not.include(findPart('start'));
    });
  }

  it('leave the broker out of a command that finds its cluster by the folder, or by a variable', async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'blumfeld-parts-'));
    const broker = runCommand(['start', '--port', '0', '--topic', 'orders'], {}, cwd);
    try {
      for (const servers of [undefined, `localhost:${await broker.port()}`]) {
        const { stdout, stderr } = runWithParts(['topic', 'list'], {
          cwd,
          env: { ...process.env, KAFKA_BOOTSTRAP_SERVERS: servers },
        });
        expect(stdout, stderr).to.include('orders');
        expect(stderr.split(/\s/)).to.include('command.cjs').and.not.include(findPart('start'));
      }
    } finally {
      broker.process.kill('SIGTERM');
      await broker.ended;
      rmSync(cwd, { recursive: true });
    }
  });

  it('load the state, topic, routes and formats of the schema registry only when a client uses it', async () => {
    const Broker = loadBundledBroker();
    const classes = [
      'RegistryState',
      'RegistryError',
      'SchemasTopic',
      'RawTextResponse',
      'ProtobufSchema',
      'SchemaWorker',
      'InvalidSchema',
    ];
    const loaded = (): string[] =>
      classes.filter((name) => filesWith(name).some((file) => Object.keys(load.cache).includes(resolve(PARTS, file))));
    const broker = await Broker.start({ port: 0, schemaRegistry: true });
    try {
      expect(loaded()).to.deep.equal([]);
      expect(await (await fetch(`${broker.schemaRegistryUrl}/subjects`)).json()).to.deep.equal([]);
      expect(loaded()).to.deep.equal(classes);
    } finally {
      await broker.stop();
    }
  });

  it('load the handlers and codecs of a feature with its first request, and respond as the source code does', async () => {
    const Broker = loadBundledBroker();
    const requests: Readonly<Record<string, (client: PlainClient) => Promise<unknown>>> = {
      share: (client) => client.call('shareGroupDescribe', { groupIds: ['g'], includeAuthorizedOperations: false }, 1, 'test'),
      streams: (client) =>
        client.call('streamsGroupDescribe', { groupIds: ['g'], includeAuthorizedOperations: false }, 0, 'test'),
      security: (client) => client.call('describeUserScramCredentials', { users: [{ name: 'nobody' }] }, 0, 'test'),
      cluster: (client) => client.call('listPartitionReassignments', { topics: null }, 0, 'test'),
      admin: (client) => client.call('listGroups', {}, 0, 'test'),
    };
    const bundled = await Broker.start({ port: 0 });
    const source = await BrokerClass.start({ port: 0 });
    const clients = [bundled, source].map((broker) => new PlainClient(address(broker.bootstrapServers)));
    try {
      for (const [feature, send] of Object.entries(requests)) {
        const parts = files.filter((file) => new RegExp(`^${feature}-(?:handlers|codecs)-`).test(file));
        const loaded = (): string[] => parts.filter((file) => resolve(PARTS, file) in load.cache);
        expect(loaded(), feature).to.deep.equal([]);
        const [found, expected] = await Promise.all(clients.map(send));
        expect(found, feature).to.deep.equal(expected);
        expect(loaded(), feature).to.have.length(2);
      }
    } finally {
      for (const client of clients) client.close();
      await bundled.stop();
      await source.stop();
    }
  });

  it('load the delays of the worst case only for a broker in that mode', async () => {
    const Broker = loadBundledBroker();
    // A part has code of the mode if it has one of its classes, or the table of its delays.
    const ofMode = [
      ...['WorstCase', 'PendingSteps', 'DelayedSteps', 'ClientRequestDelayer', 'RaceRegistry'].flatMap(filesWith),
      ...files.filter((file) => readPart(file).includes('maxWaitMs:900')),
    ];
    const loadedWith = async (worstCase: boolean): Promise<string[]> => {
      await using broker = await Broker.start({ port: 0, control: 0, requests: true, topics: { orders: 1 }, worstCase });
      await writeOnce(broker.bootstrapServers, 'orders');
      await (await fetch(`${broker.controlUrl}/api/topics`)).json();
      await broker.explain({ topic: 'orders' });
      await broker.reset();
      return ofMode.filter((file) => isRead(file) || resolve(PARTS, file) in load.cache);
    };
    expect(ofMode).to.have.length(6);
    expect(await loadedWith(false)).to.deep.equal([]);
    expect(await loadedWith(true)).to.deep.equal(ofMode);
  });

  it('load the signatures of the IAM login only with its first client', async () => {
    const Broker = loadBundledBroker();
    const ofIam = files.filter((file) => readPart(file).includes('aws4_request'));
    const isLoaded = (): boolean => ofIam.some((file) => isRead(file) || resolve(PARTS, file) in load.cache);
    const settings = { 'sasl.enabled.mechanisms': 'AWS_MSK_IAM' };
    await using broker = await Broker.start({ port: 0, users: { billing: 'secret' }, settings, logLevel: 'error' });
    const client = new PlainClient(address(broker.bootstrapServers));
    await client.call('saslHandshake', { mechanism: 'AWS_MSK_IAM' }, 1, 'test');
    expect(isLoaded()).to.equal(false);
    await client.call('saslAuthenticate', { authBytes: Buffer.from('{}') }, 2, 'test');
    client.close();
    expect(isLoaded()).to.equal(true);
    expect(ofIam).not.to.include(findPart('client'));
  });

  it('report the cause if an upgrade has removed them', () => {
    const requirePart = requireFrom(PARTS, load, (id) => load(id) as Run);
    expect(() => void requirePart('./gone.cjs')).to.throw(
      /^a file of blumfeld is missing; after an upgrade, restart the program \(.*gone\.cjs/,
    );
  });

  it("have frames that lead to the source's line", async () => {
    const Broker = loadBundledBroker();
    const { stack, message } = (await Broker.start({ port: 0, like: 'kafka:99' }).catch((error: unknown) => error)) as Error;
    expect(stack).to.match(/parts.+\.cjs:\d+:\d+/);

    const located = execFileSync(process.execPath, ['build/packaging/locate-frames.js'], { input: stack, encoding: 'utf8' });
    const [, path = '', line] = /(src\/\S+\.ts):(\d+)/.exec(located) ?? [];
    expect(located).to.include(message).and.not.include('.cjs');
    expect(readFileSync(path, 'utf8').split('\n')[Number(line) - 1]).to.match(/new \w*(?:Error|Refusal)\(/);
  });

  it('import only each other and Node.js modules', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-parts-'));
    const tokens = await TokenServer.start();
    const listener = 'listener.name.sasl_plaintext.oauthbearer.';
    const settings = {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      [`${listener}sasl.jaas.config`]: 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;',
      [`${listener}sasl.server.callback.handler.class`]:
        'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
      'sasl.oauthbearer.jwks.endpoint.url': tokens.url,
      'sasl.oauthbearer.expected.issuer': 'issuer',
      'sasl.oauthbearer.expected.audience': 'kafka',
    };
    const set = Object.entries(settings).flatMap(([name, value]) => ['--override', `${name}=${value}`]);
    const child = runCommand(['start', '--data-dir', folder, ...set], {
      KAFKA_OPTS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${tokens.url}`,
    });
    try {
      const now = Math.floor(Date.now() / 1000);
      const value = await tokens.sign({ iat: now, exp: now + 600 });
      const admin = new kafkajs.Kafka({
        brokers: [`127.0.0.1:${await child.port()}`],
        sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value }) },
        logLevel: kafkajs.logLevel.NOTHING,
        retry: { retries: 0 },
      }).admin();
      await admin.connect();
      expect(await admin.listTopics()).to.deep.equal([]);
      await admin.disconnect();
      child.process.kill('SIGTERM');
      const { code, stderr } = await child.ended;
      expect([code, stderr]).to.deep.equal([0, '']);
    } finally {
      child.process.kill('SIGKILL');
      await tokens.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
