/**
 * Says what is wrong with the quorum: why this node has no active controller, and why this controller has no vote.
 *
 * The reason goes to the log, `/health` and DescribeQuorum, which the client sends while a request waits for the controller
 * (`client/controller-outage.ts`).
 */
import { dirname } from 'node:path';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { ListedVoter } from '../../host/quorum/quorum-service.ts';
import { isVoter } from '../../machine/quorum/quorum.ts';
import { NO_ACTIVE_CONTROLLER_MESSAGE } from '../../wire/controller-outage.ts';
import { isMember, listedVoters } from '../roles.ts';
import type { StorageOptions } from './cluster-node.ts';
import {
  configuredVoters,
  electionMsOf,
  lostMajority,
  type OtherVoter,
  shownVoters,
  silentAmong,
  votersOf,
  withOtherVoters,
} from './other-voters.ts';

const CHECK_MS = 1000;
const VOTE_REMINDER_MS = 600_000;

/**
 * Watches until the metadata log stops. The returned function tells why there is no active controller. It returns undefined
 * during an election, while a majority answers.
 */
export function watchQuorum(options: StorageOptions, metadata: MetadataLog): () => string | undefined {
  const { quorum } = metadata;
  const { state, conditions, steadyClock: clock } = quorum;
  const log = options.loggers.getLogger('kafka.server.BrokerServer');
  const isFine = (): boolean =>
    quorum.isStopped ||
    state.isStopping ||
    state.role === 'leader' ||
    (state.role === 'follower' && state.leaderContact === 'alive');
  let outage: string | undefined;

  const describeOutage = async (voters: readonly ListedVoter[], others: readonly OtherVoter[], sinceMs: number) => {
    const voteless = isVoter(state) ? [] : voters.filter(({ id }) => id === metadata.nodeId);
    const missing = [...(await silentAmong(others)), ...voteless];
    const lost = lostMajority(voters, missing);
    if (lost !== undefined && voteless.length > 0) return `${lost}. This controller counts as missing, since it has no vote`;
    if (lost !== undefined || clock.monotonic() - sinceMs < 2 * electionMsOf(options.settings)) return lost;
    const answers = missing.length === 0 ? 'all of them answer' : `missing: ${shownVoters(missing)}`;
    return `the controllers elect no leader; ${answers}; check that a majority of them has a vote and a working disk, and that they reach each other`;
  };

  const followOutage = async (): Promise<void> => {
    const sinceMs = clock.monotonic();
    const over = conditions.waitUntil(isFine);
    const voters = knownVoters(options, metadata);
    let said: string | undefined;
    if (await conditions.waitUntil(isFine, CHECK_MS)) return;
    await withOtherVoters(options, voters, async (others) => {
      do {
        const why = await Promise.race([over, describeOutage(voters, others, sinceMs)]);
        if (why === true) return;
        outage = why ? `${NO_ACTIVE_CONTROLLER_MESSAGE}: ${why}` : undefined;
        options.onWaiting?.(outage);
        if (outage !== undefined && outage !== said) log.warn((said = outage));
      } while (!(await Promise.race([over, conditions.waitUntil(isFine, CHECK_MS)])));
    });
    outage = undefined;
    options.onWaiting?.(undefined);
    if (said === undefined || quorum.isStopped || state.isStopping) return;
    log.warn(`a controller is active again, after ${((clock.monotonic() - sinceMs) / 1000).toFixed(1)} s`);
  };

  const watch = async (): Promise<void> => {
    while (!quorum.isStopped) {
      await conditions.waitUntil(() => quorum.isStopped || !isFine());
      await followOutage();
    }
  };
  Promise.all([watch(), watchVote(options, metadata)]).catch((error: unknown) =>
    log.error('this node no longer reports the state of the quorum', { error }),
  );
  return () => outage;
}

/** A broker may have only the bootstrap servers of a static quorum, whose log names its voters without their addresses. */
function knownVoters({ settings }: StorageOptions, metadata: MetadataLog): readonly ListedVoter[] {
  const named = votersOf(metadata);
  if (named.length > 0) return named;
  const { controllers } = metadata.image;
  const loggedIds = metadata.quorum.log.leaderChangeVoterIds;
  const ids = loggedIds.length > 0 ? loggedIds : [...controllers.keys()];
  const registered = ids.flatMap((id) => (controllers.get(id)?.endpoints ?? []).slice(0, 1).map((one) => ({ ...one, id })));
  const servers = configuredVoters(settings);
  // This node may reach the controllers only at the bootstrap addresses, so these are preferred if they are as many.
  if (ids.length > 0 && ids.length === registered.length && ids.length !== servers.length) return registered;
  return servers.map((server) => registered.find((one) => formatHostAndPort(one) === formatHostAndPort(server)) ?? server);
}

/** Call this when the node has the committed metadata, since earlier records may name other voters. */
async function watchVote({ settings, loggers }: StorageOptions, metadata: MetadataLog): Promise<void> {
  if (isMember(settings)) return;
  const { quorum, nodeId } = metadata;
  const log = loggers.getLogger('kafka.server.BrokerServer');
  const entry = () => metadata.voters().find(({ voterId }) => voterId === nodeId);
  // `checkListedVoters` warns of a node that only `controller.quorum.voters` names.
  const isListed = listedVoters(settings).length > 1;
  const lacksVote = (): boolean => quorum.kraftVersion > 0 && !isVoter(quorum.state) && (!isListed || entry() !== undefined);
  const hasVote = (): boolean => quorum.isStopped || !lacksVote();
  for (;;) {
    await quorum.conditions.waitUntil(() => quorum.isStopped || lacksVote());
    while (!hasVote()) {
      log.warn(withoutVote(metadata, entry()?.voterDirectoryId));
      await quorum.conditions.waitUntil(hasVote, VOTE_REMINDER_MS);
    }
    if (quorum.isStopped) return;
    log.warn('this controller has a vote now');
  }
}

function withoutVote({ quorum, log, nodeId }: MetadataLog, voterDirectoryId: string | undefined): string {
  if (voterDirectoryId === undefined)
    return `this controller has no vote and cannot take over, since node ${nodeId} is not among the voters in the metadata log; to add it, run kafka-metadata-quorum.sh add-controller if Apache Kafka leads the quorum, or else stop the cluster and use blumfeld export-quorum`;
  return (
    `this controller has no vote, so the quorum survives one failure fewer: voter ${nodeId} has the directory ${voterDirectoryId}, but this node has ${quorum.options.self.directoryId}, as after a replaced disk; ` +
    `when all other voters run and all replicas are in sync, stop this node, set directory.id=${voterDirectoryId} in ${dirname(log.directory)}/meta.properties, and start it`
  );
}
