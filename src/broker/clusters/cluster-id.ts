/**
 * Finds the cluster id for a voter that has no data and was given no id.
 *
 * The voter takes the id of any other voter. Only the voter with the lowest node id creates an id, so there are never two
 * clusters. It does so once a majority has answered that it has none. This majority has to include the first listed voter, since
 * earlier releases stored the cluster's data only there. The remaining voters are then asked once more, since the majority may
 * have lost its disks.
 */
import { sleep } from '../../basics/sleep.ts';
import type { ListedVoter } from '../../host/quorum/quorum-service.ts';
import { getVoterResponseTimeoutMs } from '../../machine/quorum/empty-voter.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { within } from '../../world/pause.ts';
import type { StorageOptions } from './cluster-node.ts';
import { isMajority, type OtherVoter, remindWhile, shownVoters, withOtherVoters } from './other-voters.ts';
import { unlessGone } from './peers.ts';

/** The error message with which a controller without a cluster id answers DescribeCluster. */
export const NOT_FORMATTED = 'This controller has no cluster id yet.';

export const DESCRIBE_CONTROLLERS = { includeClusterAuthorizedOperations: false, endpointType: 2 };

const RETRY_MS = 20;

/** Waits for the other voters without a time limit. Rejects with a message for the operator. */
export function agreedClusterId(options: StorageOptions, voters: readonly ListedVoter[]): Promise<string> {
  const { settings, world } = options;
  const nodeId = settings.int('node.id');
  const lowestId = Math.min(...voters.map(({ id }) => id));
  const withoutId = new Set([nodeId]);
  const mayCreate = (): boolean =>
    nodeId === lowestId && withoutId.has(voters[0]?.id ?? nodeId) && isMajority(withoutId.size, voters);
  let isOver = false;
  const ask = async ({ id, peer }: OtherVoter, others: readonly OtherVoter[]): Promise<string> => {
    for (;;) {
      const answer = await unlessGone(peer.request('describeCluster', DESCRIBE_CONTROLLERS));
      if (answer?.errorCode === ErrorCode.NONE) return answer.clusterId;
      if (answer !== undefined && answer.errorCode !== ErrorCode.UNSUPPORTED_VERSION) {
        const error = ERROR_NAMES.get(answer.errorCode) ?? answer.errorCode;
        throw new Error(`controller ${id} did not return the cluster id (${error}): set CLUSTER_ID`);
      }
      if (answer?.errorMessage === NOT_FORMATTED) withoutId.add(id);
      else withoutId.delete(id);
      if (isOver) throw new Error('another controller has returned the cluster id');
      if (mayCreate())
        return (
          (await clusterIdAmong(
            options,
            others.filter((other) => !withoutId.has(other.id)),
          )) ?? randomUuid(world.random)
        );
      await sleep(world.clock.steady, RETRY_MS);
    }
  };
  const reminder = (): string => {
    const silent = voters.filter(({ id }) => !withoutId.has(id));
    return `this node has no data, and waits for the cluster id from ${shownVoters(silent)}: the quorum needs a majority of its ${voters.length} controllers; start these controllers, or set the same CLUSTER_ID on all nodes`;
  };
  return withOtherVoters(options, voters, async (others) => {
    try {
      return await remindWhile(options, Promise.race(others.map((other) => ask(other, others))), reminder);
    } finally {
      isOver = true;
    }
  });
}

async function clusterIdAmong({ settings, world }: StorageOptions, others: readonly OtherVoter[]): Promise<string | undefined> {
  const timeoutMs = getVoterResponseTimeoutMs({ electionTimeoutMs: settings.int('controller.quorum.election.timeout.ms') });
  const ask = ({ peer }: OtherVoter) =>
    within(world.clock.steady, timeoutMs, unlessGone(peer.request('describeCluster', DESCRIBE_CONTROLLERS)), undefined);
  return (await Promise.all(others.map(ask))).find((answer) => answer?.errorCode === ErrorCode.NONE)?.clusterId;
}
