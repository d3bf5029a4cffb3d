/** Injects faults into a single broker and its connections while clients run. */
import type { Chance } from '../apache-kafka/differential/stream/chance.ts';
import type { Broker } from '../brokers.ts';
import type { Connection } from './connection.ts';
import type { Field } from './round.ts';
import { pause } from '../until.ts';

export interface Victims {
  /** The broker to kill, suspend or restart. If undefined, only connections are closed. */
  readonly broker: Broker | undefined;
  /** Returns all open connections of the clients. */
  readonly connections: () => readonly Connection[];
}

const FAULTS: { readonly [name: string]: (victims: Victims, chance: Chance) => Promise<void> } = {
  async kill({ broker }, chance) {
    await broker?.kill();
    await pause(chance.below(500));
    await broker?.start();
  },
  async restart({ broker }) {
    await broker?.stop();
    await broker?.start();
  },
  async pause({ broker }, chance) {
    broker?.signal('SIGSTOP');
    await pause(200 + chance.below(chance.often(0.3) ? 7000 : 1500));
    broker?.signal('SIGCONT');
  },
  async cutAll({ connections }) {
    for (const connection of connections()) connection.cut();
    await pause(10);
  },
  async cutSome({ connections }, chance) {
    for (let left = 20; left > 0; left--) {
      for (const connection of connections()) if (chance.often(0.15)) connection.cut();
      await pause(chance.below(50));
    }
  },
};

const CUTS = ['cutAll', 'cutSome'];
const WEIGHTED = ['kill', 'kill', 'kill', 'restart', 'pause', 'pause', 'cutAll', 'cutSome', 'cutSome'];

/**
 * Injects faults until the run is over. Returns how often each fault occurred. `restMs` is the average time between two faults.
 * If it is infinite, there are no faults.
 */
export async function harm(
  broker: Broker | undefined,
  { connections, chance: draw, isOver }: Field,
  restMs: number,
): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  const victims = { broker, connections };
  const chance = draw();
  if (restMs === Infinity) return counts;
  for (;;) {
    const end = Date.now() + restMs / 2 + chance.below(restMs);
    while (Date.now() < end && !isOver()) await pause(50);
    if (isOver()) return counts;
    const name = chance.one(broker === undefined ? CUTS : WEIGHTED);
    await FAULTS[name]?.(victims, chance);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
}
