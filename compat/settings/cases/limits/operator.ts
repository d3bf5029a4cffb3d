/** What an operator does and sees while clients exhaust a limit of broker 1, which leads all topics of the cases. */
import { ConfigResourceType, ConfigSource } from '../../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { type Address, PlainClient } from '../../../../test/support/plain-client.ts';
import { ask, batchOf, create, fetched, partitionOf, produce } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { lastAnswer, pause, until } from '../../../until.ts';

export const FOLLOWER = 2;
/** No case exhausts or restarts this broker. */
const WITNESS = 3;
/** How long something may take before the answer is that it does not happen. */
export const PATIENCE_MS = 60_000;
/** How long a count has to stay the same, after it has reached the expected value. */
const QUIET_MS = 1500;
const SET = 0;
const DELETE = 1;
const DYNAMIC_SOURCES = new Set<number>([
  ConfigSource.DYNAMIC_TOPIC_CONFIG,
  ConfigSource.DYNAMIC_BROKER_CONFIG,
  ConfigSource.GROUP_CONFIG,
]);

/** The topic has one record, which shows that both followers fetch. */
export async function createReplicatedTopic(nodes: Nodes, topic: string, configs: Record<string, string> = {}): Promise<void> {
  await create(nodes, topic, [1, FOLLOWER, WITNESS], configs);
  await produce(nodes, topic, batchOf(10));
  await until(`the ISR of ${topic} is complete`, () => isFollowerInSync(nodes, topic));
}

export const isFollowerInSync = async (nodes: Nodes, topic: string): Promise<boolean> =>
  (await partitionOf(nodes, topic, WITNESS))?.isrNodes.includes(FOLLOWER) === true;

/** The committed records, without the one of `createReplicatedTopic`. */
export const countStored = async (nodes: Nodes, topic: string): Promise<number> =>
  Number((await fetched(nodes, topic, { to: 1 })).highWatermark) - 1;

export async function stopFollower(nodes: Nodes, topic: string): Promise<void> {
  await nodes.stop(FOLLOWER);
  await until(`the follower leaves the ISR of ${topic}`, async () => !(await isFollowerInSync(nodes, topic)));
}

export const doesFollowerRejoin = (nodes: Nodes, topic: string): Promise<boolean> =>
  lastAnswer(() => isFollowerInSync(nodes, topic), Boolean, PATIENCE_MS);

/** Waits until `count` has reached `expected`, and then for further changes. Resolves with the last count in any case. */
export async function settle(count: () => number, expected: number): Promise<number> {
  let last = await lastAnswer(count, (value) => value >= expected, PATIENCE_MS);
  for (;;) {
    await pause(QUIET_MS);
    if (count() === last) return last;
    last = count();
  }
}

type Changes = Readonly<Record<string, string | null>>;

/** Sets configs, or deletes those that are null. Resolves when the broker at `to` shows them. */
export async function alterConfigsAt(to: Address, resourceType: number, resourceName: string, changes: Changes): Promise<void> {
  const client = new PlainClient(to, PATIENCE_MS);
  try {
    const configs = Object.entries(changes).map(([name, value]) => ({
      name,
      value,
      configOperation: value === null ? DELETE : SET,
    }));
    const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
    const [result] = (await client.call('incrementalAlterConfigs', request, 1, 'operator')).responses;
    if (result?.errorCode !== ErrorCode.NONE) throw new Error(`${resourceName} refuses the change: ${result?.errorMessage}`);

    await until(`${resourceName} shows the change`, async () => {
      const resources = [{ resourceType, resourceName, configurationKeys: Object.keys(changes) }];
      const { results } = await client.call('describeConfigs', { resources }, 4, 'operator');
      const dynamicConfigs = results[0]?.configs.filter(({ configSource }) => DYNAMIC_SOURCES.has(configSource)) ?? [];
      return configs.every(({ name, value }) => (dynamicConfigs.find((shown) => shown.name === name)?.value ?? null) === value);
    });
  } finally {
    client.close();
  }
}

export const alterBroker = (nodes: Nodes, id: number, changes: Changes): Promise<void> =>
  alterConfigsAt(nodes.addressOf(id), ConfigResourceType.BROKER, String(id), changes);

/** Resolves when all of these brokers show the change. */
export async function alterTopic(nodes: Nodes, ids: readonly number[], topic: string, changes: Changes): Promise<void> {
  for (const id of ids) await alterConfigsAt(nodes.addressOf(id), ConfigResourceType.TOPIC, topic, changes);
}

/** `clientId` is null for all clients. Deletes the quotas that are null. */
export async function alterQuotas(nodes: Nodes, clientId: string | null, quotas: Record<string, number | null>): Promise<void> {
  const entity = [{ entityType: 'client-id', entityName: clientId }];
  const ops = Object.entries(quotas).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
  await ask(nodes, 1, 'alterClientQuotas', { entries: [{ entity, ops }], validateOnly: false }, 1);

  // A broker applies the metadata log in order, so the quota is in force once a later change shows.
  await alterBroker(nodes, 1, { 'log.retention.ms': String(Date.now()) });
}
