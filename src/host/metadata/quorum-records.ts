/** The control records of a quorum: leader change, kraft.version and voters (KIP-595, KIP-853). */
import type { Endpoint, Voter } from '../../machine/quorum/messages.ts';
import type { ControlRecordDraft } from '../../wire/control-record.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';

/** The controller listener of a voter. */
export type ControllerEndpoint = Endpoint;

/** A voter with the levels of kraft.version that Blumfeld supports. */
export function createVoter(
  id: number,
  directoryId: string,
  endpoints: readonly Endpoint[],
): Voter {
  return { id, directoryId, endpoints, minVersion: 0, maxVersion: 1 };
}

export function createVoterRecord(
  nodeId: number,
  directoryId: string,
  endpoint: ControllerEndpoint,
): VotersRecordVoter {
  return voterToRecord(createVoter(nodeId, directoryId, [endpoint]));
}

export function voterToRecord({
  id,
  directoryId,
  endpoints,
  minVersion,
  maxVersion,
}: Voter): VotersRecordVoter {
  return {
    voterId: id,
    voterDirectoryId: directoryId,
    endpoints: endpoints.map(({ name, host, port }) => ({ name, host, port })),
    kRaftVersionFeature: { minSupportedVersion: minVersion, maxSupportedVersion: maxVersion },
  };
}

export function voterFromRecord({
  voterId,
  voterDirectoryId,
  endpoints,
  kRaftVersionFeature,
}: VotersRecordVoter): Voter {
  const { minSupportedVersion: minVersion, maxSupportedVersion: maxVersion } = kRaftVersionFeature;
  return { id: voterId, directoryId: voterDirectoryId, endpoints, minVersion, maxVersion };
}

/** Builds a LeaderChange record of version 0, which Apache Kafka writes in dynamic quorums, too. */
export function buildLeaderChangeRecord(
  leaderId: number,
  voterIds: readonly number[],
  grantingIds: readonly number[],
): ControlRecordDraft {
  const toSortedVoters = (ids: readonly number[]) =>
    ids.toSorted((a, b) => a - b).map((voterId) => ({ voterId }));

  return {
    kind: 'LeaderChange',
    value: {
      version: 0,
      leaderId,
      voters: toSortedVoters(voterIds),
      grantingVoters: toSortedVoters(grantingIds),
    },
  };
}

export function buildVotersRecord(voters: readonly Voter[]): ControlRecordDraft {
  return { kind: 'KRaftVoters', value: { version: 0, voters: voters.map(voterToRecord) } };
}

/** Makes the quorum dynamic: its voters are stored in the log. */
export function buildDynamicQuorumRecords(voters: readonly Voter[]): readonly ControlRecordDraft[] {
  return [
    { kind: 'KRaftVersion', value: { version: 0, kRaftVersion: 1 } },
    buildVotersRecord(voters),
  ];
}
