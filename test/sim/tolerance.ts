/**
 * Decides which faults a cluster has to survive now. Brokers acknowledge records before they sync them, and two replicas have
 * each committed record. So only one broker at a time may be without data that it had.
 */
import { hasOnlineDirectory } from '../../src/machine/metadata/lost-replicas.ts';
import type { Harm, SimulatedNode } from './simulated-node.ts';
import { Observer } from './checker.ts';

export class Tolerance extends Observer {
  /** Whether a single broker may lose its unsynced records. The models of records and offsets allow for that. */
  allowsLoss = true;
  /** Brokers that have died, and are not in sync yet. */
  private readonly behind = new Map<SimulatedNode, Set<Harm>>();

  allows(node: SimulatedNode, kind: Harm): boolean {
    const { world } = this;
    const harm = this.harmOf(kind);
    if (harm === 'lost disk' && world.controllers.includes(node) && !this.isQuorumSafeWithout(node)) return false;
    if (world.isSingle) return harm === 'kill' || this.allowsLoss;
    if (!world.brokers.includes(node)) return true;
    for (const other of [...this.behind.keys()]) if (this.isInSync(other)) this.behind.delete(other);
    const others = [...this.behind].flatMap(([other, harms]) => (other === node ? [] : [...harms]));
    // After a crash of all replicas, the last known leader is elected, even if it has lost records.
    if (others.includes('power cut')) return false;
    // Older releases have no eligible leader replicas, and trust the last replica in the ISR.
    if (harm === 'power cut') return others.length === 0 && !world.isBefore('kafka:4.1');
    return harm === 'kill' || !others.includes('lost disk');
  }

  /** Returns whether acknowledged records may be lost. */
  note(node: SimulatedNode, kind: Harm): boolean {
    const { world } = this;
    const harm = this.harmOf(kind);
    if (world.brokers.includes(node)) this.behind.set(node, (this.behind.get(node) ?? new Set<Harm>()).add(harm));
    return world.isSingle && harm !== 'kill';
  }

  private harmOf(kind: Harm): Harm {
    return kind === 'power cut' && this.world.syncsEverything ? 'kill' : kind;
  }

  /** A static voter with an empty disk votes like any other. So all others must have synced everything that it has promised. */
  private isQuorumSafeWithout(node: SimulatedNode): boolean {
    const own = node.promises;
    const others = this.world.controllers.filter((one) => one !== node).map(({ promises }) => promises);
    if (own === undefined || own.logEpoch !== own.epoch || others.length === 0) return false;
    return others.every((other) => other?.logEpoch === own.epoch && other.syncedOffset >= own.endOffset);
  }

  private isInSync({ id, state, isFailing }: SimulatedNode): boolean {
    const { image } = this.world;
    if (image === undefined || state !== 'up' || isFailing || image.brokers.get(id)?.fenced !== false) return false;
    return [...image.topicsByName.values()].every(({ partitions }) =>
      [...partitions.values()].every(
        (one) => !one.replicas.includes(id) || (one.isr.includes(id) && hasOnlineDirectory(image, one, id)),
      ),
    );
  }
}
