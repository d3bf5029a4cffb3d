/** The cluster of `blumfeld run --brokers`, whose nodes share the process of the command. */
import { expect } from 'chai';
import { runCommand } from '../support/child-broker.ts';

const PRELUDE = `
const { BLUMFELD_CONTROL, BLUMFELD_CONTROL_TOKEN } = process.env;
const post = async (path, body) => {
  const headers = { authorization: 'Bearer ' + BLUMFELD_CONTROL_TOKEN, 'content-type': 'application/json' };
  const response = await fetch(BLUMFELD_CONTROL + '/api/' + path, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response.json().catch(() => undefined);
};
const listAdvertised = async (address) => {
  const { Kafka } = require('kafkajs');
  const socketFactory = ({ port, onConnect }) => net.connect(port, '127.0.0.1', onConnect);
  const admin = new Kafka({ brokers: [address], socketFactory, logLevel: 0 }).admin();
  const { brokers } = await admin.connect().then(() => admin.describeCluster());
  await admin.disconnect();
  return brokers.map(({ host, port }) => host + ':' + port);
};`;

function run(flags: string, script: string) {
  const program = `${PRELUDE} (async () => { ${script} })()`;
  return runCommand(['run', '--brokers', '2', '--control', '0', ...flags.split(' '), '--', process.execPath, '-e', program])
    .ended;
}

describe('The cluster of blumfeld run', function () {
  this.timeout(120_000);

  it('keeps the address for containers of a broker that is killed and restarted', async () => {
    const { code, stdout, stderr } = await run(
      '--for-containers',
      `await post('brokers/2/restart', { kill: true });
      const [, address] = process.env.BLUMFELD_CONTAINER_BOOTSTRAP_SERVERS.split(',');
      console.log(address.split(':')[0], (await listAdvertised(address)).includes(address));`,
    );
    expect([code, stdout], stderr).to.deep.equal([0, 'host.docker.internal true\n']);
  });

  it('gives a fork other ports', async () => {
    const { code, stdout, stderr } = await run(
      '--for-containers',
      `const { bootstrapServers } = await post('fork');
      console.log(new Set([bootstrapServers, process.env.KAFKA_BOOTSTRAP_SERVERS].join().split(',')).size);`,
    );
    expect([code, stdout], stderr).to.deep.equal([0, '4\n']);
  });

  it('warns once of a setting, and takes the control interface for a user', async () => {
    const { code, stderr } = await run(
      '--override num.io.threads=2',
      "await post('brokers/1/restart', {}); await post('clear');",
    );
    expect([code, stderr.match(/num\.io\.threads/g)?.length], stderr).to.deep.equal([0, 1]);
    expect(stderr).not.to.include('no Kafka client used');
  });
});
