/** The keys of a token server, which are read over TLS on the loopback interface. */
import { expect } from 'chai';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SettingsError } from '../../../src/config/settings-error.ts';
import { createCertificate } from '../../../src/security/auto/certificates.ts';
import { begin, bearerMechanism, saying } from '../../support/bearer-client.ts';
import { runCommand } from '../../support/child-broker.ts';
import { PlainClient } from '../../support/plain-client.ts';
import { TokenServer } from '../../support/token-server.ts';
import { NodeDocumentFetcher } from '../../../src/world/node/node-documents.ts';

const ALLOWED = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';
const MODULES = 'org.apache.kafka.common.security.oauthbearer';
const times = { notBeforeMs: Date.now() - 60_000, notAfterMs: Date.now() + 3_600_000 };
const authority = createCertificate({ subject: [{ CN: 'CA of the token server' }], isAuthority: true, ...times });
const identity = createCertificate({ subject: [{ CN: 'tokens' }], hosts: ['127.0.0.1'], issuer: authority, ...times });

const settingsFor = (url: string): Readonly<Record<string, string>> => ({
  'sasl.server.callback.handler.class': `${MODULES}.OAuthBearerValidatorCallbackHandler`,
  'sasl.oauthbearer.jwks.endpoint.url': url,
  'sasl.oauthbearer.expected.issuer': 'issuer',
  'sasl.oauthbearer.expected.audience': 'kafka',
});

describe('The keys of a token server with TLS', () => {
  let server: TokenServer;
  let folder: string;
  before(async () => {
    server = await TokenServer.start('ES256', identity);
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-keys-'));
  });
  after(async () => {
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it("are read if the broker trusts the server's CA", async () => {
    const ca = join(folder, 'ca.pem');
    writeFileSync(ca, authority.certificate);
    const listener = 'listener.name.sasl_plaintext.oauthbearer.';
    const ofListener = { 'sasl.jaas.config': `${MODULES}.OAuthBearerLoginModule required;`, ...settingsFor(server.url) };
    const settings = [
      'listeners=SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms=OAUTHBEARER',
      ...Object.entries(ofListener).map(([name, value]) => `${listener}${name}=${value}`),
    ];
    const args = ['start', '--data-dir', join(folder, 'data'), ...settings.flatMap((one) => ['--override', one])];
    const child = runCommand(args, { KAFKA_OPTS: `-D${ALLOWED}=${server.url}`, NODE_EXTRA_CA_CERTS: ca });
    const client = new PlainClient({ host: '127.0.0.1', port: await child.port() });
    try {
      const now = Math.floor(Date.now() / 1000);
      const authBytes = saying(await server.sign({ iat: now, exp: now + 600 }));
      await client.call('saslHandshake', { mechanism: 'OAUTHBEARER' }, 1, 'test');
      expect(await client.call('saslAuthenticate', { authBytes }, 2, 'test')).to.deep.include({ errorCode: 0 });
    } finally {
      client.close();
      child.process.kill('SIGTERM');
      await child.ended;
    }
  });

  it('are read if the options of the login module contain the CA', async () => {
    const ca = join(folder, 'truststore.pem');
    writeFileSync(ca, authority.certificate);
    const configs = { ...settingsFor(server.url), [ALLOWED]: server.url };
    for (const options of [
      { 'ssl.truststore.location': ca, 'ssl.truststore.type': 'PEM' },
      { 'ssl.truststore.certificates': authority.certificate, 'ssl.truststore.type': 'PEM' },
    ]) {
      const exchange = begin(bearerMechanism({ options, configs, documents: new NodeDocumentFetcher() }));
      expect(await exchange.evaluateResponse(saying(await server.sign()))).to.deep.include({ kind: 'done' });
    }
  });

  it('prevent startup if the trust store in these options does not exist', () => {
    const configs = { ...settingsFor(server.url), [ALLOWED]: server.url };
    const start = () => bearerMechanism({ options: { 'ssl.truststore.location': '/nowhere.jks' }, configs });
    expect(start).to.throw(SettingsError, 'its login module cannot be used: ssl.truststore.location=/nowhere.jks does not exist');
  });

  it("are not read if the server's certificate is not trusted", async () => {
    const configs = {
      ...settingsFor(server.url),
      'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': '0',
      [ALLOWED]: server.url,
    };
    const exchange = begin(bearerMechanism({ configs, documents: new NodeDocumentFetcher() }));
    const asked = server.asked;
    await exchange.evaluateResponse(saying(await server.sign()));
    expect(await exchange.evaluateResponse(Buffer.from([1])))
      .to.include({ kind: 'refused' })
      .and.have.property('reason')
      .that.includes(
        'its token is refused: the keys of the token server (sasl.oauthbearer.jwks.endpoint.url) cannot be read: unable to verify the first certificate',
      );
    expect(server.asked).to.equal(asked);
  });
});
