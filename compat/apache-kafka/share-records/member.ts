/** A member of a share group. It tracks its own epochs, and all its requests must succeed. */
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { ShareAcknowledgeRequestDraft } from '../../../src/wire/generated/share-acknowledge.ts';
import type { PlainClient } from '../../../test/support/plain-client.ts';
import { settled } from '../graduation/calls.ts';

export const CLIENT = 'share-records';
export const GAP = 0;
export const ACCEPT = 1;
export const RELEASE = 2;
export const REJECT = 3;
export const RENEW = 4;

export interface Topic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: number;
}

/** The first and the last offset, and one type for all records or a type for each record. */
export type Acknowledged = readonly [number, number, ...number[]];

const NEW = 0;
const LAST = -1;

export class ShareMember {
  readonly #client: PlainClient;
  readonly #ids: { readonly groupId: string; readonly memberId: string };
  #memberEpoch = NEW;
  #sessionEpoch = NEW;
  #assigned = 0;

  constructor(client: PlainClient, groupId: string, memberId: string) {
    this.#client = client;
    this.#ids = { groupId, memberId };
  }

  /** Subscribes to the topics, and waits until the member has all of their partitions. */
  async subscribe(...topics: readonly Topic[]): Promise<void> {
    const expected = topics.reduce((sum, { partitions }) => sum + partitions, 0);
    let names: readonly string[] | null = topics.map(({ name }) => name);
    await settled(`partitions of ${this.#ids.memberId}`, async () => {
      const error = await this.#beat(names);
      if (error === ErrorCode.NONE) names = null;
      return error || this.#assigned === expected;
    });
  }

  async leave(): Promise<void> {
    this.#memberEpoch = LAST;
    this.#check([await this.#beat(null)]);
    this.#memberEpoch = NEW;
    this.#assigned = 0;
  }

  async #beat(subscribedTopicNames: readonly string[] | null): Promise<number> {
    const request = { ...this.#ids, memberEpoch: this.#memberEpoch, rackId: null, subscribedTopicNames };
    const { errorCode, memberEpoch, assignment } = await this.#client.call('shareGroupHeartbeat', request, 1, CLIENT);
    if (errorCode !== ErrorCode.NONE) return errorCode;
    this.#memberEpoch = memberEpoch;
    if (assignment !== null) this.#assigned = assignment.topicPartitions.flatMap(({ partitions }) => partitions).length;
    return errorCode;
  }

  /** A single response has to contain all of these records. */
  async fetch(topic: Topic, partitionIndex: number, count: number): Promise<void> {
    const acquired = await this.acquire(topic, partitionIndex, count);
    if (acquired !== count) throw new Error(`${this.#ids.memberId} got ${acquired} records, not ${count}`);
  }

  /** Returns the number of records that one ShareFetch has acquired. */
  async acquire({ topicId }: Topic, partitionIndex: number, count: number): Promise<number> {
    const limits = {
      maxWaitMs: 10_000,
      minBytes: 1,
      maxBytes: 1_000_000,
      maxRecords: count,
      batchSize: count,
      shareAcquireMode: 1,
    };
    const topics = [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches: [] }] }];
    const session = { ...this.#ids, shareSessionEpoch: this.#sessionEpoch++ };
    const { errorCode, responses } = await this.#client.call(
      'shareFetch',
      { ...session, ...limits, topics, forgottenTopicsData: [] },
      2,
      CLIENT,
    );
    const answers = responses.flatMap(({ partitions }) => partitions);
    this.#check([errorCode, ...answers.map((answer) => answer.errorCode)]);
    const ranges = answers.flatMap(({ acquiredRecords }) => acquiredRecords);
    return ranges.reduce((sum, { firstOffset, lastOffset }) => sum + Number(lastOffset - firstOffset) + 1, 0);
  }

  async acknowledge(
    { topicId }: Topic,
    partitionIndex: number,
    acknowledged: Acknowledged,
    expected: ErrorCode = ErrorCode.NONE,
  ): Promise<void> {
    const [firstOffset, lastOffset, ...acknowledgeTypes] = acknowledged;
    const partitions = [{ partitionIndex, acknowledgementBatches: [{ firstOffset, lastOffset, acknowledgeTypes }] }];
    const isRenewAck = acknowledgeTypes.includes(RENEW);
    const errors = await this.#acknowledge({
      shareSessionEpoch: this.#sessionEpoch++,
      isRenewAck,
      topics: [{ topicId, partitions }],
    });
    this.#check(errors, expected);
  }

  /** Ends the share session, which releases all acquired records. */
  async endSession(): Promise<void> {
    this.#check(await this.#acknowledge({ shareSessionEpoch: LAST, topics: [] }));
    this.#sessionEpoch = NEW;
  }

  async #acknowledge(request: Omit<ShareAcknowledgeRequestDraft, 'memberId'>): Promise<number[]> {
    const { errorCode, responses } = await this.#client.call('shareAcknowledge', { ...request, ...this.#ids }, 2, CLIENT);
    return [errorCode, ...responses.flatMap(({ partitions }) => partitions.map((partition) => partition.errorCode))];
  }

  #check(errors: readonly number[], expected: number = ErrorCode.NONE): void {
    const error = errors.find((one) => one !== ErrorCode.NONE) ?? ErrorCode.NONE;
    const { groupId, memberId } = this.#ids;
    if (error !== expected) throw new Error(`${memberId} of ${groupId} got error ${error}, not ${expected}`);
  }
}
