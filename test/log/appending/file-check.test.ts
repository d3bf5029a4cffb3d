/** When a log looks at its active file. A false alarm would stop the broker. */
import { expect } from 'chai';
import { ActiveFileCheck } from '../../../src/log/appending/file-check.ts';
import { BATCH_BYTES, batchesAt, segmentWith } from '../log-fixture.ts';

function createCheck() {
  let count = 0;
  const check = new ActiveFileCheck({ lastCheckMs: 0, checkMetadataLog: () => void count++ });
  return { check, first: segmentWith(batchesAt(0)), second: segmentWith(batchesAt(1), 1), getCount: () => count };
}

describe("The check of a log's active file", () => {
  it('leaves out the writes within 5 ms of the last check', () => {
    const { check, first, getCount } = createCheck();
    const counts = [0, 4, 5, 9].map((nowMs) => {
      check.checkBeforeWrite(first, 0, nowMs);
      return getCount();
    });
    expect(counts).to.deep.equal([1, 1, 2, 2]);
  });

  it('does not leave out the first write to another segment', () => {
    const { check, first, second } = createCheck();
    check.checkBeforeWrite(first, BATCH_BYTES, 0);
    expect(() => check.checkBeforeWrite(second, 2 * BATCH_BYTES, 0)).to.throw('another program has changed this file');
  });

  it('notices a removed file that is still open, unless it was empty', () => {
    const { check, first } = createCheck();
    check.checkBeforeWrite(first, BATCH_BYTES, 0);
    first.files.remove(first.path);

    expect(() => check.checkBeforeWrite(first, BATCH_BYTES, 5)).to.throw(`${first.path} failed: ENOENT`);
    expect(() => check.checkBeforeWrite(first, 0, 10)).not.to.throw();
  });

  it('judges only the segment that was written', () => {
    const { check, first, second } = createCheck();
    check.checkBeforeWrite(first, BATCH_BYTES, 0);

    expect(() => check.check(second, 1)).not.to.throw();
    expect(() => check.check(first, 1)).to.throw('another program');
  });

  it('takes neither a write that did not happen nor a position in the last segment for a hole', () => {
    const { check, first, second } = createCheck();
    check.checkBeforeWrite(first, BATCH_BYTES, 0);
    expect(() => check.checkBeforeWrite(first, BATCH_BYTES, 5)).not.to.throw();

    check.checkBeforeWrite(first, BATCH_BYTES, 6);
    expect(() => check.checkBeforeWrite(second, BATCH_BYTES, 7)).not.to.throw();
  });
});
