import { expect } from 'chai';
import { refuseRemovals } from '../../support/refused-removals.ts';
import { batch, DIRECTORY, type Fixture, openLog, put, turn } from '../log-fixture.ts';

const CONFIG = { segmentBytes: 400, retentionMs: -1, fileDeleteDelayMs: 50 };
const IN_USE = '00000000000000000000.log.deleted';

const deletedIn = ({ files }: Fixture): string[] =>
  files.list(DIRECTORY).flatMap(({ name }) => (name.endsWith('.deleted') ? [name] : []));

describe('A deleted segment that another program has open', () => {
  for (const isReopened of [false, true]) {
    it(`is reported once, and removed when it is free${isReopened ? ', also after a restart' : ''}`, async () => {
      const reported: string[] = [];
      const onRemovalRefused = ({ path }: { path: string }): void => void reported.push(path);
      let fixture = await openLog(CONFIG, { onRemovalRefused });
      const { log, files, clock } = fixture;
      for (let i = 0; i < 3; i++) put(log, batch({ size: 250 }));
      await turn();
      log.setHighWatermark(3);
      log.advanceLogStartOffset(2);
      log.deleteOldSegments();
      const allow = refuseRemovals(files, /0\.log\.deleted$/);
      if (isReopened) {
        await log.close({ isClean: true });
        fixture = await openLog(CONFIG, { files, clock, onRemovalRefused });
      }
      await clock.advance(12_000);
      expect(put(fixture.log, batch())).to.equal(3);
      expect([deletedIn(fixture), reported]).to.deep.equal([[IN_USE], [`${DIRECTORY}/${IN_USE}`]]);
      allow();
      await clock.advance(5000);
      expect(deletedIn(fixture)).to.deep.equal([]);
    });
  }
});
