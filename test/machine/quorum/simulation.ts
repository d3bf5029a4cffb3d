/** One seed: a quorum runs with faults, then a majority has to commit, and at last all nodes have to catch up. */
import { buildVotersForKraftVersionUpgrade } from '../../../src/machine/quorum/description.ts';
import { isVoterEntryOutdated, isVoter, getLeaderHighWatermark, votersOf } from '../../../src/machine/quorum/quorum.ts';
import { stepQuorum } from '../../../src/machine/quorum/step.ts';
import { demand, Violation } from '../../sim/violation.ts';
import { SimulatedLog } from './simulated-log.ts';
import { SimulatedQuorum } from './simulated-quorum.ts';
import { SimulatedVoter, staticVoters, voterOf } from './simulated-voter.ts';

/** Short timeouts put more elections into the same number of events. */
const TIMEOUTS = { electionTimeoutMs: 100, electionBackoffMaxMs: 100, fetchTimeoutMs: 200, retryBackoffMs: 15 };
const FAULTS = 16;
const MAX_MS_BETWEEN_FAULTS = 150;
const RECOVERY_MS = 20 * TIMEOUTS.fetchTimeoutMs;
const BROKER_ID = 9;

/**
 * `static`: listed voters, which may raise kraft.version. `logged`: voters in the log, one of which may lose its disk.
 * `changing`: the leader adds and removes voters, as Apache Kafka's does. `upgrade`: the nodes start with an earlier release.
 */
const KINDS = ['static', 'logged', 'changing', 'upgrade'] as const;

interface Scene {
  readonly world: SimulatedQuorum;
  readonly kind: (typeof KINDS)[number];
  readonly voterIds: readonly number[];
  readonly controllers: readonly SimulatedVoter[];
  readonly nodes: readonly SimulatedVoter[];
  /** Dedicated controllers of an earlier release, which do nothing until they are upgraded. */
  readonly idle: Set<SimulatedVoter>;
  wiped: SimulatedVoter | undefined;
}

export interface Outcome {
  readonly events: number;
  readonly leaders: number;
  readonly committed: number;
}

/** Throws a Violation with the seed. `machine` lets a test plant a mistake. */
export function simulateQuorum(seed: number, trace?: (line: string) => void, machine = stepQuorum): Outcome {
  const world = new SimulatedQuorum(seed, TIMEOUTS, machine);
  world.trace = trace && ((line) => trace(`${world.nowMs} ${line}`));
  try {
    const scene = setUp(world, KINDS[seed % KINDS.length] ?? 'static');
    runWithFaults(scene);
    runMajority(scene);
    runAll(scene);
  } catch (error) {
    const why = error instanceof Violation ? error.message : (error as Error).stack;
    throw new Violation(`SEED=${seed} fails at ${world.nowMs} ms: ${why}`, { cause: error });
  }
  return { events: world.events, leaders: world.auditor.leaders.size, committed: world.auditor.committed.length };
}

function setUp(world: SimulatedQuorum, kind: Scene['kind']): Scene {
  const { random } = world;
  const voterIds = shuffled(world, random.oneIn(3) ? [1, 2, 3, 4, 5] : [1, 2, 3]);
  const ids = kind === 'changing' ? [1, 2, 3, 4, 5] : voterIds;
  const isLogged = kind === 'logged' || kind === 'changing';
  const bootstrapServers = isLogged ? ids.map((port) => ({ host: 'node', port })) : [];
  const hasOwnOrder = kind === 'static' && random.oneIn(4);
  const nodeOf = (id: number): SimulatedVoter => {
    const listed = isLogged ? [] : staticVoters(hasOwnOrder ? shuffled(world, voterIds) : voterIds);
    const settings = { self: voterOf(id), isController: id !== BROKER_ID, staticVoters: listed, bootstrapServers };
    return new SimulatedVoter(
      world,
      settings,
      isLogged && voterIds.includes(id) ? voterIds.map((one) => voterOf(one)) : undefined,
    );
  };
  const controllers = ids.map(nodeOf);
  const nodes = random.oneIn(2) ? controllers : [...controllers, nodeOf(BROKER_ID)];
  const scene = { world, kind, voterIds, controllers, nodes, idle: new Set<SimulatedVoter>(), wiped: undefined };
  if (kind === 'upgrade') useEarlierRelease(scene);
  world.trace?.(`${kind}, voters ${voterIds.join()}`);
  return scene;
}

function useEarlierRelease({ world, voterIds, controllers, idle }: Scene): void {
  const areDedicated = world.random.oneIn(2);
  for (const node of controllers) {
    const isFirst = node.id === voterIds[0];
    node.settings = { ...node.settings, staticVoters: staticVoters(voterIds.slice(0, 1)), isController: isFirst, isOld: true };
    if (areDedicated && !isFirst) idle.add(node);
  }
}

function upgrade({ world, voterIds, idle }: Scene, node: SimulatedVoter): void {
  if (node.settings.isOld !== true) return;
  node.crash('kill');
  world.trace?.(`${node.id} is upgraded`);
  node.settings = { ...node.settings, staticVoters: staticVoters(voterIds), isController: true, isOld: false };
  idle.delete(node);
}

function shuffled<T>({ random }: SimulatedQuorum, items: readonly T[]): T[] {
  const left = [...items];
  return items.flatMap(() => left.splice(random.below(left.length), 1));
}

function start({ world, idle }: Scene, node: SimulatedVoter): void {
  if (idle.has(node)) return;
  node.clockRate = world.random.oneIn(3) ? world.random.between(70, 140) / 100 : 1;
  node.start();
}

function runWithFaults(scene: Scene): void {
  const { world, nodes } = scene;
  const { random, conditions } = world;
  conditions.accidentsOneIn = random.pick([0, 200, 40, 15]);
  conditions.crashesOneIn = random.pick([0, 20, 6]);
  conditions.killsNewLeaders = random.oneIn(3);
  conditions.maxLatencyMs = random.pick([2, 5, 12]);
  conditions.maxSyncMs = random.pick([2, 6, 15]);
  conditions.maxRecordsPerFetch = random.pick([1, 3, 100]);
  for (const node of nodes) world.after(random.oneIn(5) ? random.below(1000) : 0, () => start(scene, node));
  for (let count = 0; count < FAULTS; count++) {
    world.run(random.below(MAX_MS_BETWEEN_FAULTS));
    for (let records = random.below(4); records > 0; records--) for (const node of nodes) node.append();
    change(scene);
    world.run(random.below(2 * conditions.maxSyncMs));
    fault(scene);
  }
  conditions.accidentsOneIn = 0;
  conditions.crashesOneIn = 0;
  conditions.killsNewLeaders = false;
  conditions.maxRecordsPerFetch = 100;
}

function fault(scene: Scene): void {
  const { world, nodes } = scene;
  const { random } = world;
  const node = (random.oneIn(2) ? nodes.find(({ isLeader }) => isLeader) : undefined) ?? random.pick(nodes);
  const others = nodes.filter((other) => other !== node);
  const restart = (one: SimulatedVoter): void => {
    one.crash(random.oneIn(2) ? 'kill' : 'power');
    world.after(random.below(random.oneIn(2) ? 20 : 400), () => start(scene, one));
  };
  const what = random.oneIn(2) ? 'packets' : 'connections';
  random.pick([
    () => restart(node),
    () => restart(node),
    () => (random.oneIn(3) ? nodes : [node, random.pick(others)]).forEach(restart),
    () => node.pause(random.below(500)),
    () => node.hang(random.below(800), random.oneIn(2) ? 'disk' : 'log'),
    () => world.cut(node.id, random.pick(others).id, what),
    () => others.forEach(({ id }) => world.cut(node.id, id, what)),
    () => others.forEach(({ id }) => world.cut(id, node.id, what)),
    () => world.mend(nodes.map(({ id }) => id)),
    () => world.mend(nodes.map(({ id }) => id)),
    () => world.mend(nodes.map(({ id }) => id)),
    () => node.takeSnapshot(!random.oneIn(3)),
    () => {
      const isStopping = random.oneIn(2);
      if (node.settings.isOld !== true) node.resign(isStopping);
      if (isStopping) world.after(random.below(30), () => restart(node));
    },
  ])();
}

/** What an administrator does in this kind of scene. */
function change(scene: Scene): void {
  const { world, kind, controllers } = scene;
  const node = world.random.pick(controllers);
  if (kind === 'changing') return controllers.forEach((leader) => changeVoters(leader, node));
  if (!world.random.oneIn(kind === 'upgrade' ? 3 : 10)) return;
  if (kind === 'static') return controllers.forEach(raiseKraftVersion);
  if (kind === 'upgrade') upgrade(scene, node);
  else if (scene.wiped === undefined && world.random.oneIn(3)) {
    node.crash('power');
    scene.wiped = node;
    node.log = new SimulatedLog();
    node.stored = undefined;
    node.settings = { ...node.settings, self: voterOf(node.id, 'new directory') };
  } else {
    node.crash('kill');
    node.settings = { ...node.settings, self: { ...node.settings.self, maxVersion: node.settings.self.maxVersion + 1 } };
  }
  start(scene, node);
}

function raiseKraftVersion(leader: SimulatedVoter): void {
  const { quorum, log } = leader;
  const voters =
    quorum && log.voters === undefined && getLeaderHighWatermark(quorum) > 0
      ? buildVotersForKraftVersionUpgrade(quorum)
      : undefined;
  if (voters !== undefined) leader.append(voters);
}

/** Adds or removes the node by Apache Kafka's rules: one change at a time, and a leader that has removed itself then resigns. */
function changeVoters(leader: SimulatedVoter, node: SimulatedVoter): void {
  const { quorum, log } = leader;
  if (quorum === undefined || getLeaderHighWatermark(quorum) <= (log.voters?.offset ?? 0)) return;
  if (!isVoter(quorum)) return leader.resign(false);
  const voters = votersOf(quorum);
  const others = voters.filter(({ id }) => id !== node.id);
  if (others.length === voters.length) leader.append([...voters, node.settings.self]);
  // A crash while one of two voters is removed may leave a quorum that cannot elect, as SPEC.md says.
  else if (others.length > 1) leader.append(others);
}

/** The other nodes stay as the faults have left them, go down, or their disks hang. */
function runMajority(scene: Scene): void {
  const { world, controllers } = scene;
  const majority = majorityOf(scene);
  // Restarts that the faults have planned may still come, but no crashes.
  world.run(30);
  world.mend(majority.map(({ id }) => id));
  for (const node of controllers) {
    if (majority.includes(node)) startUpgraded(scene, node);
    else if (world.random.oneIn(2)) node.crash(world.random.oneIn(2) ? 'kill' : 'power');
    else if (node.isLeader || world.random.oneIn(2)) node.hang(2 * RECOVERY_MS);
  }
  if (commitsNewRecord(scene)) return;
  const isAtLimit = waitsForMoreVoters(scene, majority) || waitsForVoterWithLog(scene, majority);
  demand(isAtLimit, () => `Q8: the majority ${majority.map(({ id }) => id).join()} commits nothing`);
  startAll(scene);
  demand(commitsNewRecord(scene), () => 'Q8: all voters together commit nothing');
}

/** A limit in SPEC.md: of five voters, one votes only for the founder, and another one's log is ahead of the founder's. */
function waitsForMoreVoters({ voterIds }: Scene, majority: readonly SimulatedVoter[]): boolean {
  const founder = majority.find(({ id }) => majority.some(({ quorum }) => quorum?.legacyLeaderId === id))?.log;
  if (founder === undefined || voterIds.length < 5) return false;
  return majority.some(({ log }) => (log.lastEpoch - founder.lastEpoch || log.endOffset - founder.endOffset) > 0);
}

/** A limit in SPEC.md: empty voters found no cluster while a voter with a log answers them, even if its own requests are lost. */
function waitsForVoterWithLog({ controllers }: Scene, majority: readonly SimulatedVoter[]): boolean {
  if (majority.some(({ log }) => log.endOffset > 0)) return false;
  return controllers.some(({ quorum, log }) => quorum !== undefined && log.endOffset > 0);
}

function startAll(scene: Scene): void {
  scene.world.mend(scene.nodes.map(({ id }) => id));
  for (const node of scene.nodes) startUpgraded(scene, node);
}

function startUpgraded(scene: Scene, node: SimulatedVoter): void {
  upgrade(scene, node);
  if (node.quorum?.isStopping === true) node.crash('kill');
  node.endHang();
  start(scene, node);
}

function majorityOf({ world, kind, controllers, wiped }: Scene): readonly SimulatedVoter[] {
  if (kind === 'changing') return controllers;
  const able = shuffled(world, controllers).filter((node) => node !== wiped);
  const chosen = able.slice(0, (controllers.length >> 1) + 1);
  if (kind === 'logged') return chosen;
  // A voter that still applies the rule for earlier releases needs the voter that it lists first.
  const neededIds = chosen
    .filter(({ stored }) => (stored?.voterIds.length ?? 0) < 2)
    .map((one) => one.settings.staticVoters[0]?.id);
  return able.filter((node) => chosen.includes(node) || neededIds.includes(node.id));
}

function commitsNewRecord({ world, controllers }: Scene): boolean {
  const { committed } = world.auditor;
  const target = Math.max(...controllers.map(({ log }) => log.entries.length));
  const waitMs = TIMEOUTS.electionTimeoutMs / 2;
  for (let waitedMs = 0; waitedMs < RECOVERY_MS; waitedMs += waitMs) {
    for (const node of controllers)
      do node.append();
      while (node.isLeader && node.log.endOffset <= target && !node.isPaused);
    if (world.runUntil(() => committed.length > target, waitMs)) return true;
  }
  return false;
}

function runAll(scene: Scene): void {
  const { world, nodes, controllers } = scene;
  const { length } = world.auditor.committed;
  startAll(scene);
  const hasCaughtUp = ({ quorum }: SimulatedVoter): boolean => quorum !== undefined && quorum.highWatermark >= length;
  const isUpToDate = ({ log, settings }: SimulatedVoter): boolean =>
    !isVoterEntryOutdated(log.voters?.voters ?? [], settings.self);
  const isReleased = ({ quorum }: SimulatedVoter): boolean => quorum?.legacyLeaderId === -1;
  const isSettled = (): boolean => nodes.every(hasCaughtUp) && controllers.every((node) => isUpToDate(node) && isReleased(node));
  demand(world.runUntil(isSettled, RECOVERY_MS), () => 'Q8: not all nodes catch up, report their versions and may vote freely');
}
