/** Reports changes of partitions and of the metadata. */
import type { Services } from '../../api/context.ts';
import type { Partition } from '../../partition/partition.ts';
import type { ChangeSignal } from '../../inspect/change-signal.ts';

type Controller = Services['controller'];

/** The signals for metadata changes. Listeners of a controller cannot be removed, so one listener serves all signals. */
const waiting = new WeakMap<Controller, Set<ChangeSignal>>();

function waitingFor(controller: Controller): Set<ChangeSignal> {
  const known = waiting.get(controller);
  if (known !== undefined) return known;
  const all = new Set<ChangeSignal>();
  waiting.set(controller, all);
  controller.onChange(() => all.forEach((changes) => changes.wake()));
  return all;
}

export class Events {
  readonly #ofMetadata: Set<ChangeSignal>;
  readonly #parked = new Set<Partition>();
  #changes: ChangeSignal | undefined;

  constructor({ controller }: Services) {
    this.#ofMetadata = waitingFor(controller);
  }

  /** Adds partitions to those that are already watched. */
  watch(changes: ChangeSignal, partitions: Iterable<Partition | undefined>): void {
    this.#changes = changes;
    this.#ofMetadata.add(changes);
    for (const partition of partitions) {
      if (partition === undefined || this.#parked.has(partition)) continue;
      this.#parked.add(partition);
      partition.park(changes);
    }
  }

  end(): void {
    if (this.#changes === undefined) return;
    this.#ofMetadata.delete(this.#changes);
    for (const partition of this.#parked) partition.unpark(this.#changes);
  }
}
