/** The TLS configs that a listener refuses, on startup and when they change. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { findKeyStoreChangeProblem } from '../../src/security/key-store-names.ts';
import { DAY_MS, ListenerTls } from '../../src/security/tls.ts';
import { createInterNodeTls } from '../../src/security/tls-caller.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { FilesInMemory } from '../support/files-in-memory.ts';
import { createBrokerConfigs, issueCertificate, toIdentity } from '../support/security.ts';

const STORES = 'test/fixtures/stores';
const broker = issueCertificate('broker', { hosts: ['localhost'] });
const renewed = issueCertificate('broker', { hosts: ['localhost'] });
const renamed = issueCertificate('other', { hosts: ['localhost'] });

const inlineKey = ({ certificate, key } = broker) => ({ 'ssl.keystore.certificate.chain': certificate, 'ssl.keystore.key': key });
const keyStore = (name: string) => ({ 'ssl.keystore.location': `${STORES}/${name}` });
const createTls = (configs: Record<string, string>) => new ListenerTls('CLIENT', createBrokerConfigs(configs), new NodeFiles());

describe('The TLS configs of a listener', () => {
  const MISTAKES: readonly (readonly [string, Record<string, string>, RegExp])[] = [
    ['no key store', {}, /^Listener CLIENT needs a certificate/],
    ['a store without a key', keyStore('trust.jks'), /trust.jks has no private key/],
    ['a certificate as the key', inlineKey({ ...broker, key: broker.certificate }), /^ssl.keystore.key has no private key/],
    ['two key stores', { ...inlineKey(), ...keyStore('open.p12') }, /^ssl.keystore.key and ssl.keystore.location are both set/],
    ['only a key', { 'ssl.keystore.key': broker.key }, /^ssl.keystore.key is set, but ssl.keystore.certificate.chain is not/],
    [
      'only a chain',
      { 'ssl.keystore.certificate.chain': 'a' },
      /^ssl.keystore.certificate.chain is set, but ssl.keystore.key is not/,
    ],
    ['an empty trust store', { ...inlineKey(), 'ssl.truststore.certificates': broker.key }, /has no certificate to trust$/],
    ['a directory', keyStore('.'), /cannot be read: E/],
    ['no store password', keyStore('openssl.p12'), /is encrypted; set ssl.keystore.password$/],
    ['no key password', keyStore('encrypted.pem'), /has an encrypted private key; set ssl.key.password$/],
    [
      'a store password that is wrong for the key',
      { ...keyStore('keytool.jks'), 'ssl.keystore.password': 'secret1' },
      /; see ssl.keystore.password$/,
    ],
    [
      'a wrong key password',
      { ...keyStore('keytool.jks'), 'ssl.keystore.password': 'secret1', 'ssl.key.password': 'a' },
      /; see ssl.key.password$/,
    ],
    [
      'unknown cipher suites',
      { ...inlineKey(), 'ssl.cipher.suites': 'ALL' },
      /^ssl.cipher.suites=ALL has no supported cipher suite/,
    ],
  ];
  for (const [mistake, configs, message] of MISTAKES) {
    it(`are refused with ${mistake}`, () => {
      expect(() => createTls(configs)).to.throw(message);
    });
  }

  it('are refused with a problem that names a file, but never a key', () => {
    expect(() => createTls(keyStore('none')))
      .to.throw()
      .with.property('problem', `${STORES}/none does not exist`);
    expect(() => createTls(inlineKey({ ...broker, key: renewed.key })))
      .to.throw()
      .with.property('problem', 'has a private key that matches none of its certificates');
  });

  it('demand a certificate beside SASL only by a setting of the listener', () => {
    const clientAuthOf = (name: string, hasSasl: boolean) =>
      new ListenerTls('CLIENT', createBrokerConfigs({ ...inlineKey(), [name]: 'required' }), new NodeFiles(), { hasSasl }).terms
        .clientAuth;
    expect(clientAuthOf('ssl.client.auth', false)).to.equal('required');
    expect(clientAuthOf('ssl.client.auth', true)).to.equal('none');
    expect(clientAuthOf('listener.name.client.ssl.client.auth', true)).to.equal('required');
  });

  it("limit the cipher suites, by Java's names", () => {
    const suites = 'TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_RSA_WITH_AES_128_CBC_SHA';
    expect(createTls({ ...inlineKey(), 'ssl.cipher.suites': suites }).terms.ciphers).to.equal(
      'TLS_AES_128_GCM_SHA256:ECDHE-RSA-AES256-GCM-SHA384:AES128-SHA',
    );
  });

  it('select one key of each type', () => {
    const twoKeys = inlineKey({ certificate: broker.certificate + renamed.certificate, key: broker.key + renamed.key });
    // Java's HashMap has the alias kafka1 before kafka.
    expect(createTls(twoKeys).terms.identities).to.deep.equal([toIdentity(renamed)]);
  });

  it('may change a trust store, but neither add one nor remove the key store', () => {
    const withTrust = { ...inlineKey(), 'ssl.truststore.certificates': renamed.certificate };
    expect(createTls(withTrust).findConfigProblem(createBrokerConfigs(withTrust))).to.equal(undefined);

    const tls = createTls(inlineKey());
    expect(tls.findConfigProblem(createBrokerConfigs(withTrust))).to.include('Cannot add SSL truststore');
    expect(tls.findConfigProblem(createBrokerConfigs({}))).to.include('Cannot remove the SSL keystore');
  });

  it('keep the old certificate if the new one has another subject, and report that once', () => {
    const tls = createTls(inlineKey());
    const problems: string[] = [];
    tls.onProblem = (problem) => void problems.push(problem);

    for (let i = 0; i < 2; i++) tls.configure(createBrokerConfigs(inlineKey(renamed)));

    expect(tls.terms.identities).to.deep.equal([toIdentity(broker)]);
    expect(problems).to.have.length(1);
  });

  it('cause a warning about the expiry once a day, and after each change', () => {
    const tls = createTls(inlineKey());
    const nowMs = Date.now();
    const warnsAfter = (elapsedMs: number) => tls.checkExpiry(nowMs + elapsedMs) !== undefined;
    expect([0, DAY_MS - 1, DAY_MS].map(warnsAfter)).to.deep.equal([true, false, true]);

    tls.configure(createBrokerConfigs(inlineKey(renewed)));
    expect(warnsAfter(DAY_MS)).to.equal(true);
    expect(warnsAfter(0), 'after the clock was set back').to.equal(true);
  });
});

describe('The names in a new key store', () => {
  const toEntry = (pem: string | Buffer) => ({ alias: 'a', certificate: new X509Certificate(pem).raw });
  const existing = toEntry(readFileSync(`${STORES}/rare-names.pem`));
  const withoutHosts = toEntry(readFileSync(`${STORES}/version-1.pem`));
  const otherSubject = toEntry(renamed.certificate);
  const ANY_SUBJECT = { allowsSubjectChanges: true, allowsHostChanges: false };
  const ANY_HOST = { allowsSubjectChanges: false, allowsHostChanges: true };

  it('keep the hosts if only the subject may change', () => {
    expect(findKeyStoreChangeProblem([withoutHosts], [otherSubject], ANY_SUBJECT)).to.equal(undefined);
    expect(findKeyStoreChangeProblem([existing], [withoutHosts], ANY_SUBJECT)).to.include(
      'SAN=[[4, CN=other], [8, 1.2.3], [7, 0:0:0:0:0:0:0:1]]}, new={alias=a, SAN=[]}',
    );
  });

  it('keep the subject if only the hosts may change', () => {
    expect(findKeyStoreChangeProblem([existing], [withoutHosts], ANY_HOST)).to.equal(undefined);
    expect(findKeyStoreChangeProblem([existing], [otherSubject], ANY_HOST)).to.include('DistinguishedName does not match');
  });

  it('keep their number, unless both may change', () => {
    expect(findKeyStoreChangeProblem([existing], [existing, otherSubject], ANY_HOST)).to.include('entries do not match');
    expect(findKeyStoreChangeProblem([existing], [], { ...ANY_HOST, allowsSubjectChanges: true })).to.equal(undefined);
  });
});

describe('TLS between nodes', () => {
  const createOutgoingTls = (configs: Record<string, string>, files = new FilesInMemory()) =>
    new ListenerTls('CLIENT', createBrokerConfigs(configs), files, { isOutgoingOnly: true });
  const createCaller = (configs: Record<string, string>) => createInterNodeTls(createOutgoingTls(configs), () => undefined);

  it('checks the host, unless ssl.endpoint.identification.algorithm is empty', () => {
    expect(createCaller({}).checksHost).to.equal(true);
    expect(createCaller({ 'ssl.endpoint.identification.algorithm': '' }).checksHost).to.equal(false);
  });

  it('stops checking the host by a dynamic config only at the next start', () => {
    const tls = createOutgoingTls({});
    const configs = createBrokerConfigs({ 'ssl.endpoint.identification.algorithm': '' });
    tls.configure(configs);
    expect(tls.checksHost).to.equal(true);
    tls.restore(configs);
    expect(tls.checksHost).to.equal(false);
  });

  it('reads a changed store once when it is configured, and keeps the old one if it is damaged', () => {
    const files = new FilesInMemory();
    const writeStore = (text: string, modifiedMs: number): void => {
      files.writeFile('/ca.pem', text);
      files.stat = () => ({ size: text.length, directory: false, modifiedMs, inode: 1 });
    };
    writeStore(broker.certificate, 1);
    const configs = { 'ssl.truststore.location': '/ca.pem' };
    const tls = createOutgoingTls(configs, files);
    const caller = createInterNodeTls(tls, () => undefined);

    writeStore(renewed.certificate, 2);
    expect(caller.terms.trusted).to.deep.equal([broker.certificate]);
    tls.configure(createBrokerConfigs(configs));
    const { terms } = caller;
    expect(terms.trusted).to.deep.equal([renewed.certificate]);
    tls.configure(createBrokerConfigs(configs));
    expect(caller.terms).to.equal(terms);

    writeStore('damaged', 3);
    tls.configure(createBrokerConfigs(configs));
    expect(caller.terms).to.equal(terms);
  });
});
