import { expect } from 'chai';
import { computeGridTemplateColumns } from '../../src/console/parts/column-tracks.ts';

describe('the columns of a list', () => {
  it('share the spare room if all contents fit', () => {
    expect(computeGridTemplateColumns([{ contentWidth: 50 }, { contentWidth: 100, growFactor: 2 }], 400)).to.equal(
      'minmax(50px, 0fr) minmax(100px, 2fr)',
    );
  });

  it('are cut only where they are widest', () => {
    const columns = [{ contentWidth: 170 }, { contentWidth: 140, growFactor: 1 }, { contentWidth: 3000, growFactor: 4 }];
    expect(computeGridTemplateColumns(columns, 640)).to.equal('170px 140px 330px');
    expect(computeGridTemplateColumns(columns, 370)).to.equal('170px 100px 100px');
  });

  it('are cut more if they are extras', () => {
    expect(
      computeGridTemplateColumns(
        [
          { contentWidth: 900, growFactor: 1 },
          { contentWidth: 900, growFactor: 4, isHiddenOnNarrowPages: true },
        ],
        400,
      ),
    ).to.equal('300px 100px');
  });

  it('keep whole numbers and the beginning of each text without any room', () => {
    expect(
      computeGridTemplateColumns(
        [
          { contentWidth: 120, growFactor: 1, isNumber: true },
          { contentWidth: 900, growFactor: 1 },
        ],
        0,
      ),
    ).to.equal('120px 48px');
  });
});
