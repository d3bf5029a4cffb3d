/**
 * A consumer with `auto.offset.reset=latest` that outlives a reset. It must get the end as of the reset for its new position, or
 * it would skip records. That holds even if its OffsetFetch overtakes a request that it has sent earlier on another connection.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { LATEST_TIMESTAMP } from '../../src/wire/list-offsets-timestamp.ts';
import { Client } from './client.ts';
import { ORDERS, write } from './laboratory-clients.ts';
import { Link } from './link.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { joinAlone } from './sole-member.ts';
import { demand } from './violation.ts';
import type { SimulatedWorld } from './world.ts';

/** The client id, and the group. */
const NAME = 'survivor';
const INDEX = 0;
const { name: TOPIC } = ORDERS;

/** The consumer sends one of these before it has its new assignment, and ignores the response. */
const EARLIER_REQUESTS = { Fetch: fetchFromStart, ListOffsets: fetchEndOffset };

const eventOf = (api: string): string => `laboratory: OffsetFetch overtakes ${api}`;

export const SURVIVOR_EVENTS = Object.keys(EARLIER_REQUESTS).map(eventOf);

/** Call it while no fault happens, and no other client works. */
export async function outliveReset(world: SimulatedWorld, reset: () => Promise<void>): Promise<void> {
  const consumer = new Client(world, NAME);
  const { random } = consumer;
  await joinAlone(consumer, NAME, TOPIC, INDEX);
  // The leader after the reset is not known yet.
  const links = new Map(world.brokers.map((node) => [node, new Link(world, node.port, NAME, random).requireAnswers()]));
  for (const link of links.values()) await link.request('apiVersions', 0, {}).catch(() => undefined);

  await reset();
  const leader = await writeRecords(new Client(world, 'next-test'));
  consumer.refreshMetadata();
  await joinAlone(consumer, NAME, TOPIC, INDEX);

  const toLeader = links.get(leader);
  const { node: coordinator } = await consumer.leaderOf({ group: NAME });
  const toCoordinator = consumer.linkTo(coordinator)?.requireAnswers();
  if (toLeader?.isOpen !== true || toCoordinator === undefined) return;

  // Only the coordinator sees OffsetFetch. Another leader takes a second request for the end for one that asks for the lag.
  const possible = Object.entries(EARLIER_REQUESTS).filter(([name]) => name === 'Fetch' || leader === coordinator);
  const [api, sendEarlierRequest] = random.pick(possible);

  // A busy broker finds both requests in one turn, and reads its connections in any order.
  const reads = [toLeader.delayReading(), toCoordinator.delayReading()];
  const topics = [{ name: TOPIC, partitionIndexes: [INDEX] }];
  const answers = [sendEarlierRequest(toLeader), toCoordinator.request('offsetFetch', 5, { groupId: NAME, topics })];
  const isOvertaken = !random.oneIn(4);
  world.scheduler.inOneTurn(isOvertaken ? reads.toReversed() : reads);
  await Promise.all(answers);

  const position = await fetchEndOffset(toLeader);
  demand(
    position === undefined || position === 0,
    () => `after a reset, ${api} and OffsetFetch, a consumer gets the position ${position}, and skips records`,
  );
  if (isOvertaken && position !== undefined) world.count(eventOf(api));
}

/** Returns the leader, once the partition has committed records. */
async function writeRecords(client: Client): Promise<SimulatedNode> {
  for (; ; await client.pause(50)) {
    await write(client, false, TOPIC);
    const leader = client.world
      .replicas()
      .find(({ partition }) => partition.topic === TOPIC && partition.index === INDEX && partition.isLeader);
    if (leader !== undefined && leader.partition.highWatermark > 0) return leader.node;
  }
}

function fetchFromStart(link: Link): Promise<unknown> {
  const topics = [{ topic: TOPIC, partitions: [{ partition: INDEX, fetchOffset: 0, partitionMaxBytes: 100_000 }] }];
  return link.request('fetch', 11, { maxWaitMs: 0, minBytes: 1, topics });
}

async function fetchEndOffset(link: Link): Promise<number | undefined> {
  const topics = [{ name: TOPIC, partitions: [{ partitionIndex: INDEX, timestamp: LATEST_TIMESTAMP }] }];
  const found = (await link.request('listOffsets', 5, { replicaId: -1, topics })).topics[0]?.partitions[0];
  return found?.errorCode === ErrorCode.NONE ? Number(found.offset) : undefined;
}
