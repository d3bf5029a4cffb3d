/** The `quorum-state` file, in JSON: version 1 for dynamic quorums (KIP-853), version 0 for static quorums. */
import { structureOf } from '../../basics/json.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Files } from '../../world/files.ts';

export interface QuorumState {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  /** Set only for a static quorum. */
  readonly voterIds: readonly number[] | undefined;
}

const FILE = 'quorum-state';

/** Returns undefined if the file does not exist. Throws if its contents are invalid. */
export function readQuorumState(files: Files, directory: string): QuorumState | undefined {
  const path = `${directory}/${FILE}`;
  if (files.stat(path) === undefined) return undefined;
  const text = files.readFile(path).toString('utf8');
  const state = parsed(text);
  if (typeof state?.leaderEpoch !== 'number' || typeof state.leaderId !== 'number') {
    throw new Error(
      `${path} is not a quorum state: ${JSON.stringify(text.slice(0, SHOWN_LENGTH))}. Remove the file: the metadata log has the epoch too`,
    );
  }
  const voters = Array.isArray(state.currentVoters)
    ? state.currentVoters.map((voter: { voterId: number }) => voter.voterId)
    : undefined;
  return { leaderId: state.leaderId, leaderEpoch: state.leaderEpoch, voterIds: voters };
}

const SHOWN_LENGTH = 100;

/** The file is durable when the promise resolves. A static quorum (kraft.version 0) keeps version 0 of the format. */
export async function writeQuorumState(
  files: Files,
  directory: string,
  o: { readonly leaderId: number; readonly leaderEpoch: number; readonly kraftVersion: number },
): Promise<void> {
  const { leaderId, leaderEpoch } = o;
  const state =
    o.kraftVersion === 0
      ? {
          clusterId: '',
          leaderId,
          leaderEpoch,
          votedId: -1,
          appliedOffset: 0,
          currentVoters: [{ voterId: leaderId }],
          data_version: 0,
        }
      : { leaderId, leaderEpoch, votedId: -1, votedDirectoryId: ZERO_UUID, data_version: 1 };
  await files.replaceFile(`${directory}/${FILE}`, JSON.stringify(state));
}

const parsed = (text: string): { leaderId?: unknown; leaderEpoch?: unknown; currentVoters?: unknown } | undefined =>
  structureOf(text);
