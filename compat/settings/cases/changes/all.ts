/** The dynamic settings, except those of TLS and SASL. */
import type { Suite } from '../../case.ts';
import { CLEANER_RESOURCES, COMPACTION } from './compaction.ts';
import { CONNECTION_COUNTS, CONNECTION_RATE, LISTENERS } from './connections.ts';
import { GROUPS } from './groups.ts';
import { DAY_MS, LONG_MAX } from './partition.ts';
import { RECORDS, UNCHECKED_VALUES } from './records.ts';
import { MOVES, STOPPED_BROKER } from './replicas.ts';
import { SEGMENTS } from './segments.ts';

const FREQUENT_TASKS = [
  'broker.heartbeat.interval.ms=500',
  'log.initial.task.delay.ms=0',
  'log.retention.check.interval.ms=500',
  'log.flush.scheduler.interval.ms=500',
  'log.flush.offset.checkpoint.interval.ms=500',
  'producer.id.expiration.check.interval.ms=500',
  'unclean.leader.election.interval.ms=500',
];

/** They differ from the new values, so that a restart shows which one applies. */
const START_VALUES = [
  `log.flush.interval.ms=${LONG_MAX}`,
  'log.cleaner.backoff.ms=3600000',
  'log.cleaner.min.cleanable.ratio=1',
  `log.cleaner.min.compaction.lag.ms=${10 * DAY_MS}`,
  'log.cleaner.dedupe.buffer.size=2000000',
  ...['consumer', 'share', 'streams'].flatMap((type) => [
    `group.${type}.assignment.interval.ms=0`,
    `group.${type}.assignor.offload.enable=false`,
  ]),
];

export const BROKER_CHANGES: Suite = {
  clusters: [
    {
      name: 'changes',
      settings: [
        ...FREQUENT_TASKS,
        ...START_VALUES,
        'group.streams.initial.rebalance.delay.ms=0',
        'share.coordinator.state.topic.num.partitions=1',
        'share.coordinator.state.topic.replication.factor=3',
        'share.coordinator.state.topic.min.isr=2',
      ],
      prepare: () => ({
        // Without this setting, Apache Kafka advertises an added listener, and refuses to remove it.
        settingsOf: ({ port }) => [`advertised.listeners=PLAINTEXT://127.0.0.1:${port}`],
        placeOf: (id) => (id === 2 ? { dataDirs: ['data-1', 'data-2', 'data-3'] } : {}),
      }),
      cases: [
        GROUPS,
        RECORDS,
        UNCHECKED_VALUES,
        SEGMENTS,
        COMPACTION,
        MOVES,
        STOPPED_BROKER,
        CONNECTION_COUNTS,
        LISTENERS,
        CONNECTION_RATE,
      ],
    },
  ],
  exemptions: [
    {
      settings: Object.keys(CLEANER_RESOURCES),
      reason: 'They decide only how fast the cleaner is. The case `compaction` changes them, and compaction continues.',
    },
    {
      settings: ['group.consumer.assignor.offload.enable'],
      reason: 'It decides only which thread computes an assignment, and Blumfeld uses another thread only for large groups.',
    },
  ],
};
