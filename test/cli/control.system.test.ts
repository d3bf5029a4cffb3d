/** The control interface of `blumfeld start`, `run` and `cluster`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:net';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ask } from '../support/one-question.ts';
import { type ChildBroker, runCommand } from '../support/child-broker.ts';

describe('the control interface of the commands', function () {
  this.timeout(60_000);
  let folder: string;
  let busy: Server;
  let busyPort: number;
  before(async () => {
    busy = createServer().listen(0, '127.0.0.1');
    await once(busy, 'listening');
    busyPort = (busy.address() as { port: number }).port;
  });
  after(() => busy.close());
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-control-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const start = (flags: readonly string[], environment = {}): ChildBroker =>
    runCommand(['start', '--port', '0', '--data-dir', join(folder, 'data'), ...flags], environment);

  async function end(child: ChildBroker): Promise<void> {
    child.process.kill('SIGTERM');
    expect((await child.ended).code).to.equal(0);
  }

  it('uses the next port if the default port is in use', async () => {
    const one = start([]);
    const other = runCommand(['start', '--port', '0', '--data-dir', join(folder, 'other')]);
    const places = await Promise.all(
      [one, other].map(async ({ ready }) => / control at (\S+)\/\?token=(\S+)$/.exec(await ready)),
    );
    expect(new Set(places.map((place) => place?.[1])).size).to.equal(2);
    expect(new Set(places.map((place) => place?.[2])).size).to.equal(2);
    for (const [, url] of places as string[][]) expect((await fetch(`${url}/health`)).status).to.equal(200);
    await Promise.all([end(one), end(other)]);
  });

  it('prevents the startup if the configured port is in use', async () => {
    const { code, stdout, stderr } = await start(['--control', String(busyPort)]).ended;
    expect([code, stdout, stderr]).to.deep.equal([
      1,
      '',
      `blumfeld: Port ${busyPort} of the control interface is in use by another process; choose another one, or 0\n`,
    ]);
    expect((await start(['--control', 'x']).ended).stderr).to.equal('blumfeld: --control x is not a port; use 0 to 65535\n');
  });

  it('returns the requests since startup with --requests', async () => {
    for (const flags of [['--requests'], []]) {
      const child = start(['--control', '0', ...flags]);
      const [, url, token] = / control at (\S+)\/\?token=(\S+)$/.exec(await child.ready) ?? [];
      await ask(await child.port(), '127.0.0.1', 'metadata', 12, { topics: null });
      const response = await fetch(`${url}/api/requests`, { headers: { authorization: `Bearer ${token}` } });
      const recorded = ((await response.json()) as { requests: { api: string }[] }).requests.map(({ api }) => api);
      expect(recorded.includes('Metadata')).to.equal(flags.length > 0);
      await end(child);
    }
  });

  it('is disabled by --no-control', async () => {
    const child = start(['--no-control']);
    expect(await child.ready).not.to.include('control at');
    await end(child);
  });

  it('does not print a token that the user has set', async () => {
    const token = 'chosen-by-somebody';
    const child = start(['--control', '0'], { BLUMFELD_CONTROL_TOKEN: token });
    const line = await child.ready;
    const url = / control at (\S+\/)$/.exec(line)?.[1] ?? '';
    const reset = (authorization: string): Promise<Response> =>
      fetch(`${url}api/reset`, { method: 'POST', headers: { authorization } });
    expect((await reset('')).status).to.equal(401);
    expect((await reset(`Bearer ${token}`)).status).to.equal(200);
    await end(child);
    expect(line).not.to.include(token);
    const { code, stderr } = await start([], { BLUMFELD_CONTROL_TOKEN: 'short' }).ended;
    expect([code, stderr]).to.deep.equal([
      1,
      'blumfeld: BLUMFELD_CONTROL_TOKEN takes at least 16 letters, digits and -._~+/=; leave it out for a new one with each start\n',
    ]);
  });

  it('accepts the configured host names in a container', async () => {
    const child = start(['--in-container', '--control', '0', '--control-host', 'broker.test', '--published', 'laptop.test'], {
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://Kafka.test:9092',
    });
    const url = / control at (\S+)\/\?/.exec(await child.ready)?.[1] ?? '';
    const statuses = ['kafka.test', 'broker.test:9080', 'laptop.test', 'localhost', 'other.test'].map(async (host) => {
      const [response] = (await once(get(`${url}/health`, { headers: { host } }), 'response')) as [IncomingMessage];
      response.resume();
      return response.statusCode;
    });
    expect(await Promise.all(statuses)).to.deep.equal([200, 200, 200, 200, 403]);
    await end(child);
  });

  it('passes its URL to the command of blumfeld run', async () => {
    const asks = `fetch(process.env.BLUMFELD_CONTROL + '/api/reset', {
      method: 'POST', headers: { authorization: 'Bearer ' + process.env.BLUMFELD_CONTROL_TOKEN } }).then((answer) => console.log(answer.status))`;
    const { stdout, stderr } = await runCommand(['run', '--control', '0', '--', process.execPath, '-e', asks]).ended;
    expect([stdout, stderr]).to.deep.equal(['200\n', '']);
    const without = await runCommand(['run', '--', process.execPath, '-p', 'process.env.BLUMFELD_CONTROL']).ended;
    expect(without.stdout).to.equal('undefined\n');
  });

  it('is one interface for all processes of a cluster', async () => {
    const child = runCommand(['cluster', '--brokers', '2', '--port', '0', '--data-dir', folder, '--topic', 'orders']);
    const line = await child.ready;
    const [, url = '', token = ''] = /\d; control at (\S+)\/\?token=(\S+)$/.exec(line) ?? [];
    const ask = (path: string, init = {}): Promise<Response> =>
      fetch(`${url}${path}`, { ...init, headers: { authorization: `Bearer ${token}` } });
    expect(await (await ask('/health')).json()).to.deep.equal({ isReady: true, reasons: [] });
    const { nodeId } = (await (await ask('/api/broker?broker=2')).json()) as { nodeId: number };
    expect(nodeId).to.equal(2);
    const created = await ask('/api/topics', { method: 'POST', body: JSON.stringify({ name: 'a.b-c', partitions: 3 }) });
    expect([created.status, ((await created.json()) as { partitions: number }).partitions]).to.deep.equal([200, 3]);
    const wrong = await ask('/api/topics/none');
    expect([wrong.status, await wrong.text()]).to.deep.equal([404, await (await ask('/api/topics/none?broker=1')).text()]);
    expect(await (await ask('/metrics')).text()).to.match(/^# HELP /m);
    await ask('/api/time/advance', { method: 'POST', body: JSON.stringify({ by: '1h' }) });
    for (const id of [1, 2]) {
      const { now } = (await (await ask(`/api/time?broker=${id}`)).json()) as { now: number };
      expect(now - Date.now(), `broker ${id}`).to.be.within(3_590_000, 3_610_000);
    }
    await ask('/api/faults', { method: 'POST', body: JSON.stringify({ api: 'Produce', effect: 'disconnect' }) });
    const listed = async (broker: string): Promise<readonly { name: string; topicId: string; partitions: number }[]> =>
      ((await (await ask(`/api/topics${broker}`)).json()) as { topics: { name: string; topicId: string; partitions: number }[] })
        .topics;
    const [, before] = await listed('');
    const emptied = await ask('/api/reset', { method: 'POST' });
    expect([emptied.status, await emptied.text()]).to.deep.equal([200, '{}\n']);
    for (const broker of ['?broker=1', '?broker=2']) {
      const topics = await listed(broker);
      expect(topics.map(({ name }) => name)).to.deep.equal(['orders']);
      expect(topics[0]?.topicId).not.to.equal(before?.topicId);
      const { now } = (await (await ask(`/api/time${broker}`)).json()) as { now: number };
      expect(now - Date.now()).to.be.within(-10_000, 10_000);
    }
    expect(await (await ask('/api/faults')).json()).to.deep.equal({ faults: [] });
    process.kill(Number(/\b2 is (\d+)/.exec(line)?.[1]), 'SIGKILL');
    let health = await ask('/health');
    while (health.status === 200) health = await ask('/health');
    expect([health.status, ((await health.json()) as { isReady: boolean }).isReady]).to.deep.equal([503, false]);
    expect((await ask('/api/topics')).status).to.equal(200);
    const again = runCommand(['start', join(folder, 'broker-2.properties')]);
    expect(await again.ready).not.to.include('token=');
    while (health.status !== 200) health = await ask('/health');
    expect((await ask('/api/broker?broker=2')).status).to.equal(200);
    await end(again);
    await end(child);
  });
});
