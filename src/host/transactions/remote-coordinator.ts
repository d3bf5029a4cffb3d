/** Verifies transactions with their coordinator (KIP-890), which may be on another broker. */
import type { TopicPartitions } from '../../machine/transaction/transaction.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import { failed } from '../coordinator-answer.ts';
import type { OtherBrokers } from '../other-brokers.ts';
import type { TransactionClaim, TransactionCoordinator } from './transaction-coordinator.ts';
import type { VerificationCoordinator } from './transaction-verifier.ts';

export interface RemoteCoordinatorOptions {
  readonly nodeId: number;
  readonly image: MetadataImage;
  readonly here: TransactionCoordinator;
  readonly brokers: OtherBrokers;
}

/** Errors of partitions that did not cause the whole request to fail. */
const NOT_CAUSES: ReadonlySet<ErrorCode> = new Set([ErrorCode.NONE, ErrorCode.OPERATION_NOT_ATTEMPTED]);

export class RemoteCoordinator implements VerificationCoordinator {
  readonly #o: RemoteCoordinatorOptions;

  constructor(o: RemoteCoordinatorOptions) {
    this.#o = o;
  }

  get topic(): { readonly exists: boolean } {
    return this.#o.here.topic;
  }

  onCompleted(transactionalId: string, run: () => void): () => void {
    return this.#o.here.onCompleted(transactionalId, run);
  }

  async addPartitions(claim: TransactionClaim, partitions: TopicPartitions, clientVersion: number): Promise<ErrorCode> {
    const leader = this.#leaderOf(claim);
    if (leader === this.#o.nodeId) return this.#o.here.addPartitions(claim, partitions, clientVersion);
    const errors = await this.#request(leader, claim, partitions, false);
    if (typeof errors === 'number') return errors;
    for (const { error } of errors) if (error !== ErrorCode.NONE) return error;
    return ErrorCode.NONE;
  }

  async verifyPartitions(
    claim: TransactionClaim,
    partitions: TopicPartitions,
  ): ReturnType<VerificationCoordinator['verifyPartitions']> {
    const leader = this.#leaderOf(claim);
    if (leader === this.#o.nodeId) return this.#o.here.verifyPartitions(claim, partitions);
    const errors = await this.#request(leader, claim, partitions, true);
    if (typeof errors === 'number') return failed(errors);
    const missing = new Map<string, Set<number>>();
    for (const { topic, index, error } of errors) {
      if (error === ErrorCode.NONE) continue;
      if (error !== ErrorCode.TRANSACTION_ABORTABLE) return failed(error);
      missing.set(topic, (missing.get(topic) ?? new Set()).add(index));
    }
    return { error: ErrorCode.NONE, reply: { kind: 'verify', missingPartitions: missing } };
  }

  #leaderOf({ transactionalId }: TransactionClaim): number {
    const { here, image } = this.#o;
    return image.partition(TRANSACTION_TOPIC, here.topic.partitionOf(transactionalId))?.leader ?? -1;
  }

  async #request(
    leader: number,
    { transactionalId, producerId, producerEpoch }: TransactionClaim,
    partitions: TopicPartitions,
    verifyOnly: boolean,
  ): Promise<ErrorCode | readonly { readonly topic: string; readonly index: number; readonly error: ErrorCode }[]> {
    const peer = leader < 0 ? undefined : this.#o.brokers.peer(leader);
    if (peer === undefined) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    const topics = [...partitions].map(([name, indexes]) => ({ name, partitions: [...indexes] }));
    const request = { transactions: [{ transactionalId, producerId, producerEpoch, verifyOnly, topics }] };
    try {
      const answer = await peer.request('addPartitionsToTxn', request);
      if (answer.errorCode !== ErrorCode.NONE) return answer.errorCode as ErrorCode;
      const results = (answer.resultsByTransaction[0]?.topicResults ?? []).flatMap(({ name, resultsByPartition }) =>
        resultsByPartition.map(({ partitionIndex, partitionErrorCode }) => ({
          topic: name,
          index: partitionIndex,
          error: partitionErrorCode as ErrorCode,
        })),
      );
      // If one partition is unknown, the coordinator returns OPERATION_NOT_ATTEMPTED for all others. Clients retry only if they
      // receive the error of the unknown partition.
      const isRefused = results.some(({ error }) => error === ErrorCode.OPERATION_NOT_ATTEMPTED);
      const cause = isRefused ? results.find(({ error }) => !NOT_CAUSES.has(error)) : undefined;
      return cause?.error ?? results;
    } catch (error) {
      if (!(error instanceof ConnectionFailure)) throw error;
      return ErrorCode.NETWORK_EXCEPTION;
    }
  }
}
