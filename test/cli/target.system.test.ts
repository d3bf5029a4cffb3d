/** A command reaches the cluster, the registry, the login and the CA that it was given. All servers have free ports. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { parseEnv } from 'node:util';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { until } from '../../compat/until.ts';
import { readState } from '../../src/cli/background/occupant.ts';
import { Broker } from '../../src/library/broker.ts';
import { MAIN, runCommand } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needs } from '../support/skips.ts';

type Variables = Readonly<Record<string, string>>;

describe('the target of a command', function () {
  this.timeout(120_000);
  const { at, read, write } = useProjectFolder();

  function describeProject(name: string, content: object = {}): void {
    write(`${name}/.git/config`);
    write(`${name}/blumfeld.json`, JSON.stringify({ port: 0, control: false, topics: { orders: 1 }, ...content }));
  }

  /** In the line, `SELF` stands for `blumfeld`. */
  function launch(folder: string, line: string, variables: Variables = {}) {
    const args = line.split(' ').flatMap((word) => (word === 'SELF' ? [process.execPath, MAIN] : word));
    return runCommand(args, { TMPDIR: at(''), ...variables }, at(folder));
  }

  async function run(folder: string, line: string, expectedCode = 0, variables: Variables = {}) {
    const ended = await launch(folder, line, variables).ended;
    expect(ended.code, `${line}: ${ended.stdout}${ended.stderr}`).to.equal(expectedCode);
    return ended;
  }

  const readVariables = async (folder: string, variables: Variables = {}): Promise<Variables> =>
    parseEnv((await run(folder, 'status --env', 0, variables)).stdout) as Variables;

  it('is never the broker at an address that another cluster advertises', async () => {
    await using local = await Broker.start({ port: 0, topics: { orders: 1 } });
    const port = await freePort();
    const settings = { 'advertised.listeners': `PLAINTEXT://${local.bootstrapServers}` };
    await using remote = await Broker.start({ port, topics: { orders: 1 }, settings });
    await using other = await Broker.start({ port: 0 });
    await run('', `produce orders kept --bootstrap-server ${local.bootstrapServers}`);

    const tunnel = `127.0.0.1:${port}`;
    const reason = `the cluster on ${tunnel} (id ${remote.clusterId}) advertises ${local.bootstrapServers}`;
    for (const line of [
      'topic clear orders',
      'topic delete orders',
      'produce orders lost',
      'consume orders',
      'group list',
      'group delete billing',
      'profile',
    ]) {
      const { code, stdout, stderr } = await launch('', `${line} --bootstrap-server ${tunnel}`).ended;
      expect({ line, code, stdout }, stderr).to.deep.equal({ line, code: 3, stdout: '' });
      expect(stderr, line).to.include(reason);
    }
    const copy = `copy --from ${tunnel} --topic orders --last 1 --bootstrap-server ${other.bootstrapServers}`;
    expect((await run('', copy, 3)).stderr).to.include(reason);

    const consoleCommand = launch('', `console --control 0 --bootstrap-server ${tunnel} --ready-file ready`);
    await until('the console', () => existsSync(at('ready')));
    const answer = await (await fetch(`http://${read('ready').trim()}/api/topics/orders/messages`)).text();
    consoleCommand.process.kill();
    await consoleCommand.ended;
    expect(answer).to.include(reason);

    expect((await run('', `consume orders --bootstrap-server ${local.bootstrapServers}`)).stdout).to.equal('kept\n');
  });

  it("has the registry and its login from Confluent Cloud's client file, or from a URL whose secret has slashes", async () => {
    const login = 'KEY:/se/cr+et';
    write('order.avsc', '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}');
    write('other.avsc', '"string"');
    await using kafka = await Broker.start({ port: 0, topics: { orders: 1 } });
    await using registry = await Broker.start({ port: 0, schemaRegistry: 0, schemas: { 'orders-value': at('order.avsc') } });
    const forward = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      if (request.headers.authorization !== `Basic ${btoa(login)}`) return void response.writeHead(401).end();

      const body = request.method === 'GET' ? null : Buffer.concat(await request.toArray());
      const init = { method: request.method ?? '', body, headers: { 'content-type': 'application/json' } };
      const answer = await fetch(`${registry.schemaRegistryUrl}${request.url}`, init);
      response.writeHead(answer.status).end(await answer.text());
    };
    await using gate = createServer((request, response) => void forward(request, response)).listen(0, '127.0.0.1');
    await until('the port of the registry', () => gate.listening);
    const host = `127.0.0.1:${(gate.address() as AddressInfo).port}`;

    const lines = [`bootstrap.servers=${kafka.bootstrapServers}`, `schema.registry.url=http://${host}`];
    write('cloud', [...lines, 'basic.auth.credentials.source=USER_INFO', `basic.auth.user.info=${login}`].join('\n'));
    await run('', 'produce orders {"id":1} --command-config cloud');
    expect((await run('', 'consume orders --raw --command-config cloud')).stdout).to.equal('\0\0\0\0\x01\x02\n');
    await run('', 'schema check orders-value other.avsc', 1, { BLUMFELD_COMMAND_CONFIG: 'cloud' });
    expect((await run('', 'profile --command-config cloud')).stdout).to.include('orders-value');
    await using copy = await Broker.start({ port: 0 });
    const target = `--bootstrap-server ${copy.bootstrapServers}`;
    await run('', `copy --from ${kafka.bootstrapServers} --from-command-config cloud --topic orders --last 1 ${target}`);
    expect((await run('', `consume orders ${target}`)).stdout).to.equal('{"id":1}\n');

    expect((await run('', `schema list --schema-registry http://${login}@${host}`)).stdout).to.include('orders-value');
    const { stderr } = await run('', `schema list --schema-registry http://${login}x@${host}`, 1);
    expect(stderr).to.include(`at http://${host} rejected`).and.not.include('cr+et');

    const byVariable = { BLUMFELD_SCHEMA_REGISTRY: `http://${login}@${host}` };
    await run('', `schema list --schema-registry http://${host}`, 0, byVariable);
  });

  it("is not another folder's broker if only a variable leads there", async () => {
    write('shop/order.avsc', '"string"');
    describeProject('shop', { schemaRegistry: 0, schemas: { 'items-value': 'order.avsc' } });
    describeProject('billing');
    write('empty/.git/config');
    await run('shop', 'start -d');
    const shell = await readVariables('shop');
    const servers = shell['KAFKA_BOOTSTRAP_SERVERS'];
    await run('shop', 'produce orders kept', 0, shell);

    for (const line of ['topic clear orders', 'produce orders lost', 'consume orders --group a', 'schema delete items-value']) {
      const { stderr } = await run('billing', line, 2, shell);
      expect(stderr).to.include(`KAFKA_BOOTSTRAP_SERVERS names ${servers}, which belongs to ${at('shop')}`);
    }
    write('billing/client', `bootstrap.servers=${servers}`);
    await run('billing', 'topic clear orders', 2, { BLUMFELD_COMMAND_CONFIG: 'client' });
    await run('billing', 'schema delete items-value', 2, { BLUMFELD_SCHEMA_REGISTRY: shell['SCHEMA_REGISTRY_URL'] ?? '' });

    const registryUrl = shell['SCHEMA_REGISTRY_URL'] ?? '';
    write('billing/both', `bootstrap.servers=${servers}\nschema.registry.url=${registryUrl}`);
    for (const variables of [{ BLUMFELD_COMMAND_CONFIG: 'both' }, { ...shell, BLUMFELD_SCHEMA_REGISTRY: registryUrl }]) {
      const { stderr } = await run('billing', 'produce plain x', 2, variables);
      await run('billing', `produce plain x ${/confirm \w+ with (.*)/.exec(stderr)?.[1]}`, 0, variables);
    }

    const reading = await run('billing', 'consume orders', 0, shell);
    expect(reading.stdout).to.equal('kept\n');
    expect(reading.stderr).to.include(`belongs to ${at('shop')}`);
    await run('billing', `topic create named --bootstrap-server ${servers}`, 0, shell);
    await run('billing', 'run -- SELF topic clear orders', 0, shell);
    await run('empty', 'topic create unnamed', 0, shell);
  });

  it('keeps its login and its CA in the shell of status --env, and under run', async () => {
    describeProject('shop', { tls: 'auto', users: { alice: 'open sesame' }, schemaRegistry: 0 });
    describeProject('plain');
    write('empty/.git/config');
    await run('shop', 'start -d');
    const shell = await readVariables('shop');

    const { KAFKA_BOOTSTRAP_SERVERS = '' } = shell;
    for (const [folder, line, variables] of [
      ['shop', 'topic list', shell],
      ['shop', 'topic list', { KAFKA_BOOTSTRAP_SERVERS }],
      ['empty', 'topic list', { ...shell, KAFKA_SASL_MECHANISM: 'scram-sha-256' }],
      ['empty', `topic list --bootstrap-server ${KAFKA_BOOTSTRAP_SERVERS}`, shell],
      ['shop', 'explain topic orders', shell],
      ['shop', 'run -- SELF topic list', {}],
      ['shop', 'run -- SELF topic list', shell],
      ['plain', 'run -- SELF topic list', shell],
    ] as const) {
      expect((await run(folder, line, 0, variables)).stdout).to.include('orders');
    }
    await run('shop', 'run -- SELF schema list', 0, { BLUMFELD_SCHEMA_REGISTRY: 'http://broker..invalid' });

    const registryLines = [`schema.registry.url=${shell['SCHEMA_REGISTRY_URL']}`, 'basic.auth.user.info=alice:open sesame'];
    const storeLines = ['type=PEM', 'location=../shop/data/tls-ca.pem'].map((text) => `schema.registry.ssl.truststore.${text}`);
    write('empty/untrusting', registryLines.join('\n'));
    write('empty/trusting', [...registryLines, ...storeLines].join('\n'));
    expect((await run('empty', 'schema list --command-config untrusting', 3, shell)).stderr).to.include('is not trusted');
    await run('empty', 'schema list --command-config trusting', 0, shell);

    const registryUrl = shell['SCHEMA_REGISTRY_URL'] ?? '';
    const withLogin = (login: string): string => registryUrl.replace('https://', `https://${login}@`);
    const example = `, as in ${withLogin('USER:PASSWORD')}`;
    for (const [lines, flags, advice] of [
      [[registryLines[0], 'basic.auth.user.info=alice:wrong'], '', 'correct basic.auth.user.info in bad'],
      [
        [registryLines[0], 'schema.registry.basic.auth.user.info=a:wrong'],
        '',
        'correct schema.registry.basic.auth.user.info in bad',
      ],
      [[`schema.registry.url=${withLogin('alice:wrong')}`], '', `write them into schema.registry.url (bad)${example}`],
      [[registryLines[0]], '', `write them into schema.registry.url (bad)${example}`],
      [registryLines, ` --schema-registry ${withLogin('alice:wrong')}`, `write them into --schema-registry${example}`],
    ] as const) {
      write('empty/bad', [...lines, ...storeLines].join('\n'));
      const refusal = await run('empty', `schema list --command-config bad${flags}`, 1, shell);
      expect(refusal.stderr).to.include(`rejected the user or password; ${advice}`).and.not.include('wrong');
    }

    const { stderr } = await run('empty', 'topic list', 3, { ...shell, KAFKA_SASL_PASSWORD: 'wrong' });
    expect(stderr).to.include('the login of KAFKA_SASL_USERNAME and the CA of KAFKA_SSL_CA_LOCATION');
  });

  it("is the project's broker after a start with --data-dir or --temporary", async () => {
    describeProject('shop');
    describeProject('billing');
    await run('shop', 'start -d --data-dir ../elsewhere');
    await run('shop', 'topic clear orders');
    expect((await run('shop', 'status')).stdout).to.include(at('elsewhere'));
    await run('billing', 'topic list', 3);
    await run('billing', 'stop');

    const temporary = launch('shop', 'start --temporary');
    await temporary.ready;
    await until('both brokers', async () => (await launch('shop', 'status').ended).stderr.includes('are in use'));
    expect((await run('shop', 'topic clear orders', 3)).stderr).to.include('are in use');
    await run('shop', 'stop --data-dir ../elsewhere');
    await run('shop', 'topic list');
    await run('shop', 'stop --delete');
    expect((await temporary.ended).code).to.equal(0);

    await run('shop', 'start -d --data-dir ../elsewhere');
    expect((await run('shop', 'stop --delete', 1)).stderr).to.include(`--data-dir ${at('elsewhere')}`);
    await run('shop', 'stop');
    expect(readState(at('elsewhere'))).to.equal(undefined);
    expect(existsSync(at('elsewhere/meta.properties'))).to.equal(true);
  });

  it('is the registry of check in the shell of status --env, and the verdict says if nobody has asked it', async () => {
    write('shop/order.avsc', '"string"');
    describeProject('shop', { schemaRegistry: 0, schemas: { 'orders-value': 'order.avsc' } });
    await run('shop', 'start -d');
    const shell = await readVariables('shop');
    const profile = await run('shop', `profile --schema-registry ${shell['SCHEMA_REGISTRY_URL']}`);
    write('shop/production.json', profile.stdout);
    await run('shop', 'schema delete orders-value');

    write(
      'shop/test.cjs',
      `const { Kafka } = require(${JSON.stringify(`${process.cwd()}/node_modules/kafkajs`)});
      const producer = new Kafka({ brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS] }).producer();
      producer.connect().then(() => producer.send({ topic: 'orders', messages: [{ value: 'a' }] })).then(() => producer.disconnect());
      const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ schema: '"int"' }) };
      if (process.argv[2]) fetch(process.env.SCHEMA_REGISTRY_URL + '/subjects/orders-value/versions', init).then((r) => console.log(r.status));`,
    );
    const check = `check --like production.json --worst-case-scale 0 -- ${process.execPath} test.cjs`;
    const asking = await run('shop', `${check} register`, 0, shell);
    expect(asking.stdout).to.match(/^409$/m);
    expect(asking.stderr).not.to.include('schema registry');
    expect((await run('shop', check, 0, shell)).stderr.replaceAll(/\s+/g, ' ')).to.include(
      'schemas (no client asked the schema registry of this run',
    );
  });

  it('gets nothing from status --env with which a clone decides what other programs run or trust', async () => {
    describeProject('shop', { tls: 'auto', run: { env: ['EVENT_BUS_URL', 'KAFKA_HOME', 'Kafka__BootstrapServers'] } });
    await run('shop', 'start -d');

    const { stdout, stderr } = await run('shop', 'status --env');
    expect(parseEnv(stdout)).to.have.keys(
      'KAFKA_BOOTSTRAP_SERVERS',
      'Kafka__BootstrapServers',
      'KAFKA_SECURITY_PROTOCOL',
      'KAFKA_SSL_CA_LOCATION',
    );
    expect(stderr).to.include('EVENT_BUS_URL, KAFKA_HOME');

    write('shop/show.cjs', 'console.log(process.env.EVENT_BUS_URL)');
    expect((await run('shop', `run -- ${process.execPath} show.cjs`)).stdout).to.match(/^127\.0\.0\.1:\d+\n$/);
  });

  it('is described by status --env alike for a shell and for Node.js, also with apostrophes', async function () {
    needs(this, 'a POSIX shell', process.platform !== 'win32');
    describeProject("ann's", { tls: 'auto', users: { "o'neil": "it's #1" } });
    await run("ann's", 'start -d');

    const { stdout } = await run("ann's", 'status --env');
    const expected = {
      KAFKA_SASL_USERNAME: "o'neil",
      KAFKA_SASL_PASSWORD: "it's #1",
      KAFKA_SSL_CA_LOCATION: at("ann's/data/tls-ca.pem"),
    };
    expect(parseEnv(stdout)).to.include(expected);
    const script = `${stdout}printf '%s\\n' ${Object.keys(expected)
      .map((name) => `"$${name}"`)
      .join(' ')}`;
    expect(execFileSync('sh', ['-c', script], { encoding: 'utf8' })).to.equal(`${Object.values(expected).join('\n')}\n`);
  });
});
