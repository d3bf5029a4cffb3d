/** Sends requests to a cluster, and gives up on brokers and controllers that stay silent. */
import { pingBroker } from '../admin/cluster-state.ts';
import type { ApiResponse, ApiRequest, Kafka, RequestOptions } from '../client/kafka.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import {
  type UnresponsiveNodeTimeout,
  SharedProbes,
  detectUnresponsiveNode,
  waitForFractionOfTimeout,
} from './silence-timeout.ts';

/** What the requests to one cluster share. */
interface ClusterProbeState {
  /** The pending pings of brokers. A ping resolves with false if the connection has failed. */
  readonly livenessProbes: SharedProbes<boolean>;
  readonly quorumProbes: SharedProbes<ApiResponse<'describeQuorum'>>;
  /** The broker that received the last DescribeQuorum request. */
  quorumBrokerId?: number;
  /**
   * The last DescribeQuorum response, if it was an error. It is reused until `untilMs`, because a
   * broker takes long to send such an error.
   */
  outage?:
    | { readonly response: ApiResponse<'describeQuorum'>; readonly untilMs: number }
    | undefined;
}

const OUTAGE_MAX_AGE_MS = 10_000;

const probeStateByOwner = new WeakMap<object, ClusterProbeState>();

const createNoResponseError = (subject: string, verb = 'does'): Refusal =>
  new Refusal('unavailable', `${subject} ${verb} not respond`, {
    subject,
    errorCode: ErrorCode.REQUEST_TIMED_OUT,
  });

/**
 * Wraps `kafka` so that requests give up on nodes that do not respond within `timeout`. Calls with
 * the same `owner`, which is any object that stands for the cluster, share their probes.
 */
export function withUnresponsiveBrokerTimeout(
  kafka: Kafka,
  owner: object,
  timeout: UnresponsiveNodeTimeout | undefined,
): Kafka {
  if (timeout === undefined) return kafka;

  const probeState = probeStateByOwner.getOrInsertComputed(
    owner,
    (): ClusterProbeState => ({
      livenessProbes: new SharedProbes(),
      quorumProbes: new SharedProbes(),
    }),
  );

  const probeBroker = (nodeId: number) =>
    probeState.livenessProbes.probe(nodeId, timeout, () => pingBroker(nodeId, kafka));
  const isSilent = async (nodeId: number): Promise<boolean> =>
    (await probeBroker(nodeId)) === undefined;

  const findResponsiveBrokerId = async (): Promise<number> => {
    const brokerIds = await kafka.listBrokerIds();
    const probes = brokerIds.map(async (nodeId) => {
      const isResponsive = await probeBroker(nodeId);
      return isResponsive ? nodeId : Promise.reject(createNoResponseError(`Broker ${nodeId}`));
    });
    return Promise.any(probes).catch(() => Promise.reject(createNoResponseError('The cluster')));
  };

  /**
   * Retries a slow request on a responsive broker if any broker is silent. The client does not tell
   * which broker got the request, so it may have been the silent one.
   */
  const withBrokerFailover = async <T>(
    pendingResponse: Promise<T>,
    retryOnBroker: (nodeId: number) => Promise<T>,
  ): Promise<T> => {
    const isAnyBrokerSilent = async () => {
      const brokerIds = await kafka.listBrokerIds();
      const silenceFlags = await Promise.all(brokerIds.map(isSilent));
      return silenceFlags.includes(true);
    };

    const isUnresponsive = await detectUnresponsiveNode(
      pendingResponse,
      timeout,
      isAnyBrokerSilent,
    );
    if (!isUnresponsive) return pendingResponse;

    kafka.switchMetadataBroker?.();
    return Promise.race([pendingResponse, findResponsiveBrokerId().then(retryOnBroker)]);
  };

  const sendToBroker = async <N extends ApiName>(
    nodeId: number,
    name: N,
    request: ApiRequest<N>,
    options?: RequestOptions,
  ) => {
    if (!probeState.livenessProbes.isOverdue(nodeId, timeout)) {
      const pendingResponse = kafka.sendToBroker(nodeId, name, request, options);
      const isUnresponsive = await detectUnresponsiveNode(pendingResponse, timeout, () =>
        isSilent(nodeId),
      );
      if (!isUnresponsive) return pendingResponse;
    }

    timeout.unresponsiveBrokerIds.add(nodeId);
    throw createNoResponseError(`Broker ${nodeId}`);
  };

  /**
   * Sends DescribeQuorum on a connection of its own. While no controller is active, a broker holds
   * this request, and with it all later requests on the same connection.
   */
  const describeQuorum = async (
    request: ApiRequest<'describeQuorum'>,
  ): Promise<ApiResponse<'describeQuorum'>> => {
    const { quorumBrokerId } = probeState;
    // Keep the previous broker only if it answers the probe quickly.
    const isStillResponsive =
      quorumBrokerId !== undefined &&
      (await waitForFractionOfTimeout(
        'slowRequestThreshold',
        timeout,
        probeBroker(quorumBrokerId),
        false,
      )) === true;
    const nodeId = isStillResponsive ? quorumBrokerId : await findResponsiveBrokerId();
    probeState.quorumBrokerId = nodeId;

    const clock = kafka.clock.steady;
    const pendingResponse = probeState.quorumProbes.probe(nodeId, timeout, async () => {
      const response = await kafka.sendToBroker(nodeId, 'describeQuorum', request, {
        connectionKey: 'quorum',
      });
      probeState.outage =
        response.errorCode === ErrorCode.NONE
          ? undefined
          : { response, untilMs: clock.monotonic() + OUTAGE_MAX_AGE_MS };
      return response;
    });

    // During an outage, a new request would wait long for the same error. So wait only briefly for
    // a recovery, and otherwise return the stored error.
    const { outage } = probeState;
    if (outage !== undefined && outage.untilMs > clock.monotonic()) {
      const freshResponse = await waitForFractionOfTimeout(
        'slowRequestThreshold',
        timeout,
        pendingResponse,
        undefined,
      );
      return freshResponse ?? outage.response;
    }

    const response = await pendingResponse;
    return response ?? Promise.reject(createNoResponseError('The controllers', 'do'));
  };

  return {
    clock: kafka.clock,
    random: kafka.random,
    ...(kafka.readRate && { readRate: kafka.readRate }),
    sendToAnyBroker: <N extends ApiName>(
      name: N,
      request: ApiRequest<N>,
    ): Promise<ApiResponse<N>> =>
      name === 'describeQuorum'
        ? describeQuorum(request as ApiRequest<'describeQuorum'>)
        : withBrokerFailover(kafka.sendToAnyBroker(name, request), (nodeId) =>
            sendToBroker(nodeId, name, request),
          ),
    sendToController: (name, request) => kafka.sendToController(name, request),
    sendToBroker,
    // Give up after a timeout, because the client would keep looking for a coordinator whose broker
    // is not running.
    sendToCoordinator: async (groupId, name, request, options) => {
      const abortController = new AbortController();
      const pendingResponse = kafka.sendToCoordinator(groupId, name, request, {
        signal: abortController.signal,
        ...options,
      });
      const response = await waitForFractionOfTimeout(
        'coordinatorResponse',
        timeout,
        pendingResponse,
        undefined,
      );
      if (response !== undefined) return response;

      abortController.abort();
      throw createNoResponseError(`The coordinator of group ${groupId}`);
    },
    listBrokerIds: () => kafka.listBrokerIds(),
    supportsApi: (name, version) =>
      withBrokerFailover(kafka.supportsApi(name, version), () => kafka.supportsApi(name, version)),
  };
}
