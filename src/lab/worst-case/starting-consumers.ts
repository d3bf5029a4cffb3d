/**
 * Recognizes consumers that are starting, and gives them the true end offset. A delay of
 * `--worst-case` makes ListOffsets return an outdated end offset, which is the worst case for a
 * client that checks a write. But it would help a consumer that starts at the end, which then gets
 * a record that it would otherwise skip.
 *
 * Both clients send the same ListOffsets request, so only their earlier requests tell them apart. A
 * member of a group has sent OffsetFetch. A consumer without a group was connected before the
 * write, and has done nothing but find its brokers.
 */
import type { Partition } from '../../partition/partition.ts';
import type { Partitions } from '../../partition/partitions.ts';
import type { Clock } from '../../world/clock.ts';
import { setAndEvictOldest, truncateToLimitMemory } from '../client-errors.ts';
import { type RequestedResource, toPartitionSubject } from './delays.ts';
import type { PendingSteps } from './pending-steps.ts';
import { isStaleRead } from './race-signs.ts';
import type { ClientRequest } from './race-watch.ts';

/**
 * A ListOffsets request counts as part of a consumer's start for this long after its OffsetFetch or
 * FindCoordinator request.
 */
const MAX_START_DURATION_MS = 10_000;

/** APIs that mark a connection as that of a producer or an admin client. */
const NON_CONSUMER_API_PATTERN = /^(?:produce|initProducerId|create|delete|describe|.*[aA]lter)/;

interface ConnectionHistory {
  readonly firstRequestAtMs: number;
  mayBeConsumer: boolean;
  /** The partitions for which the connection has got an offset from ListOffsets. */
  readonly listedPartitions: WeakSet<Partition>;
}

/**
 * The history of a client id across its connections. It is needed because a consumer may connect to
 * the leader only when it asks for the end offset.
 */
interface ClientHistory {
  readonly firstRequestAtMs: number;
  /**
   * Whether a producer or an admin client has used this id, so that `firstRequestAtMs` may be
   * theirs.
   */
  hasOtherRole: boolean;
  /**
   * When the client last looked for the coordinator of a group. Undefined if it has fetched since.
   */
  coordinatorLookupAtMs?: number | undefined;
}

const toConsumerKey = (resource: RequestedResource): string =>
  [resource.clientId, resource.topic ?? ''].map((name) => truncateToLimitMemory(name)).join(' ');

export class StartingConsumers {
  readonly #clock: Clock;
  readonly #pendingSteps: PendingSteps;
  /** The time of the latest OffsetFetch request, by client id and topic. */
  readonly #offsetFetchMsByConsumer = new Map<string, number>();
  readonly #writeMsByTopic = new Map<string, number>();
  readonly #historyByConnection = new WeakMap<object, ConnectionHistory>();
  readonly #historyByClientId = new Map<string, ClientHistory>();

  constructor(clock: Clock, pendingSteps: PendingSteps) {
    this.#clock = clock;
    this.#pendingSteps = pendingSteps;
  }

  /** Updates the histories. Call it when the request arrives. */
  recordRequest(request: ClientRequest): void {
    const { header, resources } = request;
    const api = header.servedApi.name;
    const nowMs = this.#clock.monotonic();
    const { connectionHistory, clientHistory } = this.#getOrAddHistories(request);

    if (NON_CONSUMER_API_PATTERN.test(api)) {
      connectionHistory.mayBeConsumer = false;
      clientHistory.hasOtherRole = true;
    }

    for (const resource of resources) {
      if (api === 'produce') {
        setAndEvictOldest(this.#writeMsByTopic, truncateToLimitMemory(resource.topic ?? ''), nowMs);
      } else if (api === 'findCoordinator' && resource.groupId !== undefined) {
        clientHistory.coordinatorLookupAtMs = nowMs;
      } else if (api === 'offsetFetch') {
        setAndEvictOldest(this.#offsetFetchMsByConsumer, toConsumerKey(resource), nowMs);
      } else if (api === 'fetch') {
        this.#offsetFetchMsByConsumer.delete(toConsumerKey(resource));
        clientHistory.coordinatorLookupAtMs = undefined;
      }
    }
  }

  /**
   * Ends the delays that hide records from a starting consumer's ListOffsets request. Returns a
   * promise if the request has to wait for that.
   */
  prepareRequest(request: ClientRequest, partitions: Partitions): Promise<void> | undefined {
    if (request.header.servedApi.name !== 'listOffsets') return undefined;

    const { listedPartitions } = this.#getOrAddHistories(request).connectionHistory;
    const startingResources: RequestedResource[] = [];
    for (const resource of request.resources) {
      const partition = partitions.find(resource.topic ?? '', resource.partition ?? -1);
      // Skips a partition for which the request will be refused, so that the client's retry still
      // counts as its first lookup.
      if (partition === undefined || this.#pendingSteps.find('leader', partition.name)) continue;

      const isFirstEndLookup =
        !listedPartitions.has(partition) && isStaleRead('high-watermark', resource);
      listedPartitions.add(partition);

      const isStarting =
        // With the delay `list-offsets`, every lookup counts as a consumer's start. That delay is
        // meant for consumers whose earlier requests do not identify them.
        this.#pendingSteps.isSelected('list-offsets') ||
        this.#isRecent(this.#offsetFetchMsByConsumer.get(toConsumerKey(resource))) ||
        (isFirstEndLookup && this.#mayHaveBegunBeforeWrite(request, partition));
      if (isStarting) startingResources.push(resource);
    }

    if (startingResources.length === 0) return undefined;
    return revealRecords(this.#pendingSteps, startingResources, partitions);
  }

  #mayHaveBegunBeforeWrite(request: ClientRequest, partition: Partition): boolean {
    const { connectionHistory, clientHistory } = this.#getOrAddHistories(request);
    if (!connectionHistory.mayBeConsumer) return false;
    if (this.#isRecent(clientHistory.coordinatorLookupAtMs)) return true;

    const { firstRequestAtMs } = clientHistory.hasOtherRole ? connectionHistory : clientHistory;
    const writeAtMs =
      this.#pendingSteps.find('markers', partition.name)?.beganAtMs ??
      this.#writeMsByTopic.get(partition.topic);
    return writeAtMs !== undefined && firstRequestAtMs < writeAtMs;
  }

  #isRecent(monotonicMs = -Infinity): boolean {
    return this.#clock.monotonic() - monotonicMs < MAX_START_DURATION_MS;
  }

  #getOrAddHistories({ header, connection }: ClientRequest) {
    const firstRequestAtMs = this.#clock.monotonic();
    const connectionHistory = this.#historyByConnection.getOrInsertComputed(connection, () => ({
      firstRequestAtMs,
      mayBeConsumer: true,
      listedPartitions: new WeakSet(),
    }));

    const clientId = truncateToLimitMemory(header.clientId);
    const clientHistory: ClientHistory = this.#historyByClientId.get(clientId) ?? {
      firstRequestAtMs,
      hasOtherRole: false,
    };
    setAndEvictOldest(this.#historyByClientId, clientId, clientHistory);
    return { connectionHistory, clientHistory };
  }
}

/** Ends the delays that hide the written records of these partitions. */
export async function revealRecords(
  pendingSteps: PendingSteps,
  resources: readonly RequestedResource[],
  partitions: Partitions,
): Promise<void> {
  for (const resource of resources) {
    const partitionName = toPartitionSubject(resource) ?? '';

    // Suspends new delays, or the end of this one would begin another for the records written
    // meanwhile.
    const resume = pendingSteps.suspend();
    pendingSteps.find('high-watermark', partitionName)?.end();
    resume();

    const markersStep = pendingSteps.find('markers', partitionName);
    if (markersStep === undefined) continue;
    markersStep.end();
    // The coordinator began to await this promise earlier, so it appends its markers before this
    // function continues.
    await markersStep.whenElapsed;

    const partition = partitions.find(resource.topic ?? '', resource.partition ?? -1);
    if (partition?.isLeader !== true) continue;
    await new Promise((resolve) => partition.onWritten(partition.log.logEndOffset, resolve));
  }
}
