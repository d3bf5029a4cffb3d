/** Init containers under `--testcontainers`. Docker Compose runs them in compat/testcontainers. */
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { type DockerApi, failureOf, inNetwork, openDockerApi } from '../support/docker-api.ts';

describe('an init container under --testcontainers', function () {
  this.timeout(60_000);
  let folder: string;
  let docker: DockerApi;

  beforeEach(async () => {
    folder = temporaryFolder('tc');
    docker = await openDockerApi(folder);
  });
  afterEach(async () => {
    await docker.end();
    removeFolder(folder);
  });

  const startScript = (script: string, network = 'shop', config = {}) =>
    docker.start({ Image: 'confluentinc/cp-kafka', Cmd: ['sh', '-c', script], HostConfig: { NetworkMode: network }, ...config });
  const waitForExitCode = async (id: string) =>
    (JSON.parse(await docker.call(`POST /containers/${id}/wait`)) as { StatusCode: number }).StatusCode;
  const readLog = (id: string) => docker.call(`GET /containers/${id}/logs?stdout=1&stderr=1`);

  it('waits for the broker of its network, writes a record, and ends with its exit code', async () => {
    const kafka = await docker.create('POST /containers/create', {
      Image: 'apache/kafka',
      Env: [
        'KAFKA_LISTENERS=PLAINTEXT://:9092',
        'KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://events:9092',
        'KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0',
      ],
      ...inNetwork('shop'),
    });
    const id = await startScript('echo first | kafka-console-producer --bootstrap-server events:9092 --topic orders && exit 3');
    await docker.call(`POST /containers/${kafka}/start`);
    expect(await waitForExitCode(id), await readLog(id)).to.equal(3);

    const consumer = 'kafka-console-consumer --bootstrap-server events:9092 --topic orders --partition 0 --offset 0';
    expect((await docker.exec(kafka, `${consumer} --max-messages 1`)).output).to.include('first\n');
  });

  it("probes a registry with curl and cub, but reaches no other network's", async () => {
    await docker.startKafka({ config: inNetwork('schemas') });
    await docker.start({
      Image: 'confluentinc/cp-schema-registry',
      Hostname: 'registry',
      Env: ['SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=kafka:9092'],
      HostConfig: { NetworkMode: 'schemas' },
    });

    const script = `cub kafka-ready -b kafka:9092 1 5 && cub sr-ready registry 8081 5 && curl -sf registry:8081/subjects
      curl -sf http://registry:8081/subjects/a/versions; a=$?; curl -s localhost:8081; b=$?; nc -z kafka 1 || (echo > /dev/tcp/kafka/1) 2>/dev/null; echo "codes $a $b $?"`;
    const id = await startScript(script, 'schemas');
    expect(await waitForExitCode(id)).to.equal(0);
    expect(await readLog(id)).to.match(/\[\].*codes 22 7 1/s);

    expect(await waitForExitCode(await startScript('curl registry:8081 || true', 'other'))).to.equal(125);
  });

  it('runs a mounted script only with the execute bit, and leaves the mode of the file alone', async () => {
    const path = join(folder, 'topics.sh');
    writeFileSync(path, 'exit 3', { mode: 0o644 });
    const run = (script: string, mode: string) =>
      startScript(script, '', { HostConfig: { Binds: [`${path}:/topics.sh:${mode}`] } });

    const id = await run('/topics.sh', 'rw');
    expect(await waitForExitCode(id)).to.equal(126);
    expect(await readLog(id)).to.match(/Permission denied.*chmod \+x/);
    expect(await waitForExitCode(await run('chmod +x /topics.sh && /topics.sh', 'rw'))).to.equal(3);
    expect(await waitForExitCode(await run('chmod +x /topics.sh && /topics.sh', 'ro'))).to.equal(1);
    expect(statSync(path).mode & 0o111).to.equal(0);
  });

  it('finds a tool only where the image has it', async () => {
    const script = 'command -v kafka-topics.sh || command -v /opt/kafka/bin/kafka-topics.sh && kafka-topics --list';
    const id = await startScript(script, 'shop', { Image: 'apache/kafka' });
    expect(await waitForExitCode(id)).to.equal(127);
    expect(await readLog(id)).to.match(/kafka-topics\.sh\n.*not found; apache\/kafka has \/opt\/kafka\/bin\/kafka-topics\.sh/s);
  });

  it('runs until it is stopped, and again after a new start', async () => {
    const id = await startScript('echo begun; while true; do :; done');
    await docker.call(`POST /containers/${id}/restart`);
    expect((await docker.inspect(id)).State.Status).to.equal('running');

    await docker.call(`POST /containers/${id}/kill`);
    expect(await waitForExitCode(id)).to.equal(137);
    expect((await readLog(id)).match(/begun/g)).to.have.length(2);
  });

  it('is removed at its end with AutoRemove', async () => {
    const id = await docker.create('POST /containers/create', {
      Image: 'apache/kafka',
      Cmd: ['true'],
      HostConfig: { AutoRemove: true },
    });
    await docker.call(`POST /containers/${id}/start`);
    await failureOf(docker.call(`POST /containers/${id}/wait?condition=removed`));
    expect(await failureOf(docker.call(`POST /containers/${id}/exec`, { Cmd: ['true'] }))).to.match(/404|409/);
  });

  it('names an unknown program and --topic, also in the last lines of a run that passes', async () => {
    expect(await failureOf(startScript('echo a; python3 topics.py'))).to.match(/python3.*--topic/);

    const { stderr } = await docker.end();
    expect(stderr).to.match(/because of these refusals:\n(?:.*\n)*.*"python3".*--topic.*\n$/);
  });
});
