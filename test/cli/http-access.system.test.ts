/** What the registry, the console and the metrics ask of other machines, and what the ready line says about it. */
import { expect } from 'chai';
import { type ChildBroker, runCommand } from '../support/child-broker.ts';
import { OUTSIDE_ADDRESS, statusAt } from '../support/port-probes.ts';
import { needsLinux } from '../support/skips.ts';

const TOKEN = 'the-tests-know-this';
const TWO_LISTENERS = {
  KAFKA_LISTENERS: 'LOCAL://localhost:0,OUTSIDE://:0',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'LOCAL:PLAINTEXT,OUTSIDE:SASL_PLAINTEXT',
  KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
  KAFKA_LISTENER_NAME_OUTSIDE_PLAIN_SASL_JAAS_CONFIG:
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
};

describe('the HTTP ports of a broker', function () {
  this.timeout(60_000);
  let child: ChildBroker | undefined;
  before(function () {
    needsLinux(this, 'all of 127.0.0.0/8 is loopback');
  });

  async function stop(): Promise<string> {
    child?.process.kill('SIGTERM');
    return (await child?.ended)?.stderr ?? '';
  }
  afterEach(stop);

  async function start(variables: Record<string, string>, args: readonly string[] = ['start', '--in-container']) {
    const flags = ['--temporary', '--port', '0', '--control', '0', '--schema-registry', '0'];
    child = runCommand([...args, ...flags], { BLUMFELD_CONTROL_TOKEN: TOKEN, ...variables });
    const line = await child.ready;
    const [, registry = '', control = ''] = /; schema registry on (\S+); control at (\S+)$/.exec(line) ?? [];
    return { line, registry, control };
  }

  it('are open beside a PLAINTEXT listener on all addresses, and the ready line names them', async () => {
    const { line, registry, control } = await start({});

    expect(await statusAt(OUTSIDE_ADDRESS, registry, '/subjects')).to.equal(200);
    expect(await statusAt(OUTSIDE_ADDRESS, control, '/metrics')).to.equal(200);
    expect(line).to.contain('no authentication; open to other machines without a login: schema registry, console, metrics; ');
  });

  it('ask for the token if the console has a login for another registry', async () => {
    const flags = ['--in-container', '--temporary', '--port', '0', '--control', '0'];
    child = runCommand(['start', ...flags, '--schema-registry', 'http://alice:secret@127.0.0.1:1'], {
      BLUMFELD_CONTROL_TOKEN: TOKEN,
    });
    const line = await child.ready;
    const control = /; control at (\S+)$/.exec(line)?.[1] ?? '';

    for (const address of [OUTSIDE_ADDRESS, '127.0.0.1']) expect(await statusAt(address, control, '/metrics')).to.equal(401);
    expect(line).not.to.contain('console, metrics');
  });

  it('ask for the password of the listener that other machines reach, although the first has none', async () => {
    const { line, registry } = await start(TWO_LISTENERS);

    const logins = [{}, { auth: 'alice:wrong' }, { auth: 'alice:secret' }];
    const statuses = await Promise.all(logins.map((login) => statusAt(OUTSIDE_ADDRESS, registry, '/subjects', login)));
    expect(statuses).to.deep.equal([401, 401, 200]);
    expect(await statusAt('127.0.0.1', registry, '/subjects')).to.equal(200);
    expect(line).not.to.match(/without a login|no authentication/);
  });

  it('keep the password of the first listener beside a listener without one', async () => {
    const { registry } = await start({ ...TWO_LISTENERS, KAFKA_LISTENERS: 'OUTSIDE://localhost:0,LOCAL://:0' });

    expect(await statusAt(OUTSIDE_ADDRESS, registry, '/subjects')).to.equal(401);
    expect(await statusAt(OUTSIDE_ADDRESS, registry, '/subjects', { auth: 'alice:secret' })).to.equal(200);
  });

  it('show other machines nothing without the token if the only listener is on localhost', async () => {
    const { line, registry, control } = await start({
      KAFKA_LISTENERS: 'PLAINTEXT://localhost:0',
      KAFKA_CREATE_TOPICS: 'orders:1:1',
    });

    for (const path of ['/api/topics/orders/messages', '/metrics']) {
      expect(await statusAt(OUTSIDE_ADDRESS, control, path), path).to.equal(401);
      expect(await statusAt(OUTSIDE_ADDRESS, control, path, { token: TOKEN }), path).to.equal(200);
      expect(await statusAt('127.0.0.1', control, path), path).to.equal(200);
    }
    expect(await statusAt(OUTSIDE_ADDRESS, registry, '/subjects')).to.equal(403);
    expect(line).not.to.match(/without a login|no authentication/);
  });

  it("keep the registry from other machines if variables of Confluent's registry demand a login", async () => {
    const { line, registry } = await start({
      SCHEMA_REGISTRY_AUTHENTICATION_METHOD: 'BASIC',
      SCHEMA_REGISTRY_AUTHENTICATION_ROLES: 'admin',
    });

    expect(await statusAt(OUTSIDE_ADDRESS, registry, '/subjects', { auth: 'alice:wrong' })).to.equal(403);
    expect(line).to.contain('without a login: console, metrics; ');
    expect(await stop()).to.contain('SCHEMA_REGISTRY_AUTHENTICATION_METHOD, SCHEMA_REGISTRY_AUTHENTICATION_ROLES');
  });

  it('are not called open if the listener demands certificates', async () => {
    const { line } = await start({ KAFKA_SSL_CLIENT_AUTH: 'required' }, ['start', '--in-container', '--tls', 'auto']);

    expect(line).not.to.match(/without a login|no authentication/);
  });

  it('are named in the ready line of a cluster', async () => {
    const { line } = await start({}, ['cluster', '--brokers', '1', '--host', '0.0.0.0']);

    expect(line).to.contain(
      '; listens on all addresses, no authentication; open to other machines without a login: schema registry; ',
    );
  });
});
