/**
 * The interfaces of the controller, which decides on metadata changes, and of this node's copy of
 * the metadata.
 */
import type { Log } from '../../log/log.ts';
import type { DescribedConfigs } from '../../machine/metadata/config-description.ts';
import type {
  ControllerOperation,
  ControllerOperations,
} from '../../machine/metadata/controller.ts';
import type { MutationQuotaCheck } from '../../machine/metadata/decision.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { ConfigResource, MetadataChange } from '../../machine/metadata/metadata-change.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { VotersRecordVoterDraft } from '../../wire/generated/records/voters-record.ts';
import type { Requester } from '../../wire/requester.ts';
import type { QuorumProgress } from '../quorum/quorum-service.ts';

/** The origin of an operation. Default: the broker itself, without a quota. */
export interface RequestOrigin {
  readonly requester?: Requester | undefined;
  /** Checks the requester's quota for creating and deleting partitions (KIP-599). */
  readonly mayChangePartitions?: MutationQuotaCheck | undefined;
  /** Whether the request arrived at the controller's listener, perhaps from another broker. */
  readonly isControllerListener?: boolean | undefined;
}

/**
 * No controller processed the request. The client gets `error`, which is REQUEST_TIMED_OUT if none
 * responded in time.
 */
export class ControllerUnavailable extends Error {
  override readonly name = 'ControllerUnavailable';
  readonly error: ErrorCode;

  constructor(message: string, error: ErrorCode = ErrorCode.REQUEST_TIMED_OUT) {
    super(message);
    this.error = error;
  }
}

/** The original client of a forwarded request, in the format of an Envelope request (KIP-590). */
export interface ForwardedCaller {
  readonly principal: Buffer;
  readonly address: Buffer;
}

/**
 * A request of this node itself. It is sent without an Envelope, so only its response shows whether
 * the controller is active.
 */
export interface InternalCaller {
  isNotController(response: Buffer): Promise<boolean>;
}

export interface Controller {
  /**
   * Lets the controller carry out an operation. Resolves once this node's image has the result, or
   * possibly earlier with the flag `--worst-case`, which delays metadata changes. Rejects with
   * ControllerUnavailable, or if the controller's disk fails.
   */
  submit<K extends ControllerOperation>(
    operation: K,
    request: ControllerOperations[K]['request'],
    origin?: RequestOrigin,
  ): Promise<ControllerOperations[K]['reply']>;
  /**
   * Set only if the controller is another node: forwards a whole request. Requests of this node
   * itself use its own principal. Rejects with ControllerUnavailable: after request.timeout.ms, or
   * during an outage once `shouldFailFast` returns true.
   */
  forward?(
    requestData: Buffer,
    caller: ForwardedCaller | InternalCaller,
    shouldFailFast: () => boolean,
  ): Promise<Buffer>;
  /**
   * Set only if the controller is another node, which may still carry out a request after this node
   * has stopped waiting for the response. Resolves when the controller has handled or dropped all
   * such requests. Rejects with ControllerUnavailable.
   */
  waitForAbandonedRequests?(): Promise<void>;
}

export type MetadataListener = (changes: readonly MetadataChange[]) => void | Promise<void>;

/**
 * Prepares for `changes` before they reach `Metadata.image`. `upcomingImage` already contains them,
 * and possibly later ones.
 */
export type BeforeChangeHook = (
  changes: readonly MetadataChange[],
  upcomingImage: MetadataImage,
) => Promise<void>;

export interface Metadata {
  /** The committed metadata. It stays the same object while the node runs. */
  readonly image: MetadataImage;
  readonly log: Log;
  /** The image contains all changes below this offset of the log. */
  readonly appliedOffset: number;
  readonly nodeId: number;
  /** The epoch of this broker's registration. */
  readonly brokerEpoch: number;
  /** Whether this node no longer applies metadata changes. */
  readonly isClosed: boolean;
  /** The finalized level of kraft.version: 1 for a dynamic quorum. */
  readonly kraftVersion: number;
  /** The leader of the metadata quorum; -1 if it is unknown. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  /** Whether this node is the active controller. */
  readonly isActive: boolean;
  /**
   * Why there is no active controller, for the operator. Undefined if there is one, and during an
   * ordinary election.
   */
  readonly outageReason?: string | undefined;
  /**
   * How far the voters and observers have replicated the metadata log. Undefined unless this node
   * leads the quorum.
   */
  getQuorumProgress(): QuorumProgress | undefined;
  /**
   * Set only if the controller is another node: resolves when the image has every change that was
   * committed before the call. Call this before decisions that cannot be corrected later. Rejects
   * with ControllerUnavailable.
   */
  upToDate?(): Promise<void>;
  /**
   * For a node without `upToDate`: resolves when the image has all committed changes. The image can
   * lag behind them with the flag `--worst-case`, which delays metadata changes on purpose.
   */
  waitUntilPublished?(): Promise<unknown>;
  voters(): readonly VotersRecordVoterDraft[];
  /**
   * For a topic, returns only the configs in `names`, or all if it is omitted. For other resources,
   * `names` is ignored.
   */
  describeConfigs(resource: ConfigResource, names?: ReadonlySet<string>): DescribedConfigs;
  /** `prepare` runs before the image changes, and delays the change until its promise resolves. */
  beforeChange(prepare: BeforeChangeHook): void;
  /**
   * Runs after the image has changed. Replies that depend on the change wait for the listener's
   * promise.
   */
  onChange(listener: MetadataListener): void;
  stop(): Promise<void>;
}
