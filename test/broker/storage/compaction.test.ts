import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { SettingsError } from '../../../src/config/settings-error.ts';

describe("A broker's log cleaner", () => {
  for (const [settings, message] of [
    [
      { 'log.cleaner.threads': 0 },
      'log.cleaner.threads is 0; it must be at least 1; to disable compaction, set log.cleaner.enable=false',
    ],
    [
      { 'log.cleaner.threads': 2, 'log.cleaner.dedupe.buffer.size': 2_097_153 },
      'log.cleaner.dedupe.buffer.size is 2097153, for 2 threads; it must be more than 1 MiB per cleaner thread (log.cleaner.threads)',
    ],
  ] as const) {
    it(`prevents startup with ${JSON.stringify(settings)}, as in Apache Kafka`, async () => {
      const error: unknown = await Broker.start({ port: 0, settings }).then(
        (broker) => broker.stop(),
        (reason: unknown) => reason,
      );
      expect(error).to.be.instanceOf(SettingsError).and.to.have.property('message', message);
    });
  }
});
