/** A client of a simulated cluster. It finds the leader or coordinator for each request. */
import type { PartitionImage } from '../../src/machine/metadata/topic-image.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { coordinatorPartition } from '../../src/wire/java-hash.ts';
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../../src/wire/topic-name.ts';
import type { Client, Role } from './actor.ts';
import { ClusterClient } from './cluster-clients.ts';
import { ClusterModel, type TopicModel } from './cluster-model.ts';
import type { ClusterWorld } from './cluster-world.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';

const GROUP = 0;
const TRANSACTION = 1;

export class RoutedClient<W extends ClusterWorld = ClusterWorld> implements Client {
  readonly name: string;
  readonly random: SeededRandom;
  readonly world: W;
  private readonly client: ClusterClient;
  private readonly found = new Map<string, SimulatedNode>();

  constructor(world: W, name: string) {
    this.world = world;
    this.name = name;
    this.client = new ClusterClient(world, name);
    this.random = this.client.random;
  }

  async ask<N extends ApiName>(
    role: Role,
    api: N,
    apiVersion: number,
    body: ApiTypes[N]['requestDraft'],
  ): Promise<ApiTypes[N]['response'] | undefined> {
    const answer = await this.client.ask(await this.nodeFor(role), api, apiVersion, body);
    if (answer === undefined) this.refreshMetadata();
    return answer;
  }

  askAny<N extends ApiName>(
    api: N,
    apiVersion: number,
    body: ApiTypes[N]['requestDraft'],
  ): Promise<ApiTypes[N]['response'] | undefined> {
    return this.client.ask(this.random.pick(this.world.brokers), api, apiVersion, body);
  }

  private async nodeFor(role: Role): Promise<SimulatedNode> {
    const key = keyOf(role);
    for (;;) {
      const node = this.found.get(key) ?? (await this.find(role));
      if (node !== undefined) {
        this.found.set(key, node);
        return node;
      }
      await this.client.rest(100);
    }
  }

  private async find(role: Role): Promise<SimulatedNode | undefined> {
    const { brokers } = this.world;
    if ('topic' in role) {
      const answer = await this.askAny('metadata', 12, { topics: [{ topicId: role.topic.id, name: null }] });
      const partition = answer?.topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === role.index);
      return brokers.find(({ id }) => id === partition?.leaderId);
    }
    const [keyType, key] = 'group' in role ? [GROUP, role.group] : [TRANSACTION, role.transactionalId];
    const answer = await this.askAny('findCoordinator', 6, { keyType, coordinatorKeys: [key] });
    const coordinator = answer?.coordinators[0];
    if (coordinator?.errorCode !== ErrorCode.NONE) return undefined;
    return brokers.find(({ id }) => id === coordinator.nodeId);
  }

  roleGuard(role: Role): () => boolean {
    const before = this.partitionOf(role);
    return () => {
      const now = this.partitionOf(role);
      if (before === undefined || now === undefined || before.leaderEpoch !== now.leaderEpoch) return false;
      return this.found.get(keyOf(role))?.id === now.leader;
    };
  }

  /** Returns the partition for a role from the controller's metadata, or undefined while the controller is down. */
  private partitionOf(role: Role): PartitionImage | undefined {
    const { image } = this.world;
    const name = topicOf(role);
    const count = image?.topicsByName.get(name)?.partitions.size;
    if (count === undefined) return undefined;
    return image?.partition(name, 'topic' in role ? role.index : coordinatorPartition(keyOf(role), count));
  }

  async groupedByBroker<T>(all: readonly T[], roleOf: (one: T) => Role): Promise<readonly (readonly T[])[]> {
    const parts = new Map<SimulatedNode, T[]>();
    for (const one of all) {
      const node = await this.nodeFor(roleOf(one));
      const part = parts.get(node);
      if (part === undefined) parts.set(node, [one]);
      else part.push(one);
    }
    return [...parts.values()];
  }

  refreshMetadata(): void {
    this.found.clear();
  }

  async rest(): Promise<void> {
    if (this.random.oneIn(2)) await this.client.rest(this.random.oneIn(5) ? 400 : 30);
  }

  close(): void {
    for (const link of [...this.world.links]) if (link.name === this.name) link.close();
  }
}

function topicOf(role: Role): string {
  if ('topic' in role) return role.topic.name;
  return 'group' in role ? OFFSETS_TOPIC : TRANSACTION_TOPIC;
}

function keyOf(role: Role): string {
  if ('topic' in role) return `${role.topic.name}-${role.index}`;
  return 'group' in role ? role.group : role.transactionalId;
}

/** Creates a topic with three replicas. */
export async function createTopicInCluster(
  client: RoutedClient,
  name: string,
  numPartitions: number,
  own: Readonly<Record<string, string>> = {},
): Promise<TopicModel> {
  const configs = Object.entries(own).map(([name, value]) => ({ name, value }));
  const topics = [{ name, numPartitions, replicationFactor: 3, assignments: [], configs }];
  const answer = await client.askAny('createTopics', 7, { topics, timeoutMs: 30_000 });
  const created = answer?.topics[0];
  demand(
    created?.errorCode === ErrorCode.NONE,
    () => `creating ${name} returned error ${created?.errorCode}: ${created?.errorMessage}`,
  );
  // With flush.messages=1, the model expects that no acknowledged record is lost. Here, replication must guarantee that.
  return new ClusterModel().topicCreated(name, created.topicId, numPartitions, { ...own, 'flush.messages': '1' });
}
