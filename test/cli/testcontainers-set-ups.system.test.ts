/** A set-up passes under `--testcontainers` if it passes in the real container, and only then. */
import { once } from 'node:events';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { type DockerApi, failureOf, inNetwork, openDockerApi } from '../support/docker-api.ts';
import { byValue, client, createTopic, listTopics, readAll } from '../support/kafkajs.ts';
import { TokenServer } from '../support/token-server.ts';

const LIST_TOPICS = 'kafka-topics --list --bootstrap-server';
const CONFIGURE = '/etc/confluent/docker/configure';
const RUN = ['run', '--testcontainers'];

const publish = (...ports: number[]) => ({
  PortBindings: Object.fromEntries(ports.map((port) => [`${port}/tcp`, [{ HostPort: '' }]])),
});
const listLastLines = (text: string, count: number) => text.trimEnd().split('\n').slice(-count);

describe('a set-up under --testcontainers', function () {
  this.timeout(60_000);
  let folder: string;
  let docker: DockerApi;

  before(() => void (folder = temporaryFolder('tc')));
  after(() => removeFolder(folder));

  const createRegistry = (network: string, broker: string, Env: string[] = []) =>
    docker.create('POST /containers/create', {
      Image: 'confluentinc/cp-schema-registry:7.6.1',
      Env: [`SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=${broker}`, ...Env],
      HostConfig: { NetworkMode: network, PublishAllPorts: true },
    });

  describe('with an engine that cannot be used', () => {
    afterEach(() => docker.end());

    // Blumfeld takes 0.0.0.0 for another host, but a connection to it would arrive on loopback.
    for (const [url, variables, reason] of [
      ['tcp://127.0.0.1:PORT', { TESTCONTAINERS_HOST_OVERRIDE: '0.0.0.0' }, 'its ports are on the host 0.0.0.0'],
      ['tcp://0.0.0.0:PORT', {}, 'tcp://0.0.0.0:PORT is on another host'],
      ['tcp://127.0.0.1:PORT', { DOCKER_TLS_VERIFY: '1' }, 'needs TLS'],
      ['ssh://me:secret@0.0.0.0:PORT', {}, 'ssh://0.0.0.0:PORT is on another host'],
    ] as const) {
      it(`gets Kafka, and for another image the reason: ${reason}`, async () => {
        let connectionCount = 0;
        const engine = createServer((_request, response) => response.end('{}')).on('connection', () => connectionCount++);
        await once(engine.listen(0, '127.0.0.1'), 'listening');
        const withPort = (text: string) => text.replace('PORT', String((engine.address() as AddressInfo).port));

        try {
          docker = await openDockerApi(folder, RUN, { ...variables, DOCKER_HOST: withPort(url) });

          expect(await listTopics((await docker.startKafka()).address)).to.deep.equal([]);
          expect(docker.variables['TESTCONTAINERS_HOST_OVERRIDE']).to.equal('localhost');
          expect(await failureOf(docker.start({ Image: 'postgres:16' })))
            .to.include(withPort(reason))
            .and.not.include('secret');
          expect(connectionCount).to.equal(0);
        } finally {
          await once(engine.close(), 'close');
        }
      });
    }

    it('uses the socket of an engine only outside of a container', async () => {
      const engine = createServer((_request, response) => response.writeHead(200).end('{"Name":"real"}'));
      await once(engine.listen(join(folder, 'engine.sock')), 'listening');
      try {
        docker = await openDockerApi(folder, RUN, { TESTCONTAINERS_HOST_OVERRIDE: '' });
        expect(JSON.parse(await docker.call('GET /info'))).to.include({ Name: existsSync('/.dockerenv') ? 'blumfeld' : 'real' });
      } finally {
        await once(engine.close(), 'close');
      }
    });

    it('keeps an override on loopback', async () => {
      docker = await openDockerApi(folder, RUN, { TESTCONTAINERS_HOST_OVERRIDE: '127.0.0.1' });
      expect(docker.variables['TESTCONTAINERS_HOST_OVERRIDE']).to.equal('127.0.0.1');
    });
  });

  describe('without an engine', () => {
    before(async () => void (docker = await openDockerApi(folder)));
    after(() => docker.end());

    for (const Env of [[], ['KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092,PLAINTEXT_HOST://localhost:9092']]) {
      it(`gets the listeners that confluent-local presets, with ${Env.length} variables`, async () => {
        const id = await docker.start({ Image: 'confluentinc/confluent-local:7.6.1', Env });
        for (const port of [29092, 9092]) {
          expect(await docker.exec(id, `${LIST_TOPICS} localhost:${port}`)).to.include({ exitCode: 0 });
        }
      });
    }

    it('verifies OAuth tokens with copied keys', async () => {
      const issuer = await TokenServer.start();
      const value = await issuer.sign({ exp: Math.floor(Date.now() / 1000) + 600 });
      await issuer.stop();

      const { address } = await docker.startKafka({
        Env: [
          'KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT',
          'KAFKA_SASL_ENABLED_MECHANISMS=OAUTHBEARER',
          'KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL=file:///copied/keys.json',
          'KAFKA_SASL_OAUTHBEARER_EXPECTED_AUDIENCE=kafka',
          'KAFKA_SASL_OAUTHBEARER_EXPECTED_ISSUER=issuer',
          'KAFKA_LISTENER_NAME_PLAINTEXT_OAUTHBEARER_SASL_JAAS_CONFIG=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;',
          'KAFKA_LISTENER_NAME_PLAINTEXT_OAUTHBEARER_SASL_SERVER_CALLBACK_HANDLER_CLASS=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
          'KAFKA_OPTS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:///copied/keys.json',
        ],
        files: { '/copied/keys.json': issuer.keySet },
      });

      const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value }) } as const;
      const kafka = new kafkajs.Kafka({ brokers: [address], sasl, logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 0 } });
      expect(await createTopic(kafka, 'orders')).to.match(/^orders/);
    });

    it("reads a registry's copied file of users", async () => {
      await docker.startKafka({ config: inNetwork('schemas') });
      const id = await createRegistry('schemas', 'events:9092', [
        'SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC',
        'SCHEMA_REGISTRY_AUTHENTICATION_REALM=Users',
        'SCHEMA_REGISTRY_AUTHENTICATION_ROLES=admin',
        'SCHEMA_REGISTRY_OPTS=-Djava.security.auth.login.config=/copied/jaas.conf',
      ]);
      const module = 'org.eclipse.jetty.jaas.spi.PropertyFileLoginModule';
      await docker.copy(id, '/copied/jaas.conf', `Users { ${module} required file="/copied/users"; };`);
      await docker.copy(id, '/copied/users', 'ann: right,admin\n');
      await docker.call(`POST /containers/${id}/start`);

      const url = `http://localhost:${await docker.findPort(id)}/subjects`;
      const logIn = async (user: string) => (await fetch(url, { headers: { authorization: `Basic ${btoa(user)}` } })).status;
      expect([await logIn('ann:right'), await logIn('ann:wrong')]).to.deep.equal([200, 401]);
    });

    it('shows a tool no file of the host, neither by its path nor through a link', async () => {
      const mounted = join(folder, 'mounted');
      const hostFile = join(folder, 'host.properties');
      mkdirSync(mounted);
      for (const path of [hostFile, join(mounted, 'plain')]) writeFileSync(path, 'client.id=tool\n');
      symlinkSync(hostFile, join(mounted, 'absolute'));
      symlinkSync('../host.properties', join(mounted, 'relative'));
      symlinkSync('/mounted/plain', join(mounted, 'inside'));

      const { id } = await docker.startKafka({ config: { HostConfig: { Binds: [`${mounted}:/mounted`] } } });
      const exitCodes = [];
      for (const path of ['/mounted/plain', '/mounted/inside', hostFile, '/mounted/absolute', '/mounted/relative']) {
        exitCodes.push((await docker.exec(id, `${LIST_TOPICS} kafka:9092 --command-config ${path}`)).exitCode);
      }
      expect(exitCodes).to.deep.equal([0, 0, 1, 1, 1]);
    });

    describe('that formats its storage with a SCRAM user', () => {
      const APPEND = `echo 'kafka-storage format --ignore-formatted -t "$CLUSTER_ID" --add-scram SCRAM-SHA-256=[name=ann,password=a] -c /etc/kafka/kafka.properties' >> ${CONFIGURE}`;
      const DESCRIBE_USERS = 'kafka-configs --bootstrap-server localhost:9092 --describe --entity-type users';

      it('has the user after a line of the start script', async () => {
        const { id } = await docker.startKafka({ lastLines: `${APPEND}\n/etc/confluent/docker/run` });
        expect((await docker.exec(id, DESCRIBE_USERS)).output).to.include("'ann'");
      });

      it('has the user after a command before the start script', async () => {
        const Cmd = ['sh', '-c', 'while [ ! -f /start.sh ]; do sleep 0.1; done; /start.sh'];
        const id = await docker.start({ Image: 'confluentinc/confluent-local:7.6.1', Cmd });
        expect(await docker.exec(id, APPEND)).to.include({ exitCode: 0 });

        await docker.copy(id, '/start.sh', '#!/bin/bash\n/etc/confluent/docker/run');
        expect((await docker.exec(id, DESCRIBE_USERS)).output).to.include("'ann'");
      });
    });

    it('runs until the timeout of a stop whose signal a JVM ignores', async () => {
      const { id, address } = await docker.startKafka({ config: { StopSignal: 'SIGWINCH' } });
      const expiry = docker.call(`POST /containers/${id}/stop?t=900`);
      await docker.call(`POST /containers/${id}/kill?signal=WINCH`);
      expect(await listTopics(address)).to.deep.equal([]);

      await Promise.all([docker.call(`POST /containers/${id}/stop?t=0`), expiry]);
      expect((await docker.inspect(id)).State).to.include({ Status: 'exited', ExitCode: 137 });
    });

    it('is killed by a stop whose timeout has passed, and keeps its records', async () => {
      const { id, address } = await docker.startKafka();
      const topic = await createTopic(client(address), 'kept', 3);
      const producer = client(address).producer();
      await producer.connect();
      await producer.send({ topic, messages: [{ value: 'first' }] });
      await producer.disconnect();

      await docker.call(`POST /containers/${id}/stop?t=0`);
      expect((await docker.inspect(id)).State).to.include({ Status: 'exited', ExitCode: 137 });

      await docker.call(`POST /containers/${id}/start`);
      expect((await readAll(client(address), [topic], 1)).map(byValue)).to.deep.equal(['first']);
      await docker.call(`POST /containers/${id}/stop?t=30`);
      expect((await docker.inspect(id)).State).to.include({ Status: 'exited', ExitCode: 143 });
    });

    it('cannot use the published port from a tool or a registry', async () => {
      const { id, address } = await docker.startKafka({ config: inNetwork('published') });
      await docker.copy(id, '/quick', 'default.api.timeout.ms=500\nrequest.timeout.ms=500\n');

      expect(await docker.exec(id, `${LIST_TOPICS} ${address} --command-config /quick`)).to.include({ exitCode: 1 });
      expect(await failureOf(docker.call(`POST /containers/${await createRegistry('published', address)}/start`))).to.include(
        "the registry's own container",
      );
    });

    it('refuses connections while it is stopped', async () => {
      const { id, address } = await docker.startKafka();
      await docker.call(`POST /containers/${id}/stop`);

      const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
      expect(await failureOf(once(socket, 'connect').finally(() => socket.destroy()))).to.include('ECONNREFUSED');
    });

    for (const [check, health] of [
      [`${LIST_TOPICS} kafka:9092 || exit 1`, 'healthy'],
      [`${LIST_TOPICS} $(hostname):9092 > /dev/null 2>&1`, 'healthy'],
      ['nc -z kafka 9092 >/dev/null || exit -1', 'healthy'],
      ['nc -z kafka 9095 || exit 1', 'starting'],
      ['kafka-topics --bootstrap-server kafka:9092 --describe --topic missing &> /dev/null || exit 1', 'starting'],
      ['nc -z other 9092', 'unhealthy'],
    ]) {
      it(`is ${health} with the check ${check}`, async () => {
        const { id } = await docker.startKafka({ config: { Healthcheck: { Test: ['CMD-SHELL', check] } } });
        expect((await docker.inspect(id)).State.Health?.Status).to.equal(health);
      });
    }

    it('is unhealthy once a check has used all its retries', async () => {
      const Healthcheck = { Test: ['CMD-SHELL', 'nc -z kafka 9095'], Interval: 1e6, Retries: 1 };
      const { id } = await docker.startKafka({ config: { Healthcheck } });
      expect((await docker.inspect(id)).State.Health?.Status).to.equal('unhealthy');
    });
  });

  describe('in a run', () => {
    afterEach(() => docker.end());

    it('keeps the data of a named volume until it is removed, and says once that it is not kept', async () => {
      docker = await openDockerApi(folder);
      const config = { HostConfig: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] } };
      async function withKafka<T>(use: (address: string) => Promise<T>) {
        const { id, address } = await docker.startKafka({ Env: ['KAFKA_LOG_DIRS=/data/logs'], config });
        const result = await use(address);
        await docker.call(`DELETE /containers/${id}?force=1`);
        return result;
      }

      const topic = await withKafka((address) => createTopic(client(address), 'orders'));
      expect(await withKafka(listTopics)).to.deep.equal([topic]);
      await docker.call('DELETE /volumes/data');
      expect(await withKafka(listTopics)).to.deep.equal([]);

      expect((await docker.end()).stderr.match(/volume data .* not kept/g)).to.have.length(1);
    });

    it('ends with what the socket refused, and with no guess', async () => {
      docker = await openDockerApi(folder);
      await failureOf(docker.start({ Image: 'postgres:16' }));

      const { stderr } = await docker.end('SIGHUP');
      expect(listLastLines(stderr, 1)[0]).to.include('postgres:16 needs a container engine');
      expect(stderr).not.to.match(/--testcontainers=IMAGE|cache|harm/);
    });

    it('ends with an exposed port that nothing serves, and a health check that only the image has', async () => {
      docker = await openDockerApi(folder, ['run', '--testcontainers=ours/broker']);
      await docker.startKafka({ config: { Image: 'ours/broker', HostConfig: publish(9093, 9101) } });

      const [healthLine, portLine] = listLastLines((await docker.end('SIGHUP')).stderr, 2);
      expect(healthLine).to.include('health check of the image ours/broker');
      expect(portLine).to.include('nothing answers on port 9101');
    });

    it('warns if the real image would not start', async () => {
      docker = await openDockerApi(folder);
      await docker.start({ Image: 'confluentinc/cp-kafka:7.6.1' });
      expect((await docker.end()).stderr).to.include('would not start, because the container lacks KAFKA_ADVERTISED_LISTENERS');
    });

    it("warns of the variables that the real image ignores, and of those that its listeners' names demand", async () => {
      docker = await openDockerApi(folder);
      const variables = [
        'KAFKA_PROCESS_ROLES=broker,controller',
        'KAFKA_ADVERTISED_LISTENERS=SASL_APPS://localhost:9092',
        'KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SASL_APPS:PLAINTEXT',
        'KAFKA_CFG_NUM_PARTITIONS=3',
      ];
      await docker.start({ Image: 'apache/kafka:4.0.0', Env: variables });
      const { stderr } = await docker.end();
      expect(stderr).to.include('without effect: KAFKA_CFG_NUM_PARTITIONS');
      expect(stderr).to.include('would not start, because the container lacks KAFKA_OPTS');
    });

    it('warns once of a mounted server.properties that the real image ignores', async () => {
      const file = join(folder, 'mounted.properties');
      writeFileSync(file, 'delegation.token.secret.key=hunter2');
      const Binds = ['/mnt/shared/config', '/etc/kafka'].map((target) => `${file}:${target}/server.properties`);

      docker = await openDockerApi(folder);
      await docker.start({ Image: 'apache/kafka:4.0.0', HostConfig: { Binds } });
      const { stderr } = await docker.end();
      expect(stderr.match(/ignores \S+server.properties/g)).to.deep.equal(['ignores /etc/kafka/server.properties']);
      expect(stderr).to.not.include('hunter2');
    });

    it('removes the copied files that a killed run has left', async () => {
      const variables = { TMPDIR: folder };
      const killed = await openDockerApi(folder, RUN, variables);
      await killed.startKafka({ files: { '/key-store': 'secret' } });
      await killed.end('SIGKILL');
      expect(existsSync(dirname(killed.socketPath))).to.equal(true);

      docker = await openDockerApi(folder, RUN, variables);
      expect(existsSync(dirname(killed.socketPath))).to.equal(false);
    });
  });
});
