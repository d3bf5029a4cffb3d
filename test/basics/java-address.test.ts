import { expect } from 'chai';
import { toNormalizedAddressKey, formatJavaAddress, unmapIpv4Address } from '../../src/basics/java-address.ts';

/** Spellings with the result of Java's `InetAddress.getByName(spelling).getHostAddress()`. */
const SAID_BY_JAVA: Record<string, string> = {
  '127.0.0.1': '127.0.0.1',
  '::1': '0:0:0:0:0:0:0:1',
  '[::1]': '0:0:0:0:0:0:0:1',
  '0000:0000:0000:0000:0000:0000:0000:0001': '0:0:0:0:0:0:0:1',
  '::': '0:0:0:0:0:0:0:0',
  'FE80::B458:7AFF:FE96:8AA1%6': 'fe80:0:0:0:b458:7aff:fe96:8aa1%6',
  '2001:db8::': '2001:db8:0:0:0:0:0:0',
  '2001:0DB8:0:0:1::7': '2001:db8:0:0:1:0:0:7',
  '::ffff:127.0.0.1': '127.0.0.1',
  '::FFFF:7f00:1': '127.0.0.1',
  '0:0:0:0:0:ffff:10.1.2.255': '10.1.2.255',
  '::127.0.0.1': '0:0:0:0:0:0:7f00:1',
  '1::127.0.0.1': '1:0:0:0:0:0:7f00:1',
};

describe("addresses in Java's spelling", () => {
  for (const [text, address] of Object.entries(SAID_BY_JAVA)) {
    it(`${text} is ${address}`, () => {
      expect(formatJavaAddress(text)).to.equal(address);
      expect(formatJavaAddress(address), 'said twice').to.equal(address);
    });
  }

  it('have one key for all spellings, without the zone', () => {
    expect(toNormalizedAddressKey('fe80::1%eth0')).to.equal(toNormalizedAddressKey('[FE80:0::0:1]'));
    expect(toNormalizedAddressKey('::ffff:10.0.0.1')).to.equal('10.0.0.1');
    expect(toNormalizedAddressKey('fe80::1')).not.to.equal(toNormalizedAddressKey('fe80::2'));
  });

  it('are converted to IPv4 only if they are IPv4-mapped IPv6 addresses', () => {
    for (const text of ['::1', 'fe80::1%eth0', 'localhost', '10.0.0.1', '']) expect(unmapIpv4Address(text)).to.equal(text);
    expect(unmapIpv4Address('::FFFF:10.0.0.1')).to.equal('10.0.0.1');
  });

  it('remain unchanged if they are invalid', () => {
    const none = [
      '',
      'localhost',
      'a:b',
      ':',
      ':::',
      '1:2',
      '1::2::3',
      '1:2:3:4:5:6:7:8:9',
      '1:2:3:4:5:6:7::8',
      '12345::',
      '::1.2.3',
      '::1.2.3.256',
    ];
    none.push('::1.2.3.4:5', 'g::1', 'host:9092', '[::1]:9092', '%eth0', 'a%b');
    for (const text of none) expect(formatJavaAddress(text), text).to.equal(text);
  });
});
