/**
 * Gives a transactional id back to the producer that had it before a test reset the broker or restored a snapshot. Apache Kafka
 * has no such step.
 */
import { ended, prepare } from './end-transaction.ts';
import type { TransactionInput } from './input.ts';
import { isAtRest, isPrepared } from './transaction.ts';
import { type Turn, put, reply } from './turn.ts';

type ResumeInput = Extract<TransactionInput, { kind: 'resume' }>;

/** A transaction that is open in the snapshot stays open. Its producer ends it, or its timeout. */
export function resume(turn: Turn, requestId: number, { transactionalId, transaction }: ResumeInput): void {
  const latest = { ...ended(transaction), lastUpdateMs: turn.now.timeMs };
  const stored = turn.durable.transactions.get(transactionalId);
  const isSameId = stored?.producerId === latest.producerId;
  if (stored === undefined || isAtRest(stored)) {
    if (!isSameId || stored.producerEpoch <= latest.producerEpoch) put(turn, transactionalId, latest);
  } else if (isSameId && stored.producerEpoch < latest.producerEpoch) {
    const raised = { ...stored, producerEpoch: latest.producerEpoch };
    if (isPrepared(stored)) prepare(turn, transactionalId, raised);
    else put(turn, transactionalId, raised);
  }
  reply(turn, requestId, { kind: 'noted' });
}
