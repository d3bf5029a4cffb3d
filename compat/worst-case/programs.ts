/** The programs of each client, and how their careless variants fail. */
import type { DelayName } from '../../src/lab/worst-case/selection.ts';

export interface Program {
  readonly name: string;
  /** The failure that the race causes. A program without it has no careless variant. */
  readonly failure?: RegExp;
  /** The rounds do not overlap: each would end the other's delay of the metadata, or make the client too slow. */
  readonly isAlone?: true;
  /** A client on a busy machine can miss its race in every round, unless the delays are longer. */
  readonly needsFastClient?: true;
  /** How the selection differs from the usual delays. */
  readonly delays?: string;
  /** The delay on which its race depends. `pairs.ts` combines it with each other delay. */
  readonly pairedDelay?: DelayName;
  /** The program also runs with these values of acks, besides all. */
  readonly otherAcks?: readonly number[];
}

export const PROGRAMS: Readonly<Record<string, readonly Program[]>> = {
  kafkajs: [
    // A new coordinator crashes the consumer, which then starts so late that no other delay matters.
    {
      name: 'send-after-run',
      pairedDelay: 'offsets',
      failure: /has skipped the record/,
      delays: '-coordinators',
      otherAcks: [1, 0],
    },
    {
      name: 'transaction-after-run',
      pairedDelay: 'offsets',
      failure: /has skipped the record/,
      delays: '-coordinators',
      needsFastClient: true,
    },
    {
      name: 'reply-before-acknowledgement',
      pairedDelay: 'acknowledgement',
      failure: /nobody expected the reply/,
      delays: '-coordinators,-rebalance,+acknowledgement',
      isAlone: true,
      otherAcks: [1],
    },
    {
      name: 'two-writes-in-one-fetch',
      pairedDelay: 'fetch',
      failure: /the second record is dropped/,
      delays: '-coordinators,-rebalance,+fetch',
      otherAcks: [1, 0],
    },
    { name: 'transactions-back-to-back', pairedDelay: 'markers', failure: /CONCURRENT_TRANSACTIONS/ },
    { name: 'acks-0-to-new-topic', pairedDelay: 'leader', failure: /the record is lost/ },
    { name: 'subscribe-to-missing-topic', failure: /UNKNOWN_TOPIC_OR_PARTITION/, isAlone: true },
    { name: 'create-topics', isAlone: true },
  ],
  librdkafka: [
    { name: 'watermarks-of-new-topic', failure: /NOT_LEADER_FOR_PARTITION|UNKNOWN_PARTITION/, isAlone: true },
    { name: 'silence-as-end', pairedDelay: 'rebalance', failure: /read 0 of 3 records/, otherAcks: [1, 0] },
    { name: 'order-across-partitions', pairedDelay: 'partitions', failure: /the order is/, otherAcks: [1, 0] },
    { name: 'partitions-of-new-topic', failure: /the topic has 0 partitions/, isAlone: true, needsFastClient: true },
    { name: 'list-after-deletion', pairedDelay: 'topics', failure: /still listed/, isAlone: true },
    {
      name: 'send-after-assign',
      pairedDelay: 'list-offsets',
      failure: /has skipped the record/,
      delays: '-coordinators,+list-offsets',
      otherAcks: [1, 0],
    },
    {
      name: 'read-after-asynchronous-commit',
      pairedDelay: 'commit',
      failure: /the committed offset is 0/,
      delays: '-coordinators,+commit',
    },
    {
      name: 'send-without-flush',
      pairedDelay: 'produce',
      failure: /the end is 1/,
      delays: '-coordinators,+produce',
      isAlone: true,
      otherAcks: [1, 0],
    },
    { name: 'first-committed', delays: '-coordinators' },
  ],
  java: [
    { name: 'config-after-change', pairedDelay: 'configs', failure: /the policy is delete/, isAlone: true },
    { name: 'one-poll', failure: /the number of partitions is [12]/, otherAcks: [1, 0] },
    { name: 'one-poll-new-protocol', failure: /the number of partitions is [12]/, otherAcks: [1, 0] },
    { name: 'end-after-commit', failure: /the end is 0/, needsFastClient: true },
    { name: 'end-after-acks-1', pairedDelay: 'high-watermark', failure: /the end is 0/, needsFastClient: true },
    { name: 'list-after-creation', failure: /being listed is false/, isAlone: true, needsFastClient: true },
    { name: 'count-after-new-partitions', failure: /the count is 1/, isAlone: true },
    { name: 'send-after-seek', pairedDelay: 'high-watermark', failure: /the position is 1/, otherAcks: [1] },
    { name: 'send-after-assignment', failure: /the number of records is 0/, otherAcks: [1, 0] },
  ],
};
