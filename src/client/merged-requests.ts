/**
 * Lets code that handles one topic or group handle many with few round trips: it runs for all of
 * them at once, and the requests of a turn that differ only in their subjects become one.
 *
 * Invariants: each caller gets the response that its own request would have had. A request that
 * cannot be merged is sent by itself.
 */
import { isDeepStrictEqual } from 'node:util';
import { chunkBySize } from '../basics/chunk-by-size.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';
import { collectErrorCodes, type KafkaClient } from './kafka-client.ts';
import {
  type ApiRequest,
  type ApiResponse,
  type Kafka,
  NotSent,
  type RequestOptions,
} from './kafka.ts';
import { isRetriable } from './retries.ts';

/** Bounds the size of the requests, and of the results that wait to be printed. */
const MAX_CONCURRENT_ITEMS = 1000;
/** For requests of one kind that could not be merged. Their timeouts run while they are queued. */
const MAX_REQUESTS_IN_FLIGHT = 5;
/** The versions that name several groups, and topics by their names (Apache Kafka 3.0). */
const FIND_COORDINATORS_VERSION = 4;
const FETCH_OFFSETS_OF_GROUPS_VERSION = 8;

/** The list of subjects in the request, the list in the response, and the name in their entries. */
type SubjectFields<N extends ApiName> = readonly [
  requestList: keyof ApiRequest<N> & string,
  responseList: keyof ApiResponse<N> & string,
  nameField: string,
];

const SUBJECT_FIELDS: { readonly [N in ApiName]?: SubjectFields<N> } = {
  metadata: ['topics', 'topics', 'name'],
  listOffsets: ['topics', 'topics', 'name'],
  deleteRecords: ['topics', 'topics', 'name'],
  describeConfigs: ['resources', 'results', 'resourceName'],
  findCoordinator: ['coordinatorKeys', 'coordinators', 'key'],
  describeGroups: ['groups', 'groups', 'groupId'],
  consumerGroupDescribe: ['groupIds', 'groups', 'groupId'],
  shareGroupDescribe: ['groupIds', 'groups', 'groupId'],
  streamsGroupDescribe: ['groupIds', 'groups', 'groupId'],
  offsetFetch: ['groups', 'groups', 'groupId'],
  describeShareGroupOffsets: ['groups', 'groups', 'groupId'],
  deleteGroups: ['groupsNames', 'results', 'groupId'],
};

type Message = Readonly<Record<string, unknown>>;
type Subject = string | Message;

interface MergedRequest {
  readonly subjectByName: Map<unknown, Subject>;
  readonly response: Promise<{
    readonly message: Message;
    readonly entriesByName: ReadonlyMap<unknown, readonly Message[]>;
  }>;
}

/**
 * Yields the results of `work` for the items, in their order, and throws at the first that fails.
 * The work on later items has begun by then, so work that changes something has to return its error.
 */
export async function* mapWithMergedRequests<Item, Result>(
  client: KafkaClient,
  items: Iterable<Item>,
  work: (item: Item, kafka: Kafka) => Promise<Result>,
): AsyncGenerator<Result, void> {
  for (const chunk of chunkBySize(items, MAX_CONCURRENT_ITEMS, () => 1)) {
    const kafka = chunk.length === 1 ? client : new MergingClient(client);
    const results = chunk.map((item) => work(item, kafka));
    // Keeps the failures that nobody awaits from ending the process.
    void Promise.allSettled(results);
    for (const result of results) yield await result;
  }
}

class MergingClient implements Kafka {
  readonly #client: KafkaClient;
  /** The requests of this turn, by their receiver and all that they have besides their subjects. */
  readonly #unsentRequests = new Map<string, MergedRequest[]>();
  readonly #coordinatorByGroupId = new Map<string, Promise<ApiResponse<'findCoordinator'>>>();
  readonly #supportByApi = new Map<string, Promise<boolean>>();
  #brokerIds: Promise<readonly number[]> | undefined;
  #lastSingleRequest: Promise<unknown> = Promise.resolve();

  constructor(client: KafkaClient) {
    this.#client = client;
  }

  get clock() {
    return this.#client.clock;
  }

  get random() {
    return this.#client.random;
  }

  listBrokerIds(): Promise<readonly number[]> {
    this.#brokerIds ??= this.#client.listBrokerIds();
    return this.#brokerIds;
  }

  supportsApi(name: ApiName, version = 0): Promise<boolean> {
    return this.#supportByApi.getOrInsertComputed(`${name} ${version}`, () =>
      this.#client.supportsApi(name, version),
    );
  }

  readonly sendToController: Kafka['sendToController'] = (name, request) =>
    this.#sendAlone(() => this.#client.sendToController(name, request));

  readonly sendToAnyBroker = <N extends ApiName>(
    name: N,
    request: ApiRequest<N>,
  ): Promise<ApiResponse<N>> => {
    const { key, keyType } = request as ApiRequest<'findCoordinator'>;
    if (name === 'findCoordinator' && key !== undefined && keyType === GROUP_KEY_TYPE) {
      return this.#findCoordinator(key);
    }
    return this.#send(undefined, name, request, {});
  };

  sendToBroker<N extends ApiName>(
    nodeId: number,
    name: N,
    request: ApiRequest<N>,
    options: RequestOptions = {},
  ): Promise<ApiResponse<N>> {
    return this.#send(nodeId, name, request, options);
  }

  /** Leaves it to the client to follow a coordinator that is loading, moving or unreachable. */
  async sendToCoordinator<N extends ApiName>(
    groupId: string,
    name: N,
    request: ApiRequest<N>,
    options: RequestOptions = {},
  ): Promise<ApiResponse<N>> {
    const sendAlone = () =>
      this.#sendAlone(() => this.#client.sendToCoordinator(groupId, name, request, options));
    // OffsetCommit names only one group, but the groups still share the search for their coordinators.
    if (SUBJECT_FIELDS[name] === undefined && name !== 'offsetCommit') return sendAlone();
    if (!(await this.supportsApi('findCoordinator', FIND_COORDINATORS_VERSION))) return sendAlone();

    const { errorCode, nodeId } = await this.#findCoordinator(groupId);
    if (errorCode !== ErrorCode.NONE) return sendAlone();

    try {
      const response =
        name === 'offsetFetch'
          ? await this.#fetchOffsets(nodeId, request as ApiRequest<'offsetFetch'>)
          : await this.#send(nodeId, name, request, options);
      if (!collectErrorCodes(response).some(isRetriable)) return response;
    } catch (error) {
      const isChange = name === 'deleteGroups' || name === 'offsetCommit';
      const mayHaveChanged = isChange && !(error instanceof NotSent);
      if (!(error instanceof Refusal) || mayHaveChanged) throw error;
    }
    return sendAlone();
  }

  #findCoordinator(key: string): Promise<ApiResponse<'findCoordinator'>> {
    const keyType = GROUP_KEY_TYPE;
    return this.#coordinatorByGroupId.getOrInsertComputed(key, async () => {
      if (!(await this.supportsApi('findCoordinator', FIND_COORDINATORS_VERSION))) {
        return this.#send(undefined, 'findCoordinator', { key, keyType }, {});
      }

      const request = { keyType, coordinatorKeys: [key] };
      const options = { highestVersion: FIND_COORDINATORS_VERSION };
      const response = await this.#send(undefined, 'findCoordinator', request, options);
      return { ...response, ...requireEntry(response.coordinators, key) };
    });
  }

  async #fetchOffsets(
    nodeId: number,
    { groupId = '', topics = null, requireStable = false }: ApiRequest<'offsetFetch'>,
  ): Promise<ApiResponse<'offsetFetch'>> {
    const request = { groups: [{ groupId, topics }], requireStable };
    const options = { highestVersion: FETCH_OFFSETS_OF_GROUPS_VERSION };
    const response = await this.#send(nodeId, 'offsetFetch', request, options);
    return { ...response, ...requireEntry(response.groups, groupId) };
  }

  /** `nodeId` is undefined for any broker. */
  async #send<N extends ApiName>(
    nodeId: number | undefined,
    name: N,
    request: ApiRequest<N>,
    options: RequestOptions,
  ): Promise<ApiResponse<N>> {
    const send = (draft: ApiRequest<N>): Promise<ApiResponse<N>> =>
      nodeId === undefined
        ? this.#client.sendToAnyBroker(name, draft, options)
        : this.#client.sendToBroker(nodeId, name, draft, options);

    const [requestList = '', responseList = '', nameField = '']: readonly string[] =
      SUBJECT_FIELDS[name] ?? [];
    const { [requestList]: list, ...otherFields } = request as Message;
    if (!Array.isArray(list) || options.signal) return this.#sendAlone(() => send(request));

    const nameOf = (subject: Subject) =>
      typeof subject === 'string' ? subject : subject[nameField];
    const subjects = new Map((list as Subject[]).map((subject) => [nameOf(subject), subject]));
    const key = JSON.stringify([nodeId, name, otherFields, options]);
    const merged = this.#merge(key, subjects, async (allSubjects) => {
      const message = (await send({
        ...otherFields,
        [requestList]: allSubjects,
      })) as object as Message;
      return { message, entriesByName: Map.groupBy(message[responseList] as Message[], nameOf) };
    });

    const { message, entriesByName } = await merged.response;
    const entries = [...subjects.keys()].flatMap(
      (subjectName) => entriesByName.get(subjectName) ?? [],
    );
    return { ...message, [responseList]: entries } as object as ApiResponse<N>;
  }

  /** Adds the subjects to a request that asks nothing else about them, or to a new one. */
  #merge(
    key: string,
    subjects: ReadonlyMap<unknown, Subject>,
    send: (allSubjects: readonly Subject[]) => MergedRequest['response'],
  ): MergedRequest {
    const candidates = this.#unsentRequests.getOrInsertComputed(key, () => []);
    let merged = candidates.find(({ subjectByName }) =>
      [...subjects].every(([name, subject]) =>
        isDeepStrictEqual(subjectByName.get(name) ?? subject, subject),
      ),
    );

    if (merged === undefined) {
      const subjectByName = new Map<unknown, Subject>();
      const earlierResponse = candidates.at(-MAX_REQUESTS_IN_FLIGHT)?.response;
      const response = new Promise<void>((resolve) => void this.clock.endOfTurn(resolve)).then(
        async () => {
          this.#unsentRequests.delete(key);
          if (earlierResponse !== undefined) await Promise.allSettled([earlierResponse]);
          return send([...subjectByName.values()]);
        },
      );
      merged = { subjectByName, response };
      candidates.push(merged);
    }

    for (const [name, subject] of subjects) merged.subjectByName.set(name, subject);
    return merged;
  }

  /** Sends one request after another, because a thousand of them would time out in a queue. */
  #sendAlone<Response>(send: () => Promise<Response>): Promise<Response> {
    const response = this.#lastSingleRequest.then(send, send);
    this.#lastSingleRequest = response;
    return response;
  }
}

function requireEntry<Entry>([entry]: readonly Entry[], groupId: string): Entry {
  if (entry === undefined) {
    throw new Refusal('unavailable', `no broker has answered for group ${groupId}`);
  }
  return entry;
}
