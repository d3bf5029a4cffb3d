/** Settings that decide where replicas are, how fast they move, and which of them may lead. */
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ask, batchOf, partitionOf, reassign, remove } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import {
  buildChangeCase,
  type Configs,
  createTopic,
  happens,
  nameError,
  type Probe,
  type ProbeContext,
  restoreLeaders,
} from './change.ts';
import { findDataDir, send, write } from './partition.ts';

/** Its records need several fetches, because a throttle lets the first one pass. */
async function createLargeTopic(nodes: Nodes, brokerId: number, configs: Configs = {}): Promise<string> {
  const topic = await createTopic(nodes, [brokerId], configs);
  for (let count = 0; count < 4; count++) await write({ nodes, topic }, batchOf(700_000), brokerId);
  return topic;
}

const probeThrottle = (side: 'leader' | 'follower'): Probe => ({
  question: `a new replica catches up if broker 2 is the ${side}`,
  async ask({ nodes, isChanged }) {
    const [leaderId, followerId] = side === 'leader' ? [2, 3] : [3, 2];
    const topic = await createLargeTopic(nodes, leaderId, { [`${side}.replication.throttled.replicas`]: '*' });
    await reassign(nodes, topic, [leaderId, followerId]);
    const isInSync = await happens(!isChanged, async () => (await partitionOf(nodes, topic))?.isrNodes.length === 2);
    await remove(nodes, topic);
    return isInSync;
  },
});

async function moveReplica(nodes: Nodes, name: string, path: string): Promise<number | undefined> {
  const { results } = await ask(nodes, 2, 'alterReplicaLogDirs', { dirs: [{ path, topics: [{ name, partitions: [0] }] }] }, 2);
  return results[0]?.partitions[0]?.errorCode;
}

async function isMoved({ nodes, isChanged }: ProbeContext): Promise<boolean> {
  const topic = await createLargeTopic(nodes, 2);
  const path = nodes.directoryOf(2).dataDirs.find((other) => other !== findDataDir(nodes, 2, topic)) ?? '';
  const errorCode = await moveReplica(nodes, topic, path);
  if (errorCode !== ErrorCode.NONE) throw new Error(`${topic} cannot be moved: ${nameError(errorCode)}`);

  const hasArrived = await happens(!isChanged, () => findDataDir(nodes, 2, topic) === path);
  await remove(nodes, topic);
  return hasArrived;
}

const probeCordon = (path: string): Probe => ({
  question: 'a move to the third directory',
  async ask({ nodes }) {
    const topic = await createTopic(nodes, [2]);
    await write({ nodes, topic }, batchOf(10));
    const error = nameError(await moveReplica(nodes, topic, path));
    await remove(nodes, topic);
    return error;
  },
});

const RATES = {
  'leader.replication.throttled.rate': '1000',
  'follower.replication.throttled.rate': '1000',
  'replica.alter.log.dirs.io.max.bytes.per.second': '1000',
};

export const MOVES = buildChangeCase({
  name: 'moves of replicas',
  covers: [...Object.keys(RATES), 'cordoned.log.dirs'],
  steps({ nodes }) {
    const path = nodes.directoryOf(2).dataDirs[2] ?? '';
    const probes = [
      probeThrottle('leader'),
      probeThrottle('follower'),
      { question: 'a replica arrives in another directory', ask: isMoved },
      probeCordon(path),
    ];
    return [{ settings: { ...RATES, 'cordoned.log.dirs': path }, isForBroker2: true, probes }];
  },
});

const AVAILABILITY = { 'min.insync.replicas': '3', 'unclean.leader.election.enable': 'true' };

export const STOPPED_BROKER = buildChangeCase({
  name: 'a stopped broker',
  covers: Object.keys(AVAILABILITY),
  async steps({ nodes }) {
    const everywhere = await createTopic(nodes, [2, 1, 3]);
    const onlyCompleteOn3 = await createTopic(nodes, [3, 2], { 'min.insync.replicas': '1' });
    await nodes.stop(2);
    await write({ nodes, topic: onlyCompleteOn3 }, batchOf(10), 3);
    await nodes.stop(3);
    await nodes.start(2);
    await restoreLeaders(nodes);

    const probes: Probe[] = [
      {
        question: 'a write to two of three replicas',
        ask: async () => nameError((await send({ nodes, topic: everywhere }, batchOf(10))).errorCode),
      },
      {
        question: 'a replica that lacks records leads',
        ask: ({ isChanged }) => happens(isChanged, async () => (await partitionOf(nodes, onlyCompleteOn3))?.leaderId === 2),
      },
    ];
    return [{ settings: AVAILABILITY, probes }];
  },
});
