/**
 * Finds out why a request waits. A broker without an active controller holds requests until they time out, as in Apache Kafka,
 * and many responses have no error message. So the client asks with DescribeQuorum, which Blumfeld answers with the reason.
 */
import { escapeControlCharacters } from '../basics/control-characters.ts';
import { MAY_TAKE_EFFECT_MESSAGE, NO_ACTIVE_CONTROLLER_MESSAGE } from '../wire/controller-outage.ts';
import { type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { FORWARDABLE } from '../wire/generated/release.ts';
import { Refusal } from '../wire/refusal.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import type { Clock } from '../world/clock.ts';
import type { PortNotices } from '../world/network.ts';
import type { Channel } from './connections/channel.ts';
import { ConnectionFailure, NOTHING_LISTENS } from './connections/connection-failure.ts';

const DESCRIBE_QUORUM = { topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };

const ASK_AFTER_MS = 1000;

/** A broker gets producer ids from the controller, and lets it create the topics of the coordinators. */
const INDIRECT: readonly ApiName[] = ['initProducerId', 'findCoordinator'];

/** Settles like `work`, or rejects as soon as the broker reports an outage. `channel` must not be the one that `work` uses. */
export function unlessOutage<T>(name: ApiName, work: Promise<T>, channel: () => Channel<ApiName>, clock: Clock): Promise<T> {
  const isForwarded = name !== 'describeQuorum' && FORWARDABLE.has(APIS[name].key);
  if (!isForwarded && !INDIRECT.includes(name)) return work;
  const doubt = isForwarded ? `; ${MAY_TAKE_EFFECT_MESSAGE}` : '';
  let isOver = false;
  return new Promise<T>((resolve, reject) => {
    const ask = async (): Promise<void> => {
      const answer = await channel().request('describeQuorum', DESCRIBE_QUORUM);
      // Without an error code, the refusal is not retried.
      if (answer.errorMessage?.startsWith(NO_ACTIVE_CONTROLLER_MESSAGE))
        reject(new Refusal('unavailable', `The broker on ${channel().name} has ${answer.errorMessage}${doubt}`));
      else if (answer.errorCode === ErrorCode.NONE && !isOver) timer = later();
    };
    // If the question fails, the request waits for its own timeout.
    const later = () => clock.after(ASK_AFTER_MS, () => void ask().catch(() => undefined));
    let timer = later();
    void work.then(resolve, reject).finally(() => {
      isOver = true;
      timer.cancel();
    });
  });
}

/** A starting node refuses connections like a machine without a broker. Only the notice of its port tells them apart. */
export async function explainRefusal(
  failure: ConnectionFailure,
  { name, address }: Channel<ApiName>,
  notices: PortNotices | undefined,
): Promise<ConnectionFailure> {
  const notice = failure.reason.includes(NOTHING_LISTENS) ? await notices?.read(address.host, address.port) : undefined;
  if (notice === undefined) return failure;
  return new ConnectionFailure(
    name,
    notice === '' ? 'it is still starting' : `it is still starting: ${escapeControlCharacters(notice)}`,
  );
}
