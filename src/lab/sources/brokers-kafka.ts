/**
 * A client for a cluster of Blumfeld's brokers. It asks each broker directly for its own part, so
 * no request goes through their listeners.
 */
import type { SendRequest, Kafka } from '../../client/kafka.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { isApiVersionServedLocally } from '../own-broker.ts';

export type SingleBrokerClient = Pick<Kafka, 'sendToAnyBroker' | 'sendToCoordinator'>;

export const createUnavailableError = (
  target: string,
  message = `${target} does not run`,
): Refusal =>
  new Refusal('unavailable', message, { subject: target, errorCode: ErrorCode.NETWORK_EXCEPTION });

/**
 * Creates a client that tries the brokers in the order of `getBrokersById` until one is available,
 * unless a request is for a particular broker.
 */
export function createMultiBrokerClient(
  getBrokersById: () => ReadonlyMap<number, SingleBrokerClient>,
  world: Pick<Kafka, 'clock' | 'random'>,
): Kafka {
  const sendToFirstAvailable = async <T>(
    target: string,
    sendRequest: (broker: SingleBrokerClient) => Promise<T>,
  ): Promise<T> => {
    for (const broker of getBrokersById().values()) {
      try {
        return await sendRequest(broker);
      } catch (error) {
        if (!(error instanceof Refusal) || error.kind !== 'unavailable') throw error;
      }
    }
    throw createUnavailableError(target);
  };

  const sendToAnyBroker: SendRequest = (name, request) =>
    sendToFirstAvailable('the cluster', (broker) => broker.sendToAnyBroker(name, request));

  return {
    ...world,
    sendToAnyBroker,
    sendToController: sendToAnyBroker,
    sendToBroker: (brokerId, name, request) => {
      const broker = getBrokersById().get(brokerId);
      if (broker === undefined) return Promise.reject(createUnavailableError(`broker ${brokerId}`));
      return broker.sendToAnyBroker(name, request);
    },
    sendToCoordinator: (groupId, name, request) =>
      sendToFirstAvailable('its coordinator', (broker) =>
        broker.sendToCoordinator(groupId, name, request),
      ),
    listBrokerIds: async () => [...getBrokersById().keys()],
    supportsApi: isApiVersionServedLocally,
  };
}
