/**
 * Finds the live brokers and the offline replicas for a client. A broker counts as alive if it is
 * not fenced and has the listener that the client uses.
 */
import type { PartitionImage } from '../../machine/metadata/topic-image.ts';
import { directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';
import type { RequestContext, Endpoint } from '../context.ts';
import { NO_BROKER } from '../../wire/special-values.ts';

export function listAliveBrokers(context: RequestContext): readonly Endpoint[] {
  return [...context.image.brokers.keys()].flatMap(
    (id) => findAliveBrokerEndpoint(id, context) ?? [],
  );
}

/**
 * Returns the broker to report as the controller: this one if it is alive, or else the first live
 * one. Any live broker will do, because it forwards requests to the controller (KIP-590).
 */
export function chooseAdvertisedControllerId(context: RequestContext): number {
  if (findAliveBrokerEndpoint(context.nodeId, context) !== undefined) return context.nodeId;
  return listAliveBrokers(context)[0]?.nodeId ?? NO_BROKER;
}

/** Tells which brokers are alive, and caches the answers. Use one instance for each request. */
export class BrokerLivenessLookup {
  readonly #context: RequestContext;
  readonly #isAliveByBrokerId = new Map<number, boolean>();

  constructor(context: RequestContext) {
    this.#context = context;
  }

  isAlive(brokerId: number): boolean {
    let isBrokerAlive = this.#isAliveByBrokerId.get(brokerId);
    if (isBrokerAlive === undefined) {
      isBrokerAlive = findAliveBrokerEndpoint(brokerId, this.#context) !== undefined;
      this.#isAliveByBrokerId.set(brokerId, isBrokerAlive);
    }
    return isBrokerAlive;
  }

  isRegistered(brokerId: number): boolean {
    return this.#context.image.brokers.has(brokerId);
  }

  /** Returns the brokers that are alive. If all are alive, returns the same list. */
  filterAlive(brokers: readonly number[]): readonly number[] {
    return brokers.every((id) => this.isAlive(id))
      ? brokers
      : brokers.filter((id) => this.isAlive(id));
  }

  listOfflineReplicas(partition: PartitionImage): readonly number[] {
    return partition.replicas.filter((id) => {
      const onlineLogDirs = this.#context.image.brokers.get(id)?.logDirs ?? [];
      return !this.isAlive(id) || !isDirectoryOnline(directoryOf(partition, id), onlineLogDirs);
    });
  }
}

function findAliveBrokerEndpoint(id: number, context: RequestContext): Endpoint | undefined {
  return context.image.brokers.get(id)?.fenced === false
    ? context.endpointOf(id, context.connection)
    : undefined;
}
