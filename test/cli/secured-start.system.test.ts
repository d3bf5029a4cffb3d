/** The output of `--tls auto` and `--user`, and the variables of `blumfeld run`. */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { runCommand } from '../support/child-broker.ts';

describe('a command with --tls auto and --user', function () {
  this.timeout(60_000);
  let folder = '';
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'blumfeld-secured-'))));
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('prints the ready line, then client settings that contain no passwords', async () => {
    const args = ['start', '--port', '0', '--data-dir', folder, '--tls', 'auto', '--user', 'alice:hunter2', '--user', 'bob'];
    const child = runCommand(args, { BLUMFELD_PASSWORD_BOB: 'hunter3' });
    await child.ready;
    child.process.kill('SIGTERM');
    const { code, stdout, stderr } = await child.ended;
    expect([code, stderr]).to.deep.equal([0, '']);
    expect(stdout).to.match(/^blumfeld is ready on localhost:\d+, data in /);
    expect(stdout).to.not.contain('no authentication').and.not.contain('hunter');
    expect(stdout).to.contain(`Clients trust ${folder}/tls-ca.pem and log in as alice or bob`);
    expect(stdout).to.contain(`ssl.truststore.location=${folder}/tls-ca.pem\n`);
    expect(stdout).to.contain('required username="alice" password="...";\n');
    expect(stdout).to.contain(`ssl.ca.location=${folder}/tls-ca.pem\n`);
  });

  it('says which listener the client settings fit', async () => {
    const settings = [
      'listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms=PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";',
    ];
    const child = runCommand(['start', '--data-dir', folder, '--tls', 'auto', ...settings.flatMap((one) => ['--override', one])]);
    const [, first, second] = /^blumfeld is ready on ([\d.:]+),([\d.:]+), /.exec(await child.ready) ?? [];
    child.process.kill('SIGTERM');
    const { stdout } = await child.ended;
    expect(stdout).to.contain(`These settings are for listener SSL. Listener SASL_SSL on ${second} uses SASL_SSL.`);
    expect(stdout).to.contain(`bootstrap.servers=${first}\nsecurity.protocol=SSL\n`);
  });

  it('names the variable of a trust store that --tls auto cannot use', async () => {
    const args = ['start', '--port', '0', '--data-dir', folder, '--tls', 'auto'];
    const { stderr } = await runCommand(args, { KAFKA_SSL_TRUSTSTORE_LOCATION: 'own.p12' }).ended;
    expect(stderr).to.contain('a trust store with only its CA, and KAFKA_SSL_TRUSTSTORE_LOCATION is set, too');
  });

  it('passes the user name and password to the command of blumfeld run', async () => {
    const shown = `const { KAFKA_SECURITY_PROTOCOL: a, KAFKA_SASL_MECHANISM: b, KAFKA_SASL_USERNAME: c, KAFKA_SASL_PASSWORD: d } = process.env;
      console.log([a, b, c, d, require('fs').readFileSync(process.env.KAFKA_SSL_CA_LOCATION, 'latin1').slice(0, 27)].join());`;
    const args = ['run', '--tls', 'auto', '--user', 'alice:hunter2', '--', process.execPath, '-e', shown];
    const { code, stdout } = await runCommand(args, { TMPDIR: folder }).ended;
    expect([code, stdout]).to.deep.equal([0, 'SASL_SSL,SCRAM-SHA-512,alice,hunter2,-----BEGIN CERTIFICATE-----\n']);
  });

  it('passes a login that works for a name beyond ASCII', async () => {
    const login = `const { KAFKA_BOOTSTRAP_SERVERS, KAFKA_SASL_MECHANISM, KAFKA_SASL_USERNAME: username, KAFKA_SASL_PASSWORD: password } = process.env;
      const sasl = { mechanism: KAFKA_SASL_MECHANISM.toLowerCase(), username, password };
      const admin = new (require('kafkajs').Kafka)({ brokers: [KAFKA_BOOTSTRAP_SERVERS], sasl, logLevel: 0, retry: { retries: 0 } }).admin();
      admin.connect().then(() => admin.listTopics()).then(console.log).finally(() => admin.disconnect());`;
    const args = ['run', '--user', 'jürgen:hunter2', '--topic', 'orders', '--', process.execPath, '-e', login];
    const { code, stdout } = await runCommand(args, { TMPDIR: folder, NODE_PATH: join(process.cwd(), 'node_modules') }).ended;
    expect([code, stdout]).to.deep.equal([0, "[ 'orders' ]\n"]);
  });

  it('secures a cluster, whose files only their owner can read', async () => {
    const args = ['cluster', '--brokers', '2', '--port', '0', '--data-dir', folder, '--tls', 'auto', '--user', 'alice:hunter2'];
    const child = runCommand([...args, '--topic', 'orders:2']);
    const servers = /^blumfeld is ready on (localhost:\d+,localhost:\d+), /.exec(await child.ready)?.[1] ?? '';
    const files = ['broker-1.properties', 'broker-2.properties', 'controller.properties', 'tls-ca.key', 'tls-server.pem'];
    if (process.platform !== 'win32')
      expect(files.map((name) => statSync(join(folder, name)).mode & 0o77)).to.deep.equal([0, 0, 0, 0, 0]);
    const ca = readFileSync(join(folder, 'tls-ca.pem'), 'utf8');
    for (const server of servers.split(',')) {
      const admin = new kafkajs.Kafka({
        brokers: [server],
        ssl: { ca },
        sasl: { mechanism: 'plain', username: 'alice', password: 'hunter2' },
        connectionTimeout: 20_000,
      }).admin();
      await admin.connect();
      expect(await admin.listTopics()).to.deep.equal(['orders']);
      expect((await admin.describeCluster()).brokers).to.have.length(2);
      await admin.disconnect();
    }
    child.process.kill('SIGTERM');
    const { code, stdout, stderr } = await child.ended;
    expect([code, stderr]).to.deep.equal([0, '']);
    expect(stdout).to.not.contain('hunter');
    expect(stdout).to.contain(`bootstrap.servers=${servers}\nsecurity.protocol=SASL_SSL\n`);
    expect(stdout).to.contain(`ssl.ca.location=${folder}/tls-ca.pem\n`);
  });
});
