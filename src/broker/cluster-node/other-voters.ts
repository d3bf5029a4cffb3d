/** Finds out which voters of the quorum run, while this node starts, stops, or has no leader. */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { PeerPool } from '../../client/connections/peer-pool.ts';
import type { Peer } from '../../client/connections/peer.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { ConfiguredVoter } from '../../host/quorum/quorum-service.ts';
import { startDelay } from '../../world/pause.ts';
import { parseListenerConfigs } from '../../server/listener-config.ts';
import { getControllerAddresses, parseQuorumVoters } from '../roles.ts';
import type { StorageOptions } from './cluster-node.ts';
import { buildControllerConnectionOptions, ignoreConnectionFailure } from './peers.ts';

export interface OtherVoter extends ConfiguredVoter {
  readonly peer: Peer;
}

/**
 * How often a waiting node checks and logs why it waits. Nodes that start together find each other
 * before the first check.
 */
const WAIT_REASON_POLL_INTERVAL_MS = 3000;
/** A warning whose text has not changed is logged again after this many checks. */
const POLLS_PER_REPEATED_WARNING = 10;
/** How often a stopping node checks whether a majority of the voters still runs. */
const MAJORITY_POLL_INTERVAL_MS = 100;

export const isMajority = (count: number, voters: readonly unknown[]): boolean =>
  2 * count > voters.length;

const formatVoter = (voter: ConfiguredVoter): string =>
  voter.id < 0 ? formatHostAndPort(voter) : `${voter.id}@${formatHostAndPort(voter)}`;

export const formatVoters = (voters: readonly ConfiguredVoter[]): string =>
  voters.map(formatVoter).join(', ');

/**
 * The longest time that an election takes: the voters wait for their silent leader until the fetch
 * timeout, and then for up to twice the election timeout.
 */
export const computeMaxElectionMs = (settings: StorageOptions['settings']): number =>
  settings.int('controller.quorum.fetch.timeout.ms') +
  2 * settings.int('controller.quorum.election.timeout.ms');

/** The controllers in the settings. Bootstrap servers have the id -1. */
export const listConfiguredControllers = (
  settings: StorageOptions['settings'],
): readonly ConfiguredVoter[] =>
  getControllerAddresses(settings).map((address) => ({ id: -1, ...address }));

/** Names the missing voters and the remedy. Undefined if the running voters are a majority. */
export function describeLostMajority(
  voters: readonly ConfiguredVoter[],
  missingVoters: readonly ConfiguredVoter[],
): string | undefined {
  const majorityCount = Math.floor(voters.length / 2) + 1;
  const runningCount = voters.length - missingVoters.length;
  const neededCount = majorityCount - runningCount;
  if (neededCount <= 0) return undefined;

  if (voters.length === 1) {
    return `the controller ${formatVoters(missingVoters)} does not answer; start it, or check the network`;
  }
  return `no majority of the ${voters.length} controllers answers; missing: ${formatVoters(missingVoters)}; start ${neededCount} of them, or check the network`;
}

export function listQuorumVoters(metadata: MetadataLog): readonly ConfiguredVoter[] {
  return metadata
    .voters()
    .flatMap(({ voterId, endpoints }) =>
      endpoints.slice(0, 1).map(({ host, port }) => ({ id: voterId, host, port })),
    );
}

/**
 * Calls `callback` with a connection to each voter except this node, and closes the connections
 * when it has finished.
 */
export async function withOtherVoterConnections<T>(
  options: StorageOptions,
  voters: readonly ConfiguredVoter[],
  callback: (otherVoters: readonly OtherVoter[]) => Promise<T>,
): Promise<T> {
  const { settings } = options;
  const timeoutMs = settings.int('controller.quorum.request.timeout.ms');
  const peers = new PeerPool<ConfiguredVoter>({
    ...(await buildControllerConnectionOptions(options)),
    requestTimeoutMs: timeoutMs,
    connectTimeoutMs: timeoutMs,
  });

  const otherVoters = voters
    .filter(({ id }) => id !== settings.int('node.id'))
    .map((voter) => ({ ...voter, peer: peers.getPeer(voter, voter) }));

  try {
    return await callback(otherVoters);
  } finally {
    peers.stop();
  }
}

export async function findUnresponsiveVoters(
  otherVoters: readonly OtherVoter[],
): Promise<readonly OtherVoter[]> {
  const request = { clientSoftwareName: '', clientSoftwareVersion: '' };
  const responses = await Promise.all(
    otherVoters.map(({ peer }) =>
      ignoreConnectionFailure(peer.request('apiVersions', request, { version: 0 })),
    ),
  );
  return otherVoters.filter((_voter, index) => responses[index] === undefined);
}

/** Calls `check` after each pause, until `work` has settled or `check` returns true. */
async function pollUntilSettled(
  { world: { clock } }: StorageOptions,
  work: Promise<unknown>,
  intervalMs: number,
  check: (isSettled: () => boolean) => Promise<boolean>,
): Promise<void> {
  let isSettled = false;
  const markSettled = (): boolean => {
    isSettled = true;
    return true;
  };
  const settledPromise = work.then(markSettled, markSettled);

  for (;;) {
    const delay = startDelay(clock.steady, intervalMs);
    await Promise.race([settledPromise, delay.promise]);
    delay.end();

    if (isSettled) return;

    const isDone = await Promise.race([settledPromise, check(() => isSettled)]);
    if (isDone) return;
  }
}

/** Waits for `work`, and meanwhile logs the text of `formatWaitReason` from time to time. */
export async function warnWhileWaiting<T>(
  options: StorageOptions,
  work: Promise<T>,
  formatWaitReason: () => string | Promise<string>,
): Promise<T> {
  let lastMessage: string | undefined;
  let pollCount = 0;

  await pollUntilSettled(options, work, WAIT_REASON_POLL_INTERVAL_MS, async (isSettled) => {
    const message = [await formatWaitReason(), ...describePortMismatch(options)].join('. ');
    if (isSettled()) return true;

    options.onControllerWaitReason?.(message);
    const isReminderDue = pollCount % POLLS_PER_REPEATED_WARNING === 0;
    pollCount++;
    if (isReminderDue || message !== lastMessage) {
      options.loggers.getLogger('kafka.server.BrokerServer').warn(message);
    }
    lastMessage = message;
    return false;
  });

  if (lastMessage !== undefined) options.onControllerWaitReason?.(undefined);
  return work;
}

/**
 * Returns a hint if this node's controller listener has another port than
 * `controller.quorum.voters` gives it. That is no error, since a container may publish the listener
 * on another port.
 */
function describePortMismatch({ settings }: StorageOptions): readonly string[] {
  const listedVoter = parseQuorumVoters(settings).find(({ id }) => id === settings.int('node.id'));
  const [listener] = parseListenerConfigs(settings).controllerListeners;
  if (listedVoter === undefined || listener === undefined || listedVoter.port === listener.port) {
    return [];
  }

  return [
    `controller.quorum.voters has port ${listedVoter.port} for node.id=${listedVoter.id}, but this node's listener ${listener.name} has port ${listener.port}: check both settings`,
  ];
}

/**
 * Waits without a time limit until this node has the committed metadata, and logs which voters are
 * missing.
 */
export function waitForLeader(options: StorageOptions, metadata: MetadataLog): Promise<void> {
  const voters = listQuorumVoters(metadata);

  const formatWaitReason = async (otherVoters: readonly OtherVoter[]): Promise<string> => {
    if (voters.length === 0) {
      const servers = options.settings.list('controller.quorum.bootstrap.servers').join();
      return `this controller is no voter, and waits for the leader of the quorum at ${servers}: start its voters; for a new cluster, stop the controllers, empty their data directories, and run \`blumfeld kafka-storage format --config FILE --cluster-id CLUSTER_ID --initial-controllers VOTERS\` for each`;
    }

    const unresponsiveVoters = await findUnresponsiveVoters(otherVoters);
    const names = formatVoters(unresponsiveVoters);
    if (!isMajority(voters.length - unresponsiveVoters.length, voters)) {
      return `waiting for a majority of the ${voters.length} controllers: no answer from ${names}; start them, or correct their addresses`;
    }

    const unresponsiveLegacyLeaders = unresponsiveVoters.filter(
      ({ id }) => id === metadata.quorum.state.legacyLeaderId,
    );
    if (unresponsiveLegacyLeaders.length > 0) {
      return `waiting for the controller ${formatVoters(unresponsiveLegacyLeaders)}: a new or upgraded cluster elects its first leader only with this node, which may have data of an earlier release; start it`;
    }

    const reachabilityText =
      unresponsiveVoters.length === 0 ? 'all of them answer' : `no answer from ${names}`;
    return `waiting for the controllers to elect a leader: ${reachabilityText}; check that they are upgraded, have the same cluster id and voters, have different node ids, and have the permission CLUSTER_ACTION`;
  };

  return withOtherVoterConnections(options, voters, (otherVoters) =>
    warnWhileWaiting(options, metadata.waitUntilCaughtUp(), () => formatWaitReason(otherVoters)),
  );
}

/**
 * Waits for `work`, which needs an active controller, but only while a majority of the voters runs.
 */
export function waitWhileMajorityRuns(
  options: StorageOptions,
  voters: readonly ConfiguredVoter[],
  work: Promise<void>,
): Promise<void> {
  return withOtherVoterConnections(options, voters, (otherVoters) => {
    const isMajorityLost = async (): Promise<boolean> => {
      const unresponsiveVoters = await findUnresponsiveVoters(otherVoters);
      return !isMajority(voters.length - unresponsiveVoters.length, voters);
    };
    return pollUntilSettled(options, work, MAJORITY_POLL_INTERVAL_MS, isMajorityLost);
  });
}
