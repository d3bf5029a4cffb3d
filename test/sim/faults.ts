/** Everything that can go wrong in a simulated world. Each seed uses a random part of the list. */
import type { ClientEndpoint } from './environment.ts';
import { hostOf } from './layouts.ts';
import { Link, LONGEST_REQUEST_MS } from './link.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { Death, SimulatedNode } from './simulated-node.ts';
import type { SimulatedWorld } from './world.ts';

interface Strike {
  readonly world: SimulatedWorld;
  readonly random: SeededRandom;
  /** The node that is hit. No progress is expected of it for `forMs`. */
  readonly node: SimulatedNode;
  readonly others: readonly SimulatedNode[];
  readonly forMs: number;
  /** A fault that waits for an operation of the disk lets up to this many pass. Default: 60. */
  readonly mostOperations?: number;
}

/** Returns false if it has done nothing. */
type Fault = (strike: Strike) => boolean | void | Promise<boolean | void>;

const MINUTE_MS = 60_000;
/** Longer than a broker session, and than a follower may lag. */
const LONGEST_HOLD_MS = 3000;
const NEEDS_SPACE: ReadonlySet<string> = new Set(['write', 'sync', 'make directory']);

const OF_ANY_NODE = {
  kill: (strike) => die(strike, 'kill'),
  'power cut': (strike) => die(strike, 'power cut'),
  'kill between two disk operations': (strike) => dieAtOperation(strike, 'kill'),
  'power cut between two disk operations': (strike) => dieAtOperation(strike, 'power cut'),
  'clean stop': ({ world, node, forMs }) => void world.supervise(node.stop().then((isDown) => isDown && node.startAfter(forMs))),
  'clean stop, then a power cut': ({ world, random, node, forMs }) => {
    const cut = (isDown: boolean): void => {
      if (!isDown) return;
      // The checkers are not told, so they allow no loss.
      node.files = node.files.crash(random);
      node.startAfter(forMs);
    };
    void world.supervise(node.stop().then(cut));
  },
  'hanging disk, then a power cut': async (strike) => {
    const forMs = strike.random.between(200, 1000);
    delayDisk({ ...strike, forMs }, (leftMs) => leftMs);
    strike.node.sicken(forMs);
    await strike.world.scheduler.sleep(forMs - 1, 'fault');
    // A commit of the file system's journal stores the names of new segments.
    if (strike.random.oneIn(2)) strike.node.files.syncEverything('directory');
    return die(strike, 'power cut');
  },
  pause: ({ node, forMs }) => node.freeze(forMs),
  'disk error': (strike) => failDisk(strike, 'EIO', strike.random.oneIn(2)),
  'full disk': (strike) => failDisk(strike, 'ENOSPC', true),
  'deleted files in use': holdDeletedFiles,
  'slow disk': (strike) => delayDisk(strike, (leftMs) => Math.min(leftMs, strike.random.below(700))),
  'hanging disk': (strike) => delayDisk(strike, (leftMs) => leftMs),
  'held disk operation': holdDiskOperation,
  'connections cut': ({ world, random }) => {
    for (const link of [...world.links]) if (random.oneIn(2)) link.close();
  },
  'clock set': ({ world, random }) => void (world.scheduler.skewMs += random.between(-10 * MINUTE_MS, 30 * MINUTE_MS)),
  'machine stalled': ({ world, random }) => {
    world.scheduler.stall(random.between(100, 3 * MINUTE_MS));
    for (const node of world.nodes) node.sicken(0);
  },
} satisfies Record<string, Fault>;

const OF_CLUSTERS = {
  'time skipped': async ({ world, random }) => {
    for (let i = random.between(1, 8); i > 0; i--) {
      const stepMs = random.between(100, 2000);
      for (const node of world.nodes) {
        node.clock.skip(stepMs);
        node.sicken(0);
      }
      await world.scheduler.sleep(random.below(50), 'fault');
    }
  },
  'replaced disk': (strike) => die(strike, 'kill') && replaceDisk(strike),
  'all nodes stop': stopAll,
  'all nodes stop, and a disk is replaced': async (strike) => (await stopAll(strike)) && replaceDisk(strike),
  'a voter lags, all voters stop, and another loses its disk': emptyOneOfMajority,
  'all voters stop, and a majority loses its disks': emptyMajority,
  'power cut, then a kill': async (strike) => {
    const { world, random, others } = strike;
    if (!die({ ...strike, forMs: random.below(300) }, 'power cut')) return false;
    const next = { ...strike, node: random.pick(others), forMs: random.between(1000, 3000) };
    for (let tries = 0; tries < 500 && !die(next, 'kill'); tries++) await world.scheduler.sleep(random.between(1, 10), 'fault');
    return true;
  },
  'former leader answers a restarted voter': restartBesideFormerLeader,
  'power cut without followers': async (strike) => {
    const { world, random, node, others, forMs } = strike;
    for (const other of others) if (world.brokers.includes(other)) disconnect(world, 'cut', other, node, forMs);
    await world.scheduler.sleep(Math.max(0, forMs - random.below(200)), 'fault');
    return die({ ...strike, forMs: random.below(3000) }, 'power cut');
  },
  'cut off': ({ world, random, node, others, forMs }) => disconnect(world, 'cut', node, random.pick(others), forMs),
  silence: ({ world, random, node, others, forMs }) => disconnect(world, 'silence', node, random.pick(others), forMs),
  'held connection': ({ random, node, others }) => {
    const other = random.pick(others);
    const forMs = random.between(200, LONGEST_HOLD_MS);
    for (const one of [node, other]) one.sicken(forMs);
    return node.holdOneConnection(other.port, forMs);
  },
  isolation: ({ world, random, node, others, forMs }) => {
    const how = random.pick(['cut', 'silence'] as const);
    const isOneWay = random.oneIn(2);
    const isOutgoing = random.oneIn(2);
    for (const other of others) {
      if (!isOneWay || isOutgoing) world[how](node, other, forMs);
      if (!isOneWay || !isOutgoing) world[how](other, node, forMs);
      // The other nodes cannot tell which of them is at fault.
      if (isOneWay) other.sicken(forMs);
    }
  },
  'name fails': (strike) => failName(strike, 0),
  'name fails slowly': (strike) => failName(strike, strike.random.pick([8000, 20_000, 20_000])),
  'new address': (strike) => die(strike, 'kill') && strike.world.names.move(hostOf(strike.node.id)),
} satisfies Record<string, Fault>;

/** These hit a process of Blumfeld's own client, and its connections to a broker. */
const OF_CLIENTS = {
  'late request': ofClient((client, { world, node, forMs }) => world.silence(client, node, forMs)),
  'late response': ofClient((client, { world, node, forMs }) => world.silence(node, client, forMs)),
  'lost response': ofClient((client, { world, random, node, forMs }) => {
    world.silence(node, client, forMs);
    world.scheduler.at(random.below(forMs), 'lost response', () => client.cut(node.port));
  }),
  'overtaken request': ofClient((client, { world, random, node, forMs }) => {
    client.stall(node.port, 4 * Math.min(forMs, 2500));
    world.scheduler.at(random.below(forMs), 'overtaken request', () => client.cut(node.port));
  }),
  'client cut off': ofClient((client, { world, node, forMs }) => world.cut(client, node, forMs)),
  'client paused': ofClient((client, { forMs }) => client.freeze(forMs)),
} satisfies Record<string, Fault>;

const FAULTS = { ...OF_ANY_NODE, ...OF_CLUSTERS, ...OF_CLIENTS };

export type FaultName = keyof typeof FAULTS;

/** These sometimes last longer than the bound for progress. */
const LASTING: readonly FaultName[] = ['kill', 'pause', 'hanging disk', 'slow disk', 'isolation', 'name fails slowly'];

export const NODE_FAULTS = Object.keys(OF_ANY_NODE) as FaultName[];
export const CLUSTER_FAULTS = Object.keys(OF_CLUSTERS) as FaultName[];
export const CLIENT_FAULTS = Object.keys(OF_CLIENTS) as FaultName[];

/** Makes a few faults of the plan happen. */
export async function injectFaults(world: SimulatedWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  const { scheduler, plan } = world;
  for (let left = plan.faults.length === 0 ? 0 : random.between(1, 8); left > 0; left--) {
    await scheduler.sleep(random.between(1, random.oneIn(4) ? 3000 : 300), 'fault');
    if (isOver()) return;
    const leader = world.controllers.find(({ broker }) => broker?.services.controller.isActive);
    const node = (random.oneIn(2) && leader) || random.pick(world.nodes);
    const name = random.pick(plan.faults) as FaultName;
    const isLong = LASTING.includes(name) && random.oneIn(3);
    const forMs = isLong ? random.between(15_000, 20_000) : random.between(1, random.pick([300, 300, 5000]));
    node.sicken(forMs);
    await strike(name, { world, random, node, forMs });
    // Another fault would often take the majority, and no progress would be due.
    if (isLong && !random.oneIn(3)) await scheduler.sleep(forMs, 'fault');
  }
}

export async function strike(name: FaultName, hit: Omit<Strike, 'others'>): Promise<void> {
  const { world, node, forMs } = hit;
  world.note(`${name}: node ${node.id}, ${forMs} ms`);
  const fault: Fault = FAULTS[name];
  if ((await fault({ ...hit, others: world.nodes.filter((one) => one !== node) })) !== false) world.count(name);
}

function die({ world, node, forMs }: Strike, kind: Death): boolean {
  if (node.state === 'down' || !world.tolerance.allows(node, kind)) return false;
  node.die(kind, forMs);
  return true;
}

function replaceDisk({ world, random, node }: Strike): boolean {
  if (node.state !== 'down' || !world.tolerance.allows(node, 'lost disk')) return false;
  const [, ...withoutMetadata] = node.logDirectories;
  if (withoutMetadata.length > 0 && random.oneIn(2)) node.replaceDirectory(random.pick(withoutMetadata));
  else node.replaceDisk(random.oneIn(3));
  return true;
}

async function stopAll(strike: Strike): Promise<boolean> {
  const { world, random, forMs } = strike;
  const how = random.pick(['kill', 'power cut', 'clean stop'] as const);
  if (how === 'clean stop') await Promise.all(world.nodes.map((node) => node.stop()));
  for (const node of world.nodes) {
    const hit = { ...strike, node, forMs: 1 + random.below(Math.min(forMs, 3000)) };
    // A power cut of one broker would rule out the death of the others.
    const kind = how === 'power cut' && (world.syncsEverything || !world.brokers.includes(node)) ? how : 'kill';
    if (!die(hit, kind) && node.state === 'down') node.startAfter(hit.forMs);
  }
  return true;
}

/** Only one voter has the latest metadata afterwards. No other fault may keep it away while the empty voter abstains. */
async function emptyOneOfMajority(strike: Strike): Promise<boolean> {
  const { world, random, node } = strike;
  const [lagging] = world.controllers.filter((one) => one !== node);
  const isQuiet = (): boolean => world.isWhole && strike.others.every(({ hasFault }) => !hasFault);
  if (lagging === undefined || world.brokers.includes(node) || !world.tolerance.allows(node, 'lost disk') || !isQuiet())
    return false;
  lagging.die('kill');
  await world.scheduler.sleep(1500, 'fault');
  for (const one of world.controllers) one.state === 'down' ? one.startAfter(1) : one.die('kill', random.between(1, 3000));
  node.replaceDisk(false);
  await world.scheduler.sleep(8000, 'fault');
  return true;
}

/** The intact voter has all metadata, and starts first. No other fault may keep it from answering the empty ones. */
async function emptyMajority({ world, random }: Strike): Promise<boolean> {
  const { controllers, scheduler } = world;
  if (controllers.length < 3 || controllers.some((one) => world.brokers.includes(one))) return false;
  await world.until(() => world.nodes.every(({ hasFault }) => !hasFault));
  const intact = controllers.find(({ broker }) => broker?.services.controller.isActive);
  if (intact === undefined || !world.isWhole) return false;
  if (controllers.some(({ promises }) => promises?.epoch !== intact.promises?.epoch)) return false;

  const emptied = controllers.filter((one) => one !== intact);
  for (const one of controllers) one.die('kill', one === intact ? 1 : undefined);
  for (const one of emptied) one.replaceDisk(false);

  // With a slow disk, the voter listens seconds before it answers.
  await world.within(
    LONGEST_REQUEST_MS,
    () => `voter ${intact.id} does not open its port`,
    () => world.network.inUse.ports.includes(intact.port),
  );
  const link = new Link(world, intact.port, 'operator', random).requireAnswers();
  await link.request('apiVersions', 0, {});
  link.close();

  for (const one of emptied) one.startAfter(random.between(1000, 1005));
  await scheduler.sleep(8000, 'fault');
  return true;
}

/** Only the former leader answers the restarted voter, and it lacks committed records. */
async function restartBesideFormerLeader(strike: Strike): Promise<boolean> {
  const { world, random } = strike;
  const { controllers, scheduler } = world;
  const former = controllers.find(({ broker }) => broker?.services.controller.isActive);
  const [restarted, third] = controllers.filter((one) => one !== former);
  if (former === undefined || restarted === undefined || third === undefined) return false;

  // The former leader resigns 1.5 fetch timeouts after the cut.
  const cutMs = random.between(500, 900);
  for (const one of [restarted, third]) {
    disconnect(world, 'cut', one, former, cutMs);
    disconnect(world, 'cut', former, one, 2000);
  }
  await scheduler.sleep(cutMs, 'fault');
  third.freeze(random.between(300, 1000));
  return die({ ...strike, node: restarted, forMs: 1 }, 'kill');
}

/** Resolves when `hit` has returned true for an operation of the disk, or after `forMs`. The node may restart meanwhile. */
async function atOperations(strike: Strike, forMs: number, hit: (operation: string, path: string) => boolean) {
  const { world, random, node, mostOperations = 60 } = strike;
  let left = random.below(mostOperations);
  let isHit = false;
  const before = (operation: string, path: string): void => void (left-- <= 0 && !isHit && (isHit = hit(operation, path)));
  node.beforeOperation = before;
  node.sicken(forMs);
  const endMs = world.scheduler.nowMs + forMs;
  await world.until(() => isHit || world.scheduler.nowMs >= endMs);
  if (node.beforeOperation === before) node.beforeOperation = undefined;
  return isHit;
}

const dieAtOperation = (strike: Strike, kind: Death): Promise<boolean> => atOperations(strike, 2000, () => die(strike, kind));

async function failDisk(strike: Strike, code: 'EIO' | 'ENOSPC', isLasting: boolean): Promise<boolean> {
  const { world, node, forMs } = strike;
  let hasFailed = false;
  await atOperations(strike, Math.min(3000, 500 + forMs), (operation, path) => {
    const isSpared = (hasFailed && !isLasting) || (code === 'ENOSPC' && !NEEDS_SPACE.has(operation));
    if (isSpared || !world.tolerance.allows(node, 'kill')) return false;
    hasFailed = true;
    return node.failDisk(operation, path, code);
  });
  if (node.isFailing) node.die('kill', 0);
  return hasFailed;
}

/** A virus scanner has the deleted files open, even during a restart. The node has to go on, and to remove them afterwards. */
function holdDeletedFiles({ world, node, forMs }: Strike): void {
  node.deletedInUseUntilMs = world.scheduler.nowMs + 3 * forMs;
}

function delayDisk({ world: { scheduler }, node, forMs }: Strike, delayMs: (leftMs: number) => number): void {
  const endMs = scheduler.nowMs + forMs;
  node.diskDelayMs = () => delayMs(Math.max(0, endMs - scheduler.nowMs));
}

/** One operation waits, and later ones overtake it. */
async function holdDiskOperation({ world, random, node }: Strike): Promise<boolean> {
  const { scheduler } = world;
  // Syncs are so frequent that they would take most strikes.
  const sparesSyncs = world.plan.disk !== undefined && random.oneIn(2);
  const endMs = scheduler.nowMs + 1000;
  const { diskDelayMs } = node;
  let left = random.between(1, 4);

  node.diskDelayMs = (operation, path) => {
    if ((sparesSyncs && operation === 'sync') || --left !== 0) return diskDelayMs(operation, path);
    const forMs = random.between(200, LONGEST_HOLD_MS);
    world.note(`node ${node.id} waits ${forMs} ms: ${operation} ${path}`);
    node.sicken(forMs);
    return forMs;
  };
  await world.until(() => left <= 0 || scheduler.nowMs >= endMs);
  node.diskDelayMs = diskDelayMs;
  return left <= 0;
}

function disconnect(world: SimulatedWorld, how: 'cut' | 'silence', from: SimulatedNode, to: SimulatedNode, forMs: number): void {
  for (const node of [from, to]) node.sicken(forMs);
  world[how](from, to, forMs);
}

/** The name of a container disappears with it. Sometimes only the name server is at fault. */
function failName(strike: Strike, delayMs: number): void {
  const { world, random, node, forMs } = strike;
  if (!random.oneIn(6)) die(strike, 'kill');
  // Nodes use the result of a look-up for a second.
  node.sicken(forMs + 1000);
  world.names.fail(hostOf(node.id), delayMs, world.scheduler.nowMs + forMs);
}

function ofClient(hit: (client: ClientEndpoint, strike: Strike) => void): Fault {
  return (one) => hit(one.random.pick(one.world.processes.filter(({ clock }) => clock.isRunning)), one);
}
