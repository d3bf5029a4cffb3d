/**
 * Verifies the first batch of a transaction in each partition with the transaction coordinator before the batch is appended
 * (KIP-890). Older clients add partitions to the transaction themselves, so the verifier checks that the partition is in the
 * transaction. For clients of transaction.version 2, the verifier adds the partition.
 *
 * If the transaction is already open in all partitions, the result is synchronous. Otherwise the requests of one producer are
 * verified one at a time, to keep their batches in order. Source: AddPartitionsToTxnManager, ReplicaManager.handleProduceAppend.
 */
import type { TransactionFirstBatch, VerificationGuard } from '../../log/verification.ts';
import { EPOCH_BUMP_VERSION, toTopicPartitions } from '../../machine/transaction/transaction.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { TransactionClaim, TransactionCoordinator } from './transaction-coordinator.ts';

/** What the client supports, according to the version of its request. */
export type VerificationSupport =
  /** The client relies on the broker to add its partitions. */
  | 'adds'
  /** The client understands TRANSACTION_ABORTABLE. */
  | 'abortable'
  | 'none';

/** The request's first batch for one partition. */
export interface ToVerify {
  readonly partition: Partition;
  /** -1 if the batch has no sequence number. */
  readonly baseSequence: number;
}

export interface Verified {
  /** The coordinator's error. If it is NONE, the batch may be appended with the guard. */
  readonly error: ErrorCode;
  readonly guard: VerificationGuard | undefined;
}

/** The methods of the coordinator that the verification uses. The coordinator may be on another broker. */
export interface VerificationCoordinator
  extends Pick<TransactionCoordinator, 'addPartitions' | 'verifyPartitions' | 'onCompleted'> {
  readonly topic: { readonly exists: boolean };
}

export interface TransactionVerifierOptions {
  readonly clock: Clock;
  readonly coordinator: VerificationCoordinator;
  readonly settings: { int(name: string): number };
  isEnabled(): boolean;
}

const ACCEPTED: Verified = { error: ErrorCode.NONE, guard: undefined };

export class TransactionVerifier {
  readonly #options: TransactionVerifierOptions;
  readonly #retryMs: number;
  readonly #retryMaxMs: number;
  /** The last pending verification of each producer. */
  readonly #waiting = new Map<number, Promise<readonly Verified[]>>();

  constructor(options: TransactionVerifierOptions) {
    const { settings } = options;
    this.#options = options;
    this.#retryMs = settings.int('add.partitions.to.txn.retry.backoff.ms');
    this.#retryMaxMs = Math.min(settings.int('add.partitions.to.txn.retry.backoff.max.ms'), settings.int('request.timeout.ms'));
  }

  /** Returns one result for each item of `wanted`. The result is synchronous if the coordinator is not needed. */
  verify(
    claim: TransactionClaim,
    support: VerificationSupport,
    wanted: readonly ToVerify[],
  ): readonly Verified[] | Promise<readonly Verified[]> {
    if (support !== 'adds' && !this.#options.isEnabled()) return wanted.map(() => ACCEPTED);
    const before = this.#waiting.get(claim.producerId);
    if (before === undefined) {
      const started = startAll(claim, support, wanted);
      if (started.every(({ guard }) => guard === undefined)) return started;
    }
    const run = this.#verifyAfter(before, claim, support, wanted).finally(() => {
      if (this.#waiting.get(claim.producerId) === run) this.#waiting.delete(claim.producerId);
    });
    this.#waiting.set(claim.producerId, run);
    return run;
  }

  async #verifyAfter(
    before: Promise<readonly Verified[]> | undefined,
    claim: TransactionClaim,
    support: VerificationSupport,
    wanted: readonly ToVerify[],
  ): Promise<readonly Verified[]> {
    await before?.catch(() => undefined);
    const { clock } = this.#options;
    const retryUntilMs = clock.monotonic() + this.#retryMaxMs;
    for (;;) {
      const verified = await this.#verifyOnce(claim, support, wanted);
      const mayRetry = support === 'adds' && verified.some(({ error }) => error === ErrorCode.CONCURRENT_TRANSACTIONS);
      if (!mayRetry || clock.monotonic() >= retryUntilMs) return verified;
      await this.#retryOrCompletion(claim.transactionalId);
    }
  }

  /** Waits until the previous transaction completes or the retry backoff has elapsed. */
  async #retryOrCompletion(transactionalId: string): Promise<void> {
    const { clock, coordinator } = this.#options;
    await new Promise<void>((resolve) => {
      const timer = clock.after(this.#retryMs, () => done());
      const forget = coordinator.onCompleted(transactionalId, () => done());
      const done = (): void => {
        timer.cancel();
        forget();
        resolve();
      };
    });
  }

  async #verifyOnce(
    claim: TransactionClaim,
    support: VerificationSupport,
    wanted: readonly ToVerify[],
  ): Promise<readonly Verified[]> {
    const started = startAll(claim, support, wanted);
    const unverified = wanted.filter((_one, i) => started[i]?.guard !== undefined);
    if (unverified.length === 0) return started;
    const errors = await this.#requestVerification(
      claim,
      support,
      unverified.map(({ partition }) => partition),
    );
    return started.map((one, i) => {
      const partition = wanted[i]?.partition;
      if (one.guard === undefined || partition === undefined) return one;
      const error = errors(partition.topic, partition.index);
      return error === ErrorCode.NONE ? one : { error, guard: undefined };
    });
  }

  async #requestVerification(
    claim: TransactionClaim,
    support: VerificationSupport,
    partitions: readonly Partition[],
  ): Promise<(topic: string, index: number) => ErrorCode> {
    const { coordinator } = this.#options;
    if (!coordinator.topic.exists) return () => ErrorCode.COORDINATOR_NOT_AVAILABLE;
    const wanted = toTopicPartitions(partitions);
    if (support === 'adds') {
      const error = asPartitionError(await coordinator.addPartitions(claim, wanted, EPOCH_BUMP_VERSION));
      return () => error;
    }
    const { error, reply } = await coordinator.verifyPartitions(claim, wanted);
    if (reply === undefined) return () => asPartitionError(error);
    const missed = support === 'abortable' ? ErrorCode.TRANSACTION_ABORTABLE : ErrorCode.INVALID_TXN_STATE;
    return (topic, index) => (reply.missingPartitions.get(topic)?.has(index) === true ? missed : ErrorCode.NONE);
  }
}

function startAll(claim: TransactionClaim, support: VerificationSupport, wanted: readonly ToVerify[]): readonly Verified[] {
  const { producerId, producerEpoch } = claim;
  return wanted.map(({ partition, baseSequence }): Verified => {
    const batch: TransactionFirstBatch = { producerId, producerEpoch, baseSequence, supportsEpochBump: support === 'adds' };
    const started = partition.startVerification(batch);
    return 'error' in started ? { error: started.error, guard: undefined } : { error: ErrorCode.NONE, guard: started.guard };
  });
}

/** Partition leaders return INVALID_PRODUCER_EPOCH for a fenced producer. */
function asPartitionError(error: ErrorCode): ErrorCode {
  return error === ErrorCode.PRODUCER_FENCED ? ErrorCode.INVALID_PRODUCER_EPOCH : error;
}
