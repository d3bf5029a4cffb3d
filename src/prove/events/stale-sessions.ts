/**
 * Carries out the long failures (outages) in which a new process of the application starts while
 * the broker still has the group members and the open transactions of an old one. These stale
 * sessions are ended one by one, because moving the clock would also end those of the new process.
 */
import { describeGroups } from '../../admin/group-kinds.ts';
import { listGroups } from '../../admin/groups.ts';
import { abortTransaction, findTransaction } from '../../admin/transactions.ts';
import type { Kafka } from '../../client/kafka.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { GROUP_MEMBERSHIP_APIS, HEARTBEAT_APIS } from '../running/requests.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';

/**
 * The share of an outage for which the stale members stay after the new process has arrived. The
 * stale transactions then stay for the same time again.
 */
const STALE_SESSION_OUTAGE_FRACTION = 1 / 3;

/** A group member or an open transaction. */
interface Session {
  readonly kind: 'member' | 'transaction';
  /**
   * Identifies the session. It changes when another process takes over the instance id or the
   * transactional id.
   */
  readonly id: string;
  end(): Promise<unknown>;
}

/**
 * The order in which stale sessions are ended. As with Kafka's default timeouts, a member expires
 * before its transaction.
 */
const SESSION_KINDS = ['member', 'transaction'] as const;

export async function listMembers({
  kafka,
  broker,
}: ApplicationTrialRun): Promise<(Session & { readonly memberId: string })[]> {
  const groups = await describeGroups(await listGroups(kafka), kafka, kafka.sendToAnyBroker);
  return groups.flatMap(({ groupId, members }) =>
    members.map(({ memberId }) => ({
      kind: 'member' as const,
      memberId,
      id: JSON.stringify([groupId, memberId]),
      end: () => broker.expel(groupId, memberId),
    })),
  );
}

/**
 * Expels the members beyond `usualCount`, those that have been silent longest first. Some clients
 * join with a new member id after an error, and the group would wait a whole session for the old
 * one.
 */
export function endAbandonedMembers(trial: ApplicationTrialRun, usualCount: number): Promise<void> {
  return trial.retryWhileRefused(async () => {
    const members = await listMembers(trial);
    if (members.length <= usualCount) return;

    const senderIds = trial.traffic.requests
      .filter(
        ({ api }) => HEARTBEAT_APIS.includes(api) || api === 'JoinGroup' || api === 'SyncGroup',
      )
      .map(({ request }) => (request as { readonly memberId?: string } | undefined)?.memberId);
    // Spares a member whose id no request has named, because it is still waiting to learn its id.
    const knownMembers = members
      .filter(({ memberId }) => senderIds.includes(memberId))
      .sort((a, b) => senderIds.lastIndexOf(a.memberId) - senderIds.lastIndexOf(b.memberId));
    for (const member of knownMembers.slice(0, members.length - usualCount)) await member.end();
  });
}

async function listOpenTransactions(kafka: Kafka): Promise<Session[]> {
  const { errorCode, transactionStates } = await kafka.sendToAnyBroker('listTransactions', {
    stateFilters: ['Ongoing'],
    producerIdFilters: [],
  });
  throwOnErrorCode('the transactions', 'cannot be listed', errorCode);

  return Promise.all(
    transactionStates.map(async ({ transactionalId, producerId }) => ({
      kind: 'transaction' as const,
      id: `${producerId} ${(await findTransaction(transactionalId, kafka))?.producerEpoch}`,
      end: () => abortTransaction(transactionalId, kafka),
    })),
  );
}

class StaleSessions {
  readonly #trial: ApplicationTrialRun;
  #staleIds = new Set<string>();

  constructor(trial: ApplicationTrialRun) {
    this.#trial = trial;
  }

  #listAll(): Promise<Session[]> {
    return this.#trial.retryWhileRefused(async () => [
      ...(await listMembers(this.#trial)),
      ...(await listOpenTransactions(this.#trial.kafka)),
    ]);
  }

  async #listStale(kind: Session['kind']): Promise<Session[]> {
    const sessions = await this.#listAll();
    return sessions.filter((session) => session.kind === kind && this.#staleIds.has(session.id));
  }

  async markAllStale(): Promise<void> {
    this.#staleIds = new Set((await this.#listAll()).map(({ id }) => id));
  }

  async haveEnded(kind: Session['kind']): Promise<boolean> {
    return (await this.#listStale(kind)).length === 0;
  }

  end(...kinds: readonly Session['kind'][]): Promise<void> {
    return this.#trial.retryWhileRefused(async () => {
      for (const kind of kinds) {
        for (const session of await this.#listStale(kind)) await session.end();
      }
    });
  }
}

/**
 * Starts the successor of a killed process while the killed one's members and transactions still
 * exist, and ends these later.
 */
export async function restartWithStaleSessions(trial: ApplicationTrialRun): Promise<void> {
  const { outage, traffic, setup } = trial;
  const staleSessions = new StaleSessions(trial);
  await trial.replaceSessionExpiry(() => staleSessions.markAllStale());
  await trial.restartApplication();

  const lastOldRequestId = traffic.requests.at(-1)?.id ?? 0;
  const hasTriedToJoin = (): boolean =>
    traffic.requests.some(
      ({ id, api }) => id > lastOldRequestId && GROUP_MEMBERSHIP_APIS.includes(api),
    );
  const hasConnected = (): boolean => (traffic.requests.at(-1)?.id ?? 0) > lastOldRequestId;

  for (const kind of SESSION_KINDS) {
    const isOver = async (): Promise<boolean> => trial.hasJobEnded || staleSessions.haveEnded(kind);
    // Counts the outage only from the new process's arrival, because it may take longer to start
    // than the outage lasts.
    const hasArrived = kind === 'member' ? hasTriedToJoin : hasConnected;
    await outage.wait(setup.stuckTimeoutMs, () => hasArrived() || isOver());
    await outage.wait(STALE_SESSION_OUTAGE_FRACTION * setup.outageMs, isOver);
    await staleSessions.end(kind);
  }

  // Ends the stale sessions once more, because a successor that has exited meanwhile has left some,
  // too.
  await trial.replaceSessionExpiry(undefined);
  await staleSessions.end(...SESSION_KINDS);
}

/**
 * Stops the broker for the length of the outage. If the application was restarted meanwhile, its
 * old sessions are ended when the broker is back, because a stopped broker cannot end them.
 */
export async function stopBrokerForOutage(trial: ApplicationTrialRun): Promise<void> {
  const staleSessions = new StaleSessions(trial);
  let restartCount = 0;
  await trial.replaceSessionExpiry(() => void restartCount++);
  await staleSessions.markAllStale();

  // `outage.wait` runs alongside the restart, because only it throws when the proof is interrupted.
  await Promise.all([trial.broker.restart({ pauseMs: trial.setup.outageMs }), trial.outage.wait()]);
  trial.observations.brokerRestarts++;

  await trial.replaceSessionExpiry(undefined);
  if (restartCount > 0) await staleSessions.end(...SESSION_KINDS);
}
