/** Verifies transactions with their coordinator (KIP-890), which may be on another broker. */
import type { TopicPartitions } from '../../machine/transaction/transaction.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import { toErrorResult } from '../coordinator-result.ts';
import type { BrokerConnectionPool } from '../broker-connection-pool.ts';
import type { TransactionalProducer, TransactionCoordinator } from './transaction-coordinator.ts';
import type { VerificationCoordinator } from './transaction-verifier.ts';

export interface RemoteCoordinatorOptions {
  readonly nodeId: number;
  readonly image: MetadataImage;
  readonly localCoordinator: TransactionCoordinator;
  readonly brokers: BrokerConnectionPool;
}

/** The results of partitions that are not themselves the reason why a request has failed. */
const NON_ROOT_CAUSE_ERRORS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.NONE,
  ErrorCode.OPERATION_NOT_ATTEMPTED,
]);

export class RemoteCoordinator implements VerificationCoordinator {
  readonly #options: RemoteCoordinatorOptions;

  constructor(options: RemoteCoordinatorOptions) {
    this.#options = options;
  }

  get topic(): { readonly exists: boolean } {
    return this.#options.localCoordinator.topic;
  }

  /** Calls `listener` when a transaction completes on this broker. The result unsubscribes. */
  onCompleted(transactionalId: string, listener: () => void): () => void {
    return this.#options.localCoordinator.onCompleted(transactionalId, listener);
  }

  async addPartitions(
    producer: TransactionalProducer,
    partitions: TopicPartitions,
    clientTransactionVersion: number,
  ): Promise<ErrorCode> {
    const leader = this.#leaderOf(producer);
    if (leader === this.#options.nodeId) {
      return this.#options.localCoordinator.addPartitions(
        producer,
        partitions,
        clientTransactionVersion,
      );
    }

    const errors = await this.#request(leader, producer, partitions, false);
    if (typeof errors === 'number') return errors;

    for (const { error } of errors) {
      if (error !== ErrorCode.NONE) return error;
    }
    return ErrorCode.NONE;
  }

  async verifyPartitions(
    producer: TransactionalProducer,
    partitions: TopicPartitions,
  ): ReturnType<VerificationCoordinator['verifyPartitions']> {
    const leader = this.#leaderOf(producer);
    if (leader === this.#options.nodeId) {
      return this.#options.localCoordinator.verifyPartitions(producer, partitions);
    }

    const errors = await this.#request(leader, producer, partitions, true);
    if (typeof errors === 'number') return toErrorResult(errors);

    const missingPartitions = new Map<string, Set<number>>();
    for (const { topic, index, error } of errors) {
      if (error === ErrorCode.NONE) continue;
      if (error !== ErrorCode.TRANSACTION_ABORTABLE) return toErrorResult(error);

      const missingIndexes = missingPartitions.get(topic) ?? new Set<number>();
      missingIndexes.add(index);
      missingPartitions.set(topic, missingIndexes);
    }

    return { error: ErrorCode.NONE, reply: { kind: 'verify', missingPartitions } };
  }

  #leaderOf({ transactionalId }: TransactionalProducer): number {
    const { localCoordinator, image } = this.#options;
    const partitionIndex = localCoordinator.topic.partitionOf(transactionalId);
    return image.partition(TRANSACTION_TOPIC, partitionIndex)?.leader ?? -1;
  }

  async #request(
    leader: number,
    { transactionalId, producerId, producerEpoch }: TransactionalProducer,
    partitions: TopicPartitions,
    verifyOnly: boolean,
  ): Promise<
    | ErrorCode
    | readonly { readonly topic: string; readonly index: number; readonly error: ErrorCode }[]
  > {
    const peer = leader < 0 ? undefined : this.#options.brokers.getPeer(leader);
    if (peer === undefined) return ErrorCode.COORDINATOR_NOT_AVAILABLE;

    const topics = [...partitions].map(([name, indexes]) => ({ name, partitions: [...indexes] }));
    const request = {
      transactions: [{ transactionalId, producerId, producerEpoch, verifyOnly, topics }],
    };

    try {
      const response = await peer.request('addPartitionsToTxn', request);
      if (response.errorCode !== ErrorCode.NONE) return response.errorCode as ErrorCode;

      const results = (response.resultsByTransaction[0]?.topicResults ?? []).flatMap(
        ({ name, resultsByPartition }) =>
          resultsByPartition.map(({ partitionIndex, partitionErrorCode }) => ({
            topic: name,
            index: partitionIndex,
            error: partitionErrorCode as ErrorCode,
          })),
      );

      // If one partition is unknown, the coordinator returns OPERATION_NOT_ATTEMPTED for all
      // others. Clients retry only if they receive the error of the unknown partition.
      const hasSkippedPartitions = results.some(
        ({ error }) => error === ErrorCode.OPERATION_NOT_ATTEMPTED,
      );
      const cause = hasSkippedPartitions
        ? results.find(({ error }) => !NON_ROOT_CAUSE_ERRORS.has(error))
        : undefined;
      return cause?.error ?? results;
    } catch (error) {
      if (!(error instanceof ConnectionFailure)) throw error;
      return ErrorCode.NETWORK_EXCEPTION;
    }
  }
}
