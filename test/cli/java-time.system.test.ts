/** Dates for the Kafka tools, in any time zone of the machine. */
import { expect } from 'chai';
import { parseDateTimeMs } from '../../src/cli/client/java-time.ts';

describe('the date parser of the Kafka tools', () => {
  const zone = process.env['TZ'];

  before(() => void (process.env['TZ'] = 'America/New_York'));

  after(() => {
    if (zone === undefined) delete process.env['TZ'];
    else process.env['TZ'] = zone;
  });

  for (const date of [
    '2026-01-31T12:00:00.000',
    '2026-01-31T12:00:00.000Z',
    '2026-01-31T12:00:00Z',
    '2026-01-31T07:00-05:00',
    '2026-01-31 12:00',
    'Sat, 31 Jan 2026 12:00:00 GMT',
    'Sat Jan 31 2026 13:00:00 GMT+0100 (CET)',
    '31 Jan 2026 12:00',
    'January 31, 2026 12:00:00',
    '2026/01/31 12:00',
    '2026-01-31T12:00:00.000000000Z',
    '2026-01-31 07:00 EST',
    '1/31/2026 12:00',
  ])
    it(`accepts ${date}`, () => expect(parseDateTimeMs(date)).to.equal(Date.UTC(2026, 0, 31, 12)));

  it('accepts dates without a time', () => {
    for (const date of ['2026-01-31', '31 Jan 2026', '2026/01/31'])
      expect(parseDateTimeMs(date), date).to.equal(Date.UTC(2026, 0, 31));
    for (const date of ['2026-01', '2026']) expect(parseDateTimeMs(date), date).to.equal(Date.UTC(2026, 0, 1));
  });

  it('rejects dates that do not exist', () => {
    for (const date of ['soon', '2026-02-30T12:00', '', '2026-01-31T25:00'])
      expect(() => parseDateTimeMs(date), date).to.throw('ParseException');
  });
});
