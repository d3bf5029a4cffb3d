/** A container starts with settings that only a real one can have, and the run names them. */
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { removeFolder, temporaryFolder } from '../../compat/temporary-folder.ts';
import { type DockerApi, openDockerApi } from '../support/docker-api.ts';
import { listTopics } from '../support/kafkajs.ts';

const WARNING_PATTERN = /(?<=apache\/kafka runs without these settings of its container: ).*/g;
const TCP_PORT = { '9093/tcp': [{ HostPort: '' }] };

describe('settings that --testcontainers does not apply', function () {
  this.timeout(60_000);
  let folder: string;
  let docker: DockerApi;

  before(() => void (folder = temporaryFolder('tc')));
  after(() => removeFolder(folder));
  beforeEach(async () => void (docker = await openDockerApi(folder)));
  afterEach(() => docker.end());

  const listWarnings = async () => (await docker.end()).stderr.match(WARNING_PATTERN) ?? [];

  it('serves the broker, and names them once', async () => {
    const HostConfig = {
      PortBindings: { ...TCP_PORT, '8125/udp': [{ HostPort: '' }] },
      VolumesFrom: ['keys'],
      RestartPolicy: { Name: 'always' },
      Memory: 2 ** 30,
      NanoCpus: 1e9,
      Tmpfs: { '/data': 'size=1m' },
      Mounts: [{ Type: 'tmpfs', Target: '/logs' }],
    };
    const config = { User: 'nobody', HostConfig };
    await docker.startKafka({ config });
    const { address } = await docker.startKafka({ config });

    expect(await listTopics(address)).to.deep.equal([]);
    expect(await listWarnings()).to.deep.equal([
      'the port 8125/udp, VolumesFrom, the restart policy always, the memory limit, the CPU limit, tmpfs at /data, tmpfs at /logs, the user nobody',
    ]);
  });

  it('keeps a UDP port apart from the TCP port with its number', async () => {
    const HostPort = `${await freePort()}`;
    const PortBindings = { '9093/tcp': [{ HostPort }], '9093/udp': [{ HostPort: '1' }, { HostPort: '2' }] };
    const { id, address } = await docker.startKafka({ config: { HostConfig: { PortBindings } } });

    expect([address, await listTopics(address)]).to.deep.equal([`localhost:${HostPort}`, []]);
    expect((await docker.inspect(id)).NetworkSettings.Ports['9093/udp']?.[0]?.HostPort).to.equal('1');
  });

  it("starts with a mount of Docker's socket, which a machine without an engine lacks", async () => {
    const Mounts = [{ Type: 'bind', Source: join(folder, 'missing', 'docker.sock'), Target: '/var/run/docker.sock' }];
    const { address } = await docker.startKafka({ config: { HostConfig: { Mounts } } });

    expect(await listTopics(address)).to.deep.equal([]);
  });

  it("says nothing about the clients' defaults, or about ZooKeeper's container", async () => {
    for (const Name of ['', 'no']) {
      const HostConfig = { RestartPolicy: { Name }, VolumesFrom: null, Memory: 0, NanoCpus: 0, CpuQuota: 0, Tmpfs: {} };
      await docker.startKafka({ config: { User: '', ExposedPorts: { '8125/udp': {} }, HostConfig } });
    }
    await docker.start({ Image: 'zookeeper', HostConfig: { RestartPolicy: { Name: 'always' } } });

    expect((await docker.end()).stderr).not.to.include('runs without');
  });
});
