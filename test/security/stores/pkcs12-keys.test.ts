/** The MACs and parameters of PKCS#12 that the stores in the fixtures do not have. */
import { createHmac, pbkdf2Sync } from 'node:crypto';
import { expect } from 'chai';
import { parseAsn1, readNodeBytes } from '../../../src/security/asn1-nodes.ts';
import { isMacValid, readIterations } from '../../../src/security/stores/pkcs12-keys.ts';

/** In hexadecimal digits. The length has to fit in one byte. */
const encode = (tag: number, content: string): string => Buffer.from([tag, content.length / 2]).toString('hex') + content;
const sequence = (...parts: string[]): string => encode(0x30, parts.join(''));
const parse = (hex: string) => parseAsn1(Buffer.from(hex, 'hex'));

const PBKDF2 = encode(6, '2a864886f70d01050c');
const PBMAC1 = encode(6, '2a864886f70d01050e');
const HMAC_SHA1 = encode(6, '2a864886f70d0207');
const UNKNOWN = encode(6, '2a03');
const SALT_AND_ITERATIONS = encode(4, '73') + encode(2, '01');

describe('The protection of a PKCS#12 store', () => {
  const content = Buffer.from('content');
  const mac = createHmac('sha1', pbkdf2Sync('secret', 's', 1, 20, 'sha1'))
    .update(content)
    .digest('hex');
  const pbmac1 = ({ derivation = PBKDF2, digest = '', scheme = HMAC_SHA1 } = {}): string =>
    sequence(PBMAC1, sequence(sequence(derivation, sequence(SALT_AND_ITERATIONS, digest)), sequence(scheme)));
  const accepts = (algorithm: string, password: string, storedMac = mac): boolean =>
    isMacValid(content, parse(sequence(sequence(algorithm, encode(4, storedMac)))), password);

  it('may be PBMAC1', () => {
    expect(accepts(pbmac1(), 'secret')).to.equal(true);
    expect(accepts(pbmac1(), 'wrong')).to.equal(false);
    expect(accepts(pbmac1(), 'secret', mac.slice(2))).to.equal(false);
  });

  it('is not checked if its algorithm is unknown', () => {
    for (const algorithm of [
      sequence(UNKNOWN),
      pbmac1({ derivation: UNKNOWN }),
      pbmac1({ digest: sequence(UNKNOWN) }),
      pbmac1({ scheme: UNKNOWN }),
    ]) {
      expect(accepts(algorithm, 'wrong'), algorithm).to.equal(true);
    }
  });

  it('has at most five million iterations', () => {
    const read = (hex: string): number => readIterations(parse(encode(2, hex)));
    expect(['', '4c4b40', '0100000000'].map(read)).to.deep.equal([0, 5_000_000, 0]);
    for (const hex of ['4c4b41', '7fffffff']) expect(() => read(hex)).to.throw(RangeError);
  });

  it('covers content that BER has split into pieces', () => {
    expect(String(readNodeBytes(parse(encode(0x24, encode(4, '61') + encode(4, '62')))))).to.equal('ab');
  });
});
