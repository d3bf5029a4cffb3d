import { expect } from 'chai';
import { writeUuid, randomUuid, decodeUuid, ZERO_UUID } from '../../src/wire/uuid.ts';

describe('uuids', () => {
  it('have 22 characters as text and sixteen bytes on the wire', () => {
    const bytes = Buffer.alloc(20, 0xff);
    writeUuid(bytes, ZERO_UUID, 2);
    expect(bytes.toString('hex')).to.equal(`ffff${'00'.repeat(16)}ffff`);
    expect(decodeUuid(bytes, 2)).to.equal(ZERO_UUID);
    for (const wrong of ['', 'AAAA', `${ZERO_UUID}A`, '*'.repeat(22)])
      expect(() => writeUuid(bytes, wrong, 0)).to.throw(TypeError);
  });

  it('have version 4, and never begin with a hyphen', () => {
    const draws = [Buffer.alloc(16, 0xfb), Buffer.alloc(16, 0xff), Buffer.alloc(16, 0)];
    const random = { bytes: () => draws.shift() ?? Buffer.alloc(16) };
    expect(decodeUuid(Buffer.alloc(16, 0xfb))).to.match(/^-/);
    const drawn = randomUuid(random);
    expect(Buffer.from(drawn, 'base64url').toString('hex')).to.equal('ffffffffffff4fffbfffffffffffffff');
    expect(Buffer.from(randomUuid(random), 'base64url').toString('hex')).to.equal('00000000000040008000000000000000');
  });
});

describe('consecutive uuids', () => {
  it('are told apart by any byte', () => {
    for (let position = 0; position < 16; position++)
      for (const byte of [0, 1, 1, 0]) {
        const bytes = Buffer.alloc(16).fill(byte, position, position + 1);
        expect(decodeUuid(bytes)).to.equal(bytes.toString('base64url'));
      }
  });
});
