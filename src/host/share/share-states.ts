/** Sends requests to the share coordinators, and retries while they are unavailable. Source: PersisterStateManager. */
import { backoffMs } from '../../basics/backoff.ts';
import { appendTo } from '../../basics/map-entries.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { SharePartitionKey } from '../../machine/share/share-state.ts';
import { formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import type { Clock } from '../../world/clock.ts';
import { pause } from '../../world/pause.ts';
import type { ShareCoordinator } from './share-coordinator.ts';
import {
  type Answered,
  type Operation,
  type PartitionAnswer,
  type PartitionRequest,
  Persister,
  type Requested,
  type ShareStatePeer,
} from './share-operations.ts';

export interface ShareStatesOptions {
  readonly clock: Clock;
  readonly nodeId: number;
  readonly image: MetadataImage;
  readonly here: ShareCoordinator;
  /** Set if other brokers may lead partitions of `__share_group_state`. */
  readonly elsewhere?: ((brokerId: number) => ShareStatePeer) | undefined;
}

interface Item<P> {
  readonly key: SharePartitionKey;
  readonly requested: P;
}

/** Backoff while a coordinator moves or loads. Apache Kafka starts with one second, but most are ready much earlier. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1000;
const TIMEOUT_MS = 15_000;

const RETRIABLE: ReadonlySet<number> = new Set([
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

export class ShareStates extends Persister {
  readonly #o: ShareStatesOptions;

  constructor(o: ShareStatesOptions) {
    super();
    this.#o = o;
  }

  protected async answer<P extends PartitionRequest, R extends PartitionAnswer>(
    operation: Operation<P, R>,
    { groupId, topics }: Requested<P>,
  ): Promise<Answered<R>> {
    const items = topics.flatMap(({ topicId, partitions }) =>
      partitions.map((requested) => ({ key: { groupId, topicId, partition: requested.partition }, requested })),
    );
    const answers = await this.#requestWithRetries(operation, items);
    let next = 0;
    return {
      results: topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: answers.slice(next, (next += partitions.length)),
      })),
    };
  }

  /** Retries until all items have a final result. Returns the results in the order of the items. */
  async #requestWithRetries<P extends PartitionRequest, R extends PartitionAnswer>(
    operation: Operation<P, R>,
    items: readonly Item<P>[],
  ): Promise<readonly R[]> {
    const { clock, here } = this.#o;
    const answers = new Map<Item<P>, R>();
    const untilMs = clock.monotonic() + TIMEOUT_MS;
    let waiting = items;
    for (let retry = 0; ; retry++) {
      await this.#once(operation, waiting, answers);
      waiting = waiting.filter((item) => this.#isRetriable(item.key, answers.get(item)?.errorCode));
      if (waiting.length === 0 || here.topic.isStopped || clock.monotonic() > untilMs) break;
      await pause(clock, backoffMs(FIRST_PAUSE_MS, retry, LONGEST_PAUSE_MS)).over;
    }
    const exhausted = new Set(waiting);
    return items.flatMap((item) => {
      const answer = answers.get(item);
      if (answer === undefined || answer.errorCode === ErrorCode.NONE) return answer ?? [];
      const why = exhausted.has(item)
        ? `Exhausted max retries to complete ${operation.rpc} RPC without success.`
        : answer.errorMessage;
      return { ...answer, errorMessage: `Error in ${operation.rpc} RPC. ${why}` };
    });
  }

  /** A coordinator may receive the metadata of a new topic later than this broker. */
  #isRetriable({ topicId }: SharePartitionKey, errorCode: number = ErrorCode.NONE): boolean {
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return this.#o.image.topicsById.has(topicId);
    return RETRIABLE.has(errorCode);
  }

  /** Sends one request to each coordinator. */
  async #once<P extends PartitionRequest, R extends PartitionAnswer>(
    operation: Operation<P, R>,
    items: readonly Item<P>[],
    answers: Map<Item<P>, R>,
  ): Promise<void> {
    const { here, nodeId, elsewhere } = this.#o;
    const remote = new Map<number, Item<P>[]>();
    const performed = items.map(async (item) => {
      const { error, nodeId: leader } = await here.topic.coordinatorOf(formatShareCoordinatorKey(item.key));
      if (error !== ErrorCode.NONE) answers.set(item, failure(operation, item, error));
      else if (leader === nodeId || elsewhere === undefined)
        answers.set(item, await here.perform(operation, item.key, item.requested));
      else appendTo(remote, leader, item);
    });
    await Promise.all(performed);
    const sent = [...remote].map(async ([leader, theirs]) => {
      const answer = await (elsewhere === undefined ? undefined : operation.send(elsewhere(leader), requestOf(theirs)));
      const results = new Map<string, R>();
      for (const { topicId, partitions } of answer?.results ?? [])
        for (const result of partitions) results.set(`${topicId}:${result.partition}`, result);
      for (const item of theirs) {
        const { topicId, partition } = item.key;
        answers.set(item, results.get(`${topicId}:${partition}`) ?? failure(operation, item, ErrorCode.NETWORK_EXCEPTION));
      }
    });
    await Promise.all(sent);
  }
}

function failure<P extends PartitionRequest, R extends PartitionAnswer>(
  operation: Operation<P, R>,
  { key: { partition } }: Item<P>,
  errorCode: ErrorCode,
): R {
  return operation.result({ partition, errorCode, errorMessage: null }, undefined);
}

/** All items must belong to the same group. */
function requestOf<P>(items: readonly Item<P>[]): Requested<P> {
  const [first] = items;
  return {
    groupId: first?.key.groupId ?? '',
    topics: [...groupedBy(items, ({ key }) => key.topicId)].map(([topicId, those]) => {
      return { topicId, partitions: those.map(({ requested }) => requested) };
    }),
  };
}
