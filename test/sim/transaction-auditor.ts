/**
 * Checks the transaction coordinators at intervals: the state of each transactional id, transactions that should have timed out,
 * and committed offsets.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { DescribeTransactionsResponseTransactionState } from '../../src/wire/generated/describe-transactions.ts';
import type { Client } from './client.ts';
import type { Target } from './cluster-model.ts';
import { fetchOffset, RETRIABLE } from './member.ts';
import type { TransactionalId, TransactionModel } from './transaction-model.ts';
import { keyOf } from './transactional-producer.ts';
import { demand } from './violation.ts';

/** OffsetFetch returns this value for a partition without a committed offset. */
const NO_OFFSET = -1;
/** Coordinators abort timed-out transactions at this interval. */
export const ABORT_INTERVAL_MS = 1000;
/** The maximum time between the timeout of a transaction and its abort while the broker runs. */
const OVERDUE_MS = 3 * ABORT_INTERVAL_MS;
/** Longer than the coordinator needs to write all markers and complete the transaction. */
const PREPARED_MS = 30_000;

/** Since when a transactional id has been in a state that it must leave. */
interface Overdue {
  readonly key: string;
  readonly sinceMs: number;
}

export async function audit(
  client: Client,
  transactions: TransactionModel,
  targets: readonly Target[],
  isOver: () => boolean,
): Promise<void> {
  const { random, world } = client;
  const overdue = new Map<TransactionalId, Overdue>();
  while (!isOver()) {
    for (const id of transactions.ids.values()) {
      const found = await describe(client, id);
      if (found !== undefined) checkOverdue(client, id, found, overdue);
      await checkOffsets(client, transactions, id, random.pick(targets));
    }
    await world.scheduler.sleep(random.between(20, world.isSingle ? 400 : 1000));
  }
}

/** Describes a transactional id. Returns undefined if no coordinator responds, or if the id does not exist. */
export async function describe(
  client: Client,
  id: TransactionalId,
): Promise<DescribeTransactionsResponseTransactionState | undefined> {
  const { newest } = id;
  const role = { transactionalId: id.name };
  const roleGuard = client.roleGuard(role);
  const answer = await client.ask(role, 'describeTransactions', 0, { transactionalIds: [id.name] });
  const found = answer?.transactionStates[0];
  if (found === undefined || RETRIABLE.has(found.errorCode) || !roleGuard()) {
    client.refreshMetadata();
    return undefined;
  }
  const isUnknown = found.errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND;
  demand(isUnknown || found.errorCode === ErrorCode.NONE, () => `${id.name} is described with the error ${found.errorCode}`);
  if (newest === undefined) return isUnknown ? undefined : found;
  demand(!isUnknown, () => `${id.name} does not exist, although it had epoch ${newest.producerEpoch}`);
  demand(
    Number(found.producerId) === newest.producerId && found.producerEpoch >= newest.producerEpoch,
    () =>
      `${id.name} has producer ${found.producerId} of epoch ${found.producerEpoch}, and was given ${newest.producerId} of ${newest.producerEpoch}`,
  );
  return found;
}

function checkOverdue(
  { world }: Client,
  id: TransactionalId,
  state: DescribeTransactionsResponseTransactionState,
  overdue: Map<TransactionalId, Overdue>,
): void {
  const { transactionState, transactionStartTimeMs, transactionTimeoutMs, producerEpoch } = state;
  const { scheduler, nodes, events } = world;
  const healthySinceMs = Math.max(...nodes.map((node) => node.healthySinceMs));
  const isPrepared = transactionState.startsWith('Prepare');
  const isLate =
    transactionState === 'Ongoing' &&
    Number(transactionStartTimeMs) + transactionTimeoutMs + ABORT_INTERVAL_MS < scheduler.wallMs();
  if ((!isPrepared && !isLate) || healthySinceMs > scheduler.nowMs || !world.isWhole) {
    overdue.delete(id);
    return;
  }
  const key = `${transactionState} ${producerEpoch} ${transactionStartTimeMs} ${healthySinceMs} ${events.get('clock set') ?? 0}`;
  const before = overdue.get(id);
  if (before?.key !== key) {
    overdue.set(id, { key, sinceMs: scheduler.busyMs });
    return;
  }
  const sinceMs = scheduler.busyMs - before.sinceMs;
  demand(
    sinceMs < (isPrepared ? PREPARED_MS : OVERDUE_MS),
    () => `${id.name} has been ${transactionState} for ${sinceMs} ms too long, with a timeout of ${transactionTimeoutMs} ms`,
  );
}

/** Checks the committed offsets of a group. Returns undefined if they are unstable, or if no coordinator responds. */
export async function checkOffsets(
  client: Client,
  transactions: TransactionModel,
  id: TransactionalId,
  target: Target,
): Promise<number | undefined> {
  const key = keyOf(id, target);
  const apiVersion = client.version('offsetFetch', 7, 10);
  const requireStable = client.random.oneIn(2);
  const roleGuard = client.roleGuard({ group: id.group });
  const floor = requireStable ? transactions.committedFloor(key) : transactions.seenFloor(key);
  const found = await fetchOffset(client, id.group, target, apiVersion, requireStable);
  if (found !== undefined) transactions.seeCommittedOffset(key, found.offset, roleGuard() ? floor : NO_OFFSET, found.metadata);
  return found?.offset;
}
