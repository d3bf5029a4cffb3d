/**
 * Injects faults into the nodes of a cluster and its network while clients run. Each fault ends after a while, and the affected
 * nodes are then restored.
 */
import type { Chance } from '../apache-kafka/differential/stream/chance.ts';
import { electedLeader, quorumStatus } from '../quorum/voters.ts';
import { Deck, type Share } from './deck.ts';
import type { Fate, Way } from './network.ts';
import type { NetworkedNodes } from './networked-nodes.ts';
import { pause } from '../until.ts';

export interface Battlefield {
  readonly nodes: NetworkedNodes;
  /**
   * Returns a broker that leads a partition to which clients write, and one of its followers. If the leader is unknown, returns
   * any two brokers.
   */
  readonly pair: (chance: Chance) => Promise<{ readonly leader: number; readonly follower: number }>;
}

/** Waits for the duration of a fault. This is usually long enough for an election. */
const hold = ({ sessionMs }: NetworkedNodes, chance: Chance): Promise<void> =>
  pause(chance.often(0.3) ? chance.below(sessionMs) : sessionMs + chance.below(sessionMs * (chance.often(0.2) ? 4 : 1)));

interface Targets extends Battlefield {
  /** Returns the controller that may fail now. */
  readonly controller: () => Promise<number>;
}

type Fault = (targets: Targets, chance: Chance) => Promise<void>;

async function killed(nodes: NetworkedNodes, ids: readonly number[], chance: Chance): Promise<void> {
  await Promise.all(ids.map((id) => nodes.kill(id)));
  await hold(nodes, chance);
  await Promise.all(ids.map((id) => nodes.start(id)));
}

async function paused(nodes: NetworkedNodes, id: number, chance: Chance): Promise<void> {
  nodes.signal(id, 'SIGSTOP');
  await hold(nodes, chance);
  nodes.signal(id, 'SIGCONT');
}

const others = ({ brokerIds }: NetworkedNodes, id: number): readonly number[] => brokerIds.filter((other) => other !== id);

const otherControllers = ({ controllerIds }: NetworkedNodes, id: number): readonly number[] =>
  controllerIds.filter((other) => other !== id);

/** Within this time, the leader of an idle quorum appends several records. */
const FALLING_BEHIND_MS = 2000;

/**
 * Kills a controller after all others except one have fallen behind, so that only this one can be elected. It runs the other
 * software if possible. Otherwise the voters whose timeouts end first could win all elections.
 */
async function killedWithOneSuccessor(nodes: NetworkedNodes, id: number, chance: Chance): Promise<void> {
  const followers = otherControllers(nodes, id);
  const ofOtherKind = followers.filter((other) => nodes.kindOf(other) !== nodes.kindOf(id));
  const successor = chance.one(ofOtherKind.length > 0 ? ofOtherKind : followers);
  const behind = followers.filter((other) => other !== successor);
  for (const other of behind) nodes.signal(other, 'SIGSTOP');
  await pause(FALLING_BEHIND_MS);
  await nodes.kill(id);
  for (const other of behind) nodes.signal(other, 'SIGCONT');
  await pause(nodes.sessionMs);
  await nodes.start(id);
}

/** Faults of single processes. They never overlap. */
const TO_NODES: Readonly<Record<string, Fault>> = {
  async 'kill leader'({ nodes, pair }, chance) {
    await killed(nodes, [(await pair(chance)).leader], chance);
  },
  async 'kill follower'({ nodes, pair }, chance) {
    await killed(nodes, [(await pair(chance)).follower], chance);
  },
  async 'kill controller'({ nodes, controller }, chance) {
    await killed(nodes, [await controller()], chance);
  },
  async 'kill leader and controller'({ nodes, pair, controller }, chance) {
    await killed(nodes, [(await pair(chance)).leader, await controller()], chance);
  },
  async 'kill two brokers'({ nodes, pair }, chance) {
    const { leader, follower } = await pair(chance);
    await killed(nodes, [leader, follower], chance);
  },
  async 'kill all'({ nodes }, chance) {
    await killed(nodes, nodes.ids, chance);
  },
  async 'pause leader'({ nodes, pair }, chance) {
    await paused(nodes, (await pair(chance)).leader, chance);
  },
  async 'pause follower'({ nodes, pair }, chance) {
    await paused(nodes, (await pair(chance)).follower, chance);
  },
  async 'pause controller'({ nodes, controller }, chance) {
    await paused(nodes, await controller(), chance);
  },
  async 'restart leader'({ nodes, pair }, chance) {
    const { leader } = await pair(chance);
    await nodes.stop(leader);
    await pause(chance.below(500));
    await nodes.start(leader);
  },
  async 'fill disk'({ nodes, pair }, chance) {
    const { leader, follower } = await pair(chance);
    const id = chance.often(0.6) ? leader : follower;
    nodes.limitFiles(id, chance.one([1, 4000]));
    await hold(nodes, chance);
    // Restarts the broker, because a failed log directory stays offline until then.
    await nodes.kill(id);
    await pause(chance.below(500));
    await nodes.start(id);
  },
};

/** Faults of the network. They can overlap with other faults. */
const BETWEEN_NODES: Readonly<Record<string, Fault>> = {
  async 'part leader from followers'({ nodes, pair }, chance) {
    const { leader } = await pair(chance);
    await parted(nodes, leader, others(nodes, leader), chance);
  },
  async 'part leader from one follower'({ nodes, pair }, chance) {
    const { leader, follower } = await pair(chance);
    await parted(nodes, leader, [follower], chance);
  },
  async 'part leader from controller'({ nodes, pair, controller }, chance) {
    const { leader } = await pair(chance);
    await parted(nodes, leader, chance.often(0.5) ? [await controller()] : nodes.controllerIds, chance);
  },
  async 'part leader from all'({ nodes, pair }, chance) {
    const { leader } = await pair(chance);
    await parted(nodes, leader, [...nodes.controllerIds, ...others(nodes, leader)], chance);
  },
  async 'part controller from all'({ nodes, controller }, chance) {
    const id = await controller();
    await parted(nodes, id, [...otherControllers(nodes, id), ...nodes.brokerIds], chance);
  },
  async flap({ nodes, pair }, chance) {
    const { leader } = await pair(chance);
    for (let left = 3 + chance.below(5); left > 0; left--) {
      const cut = [...nodes.controllerIds, ...others(nodes, leader)].filter(() => chance.often(0.5));
      await nodes.network.part(cut.map((other): Way => ({ from: leader, to: other, fate: 'cut' })));
      await pause(chance.below(600));
      await nodes.network.heal();
      await pause(chance.below(600));
    }
  },
};

/** Like TO_NODES, for clusters with several controllers. */
const TO_VOTERS: Readonly<Record<string, Fault>> = {
  async 'kill controller with one successor'({ nodes, controller }, chance) {
    await killedWithOneSuccessor(nodes, await controller(), chance);
  },
  async 'kill two controllers'({ nodes, controller }, chance) {
    const id = await controller();
    await killed(nodes, [id, chance.one(otherControllers(nodes, id))], chance);
  },
  async 'kill all controllers'({ nodes }, chance) {
    await killed(nodes, nodes.controllerIds, chance);
  },
  async 'restart controller'({ nodes, controller }, chance) {
    const id = await controller();
    await nodes.stop(id);
    await pause(chance.below(500));
    await nodes.start(id);
  },
};

/** Like BETWEEN_NODES, for clusters with several controllers. */
const BETWEEN_VOTERS: Readonly<Record<string, Fault>> = {
  async 'part controller from other controllers'({ nodes, controller }, chance) {
    const id = await controller();
    await parted(nodes, id, otherControllers(nodes, id), chance);
  },
  async 'part controller from one controller'({ nodes, controller }, chance) {
    const id = await controller();
    await parted(nodes, id, [chance.one(otherControllers(nodes, id))], chance);
  },
};

/** Blocks the connection between nodes in one or both directions. Either packets are lost, or connections are closed. */
async function parted(nodes: NetworkedNodes, id: number, from: readonly number[], chance: Chance): Promise<void> {
  const how = chance.one(['cut', 'silent', 'no way out', 'no way in'] as const);
  nodes.note(`node ${id} and ${from.join()}: ${how}`);
  const fate: Fate = how === 'cut' ? 'cut' : 'silent';
  const out = from.map((other): Way => ({ from: id, to: other, fate }));
  const back = from.map((other): Way => ({ from: other, to: id, fate }));
  await nodes.network.part([...(how === 'no way in' ? [] : out), ...(how === 'no way out' ? [] : back)]);
  await hold(nodes, chance);
  await nodes.network.heal();
}

type NamedFault = readonly [name: string, fault: Fault];

/** Injects the faults in one or more rounds. */
export class ClusterFaults {
  private readonly decks: readonly Deck<NamedFault>[];
  /**
   * The controller that currently has a fault. If there are several controllers, all overlapping faults affect the same one, so
   * that a majority usually remains.
   */
  private controller: { readonly id: Promise<number>; faults: number } | undefined;

  constructor(isWanted: (name: string) => boolean, hasSeveralControllers = false, share?: Share) {
    const withVoters = [
      { ...TO_NODES, ...TO_VOTERS },
      { ...BETWEEN_NODES, ...BETWEEN_VOTERS },
    ];
    this.decks = (hasSeveralControllers ? withVoters : [TO_NODES, BETWEEN_NODES]).map((faults) => {
      const wanted = Object.entries(faults).filter(([name]) => isWanted(name));
      return new Deck(wanted, share);
    });
  }

  /**
   * Injects faults until the round is over, or until the share is used up. Returns how often each fault occurred. `restMs` is
   * the average time between two faults.
   */
  async harm(
    field: Battlefield,
    chance: () => Chance,
    isOver: () => boolean,
    restMs: number,
  ): Promise<ReadonlyMap<string, number>> {
    const counts = new Map<string, number>();
    if (restMs === Infinity) return counts;
    const { nodes } = field;
    // Both kinds of voters then lead under load in each round, however short it is.
    if (new Set(nodes.controllerIds.map((id) => nodes.kindOf(id))).size > 1) {
      await killedWithOneSuccessor(nodes, await electedLeader(nodes.controllers()), chance());
      counts.set('kill controller with one successor', 1);
    }
    await Promise.all(this.decks.map((deck) => this.play(deck, field, chance(), isOver, restMs, counts)));
    return counts;
  }

  private async play(
    deck: Deck<NamedFault>,
    field: Battlefield,
    chance: Chance,
    isOver: () => boolean,
    restMs: number,
    counts: Map<string, number>,
  ): Promise<void> {
    for (;;) {
      const end = Date.now() + restMs / 2 + chance.below(restMs);
      while (Date.now() < end && !isOver()) await pause(50);
      const drawn = isOver() ? undefined : deck.draw(chance);
      if (drawn === undefined) return;
      const [name, fault] = drawn;
      let isHarmed = false;
      const controller = (): Promise<number> => {
        this.controller ??= { id: controllerOf(field, chance), faults: 0 };
        if (!isHarmed) this.controller.faults++;
        isHarmed = true;
        return this.controller.id;
      };
      field.nodes.note(`begin: ${name}`);
      await fault({ ...field, controller }, chance);
      field.nodes.note(`end: ${name}`);
      if (isHarmed && this.controller !== undefined && --this.controller.faults === 0) this.controller = undefined;
      counts.set(name, (counts.get(name) ?? 0) + 1);
    }
  }
}

/** Selects a controller, usually the active one. */
async function controllerOf({ nodes }: Battlefield, chance: Chance): Promise<number> {
  const random = chance.one(nodes.controllerIds);
  if (nodes.controllerIds.length === 1 || chance.often(0.25)) return random;
  return (await quorumStatus(nodes.controllers()))?.leaderId ?? random;
}
