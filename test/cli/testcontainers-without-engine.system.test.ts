/** Without an engine, Blumfeld serves further images, so that the Kafka service of a Compose file can start. */
import { connect } from 'node:net';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { type DockerApi, failureOf, inNetwork, openDockerApi } from '../support/docker-api.ts';
import { listTopics } from '../support/kafkajs.ts';

const NOTICE = /no container engine runs ZooKeeper/g;
const PUBLISHED = { HostConfig: { PortBindings: { '2181/tcp': [{ HostPort: '' }] } } };

describe('--testcontainers without an engine', function () {
  this.timeout(60_000);
  let folder: string;
  let docker: DockerApi;

  before(() => void (folder = temporaryFolder('tc')));
  after(() => removeFolder(folder));
  beforeEach(async () => void (docker = await openDockerApi(folder)));
  afterEach(() => docker.end());

  /** Connects to the published port, and waits until the connection has closed. */
  async function visitPort(id: string, request: string): Promise<void> {
    const socket = connect(Number(await docker.findPort(id)), '127.0.0.1');
    socket.on('error', () => {}).resume();
    socket.end(request);
    await new Promise((resolve) => socket.once('close', resolve));
  }

  it('counts the usual images of ZooKeeper as healthy, and says so once', async () => {
    for (const Image of [
      'zookeeper:3.9',
      'confluentinc/cp-zookeeper:7.6.1',
      'docker.io/bitnami/zookeeper',
      'bitnamilegacy/zookeeper:3.8',
      'wurstmeister/zookeeper',
      'quay.io/debezium/zookeeper:2.7',
    ]) {
      await docker.call(`GET /images/${Image}/json`);
      const Healthcheck = { Test: ['CMD-SHELL', 'echo ruok | nc localhost 2181 | grep imok'] };
      const id = await docker.start({ Image, Healthcheck, Cmd: ['zkServer.sh', 'start-foreground'] });

      const { State } = await docker.inspect(id);
      expect([State.Status, State.Health?.Status], Image).to.deep.equal(['running', 'healthy']);
    }

    expect((await docker.end()).stderr.match(NOTICE)).to.have.length(1);
  });

  it('serves the broker beside ZooKeeper', async () => {
    await docker.start({ Image: 'zookeeper', ...inNetwork('compose') });
    const Env = ['KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181'];
    const { address } = await docker.startKafka({ Env, config: inNetwork('compose') });

    expect(await listTopics(address)).to.deep.equal([]);
  });

  it("passes the probes of ZooKeeper's port, and refuses its tools", async () => {
    const id = await docker.start({ Image: 'confluentinc/cp-zookeeper', Env: ['ZOOKEEPER_CLIENT_PORT=32181'] });

    expect(await docker.exec(id, 'nc -z localhost 32181')).to.include({ exitCode: 0 });
    expect(await docker.exec(id, 'nc -z localhost 2181')).to.include({ exitCode: 1 });
    expect(await docker.exec(id, 'zookeeper-shell localhost:32181 ls /')).to.include({ exitCode: 125 });
  });

  it('names ZooKeeper after failed tests if a client has sent it a request', async () => {
    await visitPort(await docker.start({ Image: 'zookeeper:3.9', ...PUBLISHED }), 'ruok');

    expect((await docker.end('SIGHUP')).stderr).to.include('a client tried port 2181 of zookeeper:3.9');
  });

  it('does not blame ZooKeeper for a probe of its port', async () => {
    await visitPort(await docker.start({ Image: 'zookeeper:3.9', ...PUBLISHED }), '');

    expect((await docker.end('SIGHUP')).stderr).not.to.include('port 2181');
  });

  it('does not take ZooKeeper for a checked broker', async () => {
    await docker.start({ Image: 'zookeeper' });

    expect((await docker.end()).stderr).to.include('the tests started no container that Blumfeld knows as Kafka');
  });

  it("names the Kafka module in the refusal of Redpanda's image", async () => {
    for (const Image of ['redpandadata/redpanda:v24.1.2', 'docker.redpanda.com/vectorized/redpanda']) {
      expect(await failureOf(docker.start({ Image }))).to.include('Kafka module of Testcontainers, with apache/kafka');
    }
  });

  for (const [Image, release] of [
    ['wurstmeister/kafka:2.13-2.8.1', 'kafka:2.8'],
    ['confluentinc/cp-server:6.0.1', 'kafka:2.6'],
  ]) {
    it(`serves ${Image} as ${release}`, async () => {
      const { id, address } = await docker.startKafka({ Env: ['KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181'], config: { Image } });

      expect(await listTopics(address)).to.deep.equal([]);
      expect(await docker.call(`GET /containers/${id}/logs?stdout=1`)).to.include(`like ${release}`);
    });
  }

  it("names the flag in the refusal of another broker's image", async () => {
    expect(await failureOf(docker.call('GET /images/example/kafka:2.8.1/json'))).to.include('--testcontainers=example/kafka');
    expect(await failureOf(docker.start({ Image: 'postgres' }))).not.to.include('--testcontainers=');
  });
});
