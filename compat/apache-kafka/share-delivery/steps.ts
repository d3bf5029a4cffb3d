/** The requests that members of a share group send: first fixed valid and invalid ones, then random ones. */
import type { ShareAcknowledgeRequestDraft } from '../../../src/wire/generated/share-acknowledge.ts';
import type { ShareFetchRequestDraft } from '../../../src/wire/generated/share-fetch.ts';
import { randomOf, SEED } from '../../../test/support/property.ts';

export type MemberName = 'anna' | 'ben';

type Batches = ShareFetchRequestDraft['topics'][number]['partitions'][number]['acknowledgementBatches'];

export interface ShareStep {
  readonly name: string;
  readonly by: MemberName;
  readonly version?: 1 | 2;
  /** The epoch of the share session. Default: the next epoch. */
  readonly epoch?: number;
  /** The batches to acknowledge in partition 0. ShareFetch and ShareAcknowledge can both contain them. */
  readonly acknowledged?: Batches;
  /**
   * Acknowledges some of the acquired records. `at` is the position of the first record as a fraction from 0 to 1. `types`
   * contains one type for all records, or a type for each record.
   */
  readonly some?: { readonly at: number; readonly size: number; readonly types: readonly number[] };
  /** If true, the step sends ShareAcknowledge instead of ShareFetch. */
  readonly isAcknowledge?: true;
  /** Adds this partition to the request, as the first fetch in a session must do. */
  readonly partition?: number;
  readonly isUnknownTopic?: true;
  readonly fetch?: Partial<ShareFetchRequestDraft>;
  readonly acknowledge?: Partial<ShareAcknowledgeRequestDraft>;
}

const GAP = 0;
const ACCEPT = 1;
const RELEASE = 2;
const REJECT = 3;
const RENEW = 4;
const range = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]): Batches => [
  { firstOffset, lastOffset, acknowledgeTypes },
];
const AT_ONCE = { maxWaitMs: 100 };
const NO_RECORDS = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 };

/** The first batches in partition 0 contain the offsets 0 to 2, 3 to 4, 5, and 6 to 15. */
const WRITTEN: readonly ShareStep[] = [
  { name: 'no session', by: 'anna', epoch: 4 },
  { name: 'the end of no session', by: 'anna', epoch: -1 },
  { name: 'acknowledging without a session', by: 'anna', epoch: 1, isAcknowledge: true, acknowledged: range(0, 0, ACCEPT) },
  { name: 'acknowledging with the first fetch', by: 'anna', epoch: 0, partition: 0, acknowledged: range(0, 0, ACCEPT) },
  { name: 'no group', by: 'anna', epoch: 0, fetch: { groupId: null } },
  { name: 'no member', by: 'anna', epoch: 0, fetch: { memberId: '' } },
  { name: 'a long member', by: 'anna', epoch: 0, fetch: { memberId: 'x'.repeat(37) } },
  { name: 'the first fetch, of whole batches', by: 'anna', epoch: 0, version: 1, partition: 0, fetch: { maxRecords: 4 } },
  { name: 'a wrong epoch', by: 'anna', epoch: 7 },
  { name: 'records for another member', by: 'ben', epoch: 0, partition: 0, fetch: { maxRecords: 2, shareAcquireMode: 1 } },
  { name: 'nothing of the others', by: 'ben', isAcknowledge: true, acknowledged: range(0, 2, ACCEPT) },
  {
    name: 'types for each record',
    by: 'anna',
    isAcknowledge: true,
    version: 1,
    acknowledged: range(0, 2, ACCEPT, RELEASE, REJECT),
  },
  { name: 'a released record, and the rest of a batch', by: 'ben', fetch: { maxRecords: 500 } },
  { name: 'acknowledged twice', by: 'anna', isAcknowledge: true, acknowledged: range(0, 2, ACCEPT) },
  { name: 'past the records', by: 'anna', isAcknowledge: true, acknowledged: range(3, 99, ACCEPT) },
  { name: 'far past the records', by: 'anna', isAcknowledge: true, acknowledged: range(50, 99, ACCEPT) },
  { name: 'backwards', by: 'anna', isAcknowledge: true, acknowledged: range(4, 3, ACCEPT) },
  { name: 'too few types', by: 'anna', isAcknowledge: true, acknowledged: range(3, 5, ACCEPT, ACCEPT) },
  { name: 'no type', by: 'anna', isAcknowledge: true, acknowledged: range(3, 4) },
  { name: 'an unknown type', by: 'anna', isAcknowledge: true, acknowledged: range(3, 4, 9) },
  { name: 'renewal without saying so', by: 'anna', isAcknowledge: true, acknowledged: range(3, 4, RENEW) },
  {
    name: 'renewal',
    by: 'anna',
    isAcknowledge: true,
    acknowledged: range(3, 4, RENEW),
    acknowledge: { isRenewAck: true },
  },
  { name: 'renewal with a fetch', by: 'anna', acknowledged: range(3, 4, RENEW), fetch: { ...NO_RECORDS, isRenewAck: true } },
  { name: 'renewal and records', by: 'anna', acknowledged: range(3, 4, RENEW), fetch: { isRenewAck: true } },
  { name: 'a gap, with a fetch', by: 'anna', acknowledged: range(3, 4, GAP), fetch: AT_ONCE },
  { name: 'nothing new', by: 'anna', fetch: AT_ONCE },
  { name: 'another partition', by: 'anna', partition: 1, fetch: AT_ONCE },
  { name: 'no such partition', by: 'anna', partition: 9, fetch: AT_ONCE },
  { name: 'no such topic', by: 'anna', partition: 0, isUnknownTopic: true, fetch: AT_ONCE },
  {
    name: 'no such topic to acknowledge',
    by: 'anna',
    isAcknowledge: true,
    isUnknownTopic: true,
    acknowledged: range(0, 0, ACCEPT),
  },
  { name: 'no records wanted', by: 'anna', fetch: { ...AT_ONCE, maxRecords: 0 } },
  { name: 'the last acknowledgement', by: 'ben', epoch: -1, isAcknowledge: true, acknowledged: range(1, 1, ACCEPT) },
  { name: 'what a member left behind', by: 'anna', fetch: { maxRecords: 500 } },
  { name: 'the last fetch', by: 'anna', epoch: -1, acknowledged: range(5, 5, ACCEPT), fetch: AT_ONCE },
  { name: 'a new session', by: 'ben', epoch: 0, partition: 0, fetch: { maxRecords: 3, shareAcquireMode: 1 } },
  { name: 'again from it', by: 'ben', fetch: { maxRecords: 3, shareAcquireMode: 1 } },
  {
    name: 'a release, with a fetch',
    by: 'ben',
    some: { at: 0, size: 2, types: [RELEASE] },
    fetch: { ...AT_ONCE, maxRecords: 0 },
  },
  { name: 'what a fetch has released', by: 'ben', fetch: { maxRecords: 3, shareAcquireMode: 1 } },
];

const RANDOM_PARTITION = 2;

/** Generates steps in which members fetch with random options, and acknowledge some of the records. */
function randomSteps(count: number): readonly ShareStep[] {
  const random = randomOf(SEED);
  const below = (limit: number): number => Math.floor(random() * limit);
  return Array.from({ length: count }, (_, index) => {
    const by = random() < 0.5 ? 'anna' : 'ben';
    const name = `${by}, random step ${index} of seed ${SEED}`;
    if (index < 2)
      return {
        name,
        by: index === 0 ? 'anna' : 'ben',
        epoch: 0,
        partition: RANDOM_PARTITION,
        fetch: { ...AT_ONCE, maxRecords: 10 },
      } as const;
    const size = 1 + below(8);
    const type = (): number => (random() < 0.3 ? RELEASE : below(4));
    const some = { at: random(), size, types: random() < 0.5 ? [type()] : Array.from({ length: size }, type) };
    if (random() < 0.6) return { name, by, partition: RANDOM_PARTITION, isAcknowledge: true, some } as const;
    const limits = { maxRecords: 1 + below(20), batchSize: 1 + below(10), shareAcquireMode: below(2) };
    // Apache Kafka fetches while it persists the acknowledgements of the same request. Whether the response contains the records
    // that the request has released depends on which of the two is faster.
    const types = some.types.map((one) => (one === RELEASE ? ACCEPT : one));
    return {
      name,
      by,
      partition: RANDOM_PARTITION,
      fetch: { ...AT_ONCE, ...limits },
      ...(random() < 0.3 ? { some: { ...some, types } } : {}),
    } as const;
  });
}

export const STEPS: readonly ShareStep[] = [...WRITTEN, ...randomSteps(400)];
