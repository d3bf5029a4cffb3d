/** The settings that favour Apache Kafka. TUNED.md gives the reason for each. */

export const TUNED = 'tuned Apache Kafka';

export interface Tuning {
  readonly settings: readonly string[];
  /** JVM options, which override those of the start script. */
  readonly flags: readonly string[];
}

export const UNTUNED: Tuning = { settings: [], flags: [] };

const LEAST_BACKOFF = 'add.partitions.to.txn.retry.backoff.ms=1';
const SETTINGS = [
  LEAST_BACKOFF,
  'controller.quorum.append.linger.ms=0',
  'replica.fetch.backoff.ms=1',
  'num.recovery.threads.per.data.dir=16',
  'log.index.size.max.bytes=65536',
  'log.cleaner.dedupe.buffer.size=2097152',
  'socket.send.buffer.bytes=-1',
  'socket.receive.buffer.bytes=-1',
  'replica.socket.receive.buffer.bytes=-1',
];
/** On few cores, the optimizing compiler and G1's threads compete with the broker. */
const FEW_CORES = ['-XX:TieredStopAtLevel=1', '-XX:-UseG1GC', '-XX:+UseSerialGC'];

export const TUNINGS = {
  'back-off': { settings: [LEAST_BACKOFF], flags: [] },
  fast: { settings: [...SETTINGS, 'replica.fetch.wait.max.ms=50'], flags: FEW_CORES },
  small: { settings: [...SETTINGS, 'metadata.max.idle.interval.ms=0'], flags: [...FEW_CORES, '-Xms32m', '-Xmx256m'] },
} satisfies Record<string, Tuning>;

export type TuningName = keyof typeof TUNINGS;
