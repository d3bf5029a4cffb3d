/** Builds a case that asks the same questions before a change, after it, and after a restart of broker 2. */
import { ConfigResourceType } from '../../../../src/wire/config-resource.ts';
import { ERROR_NAMES, ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { unique } from '../../../../test/support/kafkajs.ts';
import { PlainClient } from '../../../../test/support/plain-client.ts';
import { ask, create, partitionOf } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { pause, until } from '../../../until.ts';
import type { Case, CaseContext } from '../../case.ts';
import { startLoad } from './load.ts';

export type Configs = Readonly<Record<string, string>>;

export interface ProbeContext extends Pick<CaseContext, 'nodes' | 'folder'> {
  /** Empty if the probe has no `topicConfigs`. */
  readonly topic: string;
  readonly isChanged: boolean;
  /** 0 before the change, 1 after it, and 2 after the restart. */
  readonly round: number;
}

export interface Probe {
  readonly question: string;
  /** If set, the probe has one topic for all rounds. It is on the brokers 2 and 3, and broker 2 leads it. */
  readonly topicConfigs?: Configs;
  ask(context: ProbeContext): Promise<string | number | boolean>;
}

/** The probes of a step run at the same time. */
export interface Step {
  readonly settings: Configs;
  /** By default, the settings change for the whole cluster. */
  readonly isForBroker2?: boolean;
  /** If true, the request goes to the controller, so that no broker checks the values. */
  readonly isSentToController?: boolean;
  readonly probes: readonly Probe[];
}

interface Change extends Omit<Case, 'run'> {
  /** Each step keeps the changes of the steps before it. */
  steps(context: CaseContext): readonly Step[] | Promise<readonly Step[]>;
}

const SET = 0;
const DELETE = 1;
const PREFERRED_ELECTION = 0;
/** The controller refuses to delete this default of the cluster. */
const RESTORED_VALUES: Configs = { 'min.insync.replicas': '2' };

const POLL_INTERVAL_MS = 100;
const EXPECTED_PATIENCE_MS = 40_000;
const UNEXPECTED_PATIENCE_MS = 2000;

/** Whether a condition comes true. `isExpected` only decides how long to wait, so that a busy machine fails no case. */
export async function happens(isExpected: boolean, condition: () => boolean | Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + (isExpected ? EXPECTED_PATIENCE_MS : UNEXPECTED_PATIENCE_MS);
  while (!(await condition())) {
    if (performance.now() > deadline) return false;
    await pause(POLL_INTERVAL_MS);
  }
  return true;
}

export const nameError = (code: number | undefined): string => ERROR_NAMES.get(code ?? Number.NaN) ?? String(code);

/** Resolves when all running brokers know the topic. */
export async function createTopic(nodes: Nodes, brokerIds: readonly number[], configs: Configs = {}): Promise<string> {
  const topic = unique('probe');
  await create(nodes, topic, brokerIds, configs);
  for (const id of nodes.runningIds) await until(`broker ${id} knows ${topic}`, () => partitionOf(nodes, topic, id));
  return topic;
}

/** Returns the error. A null deletes a config. */
export async function alterConfigs(
  nodes: Nodes,
  resourceType: number,
  resourceName: string,
  values: readonly (readonly [string, string | null])[],
  to = nodes.addressOf(2),
): Promise<string> {
  const configs = values.map(([name, value]) => ({ name, value, configOperation: value === null ? DELETE : SET }));
  const resources = [{ resourceType, resourceName, configs }];
  const client = new PlainClient(to, EXPECTED_PATIENCE_MS);
  const request = client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'operator');
  const [response] = (await request.finally(() => client.close())).responses;
  if (process.env['SHOW'] !== undefined && response?.errorMessage) console.log(`  ${response.errorMessage}`);

  // Brokers apply metadata in order. Apache Kafka may show the first topic before it has applied the rest of the same update.
  await createTopic(nodes, [1]);
  await createTopic(nodes, [1]);
  return nameError(response?.errorCode);
}

const alterSettings = (nodes: Nodes, step: Step, values: readonly (readonly [string, string | null])[]): Promise<string> =>
  alterConfigs(
    nodes,
    ConfigResourceType.BROKER,
    step.isForBroker2 === true ? '2' : '',
    values,
    step.isSentToController === true ? nodes.controllers()[0] : undefined,
  );

/** Resolves when broker 2 leads its preferred partitions, and all their running replicas are in sync. */
export async function restoreLeaders(nodes: Nodes): Promise<void> {
  const isRestored = await happens(true, async () => {
    await ask(nodes, 1, 'electLeaders', { electionType: PREFERRED_ELECTION, topicPartitions: null, timeoutMs: 30_000 }, 2);
    const { topics } = await ask(nodes, 2, 'metadata', { topics: null }, 12);
    return topics
      .flatMap(({ partitions }) => partitions)
      .filter(({ replicaNodes }) => replicaNodes[0] === 2)
      .every(
        ({ leaderId, replicaNodes, isrNodes }) =>
          leaderId === 2 && replicaNodes.every((id) => isrNodes.includes(id) || !nodes.runningIds.includes(id)),
      );
  });
  if (!isRestored) throw new Error('broker 2 does not lead its partitions again');
}

async function runSteps(context: CaseContext, steps: readonly Step[], waitForLoad: () => Promise<void>): Promise<void> {
  const { nodes, folder, answer } = context;
  const allProbes = steps.flatMap(({ probes }) => probes);
  const topics = new Map<Probe, string>();
  for (const probe of allProbes) if (probe.topicConfigs) topics.set(probe, await createTopic(nodes, [2, 3], probe.topicConfigs));

  const askAll = async (probes: readonly Probe[], round: number, when: string): Promise<void> => {
    const answers = await Promise.all(
      probes.map((probe) => probe.ask({ nodes, folder, topic: topics.get(probe) ?? '', isChanged: round > 0, round })),
    );
    for (const [i, { question }] of probes.entries()) answer(`${question}, ${when}`, answers[i] ?? '');
    await waitForLoad();
  };

  for (const step of steps) {
    await askAll(step.probes, 0, 'before');
    answer(`set ${Object.keys(step.settings).join(', ')}`, await alterSettings(nodes, step, Object.entries(step.settings)));
    await askAll(step.probes, 1, 'after the change');
  }

  await context.restart(2);
  await restoreLeaders(nodes);
  await askAll(allProbes, 2, 'after a restart');
}

async function revertSteps(nodes: Nodes, steps: readonly Step[]): Promise<void> {
  for (const id of nodes.ids) if (!nodes.runningIds.includes(id)) await nodes.start(id);

  for (const step of steps.toReversed()) {
    const values = Object.keys(step.settings).map((name) => [name, RESTORED_VALUES[name] ?? null] as const);
    const error = await alterSettings(nodes, step, values);
    if (error !== nameError(ErrorCode.NONE)) throw new Error(`cannot revert ${Object.keys(step.settings).join()}: ${error}`);
  }

  const { topics } = await ask(nodes, 1, 'metadata', { topics: null }, 12);
  const probeTopics = topics.filter(({ name }) => name?.startsWith('probe')).map(({ name }) => ({ name }));
  await ask(nodes, 1, 'deleteTopics', { topics: probeTopics, timeoutMs: 30_000 }, 6);
}

export const buildChangeCase = (change: Change): Case => ({
  ...change,
  async run(context) {
    const load = await startLoad(context.nodes);
    let steps: readonly Step[] = [];
    try {
      steps = await change.steps(context);
      await runSteps(context, steps, () => load.waitForProgress());
    } finally {
      await load.stop();
      await revertSteps(context.nodes, steps);
    }
    context.answer('acknowledged records that are lost', await load.countLost());
  },
});
