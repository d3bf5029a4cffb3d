import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { readKeyOrTrustStore } from '../../../src/security/stores/store.ts';
import { StoreProblem } from '../../../src/security/stores/entries.ts';
import { issueCertificate } from '../../support/security.ts';

const stored = (name: string): Buffer => readFileSync(`test/fixtures/stores/${name}`);
const STORE = 'secret1';
const KEY = 'other12';
const reference = new X509Certificate(stored('openssl.pem')).raw.toString('base64');

describe('Key stores and trust stores', () => {
  const withKeys = {
    'keytool.p12': { storePassword: STORE, keyPassword: undefined },
    'older-keytool.p12': { storePassword: STORE, keyPassword: undefined },
    'keytool.jks': { storePassword: STORE, keyPassword: KEY },
    'openssl.p12': { storePassword: STORE, keyPassword: undefined },
    'older-openssl.p12': { storePassword: STORE, keyPassword: undefined },
    'open.p12': { storePassword: undefined, keyPassword: undefined },
    'openssl.pem': { storePassword: undefined, keyPassword: undefined },
    'encrypted.pem': { storePassword: undefined, keyPassword: KEY },
    'md5-des.pem': { storePassword: undefined, keyPassword: KEY },
    'empty-password.p12': { storePassword: undefined, keyPassword: undefined },
    'older-openssl.pem': { storePassword: undefined, keyPassword: KEY },
  };
  for (const [name, secrets] of Object.entries(withKeys)) {
    it(`are read with their keys: ${name}`, () => {
      const { keys, trustedCertificates } = readKeyOrTrustStore(stored(name), secrets, true);
      const [entry] = keys;
      if (entry === undefined) throw new Error('no key');
      expect(keys).to.have.length(1);
      expect(entry.chain.map((one) => one.toString('base64'))).to.deep.equal([reference]);
      expect(trustedCertificates.map((one) => one.toString('base64'))).to.deep.equal([reference]);
      expect(new X509Certificate(stored('openssl.pem')).checkPrivateKey(entry.key)).to.equal(true);
    });
  }

  for (const name of ['trust.p12', 'trust.jks', 'one-round.p12', '3des.p12']) {
    it(`may contain only certificates: ${name}`, () => {
      const { keys, trustedCertificates } = readKeyOrTrustStore(
        stored(name),
        { storePassword: STORE, keyPassword: undefined },
        false,
      );
      expect(keys).to.deep.equal([]);
      expect(trustedCertificates.map((one) => one.toString('base64'))).to.deep.equal([reference]);
    });
  }

  it('may contain a key and the CA of clients: key-and-trust.p12', () => {
    const { keys, trustedCertificates, entries } = readKeyOrTrustStore(
      stored('key-and-trust.p12'),
      { storePassword: STORE, keyPassword: undefined },
      true,
    );
    expect(keys).to.have.length(1);
    expect(entries.map(({ alias }) => alias)).to.deep.equal([keys[0]?.alias, 'ca']);
    expect(trustedCertificates.map((one) => new X509Certificate(one).subject)).to.deep.equal([
      new X509Certificate(stored('openssl.pem')).subject,
      'CN=own',
    ]);
  });

  it('cause an error that says which password is wrong, but does not show it', () => {
    const wrong = 'wrong-password';
    const cases = [
      ['keytool.p12', { storePassword: wrong, keyPassword: undefined }, 'store'],
      ['older-openssl.p12', { storePassword: wrong, keyPassword: undefined }, 'store'],
      ['openssl.p12', { storePassword: STORE, keyPassword: wrong }, 'key'],
      ['openssl.p12', { storePassword: undefined, keyPassword: undefined }, 'store'],
      ['mac.p12', { storePassword: wrong, keyPassword: STORE }, 'store'],
      ['keytool.jks', { storePassword: wrong, keyPassword: KEY }, 'store'],
      ['keytool.jks', { storePassword: STORE, keyPassword: undefined }, 'key'],
      ['encrypted.pem', { storePassword: undefined, keyPassword: wrong }, 'key'],
      ['encrypted.pem', { storePassword: undefined, keyPassword: undefined }, 'key'],
      ['older-openssl.pem', { storePassword: undefined, keyPassword: wrong }, 'key'],
      ['md5-des.pem', { storePassword: undefined, keyPassword: wrong }, 'key'],
    ] as const;
    for (const [name, secrets, secret] of cases) {
      const problem = problemOf(() => readKeyOrTrustStore(stored(name), secrets, true));
      expect([name, problem.passwordKind, problem.message.includes(wrong)]).to.deep.equal([name, secret, false]);
    }
  });

  it('cause an error that blames no password if the cipher is not supported', () => {
    const problem = problemOf(() => readKeyOrTrustStore(stored('rc4.pem'), { storePassword: undefined, keyPassword: KEY }, true));
    expect(problem.passwordKind).to.equal(undefined);
    expect(problem.message).to.include('cipher');
  });

  it('cause a StoreProblem or are read completely, wherever they are damaged', () => {
    for (const name of ['keytool.jks', 'openssl.p12', 'open.p12', 'openssl.pem'] as const) {
      const whole = stored(name);
      for (let at = 0; at < whole.length; at += 41) {
        const damaged = Buffer.from(whole);
        damaged[at] = (damaged[at] ?? 0) ^ 0x41;
        for (const bytes of [damaged, whole.subarray(0, at)]) {
          try {
            readKeyOrTrustStore(bytes, withKeys[name], true);
          } catch (error) {
            expect(error, `${name} at ${at}: ${String(error)}`).to.be.instanceOf(StoreProblem);
          }
        }
      }
    }
  });

  const read = (bytes: Buffer | string, storePassword?: string, keyPassword?: string) =>
    readKeyOrTrustStore(Buffer.from(bytes), { storePassword, keyPassword }, true);

  it('give a trust store the certificate of a key, but neither the key nor other certificates beside it', () => {
    for (const name of ['mac.p12', 'open.p12', 'keytool.jks', 'encrypted.pem']) {
      const { keys, trustedCertificates } = readKeyOrTrustStore(
        stored(name),
        { storePassword: STORE, keyPassword: undefined },
        false,
      );
      expect([keys, trustedCertificates.map((one) => one.toString('base64'))], name).to.deep.equal([[], [reference]]);
    }
  });

  it('give each key an alias, and the chain of its own issuers', () => {
    const issuer = issueCertificate('CA', { isAuthority: true });
    const leaf = issueCertificate('leaf', { issuer });
    const other = issueCertificate('other');
    const text = leaf.key + other.key + other.certificate + issuer.certificate + leaf.certificate;

    const { keys } = read(text.replaceAll('-BEGIN', '- BEGIN'));
    expect(keys.map(({ alias, chain }) => [alias, ...chain.map((one) => new X509Certificate(one).subject)])).to.deep.equal([
      ['kafka', 'CN=leaf', 'CN=CA'],
      ['kafka1', 'CN=other'],
    ]);
    expect(read(stored('mac.p12'), STORE).keys[0]?.alias).to.equal('1');
  });

  it('may have version 1 of JKS, which names no type of certificate', () => {
    const bytes = Buffer.from(stored('trust.jks').toString('latin1').replace('\0\x05X.509', ''), 'latin1').fill(1, 7, 8);
    expect(read(bytes).trustedCertificates[0]?.toString('base64')).to.equal(reference);
  });

  it('cause an error that says what is wrong', () => {
    const { key } = issueCertificate('broker');
    expect(() => read(key)).to.throw('has no certificate for its private key');
    expect(() => read(key.replace('\nM', '\nA'))).to.throw('has a private key that cannot be read');

    for (const bytes of ['', Buffer.from(reference, 'base64')]) expect(() => read(bytes)).to.throw('is neither PEM nor');
    expect(() => read(stored('trust.jks').fill(0xce, 0, 4))).to.throw('is of the type JCEKS');
    expect(() => read(stored('trust.jks').subarray(0, 100))).to.throw('is truncated or damaged');
    expect(() => read(stored('keytool.jks').fill(3, 15, 16)), 'an unknown type of entry').to.throw('is truncated or damaged');

    expect(() => read(stored('mac.p12'))).to.throw('has an encrypted private key');
    expect(() => read(stored('mac.p12'), STORE, KEY)).to.throw('has a private key with another password');
    expect(() => read(stored('3des.p12'), KEY)).to.throw('is damaged, or its password is wrong');
  });

  it('trust no certificate beside a key unless both have the same localKeyId', () => {
    const KEY_ID_OID = '2a864886f70d010915';
    const UNKNOWN_OID = '2a864886f70d01097f';
    const hex = stored('open.p12').toString('hex');
    const withoutIds = hex.replaceAll(KEY_ID_OID, UNKNOWN_OID);

    for (const changedHex of [withoutIds, withoutIds.replace(UNKNOWN_OID, KEY_ID_OID)]) {
      expect(read(Buffer.from(changedHex, 'hex')).trustedCertificates).to.deep.equal([]);
    }
  });
});

function problemOf(run: () => unknown): StoreProblem {
  try {
    run();
  } catch (error) {
    if (error instanceof StoreProblem) return error;
    throw error;
  }
  throw new Error('no problem');
}
