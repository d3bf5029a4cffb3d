import { expect } from 'chai';
import { tracksOf } from '../../src/console/parts/column-tracks.ts';

describe('the columns of a list', () => {
  it('share the spare room if all contents fit', () => {
    expect(tracksOf([{ needs: 50 }, { needs: 100, grows: 2 }], 400)).to.equal('minmax(50px, 0fr) minmax(100px, 2fr)');
  });

  it('are cut only where they are widest', () => {
    const columns = [{ needs: 170 }, { needs: 140, grows: 1 }, { needs: 3000, grows: 4 }];
    expect(tracksOf(columns, 640)).to.equal('170px 140px 330px');
    expect(tracksOf(columns, 370)).to.equal('170px 100px 100px');
  });

  it('are cut more if they are extras', () => {
    expect(
      tracksOf(
        [
          { needs: 900, grows: 1 },
          { needs: 900, grows: 4, isExtra: true },
        ],
        400,
      ),
    ).to.equal('300px 100px');
  });

  it('keep whole numbers and the beginning of each text without any room', () => {
    expect(
      tracksOf(
        [
          { needs: 120, grows: 1, isNumber: true },
          { needs: 900, grows: 1 },
        ],
        0,
      ),
    ).to.equal('120px 48px');
  });
});
