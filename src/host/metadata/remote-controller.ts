/**
 * Sends a broker's requests to the controller of its cluster (KIP-500, KIP-590). The broker sends
 * its own requests directly. It forwards clients' requests in an Envelope, with the client's
 * principal and address.
 *
 * The response to a forwarded request may arrive before this broker has applied the change, as in
 * Apache Kafka.
 *
 * Some decisions are final, such as the start offset of a share group. Before such a decision,
 * `upToDate` waits until this broker's metadata contains every change that the controller has
 * committed.
 */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import type {
  ControllerOperation,
  ControllerOperations,
} from '../../machine/metadata/controller.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import type { AlterPartitionResponse } from '../../wire/generated/alter-partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { withAbortSignal } from '../../client/connections/abortable.ts';
import type { Peer } from '../../client/connections/peer.ts';
import type { Log } from '../../log/log.ts';
import type { DescribedConfigs } from '../../machine/metadata/config-description.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { ConfigResource } from '../../machine/metadata/metadata-change.ts';
import type { VotersRecordVoterDraft } from '../../wire/generated/records/voters-record.ts';
import type { Clock } from '../../world/clock.ts';
import { buildHighWatermarkRequest } from '../quorum/quorum-requests.ts';
import type { QuorumProgress } from '../quorum/quorum-service.ts';
import {
  type Controller,
  ControllerUnavailable,
  type ForwardedCaller,
  type Metadata,
  type MetadataListener,
  type BeforeChangeHook,
  type InternalCaller,
} from './controller.ts';
import type { ControllerChannel } from './controller-channel.ts';
import type { MetadataLog } from './metadata-log.ts';

export interface RemoteControllerOptions {
  /**
   * This node's copy of the metadata log. If the node is also a voter, the controller may be this
   * node.
   */
  readonly metadata: MetadataLog;
  readonly channel: ControllerChannel;
  readonly clock: Clock;
  getBrokerEpoch(): number;
  readonly timeoutMs: number;
  getOutageReason(): string | undefined;
  /**
   * Whether the creation of a topic waits until this broker knows the topic. Apache Kafka does not
   * wait. Default: true.
   */
  shouldWaitForTopics?(confirmedTopics: readonly string[]): boolean;
}

/**
 * A forwarded request waits at least this long before it fails because there is no active
 * controller. The missing controllers may have just started.
 */
const MIN_WAIT_MS = 2000;
const OUTAGE_POLL_INTERVAL_MS = 100;

type SenderByOperation = {
  readonly [K in ControllerOperation]?: (
    request: ControllerOperations[K]['request'],
  ) => Promise<ControllerOperations[K]['reply']>;
};

export class RemoteController implements Controller, Metadata {
  readonly metadata: MetadataLog;
  readonly #options: RemoteControllerOptions;
  /** AlterPartition uses separate connections, so that slow topic creations do not delay it. */
  readonly #isrChannel: ControllerChannel;
  readonly #senderByOperation: SenderByOperation;
  /** The pending result of `upToDate`, which all callers share until its Fetch request is sent. */
  #pendingCatchUp: Promise<void> | undefined;
  #hasAbandonedRequests = false;

  constructor(options: RemoteControllerOptions) {
    this.#options = options;
    this.metadata = options.metadata;
    this.#isrChannel = options.channel.withSeparateConnections();
    this.#senderByOperation = {
      createTopics: (request) => this.#createTopics(request),
      allocateProducerIds: () => this.#allocateProducerIds(),
      assignReplicasToDirs: ({ assignments }) => this.#assignReplicasToDirs(assignments),
      // No request is needed, because the broker's next heartbeat reports its cordoned and offline
      // directories.
      cordonDirectories: () => Promise.resolve(null),
      directoriesOffline: () => Promise.resolve(null),
    };
  }

  submit<K extends ControllerOperation>(
    operation: K,
    request: ControllerOperations[K]['request'],
  ): Promise<ControllerOperations[K]['reply']> {
    const send = this.#senderByOperation[operation];
    if (send === undefined) {
      return Promise.reject(
        new ControllerUnavailable(
          `a broker does not send ${operation} to its controller`,
          ErrorCode.NOT_CONTROLLER,
        ),
      );
    }

    return send(request);
  }

  /** Resolves with undefined, after a delay, if no active controller responds. */
  async alterPartition(
    request: ApiTypes['alterPartition']['requestDraft'],
  ): Promise<AlterPartitionResponse | undefined> {
    const response = await this.#isrChannel.requestFromLeader((peer) =>
      peer.request('alterPartition', request),
    );
    if (response?.errorCode !== ErrorCode.NOT_CONTROLLER) return response;

    await this.#isrChannel.backOff();
    return undefined;
  }

  /**
   * Returns the controller's response byte for byte, including the header. Rejects with
   * ControllerUnavailable.
   */
  async forward(
    requestData: Buffer,
    caller: ForwardedCaller | InternalCaller,
    shouldFailFast: () => boolean,
  ): Promise<Buffer> {
    const clock = this.#options.clock.steady;
    const abortController = new AbortController();

    const checkOutage = (): void => {
      if (this.outageReason !== undefined && shouldFailFast()) {
        abortController.abort(new ControllerUnavailable(this.outageReason));
      } else {
        timer = clock.after(OUTAGE_POLL_INTERVAL_MS, checkOutage);
      }
    };
    let timer = clock.after(MIN_WAIT_MS, checkOutage);

    try {
      return await this.#forward(requestData, caller, abortController.signal);
    } finally {
      timer.cancel();
    }
  }

  async #forward(
    requestData: Buffer,
    caller: ForwardedCaller | InternalCaller,
    signal: AbortSignal,
  ): Promise<Buffer> {
    if ('isNotController' in caller) {
      const getErrorCode = async (response: Buffer) =>
        (await caller.isNotController(response)) ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE;
      return this.#request((peer) => peer.forwardRawRequest(requestData), getErrorCode, signal);
    }

    const draft = {
      requestData,
      requestPrincipal: caller.principal,
      clientHostAddress: caller.address,
    };
    const response = await this.#request(
      (peer) => peer.request('envelope', draft, { signal }),
      getTopLevelErrorCode,
      signal,
    );

    if (response.errorCode !== ErrorCode.NONE || response.responseData === null) {
      throw new ControllerUnavailable(
        `the controller refuses a forwarded request`,
        response.errorCode as ErrorCode,
      );
    }
    return response.responseData;
  }

  /**
   * Waits until the controller has handled or dropped the requests that this broker has stopped
   * waiting for. One more request is enough for that, because the controller answers the requests
   * of a connection in their order, and starts no request of a closed connection.
   */
  async waitForAbandonedRequests(): Promise<void> {
    if (!this.#hasAbandonedRequests) return;
    this.#hasAbandonedRequests = false;
    await this.upToDate();
  }

  upToDate(): Promise<void> {
    this.#pendingCatchUp ??= Promise.resolve().then(() => {
      // Later callers need a request of their own: this one may miss what is committed after it is
      // sent.
      this.#pendingCatchUp = undefined;
      return this.#catchUp();
    });
    return this.#pendingCatchUp;
  }

  /**
   * Fetches the high watermark from the quorum's leader, and waits until the image has reached it.
   */
  async #catchUp(): Promise<void> {
    const readHighWatermark = ({ responses }: ApiTypes['fetch']['response']): number => {
      const partitionData = responses[0]?.partitions[0];
      return partitionData?.errorCode === ErrorCode.NONE ? Number(partitionData.highWatermark) : -1;
    };

    const response = await this.#request(
      (peer) => peer.request('fetch', buildHighWatermarkRequest(this.metadata.quorum)),
      (fetchResponse) =>
        readHighWatermark(fetchResponse) < 0 ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE,
    );

    const { timeoutMs } = this.#options;
    const isApplied = await this.metadata.waitUntilApplied(readHighWatermark(response), timeoutMs);
    if (!isApplied) {
      throw new ControllerUnavailable(
        `this broker has not received the latest metadata for ${timeoutMs} ms`,
      );
    }
  }

  get image(): MetadataImage {
    return this.metadata.image;
  }

  get log(): Log {
    return this.metadata.log;
  }

  get appliedOffset(): number {
    return this.metadata.appliedOffset;
  }

  get nodeId(): number {
    return this.metadata.nodeId;
  }

  get brokerEpoch(): number {
    return this.#options.getBrokerEpoch();
  }

  get isClosed(): boolean {
    return this.metadata.isClosed;
  }

  get kraftVersion(): number {
    return this.metadata.kraftVersion;
  }

  get leaderId(): number {
    return this.metadata.leaderId;
  }

  get leaderEpoch(): number {
    return this.metadata.leaderEpoch;
  }

  get isActive(): boolean {
    return this.metadata.isActive;
  }

  get outageReason(): string | undefined {
    return this.#options.getOutageReason();
  }

  getQuorumProgress(): QuorumProgress | undefined {
    return this.metadata.getQuorumProgress();
  }

  voters(): readonly VotersRecordVoterDraft[] {
    return this.metadata.voters();
  }

  describeConfigs(resource: ConfigResource, names?: ReadonlySet<string>): DescribedConfigs {
    return this.metadata.describeConfigs(resource, names);
  }

  beforeChange(prepare: BeforeChangeHook): void {
    this.metadata.beforeChange(prepare);
  }

  onChange(listener: MetadataListener): void {
    this.metadata.onChange(listener);
  }

  withMetadataFrozen<T>(run: () => Promise<T>): Promise<T> {
    return this.metadata.withMetadataFrozen(run);
  }

  stop(): Promise<void> {
    this.#isrChannel.stop();
    this.#options.channel.stop();
    return this.metadata.stop();
  }

  #getMonotonicMs(): number {
    const { clock } = this.#options;
    return clock.steady.monotonic();
  }

  /** Sends the request until the leader of the quorum has responded. */
  async #request<T extends object>(
    send: (peer: Peer) => Promise<T>,
    getErrorCode: (response: T) => number | Promise<number> = getTopLevelErrorCode,
    signal?: AbortSignal,
  ): Promise<T> {
    const { channel, timeoutMs } = this.#options;
    const deadline = this.#getMonotonicMs() + timeoutMs;

    try {
      for (;;) {
        signal?.throwIfAborted();
        const response = await withAbortSignal(channel.requestFromLeader(send), signal);
        if (response !== undefined && (await getErrorCode(response)) !== ErrorCode.NOT_CONTROLLER) {
          return response;
        }

        // A stopped channel returns immediately, so further attempts would block the event loop.
        if (channel.isStopped) throw new ControllerUnavailable('this broker is stopping');
        if (this.#getMonotonicMs() >= deadline) {
          throw new ControllerUnavailable(
            this.outageReason ?? `no controller has responded for ${timeoutMs} ms`,
          );
        }
        if (response !== undefined) await channel.backOff();
      }
    } catch (error) {
      // The controller may have received the request, and may still carry it out.
      this.#hasAbandonedRequests = true;
      throw error;
    }
  }

  async #createTopics(
    request: ControllerOperations['createTopics']['request'],
  ): Promise<ControllerOperations['createTopics']['reply']> {
    const getErrorCode = ({ topics }: ApiTypes['createTopics']['response']): number =>
      topics[0]?.errorCode ?? ErrorCode.NONE;
    const { topics } = await this.#request(
      (peer) => peer.request('createTopics', request),
      getErrorCode,
    );

    const topicExists = ({ errorCode }: { readonly errorCode: number }): boolean =>
      errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS;
    const confirmedTopics = topics.filter(topicExists).map(({ name }) => name);
    if (this.#options.shouldWaitForTopics?.(confirmedTopics) !== false) {
      await this.#waitForTopics(confirmedTopics);
    }
    return topics;
  }

  /** Waits until the image has these topics, but no longer than the timeout. */
  async #waitForTopics(names: readonly string[]): Promise<void> {
    const deadline = this.#getMonotonicMs() + this.#options.timeoutMs;
    const isMissing = (name: string): boolean => !this.image.topicsByName.has(name);

    while (names.some(isMissing) && !this.isClosed) {
      const remainingMs = deadline - this.#getMonotonicMs();
      if (remainingMs <= 0) return;

      const hasAdvanced = await this.metadata.waitUntilApplied(this.appliedOffset + 1, remainingMs);
      if (!hasAdvanced) return;
    }
  }

  async #allocateProducerIds() {
    const { nodeId: brokerId, brokerEpoch } = this;
    const draft = { brokerId, brokerEpoch };
    const response = await this.#request((peer) => peer.request('allocateProducerIds', draft));
    if (response.errorCode !== ErrorCode.NONE) {
      throw new ControllerUnavailable(
        'the controller does not allocate producer ids',
        response.errorCode as ErrorCode,
      );
    }

    return { firstProducerId: Number(response.producerIdStart), size: response.producerIdLen };
  }

  async #assignReplicasToDirs(
    assignments: ControllerOperations['assignReplicasToDirs']['request']['assignments'],
  ) {
    const { nodeId: brokerId, brokerEpoch } = this;
    const topicsByDirectoryId = new Map<string, Map<string, number[]>>();
    for (const { directoryId, topicId, partitionIndex } of assignments) {
      const topics = topicsByDirectoryId.getOrInsertComputed(directoryId, () => new Map());
      appendToMultiMap(topics, topicId, partitionIndex);
    }

    const draft = {
      brokerId,
      brokerEpoch,
      directories: [...topicsByDirectoryId].map(([id, topics]) => ({
        id,
        topics: [...topics].map(([topicId, indexes]) => ({
          topicId,
          partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
        })),
      })),
    };

    const response = await this.#request((peer) => peer.request('assignReplicasToDirs', draft));
    return assignments.map(({ directoryId, topicId, partitionIndex }) => {
      const directory = response.directories.find(({ id }) => id === directoryId);
      const topic = directory?.topics.find((candidate) => candidate.topicId === topicId);
      const partition = topic?.partitions.find(
        (candidate) => candidate.partitionIndex === partitionIndex,
      );
      return (partition?.errorCode ?? response.errorCode) as ErrorCode;
    });
  }
}

const getTopLevelErrorCode = (response: object): number =>
  'errorCode' in response ? Number(response.errorCode) : ErrorCode.NONE;
