/** Lets a seed limit the memory, the rates and the connections of clients, and runs the clients that reach these limits. */
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { setQuotas } from './admin.ts';
import { Client } from './client.ts';
import type { Plan } from './environment.ts';
import { Link } from './link.ts';
import { SeededRandom } from './seeded-random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { SimulatedWorld } from './world.ts';

export const LIMIT_EVENTS = ['memory occupied', 'quotas changed', 'connection rate exceeded', 'connection refused by a quota'];

/** Larger than any request of the workloads. */
const MEMORY_BYTES = 200_000;
/** More than a Produce request needs beside the value of its record. */
const OVERHEAD_BYTES = 130;
const CONNECTIONS_PER_SECOND = 40;
/** All other clients and nodes share one address. */
const CROWD_ADDRESS = '127.0.9.9';

/** Has random numbers of its own, and leaves two plans of three as they are. */
export function withClientLimits(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0x0011_8e20);
  if (plan.layout === 'only controllers' || !random.oneIn(3)) return plan;

  const memoryBytes = random.oneIn(4) ? undefined : MEMORY_BYTES;
  const connectionsPerSecond = random.oneIn(4) ? CONNECTIONS_PER_SECOND : undefined;
  const settings = {
    ...plan.settings,
    // With few windows, a quota delays a client for a short time.
    'quota.window.num': '2',
    ...(memoryBytes && { 'queued.max.request.bytes': `${memoryBytes}`, 'socket.request.max.bytes': `${memoryBytes}` }),
    ...(connectionsPerSecond && {
      'max.connection.creation.rate': `${connectionsPerSecond}`,
      'max.connections.per.ip.overrides': `${CROWD_ADDRESS}:${connectionsPerSecond}`,
    }),
    ...(random.oneIn(4) && { 'connections.max.idle.ms': '20000' }),
  };
  const limits = { memoryBytes, connectionsPerSecond, hasQuotas: random.oneIn(2) };
  return { ...plan, settings, limits, areClientsImpatient: !random.oneIn(4) };
}

/** Starts a client for each limit of the plan. Those that make a broker unresponsive count as faults. */
export function strainLimits(world: SimulatedWorld, isOver: () => boolean): Promise<void>[] {
  const { limits, faults } = world.plan;
  const repeat = async (name: string, most: number, act: (client: Client, node: SimulatedNode) => Promise<void>) => {
    const client = new Client(world, name);
    for (let left = client.random.between(1, most); left > 0 && !isOver(); left--) {
      await client.pause(500);
      await act(client, client.random.pick(world.brokers));
    }
  };

  const running = limits?.hasQuotas === true ? [changeQuotas(new Client(world, 'throttler'), isOver)] : [];
  if (faults.length === 0) return running;

  if (limits?.memoryBytes !== undefined)
    running.push(repeat('hoarder', 4, (client, node) => occupyMemory(client, node, client.random.between(50, 1000))));
  if (limits?.connectionsPerSecond !== undefined) running.push(repeat('crowd', 1, connectInCrowd));
  return running;
}

/** Produce requests overlap only without quotas, so these come and go. */
async function changeQuotas(client: Client, isOver: () => boolean): Promise<void> {
  const { random, world } = client;
  const allClients = { entityType: 'client-id', entityName: null };

  for (let left = random.between(1, 3); left > 0 && !isOver(); left--) {
    // As in Apache Kafka, a batch that exceeds the consumer's quota is never fetched.
    const quotas = { producer_byte_rate: random.pick([1500, 5000]), consumer_byte_rate: random.pick([10_000, 30_000]) };
    await setQuotas(client, allClients, quotas);
    world.count('quotas changed');
    await client.pause(4000);

    await setQuotas(client, allClients, { producer_byte_rate: undefined, consumer_byte_rate: undefined });
    await client.pause(500);
  }
}

/** Leaves large requests half sent. One leaves room for a few small requests, and two leave none. */
export async function occupyMemory(client: Client, node: SimulatedNode, forMs: number, count = client.random.pick([1, 1, 2])) {
  const { world, random } = client;
  if (node.state !== 'up') return;
  world.note(`${count} half-sent requests occupy the memory of node ${node.id} for ${forMs} ms`);
  world.count('memory occupied');
  node.sicken(forMs);

  const { starts } = node;
  const occupy = async (): Promise<void> => {
    const value = Buffer.alloc(MEMORY_BYTES - OVERHEAD_BYTES - random.below(400));
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: null, value, timestamp: 0 }] });
    const topicData = [{ name: 'absent', partitionData: [{ index: 0, records }] }];
    const link = new Link(world, node.port, 'large', random);
    const sendRest = link.interruptNextRequest();
    const answer = link.request('produce', 8, { acks: 1, timeoutMs: 1000, topicData }).catch(() => undefined);
    await world.scheduler.sleep(forMs, 'fault');

    random.pick([sendRest, () => link.leave(), () => link.close()])();
    await Promise.race([answer, untilClosedOrRestarted(world, [link], node, starts)]);
    link.close();
  };
  await Promise.all(Array.from({ length: count }, occupy));
}

/** Opens more connections at once than the broker or their address may. The seed goes on when each is served or closed. */
export async function connectInCrowd(client: Client, node: SimulatedNode): Promise<void> {
  const { world, random } = client;
  const hasQuota = random.oneIn(2);
  if (hasQuota) await setQuotas(client, { entityType: 'ip', entityName: CROWD_ADDRESS }, { connection_creation_rate: 5 });
  await client.pause(200);
  if (node.state !== 'up') return;

  const count = hasQuota ? 15 : 2 * CONNECTIONS_PER_SECOND;
  world.note(`${count} clients connect to node ${node.id}`);
  node.sicken(2000);
  const links = Array.from({ length: count }, () => new Link(world, node.port, client.name, random, CROWD_ADDRESS));
  const ask = async (link: Link): Promise<void> => {
    const answer = await link.request('apiVersions', 0, {}).catch(() => undefined);
    link.close();
    if (hasQuota && answer === undefined) world.count('connection refused by a quota');
  };
  const answers = Promise.all(links.map(ask));

  await untilClosedOrRestarted(world, links, node, node.starts);
  for (const link of links) link.close();
  await answers;
  if (!hasQuota) world.count('connection rate exceeded');
}

/** A power cut closes no connection. A timeout would also excuse a broker that forgets one. */
function untilClosedOrRestarted(world: SimulatedWorld, links: readonly Link[], node: SimulatedNode, starts: number) {
  return world.until(() => node.starts !== starts || links.every(({ isOpen }) => !isOpen));
}
