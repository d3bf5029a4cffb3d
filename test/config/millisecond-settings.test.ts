import { expect } from 'chai';
import { normalizeTimeSettingsToMs } from '../../src/config/millisecond-settings.ts';

const normalize = (settings: Record<string, string>, position?: 'first') =>
  [...normalizeTimeSettingsToMs(new Map(Object.entries(settings)), position)].map((entry) => entry.join('='));

describe('settings in milliseconds', () => {
  it('takes the value of the smallest unit', () => {
    const settings = { 'log.retention.minutes': '2', 'log.retention.hours': '1' };
    expect(normalize(settings)).to.deep.equal(['log.retention.ms=120000']);
    expect(normalize({ ...settings, 'log.retention.ms': '5' })).to.deep.equal(['log.retention.ms=5']);
  });

  it('does not scale -1', () => {
    expect(normalize({ 'log.retention.hours': '-1' })).to.deep.equal(['log.retention.ms=-1']);
  });

  it('keeps other settings, before or after the converted ones', () => {
    const settings = { 'log.roll.hours': '1', 'log.flush.scheduler.interval.ms': '7' };
    const expected = ['log.flush.scheduler.interval.ms=7', 'log.roll.ms=3600000'];
    expect(normalize(settings)).to.deep.equal(expected);
    expect(normalize(settings, 'first')).to.deep.equal(expected.toReversed());
  });
});
