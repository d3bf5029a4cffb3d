/** The variables of Confluent's image for a schema registry. */
import { expect } from 'chai';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createBasicAuthenticator } from '../../src/cli/schema-registry/login.ts';
import {
  extractKafkaSettings,
  parseCompatibilityLevel,
  parseRegistryListener,
  readRegistrySettings,
  loadRegistryTlsSettings,
  findUnknownSettingWarnings,
} from '../../src/cli/schema-registry/settings.ts';
import type { RegistryError } from '../../src/registry/errors.ts';
import type { HttpRequest } from '../../src/world/http.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';

const settingsOf = (variables: Readonly<Record<string, string>>) =>
  readRegistrySettings(
    Object.fromEntries(Object.entries(variables).map(([name, value]) => [`SCHEMA_REGISTRY_${name}`, value] as const)),
  );

describe('the settings of a schema registry', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'blumfeld-'))));
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('name the address, and whether it uses TLS', () => {
    expect(parseRegistryListener(settingsOf({}))).to.deep.equal({ port: '8081', host: '', usesTls: false });
    const listeners = (text: string) => parseRegistryListener(settingsOf({ LISTENERS: text }));
    expect(listeners('http://0.0.0.0:8085')).to.deep.equal({ port: '8085', host: '0.0.0.0', usesTls: false });
    expect(listeners('https://[::1]:8085/')).to.deep.equal({ port: '8085', host: '::1', usesTls: true });
    for (const wrong of ['8081', 'ftp://a:1', 'http://a:1,https://b:2', 'http://a'])
      expect(() => listeners(wrong)).to.throw(`SCHEMA_REGISTRY_LISTENERS ${wrong} is not supported`);
  });

  it('contain the default level in any case, under its old name too', () => {
    expect(parseCompatibilityLevel(settingsOf({}))).to.equal(undefined);
    expect(parseCompatibilityLevel(settingsOf({ SCHEMA_COMPATIBILITY_LEVEL: 'full_transitive' }))).to.equal('FULL_TRANSITIVE');
    expect(parseCompatibilityLevel(settingsOf({ AVRO_COMPATIBILITY_LEVEL: 'NONE' }))).to.equal('NONE');
    expect(() => parseCompatibilityLevel(settingsOf({ SCHEMA_COMPATIBILITY_LEVEL: 'some' }))).to.throw(
      'COMPATIBILITY_LEVEL some is not valid',
    );
  });

  it('report unknown variables, but not those of the image or of Kubernetes', () => {
    const usual = { HOST_NAME: 'a', DEBUG: 'true', LOG4J_ROOT_LOGLEVEL: 'INFO', PORT_8081_TCP: 'tcp://10.0.0.1:8081' };
    expect(
      findUnknownSettingWarnings(settingsOf({ ...usual, KAFKASTORE_TOPIC: 's', ACCESS_CONTROL_ALLOW_ORIGIN: '*' })),
    ).to.deep.equal([
      'SCHEMA_REGISTRY_ACCESS_CONTROL_ALLOW_ORIGIN has no effect: this registry has no setting access.control.allow.origin',
    ]);
    expect([...extractKafkaSettings(settingsOf({ KAFKASTORE_SECURITY_PROTOCOL: 'SSL' }))]).to.deep.equal([
      ['security.protocol', 'SSL'],
    ]);
  });

  it("are read like a broker's variables", () => {
    const settings = settingsOf({
      KAFKASTORE_SASL_JAAS_CONFIG: 'a.B required \\\n  username="a";',
      KAFKASTORE_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: '',
      KAFKASTORE_TOPIC: '',
    });
    expect(Object.fromEntries(extractKafkaSettings(settings))).to.deep.equal({
      'sasl.jaas.config': 'a.B required username="a";',
      'ssl.endpoint.identification.algorithm': '',
    });
  });

  it('contain the certificate', async () => {
    const stored = { SSL_KEYSTORE_LOCATION: 'test/fixtures/stores/keytool.p12', SSL_KEYSTORE_PASSWORD: 'secret1' };
    const terms = await loadRegistryTlsSettings(
      settingsOf({ ...stored, SSL_CLIENT_AUTHENTICATION: 'REQUESTED' }),
      new NodeFiles(),
    );
    expect([terms.identities.length, terms.clientAuth]).to.deep.equal([1, 'requested']);
    const missing = await loadRegistryTlsSettings(settingsOf({}), new NodeFiles()).catch((error: unknown) => error as Error);
    expect((missing as Error).message).to.include('ssl.keystore.location');
  });

  it('contain the users of Basic authentication', async () => {
    const jaas = join(folder, 'jaas.conf');
    const users = join(folder, 'users');
    writeFileSync(jaas, `Props { org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file="${users}" debug="false"; };`);
    const hashed = 'MD5:5f4dcc3b5aa765d61d8327deb882cf99';
    writeFileSync(
      users,
      `# users\nann: secret,admin\nbob: ${hashed},admin\ncat: OBF:1v2j1uum1xtv1zej1zer1xtn1uvk1v1v,admin\ndan: x,guest\n`,
    );
    const login = createBasicAuthenticator(
      settingsOf({
        AUTHENTICATION_METHOD: 'BASIC',
        AUTHENTICATION_REALM: 'Props',
        AUTHENTICATION_ROLES: 'admin,developer',
        OPTS: `-Djava.security.auth.login.config=${jaas}`,
      }),
      new NodeFiles(),
    );
    const statusOf = async (user?: string): Promise<number> => {
      const headers = user === undefined ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` };
      const refused = await login?.authenticate({ headers } as HttpRequest).then(
        () => undefined,
        (error: unknown) => error as RegistryError,
      );
      return refused?.status ?? 200;
    };
    for (const user of ['ann:secret', 'bob:password', 'cat:password']) expect(await statusOf(user), user).to.equal(200);
    for (const user of [undefined, 'ann:', 'ann:password', 'eve:', ':', 'dan:x', `bob:${hashed}`])
      expect(await statusOf(user), user).to.equal(401);
    expect(createBasicAuthenticator(settingsOf({}), new NodeFiles())).to.equal(undefined);
    expect(() => createBasicAuthenticator(settingsOf({ AUTHENTICATION_METHOD: 'BASIC' }), new NodeFiles())).to.throw(
      'SCHEMA_REGISTRY_OPTS',
    );
  });
});
