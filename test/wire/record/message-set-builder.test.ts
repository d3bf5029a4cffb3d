import { expect } from 'chai';
import { GZIP } from '../../../src/wire/compression/codec.ts';
import { buildMessageSet } from '../../../src/wire/record/message-set-builder.ts';
import { legacyMessage, legacyWrapper } from '../../support/wire-bytes.ts';

describe('building a message set', () => {
  const messages = [5, 9, 3].map((timestamp, index) => ({ offset: 10 + index, timestamp, key: null, value: null }));

  it('needs a message', () => {
    expect(() => buildMessageSet({ magic: 1, codec: 0, timestampType: 'CreateTime', messages: [] })).to.throw('at least one');
  });

  it('wraps magic 1 with relative offsets and the largest timestamp', () => {
    const inner = messages.map(({ timestamp }, offset) => legacyMessage({ offset, timestamp }));
    expect(buildMessageSet({ magic: 1, codec: GZIP, timestampType: 'CreateTime', messages })).to.deep.equal(
      legacyWrapper(inner, { offset: 12, timestamp: 9 }),
    );
  });

  it('wraps magic 0 with absolute offsets and no timestamp type', () => {
    const inner = messages.map(({ offset }) => legacyMessage({ magic: 0, offset }));
    expect(buildMessageSet({ magic: 0, codec: GZIP, timestampType: 'LogAppendTime', messages })).to.deep.equal(
      legacyWrapper(inner, { magic: 0, offset: 12 }),
    );
  });
});
