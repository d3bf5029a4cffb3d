import { expect } from 'chai';
import { differsOnlyByIncreasedNumber } from '../../../src/prove/comparing/counts.ts';

const recordOf = (value: string | null) => ({ topic: 'counts', key: 'tea', value });
const isCounted = (expected: string, found: string | null): boolean =>
  differsOnlyByIncreasedNumber({ expected: recordOf(expected), found: recordOf(found) }, 2);

describe('A count with two further records', () => {
  it('is higher by one or two, as text, in JSON or as a binary number', () => {
    expect(isCounted('9', '11')).to.equal(true);
    expect(isCounted('{"count":4,"start":300}', '{"count":5,"start":300}')).to.equal(true);
    expect(isCounted('base64:AAAAAAAAAP8=', 'base64:AAAAAAAAAQA=')).to.equal(true);
  });

  it('differs in nothing else', () => {
    for (const found of ['8', '12', '9.1', 'NaN', '10 cups', null]) expect(isCounted('9', found), String(found)).to.equal(false);
    expect(isCounted('{"count":4,"sum":30}', '{"count":5,"sum":31}')).to.equal(false);
  });
});
