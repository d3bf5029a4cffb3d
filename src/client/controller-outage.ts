/**
 * Finds out why a request waits. A broker without an active controller holds requests until they
 * time out, as in Apache Kafka, and many responses have no error message. So the client asks with
 * DescribeQuorum, which Blumfeld answers with the reason.
 */
import { escapeControlCharacters } from '../basics/control-characters.ts';
import {
  MAY_TAKE_EFFECT_MESSAGE,
  NO_ACTIVE_CONTROLLER_MESSAGE,
} from '../wire/controller-outage.ts';
import { type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { FORWARDABLE } from '../wire/generated/release.ts';
import { Refusal } from '../wire/refusal.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import type { Clock } from '../world/clock.ts';
import type { PortNotices } from '../world/network.ts';
import type { Channel } from './connections/channel.ts';
import { ConnectionFailure, CONNECTION_REFUSED_REASON } from './connections/connection-failure.ts';

const DESCRIBE_QUORUM_REQUEST = {
  topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }],
};

const QUORUM_PROBE_INTERVAL_MS = 1000;

/**
 * APIs that are not forwarded to the controller, but may wait for it: a broker gets producer ids
 * from the controller, and lets it create the topics of the coordinators.
 */
const CONTROLLER_DEPENDENT_APIS: readonly ApiName[] = ['initProducerId', 'findCoordinator'];

/**
 * Settles like `pendingResponse`, or rejects as soon as the broker reports that there is no active
 * controller. `getProbeChannel` must return another channel than the one that `pendingResponse`
 * uses.
 */
export function rejectOnControllerOutage<T>(
  name: ApiName,
  pendingResponse: Promise<T>,
  getProbeChannel: () => Channel<ApiName>,
  clock: Clock,
): Promise<T> {
  const isForwarded = name !== 'describeQuorum' && FORWARDABLE.has(APIS[name].key);
  if (!isForwarded && !CONTROLLER_DEPENDENT_APIS.includes(name)) return pendingResponse;

  const caveat = isForwarded ? `; ${MAY_TAKE_EFFECT_MESSAGE}` : '';
  let isSettled = false;

  return new Promise<T>((resolve, reject) => {
    const probeQuorum = async (): Promise<void> => {
      const response = await getProbeChannel().request('describeQuorum', DESCRIBE_QUORUM_REQUEST);
      // The Refusal has no error code, so that callers do not retry the request.
      if (response.errorMessage?.startsWith(NO_ACTIVE_CONTROLLER_MESSAGE)) {
        const message = `The broker on ${getProbeChannel().name} has ${response.errorMessage}${caveat}`;
        reject(new Refusal('unavailable', message));
      } else if (response.errorCode === ErrorCode.NONE && !isSettled) {
        timer = scheduleProbe();
      }
    };

    // If the probe fails, the request waits for its own timeout.
    const scheduleProbe = () =>
      clock.after(QUORUM_PROBE_INTERVAL_MS, () => void probeQuorum().catch(() => undefined));

    let timer = scheduleProbe();
    void pendingResponse.then(resolve, reject).finally(() => {
      isSettled = true;
      timer.cancel();
    });
  });
}

/**
 * Replaces "nothing listens there" with "it is still starting" if a starting Blumfeld node has
 * announced itself for that port (`notices`). Without the notice, such a node refuses connections
 * like a machine without a broker.
 */
export async function explainConnectionRefused(
  failure: ConnectionFailure,
  { name, address }: Channel<ApiName>,
  notices: PortNotices | undefined,
): Promise<ConnectionFailure> {
  if (!failure.reason.includes(CONNECTION_REFUSED_REASON)) return failure;

  const notice = await notices?.read(address.host, address.port);
  if (notice === undefined) return failure;

  const detail = notice === '' ? '' : `: ${escapeControlCharacters(notice)}`;
  return new ConnectionFailure(name, `it is still starting${detail}`);
}
