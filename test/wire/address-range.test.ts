/** Tests which addresses are in a range, and Apache Kafka's error messages for invalid ranges. */
import { expect } from 'chai';
import { parseAddressRange } from '../../src/wire/address-range.ts';

function isIn(range: string, address: string): boolean {
  const parsed = parseAddressRange(range);
  if ('problem' in parsed) throw new Error(parsed.problem);
  return parsed.isInRange(address);
}

describe('ranges of addresses', () => {
  it('contain their first and last address, but no address outside', () => {
    expect(isIn('192.168.4.0/22', '192.168.4.0')).to.equal(true);
    expect(isIn('192.168.5.9/22', '192.168.7.255')).to.equal(true);
    expect(isIn('192.168.4.0/22', '192.168.8.0')).to.equal(false);
    expect(isIn('0.0.0.0/0', '255.1.2.3')).to.equal(true);
    expect(isIn('1.2.3.4/32', '1.2.3.4')).to.equal(true);
    expect(isIn('1.2.3.4/32', '1.2.3.5')).to.equal(false);
    expect(isIn('::/0', 'fe80:0:0:0:0:0:0:1')).to.equal(true);
    expect(isIn('fe80::/10', 'febf:0:0:0:0:0:0:1%2')).to.equal(true);
    expect(isIn('fe80::/10', 'fec0:0:0:0:0:0:0:1')).to.equal(false);
    expect(isIn('::1/128', '0:0:0:0:0:0:0:1')).to.equal(true);
    expect(isIn('::1/128', '127.0.0.1')).to.equal(false);
  });

  const WRONG: Readonly<Record<string, string>> = {
    '10.0.0.1/33': 'Value [33] not in range [0,32]',
    '10.0.0/8': 'Could not parse [10.0.0/8]',
    '10.0.0.300/8': 'Value [300] not in range [0,255]',
    '1.2.3.4/': 'Could not parse [1.2.3.4/]',
    '2001:db8::/129': 'Could not parse [2001:db8::/129] - prefix length must be between 0 and 128',
    '2001:db8::/x': 'Could not parse [2001:db8::/x] - invalid prefix length',
    '2001:zz::/8': 'Could not parse [2001:zz::]',
    '::ffff:1.2.3.4/120': 'Could not parse [::ffff:1.2.3.4] - not an IPv6 address',
    '::1/99999999999': 'Could not parse [::1/99999999999] - invalid prefix length',
    'fe80::1%lo/64': 'Could not parse [fe80::1%lo]',
  };
  for (const [text, problem] of Object.entries(WRONG)) {
    it(`are refused: ${text} (${problem})`, () => expect(parseAddressRange(text)).to.deep.equal({ problem }));
  }
});

describe('the limits of address ranges', () => {
  it('exclude lower addresses, the other family and the unspecified address', () => {
    expect(isIn('10.0.255.0/24', '10.0.254.255')).to.equal(false);
    expect(isIn('fe80::/10', 'fe7f:0:0:0:0:0:0:1')).to.equal(false);
    expect(isIn('0.0.0.0/0', '0:0:0:0:0:0:0:1')).to.equal(false);
    expect(isIn('0.0.0.0/0', '0.0.0.0')).to.equal(false);
  });

  it('refuse a prefix length outside of the address, and nine groups', () => {
    for (const text of ['::1/-1', '::1/2147483647'])
      expect(parseAddressRange(text)).to.deep.equal({
        problem: `Could not parse [${text}] - prefix length must be between 0 and 128`,
      });
    expect(parseAddressRange('1:2:3:4:5:6:7:8:9/8')).to.deep.equal({ problem: 'Could not parse [1:2:3:4:5:6:7:8:9]' });
  });
});
