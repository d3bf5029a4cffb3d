/** Partitions and brokers as the client's listener shows them. */
import type { PartitionImage } from '../../machine/metadata/topic-image.ts';
import { directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';
import type { Context, Endpoint } from '../context.ts';
import { NO_BROKER } from '../../wire/special-values.ts';

export function aliveBrokers(context: Context): readonly Endpoint[] {
  return [...context.image.brokers.keys()].flatMap((id) => aliveBroker(id, context) ?? []);
}

/** Any live broker forwards requests to the controller (KIP-590), so responses report this one as the controller. */
export function controllerFor(context: Context): number {
  if (aliveBroker(context.nodeId, context) !== undefined) return context.nodeId;
  return aliveBrokers(context)[0]?.nodeId ?? NO_BROKER;
}

/** Looks up each broker only once per request. */
export class BrokerView {
  readonly #context: Context;
  readonly #alive = new Map<number, boolean>();

  constructor(context: Context) {
    this.#context = context;
  }

  isAlive(brokerId: number): boolean {
    let alive = this.#alive.get(brokerId);
    if (alive === undefined) {
      alive = aliveBroker(brokerId, this.#context) !== undefined;
      this.#alive.set(brokerId, alive);
    }
    return alive;
  }

  isRegistered(brokerId: number): boolean {
    return this.#context.image.brokers.has(brokerId);
  }

  /** Returns the brokers that are alive. If all are alive, returns the same list. */
  aliveOf(brokers: readonly number[]): readonly number[] {
    return brokers.every((id) => this.isAlive(id)) ? brokers : brokers.filter((id) => this.isAlive(id));
  }

  offlineReplicas(partition: PartitionImage): readonly number[] {
    return partition.replicas.filter((id) => {
      const online = this.#context.image.brokers.get(id)?.logDirs ?? [];
      return !this.isAlive(id) || !isDirectoryOnline(directoryOf(partition, id), online);
    });
  }
}

function aliveBroker(id: number, context: Context): Endpoint | undefined {
  return context.image.brokers.get(id)?.fenced === false ? context.endpointOf(id, context.connection) : undefined;
}
