/**
 * The `quorum-state` file, in JSON: version 1 for dynamic quorums (KIP-853), version 0 for static
 * quorums.
 */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import type { ElectionState } from '../../machine/quorum/contract.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Files } from '../../world/files.ts';

interface QuorumStateFields {
  readonly leaderId?: unknown;
  readonly leaderEpoch?: unknown;
  readonly votedId?: unknown;
  readonly votedDirectoryId?: unknown;
  readonly currentVoters?: unknown;
}

export const QUORUM_STATE_FILE = 'quorum-state';
const MAX_EXCERPT_LENGTH = 100;

/** Returns undefined if the file does not exist. Throws if its contents are invalid. */
export function readQuorumState(files: Files, directory: string): ElectionState | undefined {
  const path = `${directory}/${QUORUM_STATE_FILE}`;
  if (files.stat(path) === undefined) return undefined;

  const text = files.readFile(path).toString('utf8');
  const { leaderId, leaderEpoch, votedId, votedDirectoryId, currentVoters }: QuorumStateFields =
    tryParseJsonObjectOrArray(text) ?? {};
  if (typeof leaderEpoch !== 'number' || typeof leaderId !== 'number') {
    const excerpt = JSON.stringify(text.slice(0, MAX_EXCERPT_LENGTH));
    throw new Error(
      `${path} is not a quorum state: ${excerpt}. Remove the file: the metadata log has the epoch too. ` +
        'If there are other voters, wait until they have a leader',
    );
  }

  const directoryId = typeof votedDirectoryId === 'string' ? votedDirectoryId : ZERO_UUID;
  return {
    epoch: leaderEpoch,
    leaderId,
    votedFor:
      typeof votedId === 'number' && votedId >= 0 ? { id: votedId, directoryId } : undefined,
    voterIds: Array.isArray(currentVoters)
      ? currentVoters.map((voter: { voterId: number }) => voter.voterId)
      : [],
  };
}

/**
 * The file is durable when the promise resolves. A static quorum (kraft.version 0) keeps version 0
 * of the format.
 */
export async function writeQuorumState(
  files: Files,
  directory: string,
  { epoch: leaderEpoch, leaderId, votedFor, voterIds }: ElectionState,
  kraftVersion: number,
): Promise<void> {
  const votedId = votedFor?.id ?? -1;
  const currentVoters = voterIds.map((voterId) => ({ voterId }));
  const fields =
    kraftVersion === 0
      ? {
          clusterId: '',
          leaderId,
          leaderEpoch,
          votedId,
          appliedOffset: 0,
          currentVoters,
          data_version: 0,
        }
      : {
          leaderId,
          leaderEpoch,
          votedId,
          votedDirectoryId: votedFor?.directoryId ?? ZERO_UUID,
          data_version: 1,
        };

  await files.replaceFile(`${directory}/${QUORUM_STATE_FILE}`, JSON.stringify(fields));
}
