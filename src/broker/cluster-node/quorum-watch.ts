/**
 * Says what is wrong with the quorum: why this node has no active controller, and why this
 * controller has no vote.
 *
 * The reason for a missing controller goes to the log, to `/health`, and into the error of
 * DescribeQuorum. Blumfeld's own client sends DescribeQuorum to learn why its request waits
 * (`client/controller-outage.ts`).
 */
import { dirname } from 'node:path';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { ConfiguredVoter } from '../../host/quorum/quorum-service.ts';
import { isVoter } from '../../machine/quorum/quorum.ts';
import { NO_ACTIVE_CONTROLLER_MESSAGE } from '../../wire/controller-outage.ts';
import { isBrokerOnly, parseQuorumVoters } from '../roles.ts';
import type { StorageOptions } from './cluster-node.ts';
import {
  listConfiguredControllers,
  computeMaxElectionMs,
  describeLostMajority,
  type OtherVoter,
  formatVoters,
  findUnresponsiveVoters,
  listQuorumVoters,
  withOtherVoterConnections,
} from './other-voters.ts';

const POLL_INTERVAL_MS = 1000;
const NO_VOTE_WARNING_INTERVAL_MS = 600_000;

/**
 * Logs outages of the quorum until the metadata log stops. The returned function tells why there is
 * no active controller. It returns undefined if there is one, or if a majority answers and the
 * election is not overdue yet.
 */
export function watchQuorum(
  options: StorageOptions,
  metadata: MetadataLog,
): () => string | undefined {
  const { quorum } = metadata;
  // Tests do not advance the steady clock, which measures timeouts between nodes.
  const { state, conditionWaiters, steadyClock: clock } = quorum;
  const log = options.loggers.getLogger('kafka.server.BrokerServer');
  const isHealthyOrStopping = (): boolean =>
    quorum.isStopped ||
    state.isStopping ||
    state.role === 'leader' ||
    (state.role === 'follower' && state.leaderContact === 'alive');
  let outageReason: string | undefined;

  const describeOutage = async (
    voters: readonly ConfiguredVoter[],
    otherVoters: readonly OtherVoter[],
    outageStartMs: number,
  ) => {
    const selfIfNonVoting = isVoter(state) ? [] : voters.filter(({ id }) => id === metadata.nodeId);
    const missingVoters = [...(await findUnresponsiveVoters(otherVoters)), ...selfIfNonVoting];
    const lostMajorityMessage = describeLostMajority(voters, missingVoters);
    if (lostMajorityMessage !== undefined && selfIfNonVoting.length > 0) {
      return `${lostMajorityMessage}. This controller counts as missing, since it has no vote`;
    }
    if (lostMajorityMessage !== undefined) return lostMajorityMessage;

    // A majority answers, so an election may still be under way. Report nothing until it is
    // overdue.
    const outageMs = clock.monotonic() - outageStartMs;
    if (outageMs < 2 * computeMaxElectionMs(options.settings)) return undefined;

    const reachabilityText =
      missingVoters.length === 0 ? 'all of them answer' : `missing: ${formatVoters(missingVoters)}`;
    return `the controllers elect no leader; ${reachabilityText}; check that a majority of them has a vote and a working disk, and that they reach each other`;
  };

  const reportOutageUntilResolved = async (): Promise<void> => {
    const outageStartMs = clock.monotonic();
    const recoveryPromise = conditionWaiters.waitUntil(isHealthyOrStopping);
    const voters = resolveKnownVoters(options, metadata);
    let loggedReason: string | undefined;
    if (await conditionWaiters.waitUntil(isHealthyOrStopping, POLL_INTERVAL_MS)) return;

    await withOtherVoterConnections(options, voters, async (otherVoters) => {
      for (;;) {
        const reason = await Promise.race([
          recoveryPromise,
          describeOutage(voters, otherVoters, outageStartMs),
        ]);
        if (reason === true) return;

        outageReason = reason ? `${NO_ACTIVE_CONTROLLER_MESSAGE}: ${reason}` : undefined;
        options.onControllerWaitReason?.(outageReason);
        if (outageReason !== undefined && outageReason !== loggedReason) {
          loggedReason = outageReason;
          log.warn(outageReason);
        }

        const hasRecovered = await Promise.race([
          recoveryPromise,
          conditionWaiters.waitUntil(isHealthyOrStopping, POLL_INTERVAL_MS),
        ]);
        if (hasRecovered) return;
      }
    });

    outageReason = undefined;
    options.onControllerWaitReason?.(undefined);
    if (loggedReason === undefined || quorum.isStopped || state.isStopping) return;

    const outageSeconds = (clock.monotonic() - outageStartMs) / 1000;
    log.warn(`a controller is active again, after ${outageSeconds.toFixed(1)} s`);
  };

  const watch = async (): Promise<void> => {
    while (!quorum.isStopped) {
      await conditionWaiters.waitUntil(() => quorum.isStopped || !isHealthyOrStopping());
      await reportOutageUntilResolved();
    }
  };

  Promise.all([watch(), watchVote(options, metadata)]).catch((error: unknown) =>
    log.error('this node no longer reports the state of the quorum', { error }),
  );
  return () => outageReason;
}

/**
 * Returns the voters with their addresses, as far as this node knows them. The log of a static
 * quorum names its voters without addresses, and a broker may have only bootstrap servers. The
 * addresses then come from the controllers' registrations, or from the bootstrap servers.
 */
function resolveKnownVoters(
  { settings }: StorageOptions,
  metadata: MetadataLog,
): readonly ConfiguredVoter[] {
  const quorumVoters = listQuorumVoters(metadata);
  if (quorumVoters.length > 0) return quorumVoters;

  const { controllers } = metadata.image;
  const loggedIds = metadata.quorum.log.leaderChangeVoterIds;
  const voterIds = loggedIds.length > 0 ? loggedIds : [...controllers.keys()];
  const registeredVoters = voterIds.flatMap((id) =>
    (controllers.get(id)?.endpoints ?? []).slice(0, 1).map((endpoint) => ({ ...endpoint, id })),
  );

  const servers = listConfiguredControllers(settings);
  // This node may reach the controllers only at the bootstrap servers. So the bootstrap servers are
  // preferred if there are as many of them as voters.
  const areAllRegistered = voterIds.length > 0 && voterIds.length === registeredVoters.length;
  if (areAllRegistered && voterIds.length !== servers.length) return registeredVoters;

  return servers.map(
    (server) =>
      registeredVoters.find((voter) => formatHostAndPort(voter) === formatHostAndPort(server)) ??
      server,
  );
}

/**
 * Warns repeatedly while this controller has no vote. Call this when the node has the committed
 * metadata, since earlier records may name other voters.
 */
async function watchVote(
  { settings, loggers }: StorageOptions,
  metadata: MetadataLog,
): Promise<void> {
  if (isBrokerOnly(settings)) return;

  const { quorum, nodeId } = metadata;
  const log = loggers.getLogger('kafka.server.BrokerServer');
  const findLocalVoter = () => metadata.voters().find(({ voterId }) => voterId === nodeId);
  // No warning here for a node that only `controller.quorum.voters` names, because
  // `warnOfConfiguredVoterMismatch` warns of it.
  const hasStaticVoters = parseQuorumVoters(settings).length > 1;
  const lacksVote = (): boolean =>
    quorum.kraftVersion > 0 &&
    !isVoter(quorum.state) &&
    (!hasStaticVoters || findLocalVoter() !== undefined);
  const hasVoteOrIsStopped = (): boolean => quorum.isStopped || !lacksVote();

  for (;;) {
    await quorum.conditionWaiters.waitUntil(() => quorum.isStopped || lacksVote());
    while (!hasVoteOrIsStopped()) {
      log.warn(formatNoVoteWarning(metadata, findLocalVoter()?.voterDirectoryId));
      await quorum.conditionWaiters.waitUntil(hasVoteOrIsStopped, NO_VOTE_WARNING_INTERVAL_MS);
    }

    if (quorum.isStopped) return;
    log.warn('this controller has a vote now');
  }
}

function formatNoVoteWarning(
  { quorum, log, nodeId }: MetadataLog,
  voterDirectoryId: string | undefined,
): string {
  if (voterDirectoryId === undefined) {
    return `this controller has no vote and cannot take over, since node ${nodeId} is not among the voters in the metadata log; to add it, run kafka-metadata-quorum.sh add-controller if Apache Kafka leads the quorum, or else stop the cluster and use blumfeld export-quorum`;
  }

  return (
    `this controller has no vote, so the quorum survives one failure fewer: voter ${nodeId} has the directory ${voterDirectoryId}, but this node has ${quorum.options.self.directoryId}, as after a replaced disk; ` +
    `when all other voters run and all replicas are in sync, stop this node, set directory.id=${voterDirectoryId} in ${dirname(log.directory)}/meta.properties, and start it`
  );
}
