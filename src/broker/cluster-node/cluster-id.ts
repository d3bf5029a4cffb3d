/**
 * Finds the cluster id for a voter that has no data and was given no id.
 *
 * The voter takes the id of any other voter. Only the voter with the lowest node id creates an id,
 * so there are never two clusters. It does so once a majority has answered that it has none. This
 * majority has to include the first listed voter, since earlier releases stored the cluster's data
 * only there. The remaining voters are then asked once more, since the majority may have lost its
 * disks.
 */
import { sleep } from '../../basics/sleep.ts';
import type { ConfiguredVoter } from '../../host/quorum/quorum-service.ts';
import { getVoterResponseTimeoutMs } from '../../machine/quorum/empty-voter.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { withTimeoutFallback } from '../../world/pause.ts';
import type { StorageOptions } from './cluster-node.ts';
import {
  isMajority,
  type OtherVoter,
  warnWhileWaiting,
  formatVoters,
  withOtherVoterConnections,
} from './other-voters.ts';
import { ignoreConnectionFailure } from './peers.ts';

/** The error message with which a controller without a cluster id answers DescribeCluster. */
export const NOT_FORMATTED_MESSAGE = 'This controller has no cluster id yet.';

export const DESCRIBE_CONTROLLERS_REQUEST = {
  includeClusterAuthorizedOperations: false,
  endpointType: 2,
};

const RETRY_BACKOFF_MS = 20;

/** Waits for the other voters without a time limit. Rejects with a message for the operator. */
export function negotiateClusterId(
  options: StorageOptions,
  voters: readonly ConfiguredVoter[],
): Promise<string> {
  const { settings, world } = options;
  const nodeId = settings.int('node.id');
  const lowestId = Math.min(...voters.map(({ id }) => id));
  const unformattedVoterIds = new Set([nodeId]);
  const canCreateId = (): boolean =>
    nodeId === lowestId &&
    unformattedVoterIds.has(voters[0]?.id ?? nodeId) &&
    isMajority(unformattedVoterIds.size, voters);

  let isFinished = false;

  const pollVoter = async (
    { id, peer }: OtherVoter,
    otherVoters: readonly OtherVoter[],
  ): Promise<string> => {
    for (;;) {
      const response = await ignoreConnectionFailure(
        peer.request('describeCluster', DESCRIBE_CONTROLLERS_REQUEST),
      );
      if (response?.errorCode === ErrorCode.NONE) return response.clusterId;
      if (response !== undefined && response.errorCode !== ErrorCode.UNSUPPORTED_VERSION) {
        const error = ERROR_NAMES.get(response.errorCode) ?? response.errorCode;
        throw new Error(
          `controller ${id} did not return the cluster id (${error}): set CLUSTER_ID`,
        );
      }

      if (response?.errorMessage === NOT_FORMATTED_MESSAGE) unformattedVoterIds.add(id);
      else unformattedVoterIds.delete(id);

      if (isFinished) throw new Error('another controller has returned the cluster id');
      if (canCreateId()) {
        // The majority may have lost its disks. A new id would then split the cluster from a voter
        // that still has the old one.
        const remainingVoters = otherVoters.filter((voter) => !unformattedVoterIds.has(voter.id));
        const existingId = await fetchClusterIdFromVoters(options, remainingVoters);
        return existingId ?? randomUuid(world.random);
      }

      await sleep(world.clock.steady, RETRY_BACKOFF_MS);
    }
  };

  const formatWaitReason = (): string => {
    const unresponsiveVoters = voters.filter(({ id }) => !unformattedVoterIds.has(id));
    return `this node has no data, and waits for the cluster id from ${formatVoters(unresponsiveVoters)}: the quorum needs a majority of its ${voters.length} controllers; start these controllers, or set the same CLUSTER_ID on all nodes`;
  };

  return withOtherVoterConnections(options, voters, async (otherVoters) => {
    try {
      return await warnWhileWaiting(
        options,
        Promise.race(otherVoters.map((voter) => pollVoter(voter, otherVoters))),
        formatWaitReason,
      );
    } finally {
      isFinished = true;
    }
  });
}

async function fetchClusterIdFromVoters(
  { settings, world }: StorageOptions,
  otherVoters: readonly OtherVoter[],
): Promise<string | undefined> {
  const timeoutMs = getVoterResponseTimeoutMs({
    electionTimeoutMs: settings.int('controller.quorum.election.timeout.ms'),
  });
  const describeCluster = ({ peer }: OtherVoter) =>
    withTimeoutFallback(
      world.clock.steady,
      timeoutMs,
      ignoreConnectionFailure(peer.request('describeCluster', DESCRIBE_CONTROLLERS_REQUEST)),
      undefined,
    );

  const responses = await Promise.all(otherVoters.map(describeCluster));
  return responses.find((response) => response?.errorCode === ErrorCode.NONE)?.clusterId;
}
