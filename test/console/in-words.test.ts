import { expect } from 'chai';
import { describeAllowedValues, humanizeSettingValue } from '../../src/console/settings/in-words.ts';

describe('settings in words', () => {
  it('spell out durations and sizes', () => {
    const cases: readonly (readonly [string, string, string | undefined])[] = [
      ['retention.ms', '86400000', '1 day'],
      ['retention.ms', '604800000', '7 days'],
      ['retention.ms', '90061001', 'about 1 day 1 hour'],
      ['retention.ms', '-1', 'unlimited'],
      ['log.retention.hours', '168', '7 days'],
      ['log.retention.hours', '5', undefined],
      ['replication.quota.window.size.seconds', '1', undefined],
      ['offsets.retention.minutes', '10080', '7 days'],
      ['file.delete.delay.ms', '60000', '1 minute'],
      ['replica.lag.time.max.ms', '30000', '30 seconds'],
      ['group.initial.rebalance.delay.ms', '1500', '1.5 seconds'],
      ['replica.fetch.wait.max.ms', '500', undefined],
      ['flush.ms', '9223372036854775807', 'unlimited'],
      ['segment.bytes', '1073741824', '1 GiB'],
      ['max.message.bytes', '1048588', 'about 1 MiB'],
      ['max.message.bytes', '1000000', '1 MB'],
      ['log.cleaner.dedupe.buffer.size', '134217728', '128 MiB'],
      ['index.interval.bytes', '4096', '4 KiB'],
      ['socket.receive.buffer.bytes', '-1', undefined],
      ['local.retention.ms', '-2', undefined],
      ['segment.jitter.ms', '0', undefined],
      ['num.partitions', '86400000', undefined],
      ['cleanup.policy', 'delete', undefined],
    ];
    for (const [name, value, words] of cases) expect(humanizeSettingValue(name, value), `${name}=${value}`).to.equal(words);
  });

  it('spell out types and valid values', () => {
    expect([
      describeAllowedValues('LONG', '[-1,...]'),
      describeAllowedValues('DOUBLE', '[0,...,1]'),
      describeAllowedValues('LIST', '[compact, delete]'),
      describeAllowedValues('BOOLEAN', undefined),
      describeAllowedValues('STRING', 'non-empty string'),
      describeAllowedValues('UNKNOWN', undefined),
    ]).to.deep.equal([
      'a whole number: at least -1',
      'a number: from 0 to 1',
      'a list with commas: compact, delete',
      'true or false',
      'text: non-empty string',
      '',
    ]);
  });
});
