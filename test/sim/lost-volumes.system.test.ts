/**
 * Nodes lose their volumes, and start in every order. The records of an intact replica stay, or its node stops with a remedy,
 * which the test follows. `SEED=n` gives the cases another course.
 */
import { expect } from 'chai';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { targetsOf } from './cluster-model.ts';
import type { FakeFiles } from './fake-files.ts';
import { fetchToEnd } from './fetcher.ts';
import type { Layout, Settings } from './layouts.ts';
import { finish, recover } from './operator.ts';
import { produceIdempotently } from './producer.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const METADATA = '/data/__cluster_metadata-0';
const ORDERS = [
  [1, 2, 3],
  [1, 3, 2],
  [2, 1, 3],
  [2, 3, 1],
  [3, 1, 2],
  [3, 2, 1],
];
/** Two empty voters found a cluster within this time. */
const LATE_MS = 2000;
const SNAPSHOTS = { 'metadata.log.max.record.bytes.between.snapshots': '300' };

type Refusals = ReadonlyMap<SimulatedNode, string>;

function contentsOf(files: FakeFiles, folder = '/data'): [path: string, hex: string][] {
  return files.list(folder).flatMap(({ name, directory }) => {
    const path = `${folder}/${name}`;
    return directory ? contentsOf(files, path) : [[path, files.readFile(path).toString('hex')]];
  });
}

/** Opening the metadata log completes an earlier deletion of old records. */
const OF_DELETION = /__cluster_metadata-0\/(.*\.deleted|leader-epoch-checkpoint)$/;

const diskOf = ({ files }: SimulatedNode) => Object.fromEntries(contentsOf(files).filter(([path]) => !OF_DELETION.test(path)));

function expectUnchanged(node: SimulatedNode, before: Record<string, string> = {}): void {
  const now = diskOf(node);
  const changed = Object.keys({ ...before, ...now }).filter((path) => before[path] !== now[path]);
  demand(changed.length === 0, () => `node ${node.id} has changed ${changed.join(', ')}`);
}

/** Writes records, runs the scenario, and expects all records on all brokers. */
async function keepsRecords(
  plan: { readonly seed: number; readonly layout: Layout; readonly settings: Settings },
  scenario: (world: SimulatedWorld, refusals: Refusals) => Promise<void>,
): Promise<void> {
  const world = new SimulatedWorld({ ...plan, faults: [] });
  const refusals = new Map<SimulatedNode, string>();
  for (const node of world.nodes) node.onRefusal = (message) => void refusals.set(node, message);
  const ends = () => world.replicas().map(({ node, partition }) => `${node.id} ${partition.name} ${partition.log.logEndOffset}`);
  await world.run(async () => {
    await world.until(() => world.isWhole);
    const client = new Client(world, 'client');
    const targets = targetsOf([await createTopic(client, 'orders', 3, {})]);
    await Promise.all(targets.map((target) => produceIdempotently(new Client(world, `writer-${target.index}`), target, 3)));
    await recover(world);
    const before = ends();
    expect(before.filter((end) => !end.endsWith(' 0'))).to.have.length(9);
    // The checkers know only one history.
    const checkers = world.checkers.splice(0);
    await scenario(world, refusals);
    world.checkers.push(...checkers.filter((one) => one !== world.metadataChecker));
    await recover(world);
    expect(ends()).to.have.members(before);
    await fetchToEnd(client, targets);
    await finish(world);
  });
}

async function stopAll({ nodes }: SimulatedWorld): Promise<void> {
  await Promise.all(nodes.map((node) => node.stop()));
  for (const node of nodes) node.die('kill');
}

function settled(world: SimulatedWorld): Promise<void> {
  return world.within(
    30_000,
    () => 'a node neither gets ready nor stops',
    () => world.nodes.every(({ state }) => state !== 'starting'),
  );
}

async function followRemedyOfVoter(world: SimulatedWorld, node: SimulatedNode, message: string): Promise<void> {
  expect(message).to.include(
    'stop all nodes, move the data directories of the other controllers away, start this node, and then the others',
  );
  await stopAll(world);
  for (const other of world.controllers) if (other !== node) other.replaceDisk(false);
  node.start();
  await world.scheduler.sleep(LATE_MS);
}

async function followRemedyOfBrokers(world: SimulatedWorld, refusals: Refusals): Promise<void> {
  const offsetIn = (text: string): number => Number(/, offset (\d+)/.exec(text)?.[1]);
  const [latest, message] = [...refusals].reduce((a, b) => (offsetIn(b[1]) > offsetIn(a[1]) ? b : a));
  expect(message).to.include('stop all nodes, replace __cluster_metadata-0 of each controller with a copy');
  await stopAll(world);
  for (const { id, files } of world.controllers) {
    for (const [path] of contentsOf(files, METADATA)) files.remove(path);
    for (const [path, hex] of contentsOf(latest.files, METADATA)) files.writeFile(path, Buffer.from(hex, 'hex'));
    const line = new RegExp(`set (directory.id=\\S+) in meta.properties of node ${id}`).exec(message)?.[1];
    const identity = files.readFile('/data/meta.properties').toString();
    if (line !== undefined) files.writeFile('/data/meta.properties', identity.replace(/directory.id=.*/, line));
  }
}

describe('three simulated nodes with both roles', function () {
  this.timeout(600_000);

  async function loseAndStart(world: SimulatedWorld, refusals: Refusals, lost: number[], order: number[], gapMs: number) {
    const isClean = world.random.oneIn(2);
    if (isClean) await stopAll(world);
    for (const node of world.nodes) node.die('kill');
    const disks = new Map(world.nodes.map((node) => [node, diskOf(node)]));
    for (const node of world.nodes) if (lost.includes(node.id)) node.replaceDisk(false);
    // A single empty voter abstains for twice LATE_MS. If the last node started just then, chance would decide the election.
    const maxGapMs = lost.length === 1 ? 0.5 * LATE_MS : LATE_MS;
    for (const id of order) {
      world.nodes[id - 1]?.start();
      await world.scheduler.sleep(lost.includes(id) ? gapMs : Math.min(maxGapMs, 100 * gapMs));
    }
    await settled(world);
    // Only the first listed voter founds a cluster.
    const isLate = lost.length === 2 && lost.includes(1) && !lost.includes(order[2] ?? 0);
    if (gapMs === LATE_MS || (gapMs > 0 && !lost.includes(order[0] ?? 0))) expect(refusals.size).to.equal(isLate ? 1 : 0);
    for (const [node, message] of refusals) {
      if (isClean && gapMs === LATE_MS) expectUnchanged(node, disks.get(node));
      expect(lost).to.not.include(node.id);
      await followRemedyOfVoter(world, node, message);
    }
  }

  for (const lost of [[1], [2], [3], [1, 2], [1, 3], [2, 3]])
    for (const [index, order] of ORDERS.entries())
      it(`keep the records without the volume of ${lost.join(' and ')}, if they start in the order ${order.join(', ')}`, async () => {
        for (const gapMs of lost.length === 1 ? [LATE_MS] : [0, 10, LATE_MS]) {
          const seed = 100 * SEED + index + Number(lost.join('')) + gapMs;
          await keepsRecords(
            { seed, layout: 'combined nodes', settings: (SEED + index) % 2 === 0 ? SNAPSHOTS : {} },
            (world, refusals) => loseAndStart(world, refusals, lost, order, gapMs),
          );
        }
      });
});

describe('simulated brokers whose controllers have all lost their volumes', function () {
  this.timeout(600_000);

  const PASTS: Record<string, { readonly settings: Settings; readonly restarts: number; readonly ageMs: number }> = {
    'the same epoch': { settings: {}, restarts: 0, ageMs: 0 },
    'a higher epoch': { settings: {}, restarts: 2, ageMs: 0 },
    snapshots: { settings: SNAPSHOTS, restarts: 0, ageMs: 0 },
    // Old records are deleted once a minute.
    'a log without its first records': {
      settings: { ...SNAPSHOTS, 'metadata.max.retention.bytes': '1' },
      restarts: 1,
      ageMs: 62_000,
    },
  };

  for (const layout of ['one controller', 'three controllers'] as const)
    for (const [past, { settings, restarts, ageMs }] of Object.entries(PASTS))
      for (const areRunning of [false, true])
        it(`stop with a remedy while they ${areRunning ? 'run' : 'start'}, with ${layout} and ${past}`, () =>
          keepsRecords({ seed: SEED, layout, settings }, async (world, refusals) => {
            const { brokers, controllers } = world;
            for (let done = 0; done < restarts; done++) {
              for (const node of controllers) node.die('kill');
              await recover(world);
            }
            await world.scheduler.sleep(ageMs);
            if (!areRunning) await Promise.all(brokers.map((node) => node.stop()));
            for (const node of controllers) node.die('kill');
            for (const node of controllers) node.replaceDisk(false);
            const disks = brokers.map(diskOf);
            for (const node of world.nodes) node.start();
            await world.within(
              30_000,
              () => 'a broker goes on',
              () => brokers.every(({ state }) => state === 'down'),
            );
            if (!areRunning) for (const [index, node] of brokers.entries()) expectUnchanged(node, disks[index]);
            await followRemedyOfBrokers(world, refusals);
          }));
});
