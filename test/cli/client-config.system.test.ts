/** Reading connection settings from a Java client's properties file. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { parseBootstrapServers, loadClientConfig } from '../../src/cli/client/client-config.ts';
import { findTarget } from '../../src/cli/client/target.ts';
import { withTokenCache } from '../../src/cli/client/oauth-login.ts';
import type { ClientConfig } from '../../src/client/kafka-client.ts';
import { plainLoginOf } from '../support/logins.ts';

/** The token and the extensions that a client would send with OAUTHBEARER. */
async function bearerOf({ login }: ClientConfig): Promise<string[]> {
  const message = String((await login?.createResponder('localhost'))?.(Buffer.alloc(0)));
  return message.replace('n,,\u0001auth=Bearer ', '').split('\u0001').slice(0, -2);
}

const STORES = 'test/fixtures/stores';

describe('a client configuration', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-config-'));
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  let warnings: string[];

  const of = (properties: string, servers?: string, environment = {}) => {
    const file = join(folder, 'client.properties');
    writeFileSync(file, properties);
    warnings = [];
    return loadClientConfig({ servers, file }, environment, (warning) => void warnings.push(warning.replace(file, 'FILE')));
  };

  it('takes the servers from the flag, the file, the environment or the default, in this order', async () => {
    const variable = { KAFKA_BOOTSTRAP_SERVERS: 'variable:1' };
    const find = async (properties: string, servers?: string, environment = {}) => {
      const file = join(folder, 'client.properties');
      writeFileSync(file, properties);
      const { config, clusterOrigin } = await findTarget({ servers, file, project: 'none' }, environment);
      return [...config.brokers.map(({ host, port }) => `${host}:${port}`), clusterOrigin.kind];
    };
    expect(await find('bootstrap.servers=file:1', 'flag:1', variable)).to.deep.equal(['flag:1', 'flag']);
    expect(await find('bootstrap.servers=file:1', undefined, variable)).to.deep.equal(['file:1', 'file']);
    expect(await find('', undefined, variable)).to.deep.equal(['variable:1', 'variable']);
    expect(of('').brokers).to.deep.equal([{ host: 'localhost', port: 9092 }]);
  });

  it('accepts addresses in several forms', () => {
    expect(parseBootstrapServers('a, b:1,[::1]:2,PLAINTEXT://c:3')).to.deep.equal([
      { host: 'a', port: 9092 },
      { host: 'b', port: 1 },
      { host: '::1', port: 2 },
      { host: 'c', port: 3 },
    ]);
    expect(parseBootstrapServers(':1,,PLAINTEXT://:2 , ::1:3,my.listener://[fe80::1%lo]:4')).to.deep.equal([
      { host: 'localhost', port: 1 },
      { host: 'localhost', port: 2 },
      { host: '::1', port: 3 },
      { host: 'fe80::1%lo', port: 4 },
    ]);
    for (const wrong of [':', '::1', 'PLAINTEXT://', 'a:1:2', 'a:1 b:2', 'a:b', 'a:0', 'a:99999', 'http://a/b'])
      expect(() => parseBootstrapServers(wrong)).to.throw('is not a broker address');
    for (const empty of ['', ' ', ',']) expect(() => parseBootstrapServers(empty)).to.throw('The list of brokers is empty');
  });

  it('reads the user name and password from the login module', () => {
    const login = (jaas: string) =>
      plainLoginOf(of(`security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}`));
    expect(login('a.B required username="ann" password="a\\\\"b;c";')).to.deep.equal({
      mechanism: 'PLAIN',
      username: 'ann',
      password: 'a"b;c',
    });
    expect(() => login('a.B required username="ann";')).to.throw(/^sasl\.jaas\.config .* has no password/);
  });

  it('refuses a login module that Java rejects, without showing the password', () => {
    const login = (jaas: string) =>
      plainLoginOf(of(`security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}`));
    for (const jaas of [
      'a.B required username="ann" password="secret"',
      'a.B username="ann" password="secret";',
      'a.B required username=ann password=12-secret!;',
      'a.B required username="ann", password="secret";',
    ])
      expect(() => login(jaas), jaas).to.throw(/^sasl\.jaas\.config (?![^]*secret)/);
    expect(login('a.B required username="ann" password="secret";')).to.include({ username: 'ann', password: 'secret' });
  });

  it('suggests the correct name of a misspelt config', () => {
    const wrong = {
      bootstrap_servers: 'bootstrap.servers',
      'ssl.trustore.location': 'ssl.truststore.location',
      'sasl.jass.config': 'sasl.jaas.config',
      'sasl.mechanisms': 'sasl.mechanism',
      'security.protocl': 'security.protocol',
      'ssl.truststore.pasword': 'ssl.truststore.password',
      'sasl.oauthbearer.token.endpoint.uri': 'sasl.oauthbearer.token.endpoint.url',
    };
    of(Object.keys(wrong).join('=x\n'));
    expect(warnings).to.deep.equal(
      Object.entries(wrong).map(
        ([name, right]) => `${name} (FILE) is not a client config and has no effect; did you mean ${right}?`,
      ),
    );
  });

  it('creates an unsecured token, or reads a token from a file', async () => {
    const common = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n';
    const claims = 'unsecuredLoginStringClaim_sub="ann" unsecuredLoginListClaim_scope=",a,b" unsecuredLoginExtension_x="1"';
    const [token = '', ...extensions] = await bearerOf(of(`${common}sasl.jaas.config=a.B required ${claims};`));
    const [head = '', body = '', signature] = token.split('.');
    const read = (part: string): unknown => JSON.parse(Buffer.from(part, 'base64url').toString());
    expect([read(head), signature, extensions]).to.deep.equal([{ alg: 'none' }, '', ['x=1']]);
    expect(read(body)).to.deep.include({ sub: 'ann', scope: ['a', 'b'] });
    expect(() => of(`${common}sasl.jaas.config=a.B required;`)).to.throw('has no unsecuredLoginStringClaim_sub');
    const file = join(folder, 'token');
    writeFileSync(file, 'a.b.c\n');
    const handler = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler';
    const signed = `${common}sasl.login.callback.handler.class=${handler}\nsasl.jaas.config=a.B required;\n`;
    const fromFile = of(`${signed}sasl.oauthbearer.token.endpoint.url=file://${file}`);
    expect(await bearerOf(fromFile)).to.deep.equal(['a.b.c']);
    expect(() => of(`${signed}sasl.oauthbearer.token.endpoint.url=ftp://x`)).to.throw(
      /^sasl\.oauthbearer\.token\.endpoint\.url .* https/,
    );
  });

  it('requests a token from an endpoint', async () => {
    const asked: unknown[] = [];
    const endpoint = createServer((request, response) => {
      request.setEncoding('utf8').on('data', (body) => {
        asked.push(request.headers.authorization, body);
        response.end(JSON.stringify({ access_token: 'a.b.c', expires_in: 60 }));
      });
    });
    await new Promise<void>((resolve) => void endpoint.listen(0, '127.0.0.1', resolve));
    const { port } = endpoint.address() as AddressInfo;
    const config = of(`security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler
sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:${port}/token
sasl.jaas.config=a.B required clientId="ann" clientSecret="secret" scope="read";`);
    expect(await bearerOf(config)).to.deep.equal(['a.b.c']);
    expect(asked).to.deep.equal([
      `Basic ${Buffer.from('ann:secret').toString('base64')}`,
      'grant_type=client_credentials&scope=read',
    ]);
    endpoint.close();
  });

  it('reuses a token for most of its lifetime, and to its end while the endpoint fails', async () => {
    let nowMs = 0;
    const asked: number[] = [];
    const request = async (): Promise<string> => {
      if (asked.push(nowMs) > 2) throw new Error('status 503');
      return `${asked.length}.${Buffer.from(JSON.stringify({ exp: nowMs / 1000 + 100 })).toString('base64url')}.`;
    };
    const token = withTokenCache(request, { now: () => nowMs });
    const got: string[] = [];
    for (nowMs of [0, 79_000, 80_000, 170_000, 180_000]) {
      const both = Promise.all([token(), token()]);
      got.push(await both.then((tokens) => tokens.map((one) => one[0]).join(''), String));
    }
    expect(got).to.deep.equal(['11', '11', '22', '22', 'Error: status 503']);
    expect(asked).to.deep.equal([0, 80_000, 170_000, 180_000]);
  });

  it('parses quotes, blanks and line breaks like Java', () => {
    const login = (options: string, end = '\n') =>
      of(
        [
          'security.protocol = sasl_plaintext ',
          'sasl.mechanism:PLAIN\t',
          `sasl.jaas.config=a.B required ${options}`,
          'request.timeout.ms=5000 ',
        ].join(end),
      );
    for (const [options, username, password] of [
      ["username='alice' password='secret';", 'alice', 'secret'],
      ['password=secret  username = alice ; ', 'alice', 'secret'],
      [`username='al"ice' password="it's";`, 'al"ice', "it's"],
      ["username='alice' password=' a=b;c ';", 'alice', ' a=b;c '],
      ['\\\n  username="alice" \\\n  password="secret";', 'alice', 'secret'],
      ["user='x' username='alice' password='';", 'alice', ''],
    ] as const)
      for (const end of ['\n', '\r\n', '\r']) {
        const config = login(options, end);
        expect([config.requestTimeoutMs, plainLoginOf(config)], options).to.deep.equal([
          5000,
          { mechanism: 'PLAIN', username, password },
        ]);
      }
  });

  it("reads the login module from a JAAS file, like Java's tools", () => {
    const jaas = join(folder, 'jaas.conf');
    writeFileSync(jaas, `KafkaClient {\n  a.B required username='alice'\n  password='secret';\n};\n`);
    const properties = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n';
    const login = (text: string) =>
      plainLoginOf(of(text, undefined, { KAFKA_OPTS: `-Djava.security.auth.login.config=${jaas}` }));
    expect(login(properties)).to.deep.equal({ mechanism: 'PLAIN', username: 'alice', password: 'secret' });
    expect(login(`${properties}sasl.jaas.config=a.B required username=bob password=b;`)).to.have.property('username', 'bob');
    writeFileSync(jaas, 'KafkaServer { a.B required; };');
    expect(() => login(properties)).to.throw(`${jaas} has no login module in a section KafkaClient`);
    expect(() => of(properties)).to.throw(/^sasl\.jaas\.config \(.*\) is missing/);
  });

  it('replaces system properties in a JAAS file', () => {
    const jaas = join(folder, 'placeholder.conf');
    writeFileSync(jaas, `KafkaClient { a.B required username="alice" password="\${app.password}"; };`);
    const environment = { KAFKA_OPTS: `-Djava.security.auth.login.config=${jaas} -Dapp.password=secret` };
    const config = of('security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n', undefined, environment);
    expect(plainLoginOf(config)).to.have.property('password', 'secret');
  });

  it("ignores configs that Java's clients ignore", () => {
    const { tls } = of(`security.protocol=SSL\nssl.client.auth=required\nssl.protocol=TLSv1.3\nssl.provider=SunJSSE
ssl.principal.mapping.rules=DEFAULT\nssl.trustmanager.algorithm=PKIX\nssl.engine.factory.class=\nssl.made.up=x
sasl.enabled.mechanisms=PLAIN\nsasl.login.refresh.buffer.seconds=1\nsasl.kerberos.service.name=kafka\nsecurity.providers=
sasl.client.callback.handler.class=x.Y\nschema.registry.url=x\nsession.timeout.ms=45000`);
    expect(tls).to.have.property('terms');
  });

  it('resolves config providers, and never sends a reference as a password', () => {
    writeFileSync(join(folder, 'secrets.properties'), 'alice=hunter2\n');
    const provider = 'org.apache.kafka.common.config.provider';
    const login = (name: string, password: string, environment = {}) =>
      of(
        `config.providers=file,env\nconfig.providers.file.class=${provider}.FileConfigProvider
config.providers.env.class=${provider}.EnvVarConfigProvider\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN
client.id=\${env:NOBODY}\nsasl.jaas.config=a.B required username="\${env:${name}}" password="${password}";`,
        undefined,
        { NAME: 'alice', ...environment },
      );
    const secret = `\${file:${folder}/secrets.properties:alice}`;
    const config = login('NAME', secret);
    expect([plainLoginOf(config), config.clientId]).to.deep.equal([
      { mechanism: 'PLAIN', username: 'alice', password: 'hunter2' },
      '${env:NOBODY}',
    ]);
    expect(() => login('OTHER', secret)).to.throw('sasl.jaas.config needs a value, but its provider has no such value');
    const KAFKA_OPTS = `-Xmx1g -Dorg.apache.kafka.automatic.config.providers=${provider}.EnvVarConfigProvider`;
    expect(() => login('NAME', secret, { KAFKA_OPTS })).to.throw(/FileConfigProvider is not allowed/);
  });

  it('trusts the certificates in a truststore, and checks the host name unless the file disables it', () => {
    const store = 'ssl.truststore.location=test/fixtures/stores/openssl.pem\n';
    const { tls } = of(`security.protocol=SSL\n${store}`);
    expect([tls?.checksHost, tls?.terms.trusted?.[0]?.includes('BEGIN CERTIFICATE')]).to.deep.equal([true, true]);
    const anyHost = of('security.protocol=SSL\nssl.endpoint.identification.algorithm=\n').tls;
    expect(anyHost).to.have.property('checksHost', false);
    expect(of(store).tls).to.equal(undefined);
  });

  for (const [refused, file] of [
    ['security.protocol', 'security.protocol=TLS'],
    ['sasl.mechanism', 'security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI'],
    ['ssl.truststore.location', 'security.protocol=SSL\nssl.truststore.location=/x.jks\nssl.truststore.password=secret'],
    ['ssl.keystore.location', `security.protocol=SSL\nssl.keystore.location=${STORES}/keytool.jks\nssl.keystore.password=secret`],
    ['ssl.truststore.certificates', 'security.protocol=SSL\nssl.truststore.certificates=secret'],
    ['ssl.cipher.suites', 'security.protocol=SSL\nssl.cipher.suites=x'],
    ['ssl.enabled.protocols', 'security.protocol=SSL\nssl.enabled.protocols=TLSv1.2,TLSv4'],
    ['ssl.enabled.protocols', 'security.protocol=SSL\nssl.enabled.protocols=SSLv3'],
    ['ssl.engine.factory.class', 'security.protocol=SSL\nssl.engine.factory.class=x.Y'],
    [
      'sasl.client.callback.handler.class',
      'security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.client.callback.handler.class=x.Y',
    ],
  ] as const)
    it(`names ${refused} in the error, without secrets`, () => {
      expect(() => of(file))
        .to.throw(new RegExp(`^${refused.replaceAll('.', '\\.')} \\(`))
        .and.not.to.match(/secret/);
    });

  it('names an unusable timeout in the error', () => {
    expect(() => of('request.timeout.ms=soon')).to.throw(/^request\.timeout\.ms \(/);
  });
});
