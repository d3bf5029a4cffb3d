/**
 * Verifies the first batch of a transaction in each partition with the transaction coordinator
 * before the batch is appended (KIP-890). Older clients add partitions to the transaction
 * themselves, so the verifier checks that the partition is in the transaction. For clients of
 * transaction.version 2, the verifier adds the partition.
 *
 * If the transaction is already open in all partitions, the result is synchronous. Otherwise the
 * requests of one producer are verified one at a time, to keep their batches in order. Source:
 * AddPartitionsToTxnManager, ReplicaManager.handleProduceAppend.
 */
import type { TransactionFirstBatch, VerificationGuard } from '../../log/producers/verification.ts';
import {
  EPOCH_BUMP_TRANSACTION_VERSION,
  toTopicPartitions,
} from '../../machine/transaction/transaction.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { TransactionalProducer, TransactionCoordinator } from './transaction-coordinator.ts';

/** What the client supports, according to the version of its request. */
export type ClientTransactionSupport =
  /** The client relies on the broker to add its partitions. */
  | 'implicitAddPartitions'
  /** The client understands TRANSACTION_ABORTABLE. */
  | 'abortableError'
  | 'none';

/** The request's first batch for one partition. */
export interface BatchToVerify {
  readonly partition: Partition;
  /** -1 if the batch has no sequence number. */
  readonly baseSequence: number;
}

export interface VerificationResult {
  /**
   * NONE if the batch may be appended. The append must then pass `guard`, which shows the partition
   * that the batch was verified.
   */
  readonly error: ErrorCode;
  readonly guard: VerificationGuard | undefined;
}

/**
 * The methods of the coordinator that the verification uses. The coordinator may be on another
 * broker.
 */
export interface VerificationCoordinator
  extends Pick<TransactionCoordinator, 'addPartitions' | 'verifyPartitions' | 'onCompleted'> {
  /** The topic `__transaction_state`. */
  readonly topic: { readonly exists: boolean };
}

export interface TransactionVerifierOptions {
  readonly clock: Clock;
  readonly coordinator: VerificationCoordinator;
  readonly settings: { int(name: string): number };
  isEnabled(): boolean;
}

const ACCEPTED: VerificationResult = { error: ErrorCode.NONE, guard: undefined };

export class TransactionVerifier {
  readonly #options: TransactionVerifierOptions;
  readonly #retryBackoffMs: number;
  readonly #retryMaxMs: number;
  /** The last pending verification of each producer. */
  readonly #pendingByProducerId = new Map<number, Promise<readonly VerificationResult[]>>();

  constructor(options: TransactionVerifierOptions) {
    const { settings } = options;
    this.#options = options;
    this.#retryBackoffMs = settings.int('add.partitions.to.txn.retry.backoff.ms');
    this.#retryMaxMs = Math.min(
      settings.int('add.partitions.to.txn.retry.backoff.max.ms'),
      settings.int('request.timeout.ms'),
    );
  }

  /**
   * Returns one result for each item of `batches`. The result is synchronous if the coordinator is
   * not needed.
   */
  verify(
    producer: TransactionalProducer,
    clientSupport: ClientTransactionSupport,
    batches: readonly BatchToVerify[],
  ): readonly VerificationResult[] | Promise<readonly VerificationResult[]> {
    if (clientSupport !== 'implicitAddPartitions' && !this.#options.isEnabled()) {
      return batches.map(() => ACCEPTED);
    }

    const previousVerification = this.#pendingByProducerId.get(producer.producerId);
    if (previousVerification === undefined) {
      const initialResults = startVerifications(producer, clientSupport, batches);
      if (initialResults.every(({ guard }) => guard === undefined)) return initialResults;
    }

    const verification = this.#verifyAfter(
      previousVerification,
      producer,
      clientSupport,
      batches,
    ).finally(() => {
      if (this.#pendingByProducerId.get(producer.producerId) === verification) {
        this.#pendingByProducerId.delete(producer.producerId);
      }
    });
    this.#pendingByProducerId.set(producer.producerId, verification);
    return verification;
  }

  async #verifyAfter(
    previousVerification: Promise<readonly VerificationResult[]> | undefined,
    producer: TransactionalProducer,
    clientSupport: ClientTransactionSupport,
    batches: readonly BatchToVerify[],
  ): Promise<readonly VerificationResult[]> {
    await previousVerification?.catch(() => undefined);

    const { clock } = this.#options;
    const retryUntilMs = clock.monotonic() + this.#retryMaxMs;
    for (;;) {
      const results = await this.#verifyOnce(producer, clientSupport, batches);
      // Retry on CONCURRENT_TRANSACTIONS, which means that the previous transaction still waits for
      // its markers. A retry here spares the client its own backoff.
      const mayRetry =
        clientSupport === 'implicitAddPartitions' &&
        results.some(({ error }) => error === ErrorCode.CONCURRENT_TRANSACTIONS);
      if (!mayRetry || clock.monotonic() >= retryUntilMs) return results;

      await this.#waitForBackoffOrCompletion(producer.transactionalId);
    }
  }

  /** Waits until the previous transaction completes or the retry backoff has elapsed. */
  async #waitForBackoffOrCompletion(transactionalId: string): Promise<void> {
    const { clock, coordinator } = this.#options;
    await new Promise<void>((resolve) => {
      const timer = clock.after(this.#retryBackoffMs, () => finish());
      const unsubscribe = coordinator.onCompleted(transactionalId, () => finish());
      const finish = (): void => {
        timer.cancel();
        unsubscribe();
        resolve();
      };
    });
  }

  async #verifyOnce(
    producer: TransactionalProducer,
    clientSupport: ClientTransactionSupport,
    batches: readonly BatchToVerify[],
  ): Promise<readonly VerificationResult[]> {
    const initialResults = startVerifications(producer, clientSupport, batches);
    const unverifiedBatches = batches.filter((_batch, i) => initialResults[i]?.guard !== undefined);
    if (unverifiedBatches.length === 0) return initialResults;

    const getError = await this.#requestVerification(
      producer,
      clientSupport,
      unverifiedBatches.map(({ partition }) => partition),
    );

    return initialResults.map((result, i) => {
      const partition = batches[i]?.partition;
      if (result.guard === undefined || partition === undefined) return result;

      const error = getError(partition.topic, partition.index);
      return error === ErrorCode.NONE ? result : { error, guard: undefined };
    });
  }

  async #requestVerification(
    producer: TransactionalProducer,
    clientSupport: ClientTransactionSupport,
    partitions: readonly Partition[],
  ): Promise<(topic: string, index: number) => ErrorCode> {
    const { coordinator } = this.#options;
    if (!coordinator.topic.exists) return () => ErrorCode.COORDINATOR_NOT_AVAILABLE;

    const topicPartitions = toTopicPartitions(partitions);
    if (clientSupport === 'implicitAddPartitions') {
      const error = asPartitionError(
        await coordinator.addPartitions(producer, topicPartitions, EPOCH_BUMP_TRANSACTION_VERSION),
      );
      return () => error;
    }

    const { error, reply } = await coordinator.verifyPartitions(producer, topicPartitions);
    if (reply === undefined) return () => asPartitionError(error);

    const missingPartitionError =
      clientSupport === 'abortableError'
        ? ErrorCode.TRANSACTION_ABORTABLE
        : ErrorCode.INVALID_TXN_STATE;
    return (topic, index) =>
      reply.missingPartitions.get(topic)?.has(index) === true
        ? missingPartitionError
        : ErrorCode.NONE;
  }
}

function startVerifications(
  producer: TransactionalProducer,
  clientSupport: ClientTransactionSupport,
  batches: readonly BatchToVerify[],
): readonly VerificationResult[] {
  const { producerId, producerEpoch } = producer;
  return batches.map(({ partition, baseSequence }): VerificationResult => {
    const batch: TransactionFirstBatch = {
      producerId,
      producerEpoch,
      baseSequence,
      supportsEpochBump: clientSupport === 'implicitAddPartitions',
    };

    const startResult = partition.startVerification(batch);
    return 'error' in startResult
      ? { error: startResult.error, guard: undefined }
      : { error: ErrorCode.NONE, guard: startResult.guard };
  });
}

/** Partition leaders return INVALID_PRODUCER_EPOCH for a fenced producer. */
function asPartitionError(error: ErrorCode): ErrorCode {
  return error === ErrorCode.PRODUCER_FENCED ? ErrorCode.INVALID_PRODUCER_EPOCH : error;
}
