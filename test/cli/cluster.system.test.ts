/** `blumfeld cluster`: starting, stopping and invalid options. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import { runCommand } from '../support/child-broker.ts';
import { controlOf } from '../support/control.ts';
import { ask } from '../support/one-question.ts';
import { needs } from '../support/skips.ts';

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

describe('blumfeld cluster', function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-cluster-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true, maxRetries: 50 }));

  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    it(`prints the addresses of its brokers, and leaves no processes running after ${signal}`, async () => {
      const child = runCommand(['cluster', '--port', '0', '--data-dir', folder]);
      const line = await child.ready;
      expect(line).to.match(
        /^blumfeld is ready on localhost:\d+,localhost:\d+,localhost:\d+, controller on localhost:\d+, data in /,
      );
      // The brokers get each other's addresses from the controller.
      const known = async () => (await ask(await child.port(), '127.0.0.1', 'metadata', 12, { topics: [] })).brokers;
      while ((await known()).length < 3) await new Promise((resolve) => setTimeout(resolve, 20));
      const pids = [...line.matchAll(/\d is (\d+)/g)].map(([, pid]) => Number(pid));
      expect(pids.map(isAlive)).to.deep.equal([true, true, true]);
      child.process.kill(signal);
      const { code } = await child.ended;
      expect(code).to.equal(signal === 'SIGINT' ? 0 : null);
      while (pids.some(isAlive)) await new Promise((resolve) => setTimeout(resolve, 20));
      expect(existsSync(join(folder, 'broker-2/.kafka_cleanshutdown'))).to.equal(true);
    });
  }

  it('creates topics on all brokers, and advertises an address that other machines can reach', async function () {
    const machine = Object.values(networkInterfaces())
      .flat()
      .find((one) => one?.family === 'IPv4' && !one.internal)?.address;
    needs(this, 'an address besides loopback', machine !== undefined);

    const command = ['cluster', '--port', '0', '--data-dir', folder, '--host', '0.0.0.0', '--topic', 'orders:2'];
    const child = runCommand(command);
    const port = await child.port();
    const { brokers, topics } = await ask(port, machine, 'metadata', 12, { topics: null });
    expect(topics.map(({ name, partitions }) => [name, partitions.map(({ replicaNodes }) => replicaNodes.length)])).to.deep.equal(
      [['orders', [3, 3]]],
    );
    expect(brokers.map(({ host }) => host)).to.deep.equal([machine, machine, machine]);

    const { brokers: localBrokers } = await ask(port, '127.0.0.1', 'metadata', 12, { topics: [] });
    expect(localBrokers.map(({ host }) => host)).to.deep.equal(['127.0.0.1', '127.0.0.1', '127.0.0.1']);
    child.process.kill('SIGTERM');
    expect((await child.ended).code).to.equal(0);
  });

  it('reports how one of its brokers ended, and the command that restarts it', async () => {
    const child = runCommand(['cluster', '--port', '0', '--data-dir', folder, '--schema-registry', '0']);
    const pid = Number(/\b1 is (\d+)/.exec(await child.ready)?.[1]);
    const registryPort = /schema registry on \S+:(\d+)/.exec(await child.ready)?.[1];
    const endMessage = new Promise<string>((resolve) =>
      child.process.stderr?.on('data', (text: Buffer) => resolve(text.toString())),
    );
    process.kill(pid, 'SIGTERM');
    expect(await endMessage)
      .to.match(/^broker-1 \(localhost:\d+\) ended with 0; .*; to restart it: blumfeld start /)
      .and.include(` --schema-registry ${registryPort}\n`);
    child.process.kill('SIGTERM');
    expect((await child.ended).code).to.equal(0);
  });

  it('has full access to its schema registry, whatever the password and the ACLs of the first user are', async () => {
    const schema = join(folder, 'order.avsc');
    writeFileSync(schema, '"string"');
    const places = ['--port', '0', '--control', '0', '--schema-registry', '0', '--data-dir', join(folder, 'data')];
    const rights = ['--user', 'alice:100%sure', '--override', 'allow.everyone.if.no.acl.found=false'];
    const child = runCommand(['cluster', '--brokers', '1', ...places, ...rights, '--schema', `orders-value=${schema}`]);
    const [, registry, controlUrl, controlToken] =
      /registry on (\S+); control at (\S+)\/\?token=(\S+)/.exec(await child.ready) ?? [];
    const control = controlOf(() => ({ controlUrl, controlToken }));
    const headers = { authorization: `Bearer ${controlToken}` };
    expect((await fetch(`${controlUrl}/health`, { headers })).status).to.equal(200);
    await control.ask('POST', 'reset');
    expect(JSON.stringify(await control.ask('GET', 'subjects'))).to.include('orders-value');
    const statusAs = async (login: string) =>
      (await fetch(`${registry}/subjects/orders-value/versions`, { headers: { authorization: `Basic ${btoa(login)}` } })).status;
    expect([await statusAs('alice:100%sure'), await statusAs('alice:'), await statusAs(':')]).to.deep.equal([403, 401, 401]);
    child.process.kill('SIGTERM');
    expect((await child.ended).code).to.equal(0);
  });

  it('requires the token also on the port of its controller, if it uses TLS', async () => {
    const child = runCommand([
      'cluster',
      '--brokers',
      '1',
      '--port',
      '0',
      '--control',
      '0',
      '--tls',
      'auto',
      '--data-dir',
      folder,
    ]);
    await child.ready;
    child.process.kill('SIGTERM');
    await child.ended;
    // Only a node that is started by hand prints its address.
    const controller = runCommand(['start', join(folder, 'controller.properties'), '--control', '0']);
    const url = /control at (http:\/\/[^/]+)/.exec(await controller.ready)?.[1];
    const statuses = await Promise.all(['metrics', 'api/requests'].map(async (path) => (await fetch(`${url}/${path}`)).status));
    controller.process.kill('SIGTERM');
    await controller.ended;
    expect(statuses).to.deep.equal([401, 401]);
  });

  const inUse = (): string =>
    `blumfeld: ${folder} is in use by a running cluster or one of its nodes; stop it, or name another directory\n`;

  it('runs once if it is started twice in one folder, and leaves the files of the running cluster alone', async () => {
    const start = () => runCommand(['cluster', '--brokers', '1', '--port', '0', '--data-dir', folder]);
    const one = start();
    const other = start();
    const [refused, running] = await Promise.race([one.ended.then(() => [one, other]), other.ended.then(() => [other, one])]);
    expect(await refused?.ended).to.include({ code: 1, stderr: inUse() });
    const port = await running?.port();
    const read = () =>
      ['broker-1.properties', 'broker-1.control', 'controller.properties'].map((name) =>
        readFileSync(join(folder, name), 'latin1'),
      );
    const before = read();
    expect(before[0]).to.contain(`:${port}\n`);
    expect(await start().ended).to.include({ code: 1, stderr: inUse() });
    expect(read()).to.deep.equal(before);
    running?.process.kill('SIGTERM');
    expect((await running?.ended)?.code).to.equal(0);
  });

  it('writes nothing to a folder in which nodes run without the command', async () => {
    await using _cluster = await Cluster.start({ brokers: 1, dataDir: folder });
    const before = readdirSync(folder);
    expect(await runCommand(['cluster', '--port', '0', '--data-dir', folder]).ended).to.include({ code: 1, stderr: inUse() });
    expect(readdirSync(folder)).to.deep.equal(before);
  });

  it('runs in a folder with a comma, where a broker also restarts with only its properties file', async () => {
    const dataDir = join(folder, 'Doe, Jane', 'cluster');
    const child = runCommand(['cluster', '--brokers', '1', '--port', '0', '--data-dir', dataDir, '--topic', 'orders:1']);
    const pid = Number(/\b1 is (\d+)/.exec(await child.ready)?.[1]);
    process.kill(pid, 'SIGTERM');
    while (isAlive(pid)) await new Promise((resolve) => setTimeout(resolve, 20));
    const broker = runCommand(['start', join(dataDir, 'broker-1.properties'), '--no-control']);
    const { results } = await ask(await broker.port(), '127.0.0.1', 'describeLogDirs', 4, { topics: null });
    expect(results.map(({ logDir, topics }) => [logDir, topics.map(({ name }) => name)])).to.deep.equal([
      [join(dataDir, 'broker-1'), ['orders']],
    ]);
    for (const one of [broker, child]) {
      one.process.kill('SIGTERM');
      expect((await one.ended).code).to.equal(0);
    }
    expect(readdirSync(folder)).to.deep.equal(['Doe, Jane']);
  });

  it("passes on a broker's warning that it has lost a log", async () => {
    const command = ['cluster', '--brokers', '1', '--port', '0', '--data-dir', folder, '--topic', 'orders'];
    const first = runCommand(command);
    await runCommand(['produce', 'orders', 'a', '--bootstrap-server', `127.0.0.1:${await first.port()}`]).ended;
    first.process.kill('SIGTERM');
    expect((await first.ended).stderr).to.equal('');
    rmSync(join(folder, 'broker-1/orders-0'), { recursive: true });
    const second = runCommand(command);
    await second.ready;
    second.process.kill('SIGTERM');
    expect((await second.ended).stderr).to.match(/^broker-1: .* lacks the log of orders-0/);
  });

  it('warns once of each --property that has no effect, and applies the others', async () => {
    const properties = ['num.partition=1', 'node.id=7', 'num.partitions=2'].flatMap((line) => ['--property', line]);
    const child = runCommand(['cluster', '--port', '0', '--temporary', '--brokers', '1', '--topic', 'orders', ...properties]);
    const { topics } = await ask(await child.port(), '127.0.0.1', 'metadata', 12, { topics: null });
    expect(topics.map(({ partitions }) => partitions.length)).to.deep.equal([2]);
    child.process.kill('SIGTERM');
    expect((await child.ended).stderr.match(/(?<= warn ).*no effect.*/g)).to.deep.equal([
      'node.id (--property) has no effect: the cluster sets it for each node',
      'Apache Kafka has no such settings, so these have no effect: num.partition (did you mean num.partitions?)',
    ]);
  });

  it('refuses a list of directories and an invalid setting, and creates no directory', async () => {
    const list = `${folder}/a,${folder}/b`;
    expect(await runCommand(['cluster', '--port', '0', '--data-dir', list]).ended).to.include({
      code: 1,
      stderr: `blumfeld: --data-dir ${list} is a list of directories, but a cluster has one; name only one\n`,
    });
    const invalid = runCommand(['cluster', '--port', '0', '--data-dir', `${folder}/a`, '--override', 'num.partitions=many']);
    expect((await invalid.ended).stderr).to.match(/^blumfeld: Invalid value many for configuration num.partitions.*\n$/);
    expect(readdirSync(folder)).to.deep.equal([]);
  });

  it('reports in one sentence that a port is in use, or that the data directory belongs to a single broker', async () => {
    const single = runCommand(['start', '--port', '0', '--data-dir', folder]);
    const port = await single.port();
    const second = runCommand(['cluster', '--port', String(port - 1), '--data-dir', join(folder, '../none')]);
    expect((await second.ended).stderr).to.match(
      /^blumfeld: Port \d+ \(of a broker\) is in use by another process, the Blumfeld broker of .*\n$/,
    );
    const other = runCommand(['cluster', '--port', '0', '--data-dir', folder]);
    const { code, stderr } = await other.ended;
    expect([code, stderr]).to.deep.equal([
      1,
      `blumfeld: ${folder} holds the data of a single broker, not of a cluster; name another directory\n`,
    ]);
    single.process.kill('SIGTERM');
    await single.ended;
  });
});
