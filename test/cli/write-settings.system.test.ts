/** `blumfeld start --write-settings`. `compat/run quorum move` starts Apache Kafka with such files. */
import { expect } from 'chai';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseProperties } from '../../src/broker/settings/properties.ts';
import { runCommand } from '../support/child-broker.ts';

const AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';

describe('blumfeld start --write-settings', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-settings-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  async function write(flags: string, ...overrides: string[]) {
    const file = join(folder, 'written.properties');
    const args = ['start', '--write-settings', file, ...flags.split(' '), ...overrides.flatMap((text) => ['--override', text])];
    const { code, stderr } = await runCommand(args, {}, folder).ended;
    const text = existsSync(file) ? readFileSync(file, 'latin1') : '';
    return { code, stderr, values: Object.fromEntries(parseProperties(text, file)) };
  }

  const writeProfile = (members: object) => writeFileSync(join(folder, 'profile.json'), JSON.stringify(members));

  it('leaves out the flags that a start from the file repeats, and names them', async () => {
    writeProfile({ settings: { 'log.retention.ms': '-1' } });
    const { values, stderr } = await write('--port 7000 --tls auto --user alice:secret --like profile.json', 'num.partitions=2');
    expect(values).to.have.all.keys('log.dirs', 'num.partitions');
    expect(stderr).to.contain('lacks the settings of --port, --like, --tls, --user;');
    expect(existsSync(join(folder, 'data'))).to.equal(false);
  });

  it('names the variables whose values it changes or empties, without the values', async () => {
    writeProfile({ settings: { 'log.cleanup.policy': 'compact' } });
    const args = ['start', '--write-settings', 'written.properties', '--like', 'profile.json'];
    const { stderr } = await runCommand(args, { KAFKA_SSL_KEY_PASSWORD: 'hunterü', KAFKA_LOG_CLEANUP_POLICY: '' }, folder).ended;
    expect(stderr.match(/KAFKA_SSL_KEY_PASSWORD is read as ISO 8859-1/g)).to.have.length(1);
    expect(stderr).to.match(/KAFKA_LOG_CLEANUP_POLICY is empty, and replaces the value from \S*profile.json/);
    expect(stderr).to.not.contain('hunter');
  });

  it('gives Apache Kafka the settings of these flags, and no temporary directory', async () => {
    writeProfile({ settings: { 'log.retention.ms': '-1' } });
    const { values } = await write(
      '--for-apache-kafka --temporary --port 7000 --tls auto --user alice:secret --like profile.json',
    );
    expect(values['listeners']).to.contain('SASL_SSL://:7000');
    expect(values).to.include({ 'log.retention.ms': '-1' }).and.not.to.have.property('log.dirs');
    expect(values).to.include.keys('authorizer.class.name', 'listener.name.sasl_ssl.ssl.keystore.key');
  });

  it('gives Apache Kafka a controller on this machine, and the defaults for one broker', async () => {
    const { values } = await write('--for-apache-kafka');
    expect(values).to.include({
      'process.roles': 'broker,controller',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://localhost:9093',
      'controller.quorum.bootstrap.servers': 'localhost:9093',
      'transaction.state.log.replication.factor': '1',
    });
    expect(values).not.to.have.any.keys('broker.id', 'super.users');
  });

  it('gives the node its own login under an authorizer, and changes nothing in a second pass', async () => {
    const { values } = await write('--for-apache-kafka', AUTHORIZER, 'super.users=User:admin');
    expect(values).to.include({ 'super.users': 'User:admin;User:blumfeld-node', 'inter.broker.listener.name': 'NODES' });
    expect(values['listener.security.protocol.map']).to.contain('CONTROLLER:SASL_PLAINTEXT,NODES:SASL_PLAINTEXT');
    expect((await write('written.properties --for-apache-kafka')).values).to.deep.equal(values);
  });

  it('names what Apache Kafka ignores or treats differently, without a password', async () => {
    writeProfile({ rights: { topics: { orders: ['READ'] } } });
    const { stderr } = await write(
      '--for-apache-kafka --user alice:secret --like profile.json --kafka-defaults',
      'sasl.enabled.mechanisms=AWS_MSK_IAM',
      'listeners=PLAINTEXT://:9092,CONTROLLER://:9093',
      'allow.everyone.if.no.acl.found=false',
      'org.apache.kafka.sasl.oauthbearer.allowed.urls=file:/keys',
    );
    const parts = [
      'were not checked',
      'passwords of alice',
      'lacks AWS_MSK_IAM',
      'KAFKA_OPTS',
      '"rights"',
      'CONTROLLER as User:ANONYMOUS',
      "machine's name",
      'offsets.topic.replication.factor=3',
    ];
    for (const part of parts) expect(stderr).to.contain(part);
    expect(stderr).not.to.contain('secret');
  });

  it('refuses a directory that Apache Kafka would split at its comma', async () => {
    const { code, stderr, values } = await write('--for-apache-kafka --data-dir a,b');
    expect([code, values]).to.deep.equal([1, {}]);
    expect(stderr).to.contain('a path without a comma');
  });

  it('starts no broker with --for-apache-kafka alone', async () => {
    const { stderr } = await runCommand(
      ['start', '--for-apache-kafka', '--host', '127.0.0.1', '--port', '0', '--no-control'],
      {},
      folder,
    ).ended;
    expect(stderr).to.contain('needs --write-settings FILE');
  });
});
