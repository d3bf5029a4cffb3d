import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { readKeyOrTrustStore } from '../../../src/security/stores/store.ts';
import { StoreProblem } from '../../../src/security/stores/entries.ts';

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

  for (const name of ['trust.p12', 'trust.jks']) {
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
      ['keytool.jks', { storePassword: wrong, keyPassword: KEY }, 'store'],
      ['keytool.jks', { storePassword: STORE, keyPassword: undefined }, 'key'],
      ['encrypted.pem', { storePassword: undefined, keyPassword: wrong }, 'key'],
      ['encrypted.pem', { storePassword: undefined, keyPassword: undefined }, 'key'],
      ['older-openssl.pem', { storePassword: undefined, keyPassword: wrong }, 'key'],
    ] as const;
    for (const [name, secrets, secret] of cases) {
      const problem = problemOf(() => readKeyOrTrustStore(stored(name), secrets, true));
      expect([name, problem.passwordKind, problem.message.includes(wrong)]).to.deep.equal([name, secret, false]);
    }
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
