/** Common parts of AddRaftVoter and RemoveRaftVoter. */
import type { ApiError } from '../../wire/api-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { RequestContext } from '../context.ts';

interface Voter {
  readonly voterId: number;
  readonly voterDirectoryId: string;
}

/** The text with which Apache Kafka prints a voter. */
export const formatVoter = ({ voterId, voterDirectoryId }: Voter): string => {
  const directoryId = voterDirectoryId === ZERO_UUID ? '<undefined>' : voterDirectoryId;
  return `ReplicaKey(id=${voterId}, directoryId=${directoryId})`;
};

export const formatVoters = ({ controller }: RequestContext): string =>
  `[${controller.voters().map(formatVoter).join(', ')}]`;

export function buildUnsupportedVoterChangeError(
  voter: Voter,
  verb: 'add' | 'remove',
  { nodeId }: RequestContext,
): ApiError {
  const message = `Cannot ${verb} voter ${formatVoter(voter)}: the leader of the quorum, node ${nodeId}, runs Blumfeld, which does not add or remove voters. To change the voters, stop the cluster and use blumfeld export-quorum`;
  return { error: ErrorCode.UNSUPPORTED_VERSION, message };
}

/**
 * Returns the error of a request that is invalid whichever voters the quorum has, or undefined.
 * `action` is used in the error messages.
 */
export function validateVoterChange(
  request: Voter & { readonly clusterId: string | null },
  action: 'adding' | 'removing',
  { clusterId, controller }: RequestContext,
): ApiError | undefined {
  if (request.clusterId !== null && request.clusterId !== clusterId) {
    const message = `The given id "${request.clusterId}" doesn't match the cluster id "${clusterId}"`;
    return { error: ErrorCode.INCONSISTENT_CLUSTER_ID, message };
  }
  if (!controller.isActive) return { error: ErrorCode.NOT_LEADER_OR_FOLLOWER, message: '' };

  if (request.voterId < 0 || request.voterDirectoryId === ZERO_UUID) {
    const verb = action === 'adding' ? 'Add' : 'Remove';
    const message = `${verb} voter request didn't include a valid voter`;
    return { error: ErrorCode.INVALID_REQUEST, message };
  }

  if (controller.kraftVersion > 0) return undefined;
  const message = `Cluster doesn't support ${action} voter because the kraft.version feature is 0`;
  return { error: ErrorCode.UNSUPPORTED_VERSION, message };
}
