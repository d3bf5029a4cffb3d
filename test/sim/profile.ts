/** Nodes start from a profile while faults happen. A ready node has the whole profile, and a reset returns to it. */
import { toNumericAcl } from '../../src/admin/acls.ts';
import { loadProfile } from '../../src/broker/like/imitation.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { Client } from './client.ts';
import type { Plan } from './environment.ts';
import { FakeFiles } from './fake-files.ts';
import { type FaultName, injectFaults, strike } from './faults.ts';
import type { LaboratoryChecker } from './laboratory-checker.ts';
import { consume, write } from './laboratory-clients.ts';
import { idsOf } from './layouts.ts';
import { recover } from './operator.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';
import type { SimulatedWorld } from './world.ts';

const FILE = '/profile.json';
/** Clients use this topic so seldom that a reset often keeps it. */
export const SELDOM = 'seldom';
/** A broker that is started by itself waits this long for the others. */
const JOIN_MS = 10_000;

const ACL = {
  principal: 'User:billing',
  resourceType: 'TOPIC',
  resourceName: 'orders',
  patternType: 'LITERAL',
  operation: 'READ',
  permissionType: 'ALLOW',
  host: '*',
} as const;

const PROFILE = {
  brokers: 3,
  settings: { 'super.users': 'User:ANONYMOUS' },
  topics: { orders: 2, [SELDOM]: { partitions: 2, replicationFactor: 3, configs: { 'retention.ms': -1 } } },
  acls: [ACL],
  quotas: [{ user: 'billing', values: { producer_byte_rate: 1024 } }],
};

/** `knowsBrokers`: one program starts all nodes, as `Cluster.start` does. */
export async function profileOf({ like, layout }: Plan, knowsBrokers: boolean): Promise<Plan['profile']> {
  const files = new FakeFiles();
  files.writeFile(FILE, Buffer.from(JSON.stringify({ ...PROFILE, release: like })));
  const imitation = await loadProfile(FILE, { keepsInitialRebalanceDelay: true }, files);
  const brokersOfCluster = layout !== 'single broker' && knowsBrokers ? idsOf(layout).brokers.length : undefined;
  return () => ({ imitation, brokersOfCluster });
}

export async function startUnderFaults(world: SimulatedWorld): Promise<void> {
  const { random, checkers, plan, scheduler } = world;
  const checker = {
    onReady(node: SimulatedNode): void {
      const image = node.broker?.services.image;
      const problem = rightsDifference(image) ?? (world.brokers.includes(node) ? topicDifference(image) : undefined);
      demand(problem === undefined, () => `node ${node.id} is ready, but ${problem}`);
    },
  };
  checkers.push(checker);
  const node = random.pick(random.oneIn(3) ? world.brokers : world.controllers);
  await afterMetadataWrites(world, node, random.between(1, world.isSingle ? 6 : 12));
  if (plan.faults.length > 0 && !world.isWhole) {
    const forMs = random.between(1, random.pick([300, 5000, 20_000]));
    node.sicken(forMs);
    world.count('profile: fault during the start');
    await strike(random.pick(plan.faults) as FaultName, { world, random, node, forMs });
    await injectFaults(world, random, () => world.isWhole);
  }
  await recover(world);
  checkers.splice(checkers.indexOf(checker), 1);
  const replicas = world.image?.partition(SELDOM, 0)?.replicas.length;
  const mayLackBrokers = plan.profile?.().brokersOfCluster === undefined && scheduler.nowMs >= JOIN_MS;
  demand(mayLackBrokers || replicas === world.brokers.length, () => `${SELDOM} has ${replicas} replicas`);
}

/** The steps of a start take a few milliseconds, so a fault at a random time would seldom come between them. */
async function afterMetadataWrites(world: SimulatedWorld, node: SimulatedNode, count: number): Promise<void> {
  let left = count;
  const written = new Promise<void>((resolve) => {
    node.beforeOperation = (operation, path) => {
      if (operation === 'write' && /__cluster_metadata-0\/\d+\.log$/.test(path) && --left === 0) resolve();
    };
  });
  await Promise.race([written, world.until(() => world.isWhole)]);
  node.beforeOperation = undefined;
}

export const profileDifference = (image: MetadataImage | undefined): string | undefined =>
  rightsDifference(image) ?? topicDifference(image);

function rightsDifference(image: MetadataImage | undefined): string | undefined {
  const acls = Array.from(image?.acls.values() ?? [], ({ principal }) => principal).join();
  if (acls !== ACL.principal) return `the ACLs name [${acls}]`;
  const quotas = Array.from(image?.clientQuotas.values() ?? [], ({ values }) => [...values]).join();
  return quotas === 'producer_byte_rate,1024' ? undefined : `the quotas are [${quotas}]`;
}

function topicDifference(image: MetadataImage | undefined): string | undefined {
  const counts = Object.keys(PROFILE.topics).map((name) => image?.topicsByName.get(name)?.partitions.size ?? 0);
  if (counts.some((count) => count !== 2)) return `the topics of the profile have ${counts.join(' and ')} partitions`;
  const configs = [...(image?.configsOf(ConfigResourceType.TOPIC, SELDOM) ?? [])].join();
  return configs === 'retention.ms,-1' ? undefined : `${SELDOM} has the configs [${configs}]`;
}

/** Makes one change that a reset has to undo. */
export async function departFromProfile(client: Client, checker: LaboratoryChecker): Promise<void> {
  const acl = toNumericAcl({ ...ACL, principal: 'User:other' });
  const quota = {
    entity: [{ entityType: 'user', entityName: 'billing' }],
    ops: [{ key: 'producer_byte_rate', value: 5, remove: false }],
  };
  const resources = [{ resourceType: ConfigResourceType.TOPIC, resourceName: SELDOM, configs: [] }];
  const topics = [{ name: SELDOM, count: 3, assignments: null }];
  await client.random.pick<() => Promise<unknown>>([
    () => write(client, false, SELDOM),
    () => consume(client, checker, SELDOM),
    () => client.askAny('alterConfigs', 2, { resources, validateOnly: false }),
    () => client.askAny('createPartitions', 3, { topics, timeoutMs: 2000, validateOnly: false }),
    () => client.askAny('createAcls', 2, { creations: [{ ...acl, resourcePatternType: acl.patternType }] }),
    () => client.askAny('alterClientQuotas', 1, { entries: [quota], validateOnly: false }),
  ])();
}
