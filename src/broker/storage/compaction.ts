/** Runs the log cleaner with the effective configs. */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { BrokerConfigs, ConfigReader } from '../../config/reader.ts';
import { type CleanerSettings, LogCleaner } from '../../log/compaction/log-cleaner.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import type { World } from '../../world/world.ts';
import type { Logger } from '../../server/logger.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

const MEBIBYTE = 1024 * 1024;

export interface CompactionOptions {
  readonly world: World;
  readonly settings: BrokerConfigs;
  readonly directories: readonly LogDirectory[];
  readonly log: Logger;
  /** The effective configs, including dynamic ones. */
  readonly configs: ConfigReader;
}

/** Starts compaction, unless log.cleaner.enable is false. */
export function startCompaction({ world, settings, directories, log, configs }: CompactionOptions) {
  if (!settings.boolean('log.cleaner.enable')) {
    return { reconfigure: () => undefined, stop: () => Promise.resolve() };
  }

  const { clock, threads } = world;
  let currentSettings = readCleanerSettings(configs);
  const cleaner = new LogCleaner({
    clock,
    threads,
    directories,
    settings: currentSettings,
    onCompacted: ({ topic, partition, ...stats }) =>
      log.info(`compacted ${formatPartitionName(topic, partition)}`, stats),
    onUncleanable: ({ topic, partition }, error) =>
      log.warn(
        `${formatPartitionName(topic, partition)} cannot be compacted and stays uncompacted until the next start`,
        {
          error,
        },
      ),
  });
  cleaner.start();

  const reconfigure = (): void => {
    const latestSettings = readCleanerSettings(configs);
    if (JSON.stringify(latestSettings) === JSON.stringify(currentSettings)) return;

    currentSettings = latestSettings;
    log.info('compaction continues with new settings', { ...latestSettings });
    assertNeverRejects(cleaner.reconfigure(latestSettings));
  };

  return { reconfigure, stop: () => cleaner.stop() };
}

function readCleanerSettings(configs: ConfigReader): CleanerSettings {
  return {
    threads: configs.int('log.cleaner.threads'),
    dedupeBufferBytes: configs.long('log.cleaner.dedupe.buffer.size'),
    loadFactor: configs.double('log.cleaner.io.buffer.load.factor'),
    ioBufferBytes: configs.int('log.cleaner.io.buffer.size'),
    maxBytesPerSecond: configs.double('log.cleaner.io.max.bytes.per.second'),
    backoffMs: configs.long('log.cleaner.backoff.ms'),
  };
}

/** Throws SettingsError for values with which Apache Kafka refuses to start. */
export function checkCompactionSettings(settings: BrokerConfigs): void {
  const threads = settings.int('log.cleaner.threads');
  if (threads === 0) {
    throw new SettingsError(
      'log.cleaner.threads is 0; it must be at least 1; to disable compaction, set log.cleaner.enable=false',
    );
  }

  const bytes = settings.long('log.cleaner.dedupe.buffer.size');
  if (Math.floor(bytes / threads) > MEBIBYTE) return;
  throw new SettingsError(
    `log.cleaner.dedupe.buffer.size is ${bytes}, for ${threads} threads; it must be more than 1 MiB per cleaner thread (log.cleaner.threads)`,
  );
}
