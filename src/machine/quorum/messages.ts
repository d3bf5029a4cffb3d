/**
 * The requests and responses of the quorum protocol as plain data, the same for the sender and the
 * receiver. The host converts them from and to the wire, and checks the cluster id, the topic and
 * the partition. Records and snapshots stay with the host.
 */
import type { ErrorCode } from '../../wire/generated/errors.ts';

export interface Endpoint {
  /** The name of the listener. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface ReplicaKey {
  /** -1 if a request does not name the replica. */
  readonly id: number;
  /** ZERO_UUID if it is unknown, as for static voters and in old versions of requests. */
  readonly directoryId: string;
}

export interface Voter extends ReplicaKey {
  readonly endpoints: readonly Endpoint[];
  /** The supported levels of kraft.version. */
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** The end of a log, of an epoch or of a snapshot, with the epoch of the last record before it. */
export interface EndOffsetAndEpoch {
  readonly epoch: number;
  readonly endOffset: number;
}

export interface Leader {
  /** -1 if the leader of the epoch is unknown. */
  readonly id: number;
  readonly epoch: number;
  /**
   * Where the leader can be reached; may be empty. A response on the wire has only one host and
   * port. The host gives that endpoint the name of the controller listener.
   */
  readonly endpoints: readonly Endpoint[];
}

export interface VoteRequest {
  readonly kind: 'vote';
  /** The epoch of the election. A pre-vote has the sender's current epoch, not the next one. */
  readonly epoch: number;
  readonly candidate: ReplicaKey;
  readonly voter: ReplicaKey;
  readonly logEnd: EndOffsetAndEpoch;
  /**
   * A pre-vote needs version 2 of Vote. If the receiver has only older versions, the host sends
   * nothing, and reports a failure with `isPreVoteUnsupported`.
   */
  readonly isPreVote: boolean;
}

export interface BeginQuorumEpochRequest {
  readonly kind: 'beginQuorumEpoch';
  readonly leader: Leader;
  readonly voter: ReplicaKey;
}

export interface EndQuorumEpochRequest {
  readonly kind: 'endQuorumEpoch';
  readonly leader: Leader;
  /** The other voters, the one with the longest log first. */
  readonly successors: readonly ReplicaKey[];
}

export interface FetchRequest {
  readonly kind: 'fetch';
  readonly epoch: number;
  readonly replica: ReplicaKey;
  /** The end of the sender's log: `lastFetchedEpoch` and `fetchOffset` on the wire. */
  readonly logEnd: EndOffsetAndEpoch;
  /**
   * The high watermark that the sender knows; -1 if it knows none. For a Fetch before version 18,
   * which lacks the field, it is a number above all offsets.
   */
  readonly highWatermark: number;
  readonly maxWaitMs: number;
}

export interface FetchSnapshotRequest {
  readonly kind: 'fetchSnapshot';
  readonly epoch: number;
  readonly replica: ReplicaKey;
  readonly snapshot: EndOffsetAndEpoch;
  readonly position: number;
}

export interface UpdateRaftVoterRequest {
  readonly kind: 'updateRaftVoter';
  readonly epoch: number;
  readonly voter: Voter;
}

export type QuorumRequest =
  | VoteRequest
  | BeginQuorumEpochRequest
  | EndQuorumEpochRequest
  | FetchRequest
  | FetchSnapshotRequest
  | UpdateRaftVoterRequest;

/** The response to any request. Fields that do not apply are left out. */
export interface QuorumResponse {
  /** The error of the partition, or the only error of UpdateRaftVoter. */
  readonly errorCode: ErrorCode;
  readonly leader: Leader;
  /** Only for Vote. */
  readonly isGranted?: boolean;
  /**
   * Only for Fetch: the leader's high watermark. -1 until the leader has committed a record of its
   * epoch.
   */
  readonly highWatermark?: number;
  /**
   * Only for Fetch: the last epoch that both logs may share, and its end in the leader's log. The
   * follower has to truncate its log to that point.
   */
  readonly divergingEpoch?: EndOffsetAndEpoch;
  /**
   * Only for Fetch: the follower has to fetch this snapshot, because the leader's log cannot
   * continue its own.
   */
  readonly snapshot?: EndOffsetAndEpoch;
  /**
   * Only for Fetch: whether the response carries records. If the machine sets it in a reply, the
   * host adds the records from the fetch offset on, committed or not, unless the epoch has changed
   * by the time it has read them. In a response from another node, the host sets it.
   */
  readonly hasRecords?: boolean;
  /**
   * Only for FetchSnapshot: the position and size of the received part, and the size of the whole
   * snapshot. The host sets it in a response from another node. The machine's own replies lack it:
   * the host reads the file, and may itself answer with SNAPSHOT_NOT_FOUND or
   * POSITION_OUT_OF_RANGE.
   */
  readonly snapshotChunk?: {
    readonly position: number;
    readonly sizeBytes: number;
    readonly snapshotBytes: number;
  };
}
