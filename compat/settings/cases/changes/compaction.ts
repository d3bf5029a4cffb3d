/** Settings of the log cleaner. The cluster starts with values that prevent compaction. */
import { unique } from '../../../../test/support/kafkajs.ts';
import { buildChangeCase, type Configs, happens, type Probe } from './change.ts';
import { buildRecord, DAY_MS, getPastTime, LONG_MAX, MINUTE_MS, ROLLS_EACH_MINUTE, readBatch, write } from './partition.ts';

const COMPACTS_AT_ONCE = {
  ...ROLLS_EACH_MINUTE,
  'cleanup.policy': 'compact',
  'min.cleanable.dirty.ratio': '0',
  'min.compaction.lag.ms': '0',
  'max.compaction.lag.ms': LONG_MAX,
  'delete.retention.ms': '0',
};

/** The probe's topic takes only `inheritedConfig` from the broker. */
function probeCompaction(question: string, inheritedConfig = '', configs: Configs = {}): Probe {
  const entries = Object.entries({ ...COMPACTS_AT_ONCE, ...configs });
  return {
    question,
    topicConfigs: Object.fromEntries(entries.filter(([name]) => name !== inheritedConfig)),
    async ask(context) {
      const key = unique('key');
      let timestamp = getPastTime(context.round);
      const writeSegment = (value: Buffer | null, ownKey = key): Promise<number> =>
        write(context, buildRecord((timestamp += 2 * MINUTE_MS), ownKey, value));

      const isTombstone = inheritedConfig === 'delete.retention.ms';
      const offset = await writeSegment(isTombstone ? null : Buffer.from('old'));
      await writeSegment(Buffer.from('new'), isTombstone ? 'other' : key);
      await writeSegment(Buffer.from('last'), 'last');

      let hasWrittenAgain = false;
      return happens(context.isChanged, async () => {
        const batch = await readBatch(context, offset);
        // The first pass only marks a tombstone, which sets this attribute. A second pass needs new records.
        if (isTombstone && !hasWrittenAgain && (batch.readInt16BE(21) & 0x40) !== 0) {
          hasWrittenAgain = true;
          await writeSegment(Buffer.from('last'), 'last');
        }
        return Number(batch.readBigInt64BE(0)) > offset || !batch.includes(key);
      });
    },
  };
}

const TOPIC_DEFAULTS = {
  'log.cleanup.policy': 'compact',
  'log.cleaner.min.cleanable.ratio': '0',
  'log.cleaner.min.compaction.lag.ms': '0',
  'log.cleaner.max.compaction.lag.ms': String(DAY_MS),
  'log.cleaner.delete.retention.ms': '0',
};

/** A client sees only that compaction continues with them. */
export const CLEANER_RESOURCES = {
  'log.cleaner.threads': '2',
  'log.cleaner.dedupe.buffer.size': '4000000',
  'log.cleaner.io.buffer.size': '65536',
  'log.cleaner.io.buffer.load.factor': '0.5',
  'log.cleaner.io.max.bytes.per.second': '10000000',
};

export const COMPACTION = buildChangeCase({
  name: 'compaction',
  covers: ['log.cleaner.backoff.ms', ...Object.keys(TOPIC_DEFAULTS)],
  steps: () => [
    { settings: { 'log.cleaner.backoff.ms': '200' }, probes: [probeCompaction('the cleaner wakes up')] },
    {
      settings: { ...TOPIC_DEFAULTS, ...CLEANER_RESOURCES },
      probes: [
        probeCompaction('the default policy compacts', 'cleanup.policy'),
        probeCompaction('the default ratio compacts', 'min.cleanable.dirty.ratio'),
        probeCompaction('the default minimum lag compacts', 'min.compaction.lag.ms'),
        probeCompaction('the default maximum lag compacts', 'max.compaction.lag.ms', { 'min.cleanable.dirty.ratio': '1' }),
        probeCompaction('a tombstone is removed', 'delete.retention.ms'),
      ],
    },
  ],
});
