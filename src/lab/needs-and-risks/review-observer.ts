/**
 * Notes which ACLs the client requests to one node need, and which of them are risky in production,
 * across the node's resets and restarts. It also sees the requests that the node refuses or
 * forwards, and changes none.
 */
import {
  APIS_AUTHORIZED_BY_RESPONSE,
  IDEMPOTENT_WRITE_PERMISSION,
  listRequiredPermissions,
  type Permission,
  type TopicReference,
} from '../../api/access/required-permissions.ts';
import type { BrokerServices, Request, RequestContext } from '../../api/context.ts';
import type { MutableConnection, ResponseChunks } from '../../api/dispatching.ts';
import { ResourceType } from '../../wire/acl.ts';
import { CONSUMER_PROTOCOL_TYPE, decodeSubscribedTopics } from '../../wire/consumer-protocol.ts';
import { getResponseIfHasError, type ParsedRequestHeader } from '../../wire/header.ts';
import type { Clock } from '../../world/clock.ts';
import type { RunningBroker } from '../broker-access.ts';
import { decodeRequestBody, decodeResponseBody, type Struct } from '../decoding.ts';
import { isRequestOfOtherBroker } from '../faults/fetches.ts';
import { AS_OUTERMOST_LAYER } from '../interception.ts';
import { tapResponse } from '../requests/recording.ts';
import { type ClientRequestNotes, ClientRequestTracker } from './client-requests.ts';
import { type NeededAcl, NeededAclCollector, type UsedRights } from './needed-acls.ts';
import { isBlumfeldClient } from './own-clients.ts';
import { summarizeProduceRequest } from './produce-summary.ts';
import { type ReleaseUseNotes, ReleaseUseTracker, type RequestCounter } from './release-use.ts';
import { RepeatedRequests } from './repeated-requests.ts';
import { type RiskNotes, RiskTracker, TrackedClient } from './risk-tracker.ts';

/** What one node has observed, as plain JSON. */
export interface ReviewNotes {
  readonly acls: readonly NeededAcl[];
  /** The rights that clients have used, with exact names. */
  readonly usedRights: ReturnType<UsedRights['toNotes']>;
  /** The APIs, topics and versions that clients have requested. */
  readonly clientRequests: ClientRequestNotes;
  /** Missing if the node is of an earlier release of Blumfeld. */
  readonly releaseUse?: ReleaseUseNotes;
  readonly risks: RiskNotes;
  readonly gaps: readonly string[];
}

type ResponseListener = (response: ResponseChunks) => void;

const MAX_RECORDED_PERMISSIONS_PER_CONNECTION = 1000;

interface ObservedConnection {
  readonly client: TrackedClient;
  readonly repeatedRequests: RepeatedRequests;
  readonly countRequest: RequestCounter;
  /** The group and the topic of the latest OffsetCommit request for a single topic. */
  lastCommit?: { readonly groupId: unknown; readonly topic: string };
  /** The context for `listRequiredPermissions`. Its `apiVersion` is set for each request. */
  readonly context: Omit<RequestContext, 'apiVersion'> & { apiVersion: number };
  /**
   * The permissions that are already recorded, so that commits and heartbeats need no search among
   * the collected ACLs.
   */
  readonly recordedPermissionKeys: Set<string>;
}

export class ReviewObserver {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #aclCollector = new NeededAclCollector();
  readonly #requestTracker = new ClientRequestTracker();
  readonly #releaseTracker = new ReleaseUseTracker();
  readonly #riskTracker = new RiskTracker();
  readonly #observedConnections = new WeakMap<MutableConnection, ObservedConnection>();
  readonly #gaps = new Set<string>();

  /** The clock orders the requests to different nodes, so it has to be the real one. */
  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Starts to observe the broker's requests. Call it again after a restart of the broker. */
  observe({ services, intercept }: Pick<RunningBroker, 'services' | 'intercept'>): void {
    if (services.olderRelease?.behaviourFlags.hasOnlyLiteralAcls === true) {
      this.#gaps.add(
        'Apache Kafka before 2.0 has no prefixed ACLs, and needs Create on the cluster instead of the topic',
      );
    }

    this.#releaseTracker.observe(services);

    // Observes as the outermost layer, so that it also sees requests that an injected fault
    // answers.
    intercept(
      (next) => (header, connection, isDuringShutdown) => {
        let onResponse: ResponseListener | undefined;
        try {
          onResponse = this.#observeRequest(header, connection, services);
        } catch {
          this.#recordUndecodableMessage(header);
        }

        const response = next(header, connection, isDuringShutdown);
        return onResponse === undefined ? response : tapResponse(response, onResponse);
      },
      AS_OUTERMOST_LAYER,
    );
  }

  getNotes(): ReviewNotes {
    const { acls, usedRights, gaps } = this.#aclCollector;
    return {
      acls,
      usedRights: usedRights.toNotes(),
      clientRequests: this.#requestTracker.getNotes(),
      releaseUse: this.#releaseTracker.getNotes(),
      risks: this.#riskTracker.getNotes(),
      gaps: [...this.#gaps, ...gaps],
    };
  }

  #observeRequest(
    header: ParsedRequestHeader,
    connection: MutableConnection,
    services: BrokerServices,
  ): ResponseListener | undefined {
    const { servedApi, clientId } = header;
    const observedConnection = this.#getObservedConnection(clientId, connection, services);
    const { client, repeatedRequests, countRequest } = observedConnection;
    if (repeatedRequests.handleIfRepeated(header)) {
      countRequest(header);
      return undefined;
    }

    if (isBlumfeldClient(clientId, connection.clientSoftwareName)) return undefined;
    if (isRequestOfOtherBroker(header, connection, services)) return undefined;
    countRequest(header);
    if (!this.#requestTracker.trackHeader(header)) return undefined;

    const request = decodeRequestBody(header);
    this.#releaseTracker.trackRequest(header, request);

    const tracker = this.#riskTracker;
    const timeMs = tracker.advanceTime(this.#clock.now());

    const { name } = servedApi;
    if (name === 'produce') {
      this.#observeProduce(observedConnection, header, request);
      return undefined;
    }
    if (name === 'fetch' && !tracker.trackFetch(client, request)) {
      if (findSingleTopic(client, request['topics'])) repeatedRequests.addFetch(header, request);
      return undefined;
    }

    if (name === 'metadata') this.#requestTracker.trackMetadata(header, request as never);
    if (name === 'createTopics') this.#requestTracker.trackCreateTopics(request as never);
    if (name !== 'offsetCommit' || updateLastCommit(observedConnection, request)) {
      this.#recordRequiredPermissions(observedConnection, header, request);
    }
    tracker.trackRequest(client, servedApi.api.name, request);

    if (name === 'offsetCommit' || name === 'txnOffsetCommit') {
      return (chunks) => {
        const hasSucceeded = chunks !== undefined && getResponseIfHasError(chunks) === undefined;
        if (hasSucceeded) tracker.trackCommit(client, request, timeMs);
      };
    }
    if (name === 'offsetFetch') {
      return this.#createDecodingListener(header, (response) =>
        tracker.trackOffsetFetch(client, request, response),
      );
    }
    if (!APIS_AUTHORIZED_BY_RESPONSE.has(name)) return undefined;

    return this.#createDecodingListener(header, (response) =>
      this.#recordRequiredPermissions(observedConnection, header, request, response),
    );
  }

  /**
   * Passes a Produce request to the risk tracker. Records its permissions only if it has a topic
   * that is new for the connection; the ACL for the transactional id is already known from
   * InitProducerId.
   */
  #observeProduce(
    connection: ObservedConnection,
    header: ParsedRequestHeader,
    request: Struct,
  ): void {
    const summary = summarizeProduceRequest(request);
    const hasNewTopic = this.#riskTracker.trackProduce(connection.client, request, summary);
    if (hasNewTopic) this.#recordRequiredPermissions(connection, header, request);

    const { client, repeatedRequests } = connection;
    const writes = client.writesByTopic.get(findSingleTopic(client, request['topicData']) ?? '');
    if (writes !== undefined && !hasNewTopic) {
      const recordWriteTime = (): void => {
        writes.lastWriteMs = this.#riskTracker.advanceTime(this.#clock.now());
      };
      repeatedRequests.addProduce(
        header,
        request,
        request['transactionalId'] ? undefined : recordWriteTime,
      );
    }

    const needsClusterAcl = connection.context.olderRelease?.behaviourFlags.needsIdempotentWriteAcl;
    if (needsClusterAcl === true && summary.isIdempotent && !request['transactionalId']) {
      this.#recordPermission(connection, header, IDEMPOTENT_WRITE_PERMISSION);
    }
  }

  #recordRequiredPermissions(
    connection: ObservedConnection,
    header: ParsedRequestHeader,
    request: Struct,
    response?: Struct,
  ): void {
    const { context } = connection;
    const { name } = header.servedApi;
    context.apiVersion = header.apiVersion;

    const permissions = listRequiredPermissions(name, request as never, context, response as never);
    const topics = name === 'joinGroup' ? listSubscribedTopics(request) : listTopics(permissions);
    for (const permission of permissions) {
      const groupTopics = permission.resourceType === ResourceType.GROUP ? topics : [];
      this.#recordPermission(connection, header, permission, groupTopics);
    }
  }

  #recordPermission(
    { context, recordedPermissionKeys }: ObservedConnection,
    { servedApi: { api }, clientId }: ParsedRequestHeader,
    permission: Permission,
    groupTopics: readonly string[] = [],
  ): void {
    const key = `${api.key} ${permission.operation} ${permission.resourceType} ${permission.resourceName}`;
    if (recordedPermissionKeys.has(key) && groupTopics.length === 0) return;
    if (recordedPermissionKeys.size >= MAX_RECORDED_PERMISSIONS_PER_CONNECTION) {
      recordedPermissionKeys.clear();
    }
    recordedPermissionKeys.add(key);

    this.#aclCollector.addPermission(
      permission,
      context.principal,
      clientId,
      api.name,
      groupTopics,
    );
  }

  #getObservedConnection(
    clientId: string,
    connection: MutableConnection,
    services: BrokerServices,
  ): ObservedConnection {
    const { requester } = connection;
    const knownConnection = this.#observedConnections.get(connection);
    if (
      knownConnection?.client.clientId === clientId &&
      knownConnection.context.requester === requester
    ) {
      return knownConnection;
    }

    const { principal } = requester;
    const requestFields = {
      apiVersion: 0,
      correlationId: 0,
      clientId,
      connection,
      requester,
      principal,
    };
    const observedConnection = {
      client: new TrackedClient(clientId, { get: (id) => services.image.topicsById.get(id) }),
      context: Object.assign(Object.create(services) as BrokerServices, requestFields),
      repeatedRequests: new RepeatedRequests(),
      countRequest: this.#releaseTracker.createCounter(clientId, connection),
      recordedPermissionKeys: new Set<string>(),
    };
    this.#observedConnections.set(connection, observedConnection);
    return observedConnection;
  }

  #createDecodingListener(
    header: ParsedRequestHeader,
    onResponse: (response: Struct) => void,
  ): ResponseListener {
    return (chunks) => {
      if (chunks === undefined) return;

      // Copies the chunks, because the memory of the response is reused once it is sent.
      const copiedChunks = chunks.map((chunk) =>
        Buffer.isBuffer(chunk) ? Buffer.from(chunk) : chunk,
      );
      decodeResponseBody(header, copiedChunks)
        .then(onResponse)
        .catch(() => this.#recordUndecodableMessage(header));
    };
  }

  #recordUndecodableMessage({ servedApi }: ParsedRequestHeader): void {
    this.#gaps.add(`a message of ${servedApi.api.name} could not be read`);
  }
}

const listTopics = (permissions: readonly Permission[]): string[] =>
  permissions
    .filter(({ resourceType }) => resourceType === ResourceType.TOPIC)
    .map(({ resourceName }) => resourceName);

function listSubscribedTopics(request: object): readonly string[] {
  const { protocolType, protocols } = request as Request<'joinGroup'>;
  const metadata = protocolType === CONSUMER_PROTOCOL_TYPE ? protocols[0]?.metadata : undefined;
  return (metadata && decodeSubscribedTopics(metadata)) ?? [];
}

function findSingleTopic(client: TrackedClient, topicsField: unknown): string | undefined {
  const topics = topicsField as readonly TopicReference[];
  return topics.length === 1 ? client.findTopicName(topics[0] ?? {}) : undefined;
}

/**
 * Remembers the group and topic of a commit. Returns false if the previous commit had the same
 * ones, and so needed the same ACLs.
 */
function updateLastCommit(connection: ObservedConnection, { groupId, topics }: Struct): boolean {
  const { client, lastCommit } = connection;
  const topic = findSingleTopic(client, topics);
  if (topic === undefined) return true;

  connection.lastCommit = { groupId, topic };
  return lastCommit?.topic !== topic || lastCommit.groupId !== groupId;
}
