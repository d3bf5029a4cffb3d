/** The clients of a calm seed. They fill the limits, and accept no timeout and no error that the settings do not explain. */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { CLIENT_TIMEOUT_MS, ROUND_TRIP_MS, SMALL_REQUEST_BYTES } from './calm-excuses.ts';
import { readSettings } from './calm-settings.ts';
import { Client } from './client.ts';
import { modelOf, type Target } from './cluster-model.ts';
import { untilServed } from './fetcher.ts';
import { Disconnected, type Link } from './link.ts';
import { type Batch, bytesOf, MAX_IN_FLIGHT, newIdentity, requestOf } from './producer.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand, Violation } from './violation.ts';

/** More than a Produce request needs beside its batch. */
const REQUEST_OVERHEAD_BYTES = 80;
const SMALLEST_BATCH_BYTES = 100;

const hasTimedOut = (part: unknown): boolean =>
  typeof part === 'object' &&
  part !== null &&
  !Buffer.isBuffer(part) &&
  Object.entries(part).some(([key, value]) => (key === 'errorCode' ? value === ErrorCode.REQUEST_TIMED_OUT : hasTimedOut(value)));

export class CalmClient extends Client {
  readonly readSetting = readSettings(this.world.plan);
  private readonly lastSentMsByLink = new WeakMap<Link, number>();

  /** A client leaves a connection before the broker may close it as idle. Otherwise, it could lose a request to that close. */
  override linkTo(node: SimulatedNode): Link | undefined {
    const { nowMs } = this.world.scheduler;
    const link = super.linkTo(node);
    if (link === undefined) throw new Violation(`node ${node.id} refuses the connection of ${this.name}`);
    if (!this.lastSentMsByLink.has(link)) this.lastSentMsByLink.set(link, nowMs);

    const maxIdleMs = Number(this.readSetting('connections.max.idle.ms'));
    const idleMs = link.waitingFor === undefined ? nowMs - (this.lastSentMsByLink.get(link) ?? nowMs) : 0;
    if (maxIdleMs < 0 || idleMs < maxIdleMs - ROUND_TRIP_MS) return link;

    link.close();
    return this.linkTo(node);
  }

  override async askNode<N extends ApiName>(node: SimulatedNode, api: N, apiVersion: number, body: ApiTypes[N]['requestDraft']) {
    const { world, name } = this;
    const link = this.linkTo(node) as Link;
    this.lastSentMsByLink.set(link, world.scheduler.nowMs);
    const problem = `${api} of ${name} times out on node ${node.id}`;
    const timer = world.scheduler.at(CLIENT_TIMEOUT_MS, `${name} times out`, () => world.fail(new Violation(problem)));

    try {
      const answer = await link.request(api, apiVersion, body);
      demand(!hasTimedOut(answer), () => problem);
      return answer;
    } catch (error) {
      throw error instanceof Disconnected
        ? new Violation(`node ${node.id} closes the connection of ${name} during ${api}`)
        : error;
    } finally {
      timer.cancel();
    }
  }
}

/** Keeps five requests in flight. Most batches are as large as the settings and `maxBatchBytes` allow. */
export async function fillLimits(client: CalmClient, target: Target, count: number, maxBatchBytes: number): Promise<void> {
  const { random, world, readSetting } = client;
  const requestLimitBytes = Number(readSetting('socket.request.max.bytes')) - REQUEST_OVERHEAD_BYTES;
  const batchLimitBytes = Number(readSetting('message.max.bytes'));
  await untilServed(client, target);

  // After a refused batch, an idempotent producer would have to change the sequences of the batches behind it.
  const mayBeRefused =
    Math.min(batchLimitBytes, Number(readSetting('max.decompressed.message.bytes'))) < 2 * maxBatchBytes ||
    Number(readSetting('log.message.timestamp.before.max.ms')) < CLIENT_TIMEOUT_MS;
  const identity = mayBeRefused || random.oneIn(3) ? undefined : await newIdentity(client);
  const acks = identity === undefined && random.oneIn(3) ? 1 : -1;

  const inFlight: Promise<void>[] = [];
  for (let number = 0; number < count; number++) {
    const fullBytes = Math.min(maxBatchBytes, requestLimitBytes, batchLimitBytes + (random.oneIn(5) ? 1 : 0));
    if (fullBytes < maxBatchBytes) world.count('limit filled');
    const sizeBytes = Math.max(SMALLEST_BATCH_BYTES, random.oneIn(4) ? random.below(fullBytes) : fullBytes);
    const batch = draftBatchOfSize(client, target, number, sizeBytes, identity && { ...identity, baseSequence: number });

    const { node } = await client.leaderOf(target);
    inFlight.push(world.supervise(send(client, node, batch, acks)));
    if (inFlight.length === MAX_IN_FLIGHT) await inFlight.shift();
  }
  await Promise.all(inFlight);
}

/** The size is that before the compression. */
function draftBatchOfSize(client: Client, target: Target, number: number, sizeBytes: number, sequence: Batch['sequence']): Batch {
  const { random, world, name } = client;
  const common = {
    key: `k${random.below(10)}`,
    timestamp: world.scheduler.wallMs(),
    headers: 0,
    order: { producer: name, number },
  };
  const draft = (valueBytes: number): Batch => {
    const records = [{ ...common, value: `${name}:${number} `.padEnd(valueBytes, 'x') }];
    return { ...target, records, codec: 0, isLarge: false, sequence };
  };

  const batch = draft(2 * sizeBytes - bytesOf(draft(sizeBytes)).length);
  modelOf(target).willSend(batch.records);
  return random.oneIn(8) ? { ...batch, codec: random.pick([1, 2, 3, 4] as const) } : batch;
}

async function send(client: CalmClient, node: SimulatedNode, batch: Batch, acks: number): Promise<void> {
  const { apiVersion, request } = requestOf(client, [batch], acks);
  const answer = await client.askNode(node, 'produce', apiVersion, { ...request, timeoutMs: CLIENT_TIMEOUT_MS });
  const found = answer.responses[0]?.partitionResponses[0];
  const model = modelOf(batch);
  if (found?.errorCode === ErrorCode.NONE) return model.acknowledge(batch.records, Number(found.baseOffset));

  demand(
    isRefusalForced(client, batch, found?.errorCode),
    () => `${client.name}: ${model.name} on node ${node.id} answers ${found?.errorCode}: ${found?.errorMessage}`,
  );
  model.refuse(batch.records);
  client.world.count('batch refused by a limit');
}

/** Source: UnifiedLog.append and LogValidator. */
function isRefusalForced({ world, readSetting }: CalmClient, batch: Batch, errorCode: number | undefined): boolean {
  const plainBytes = bytesOf({ ...batch, codec: 0 }).length;
  const isRecompressed = readSetting('compression.type') !== 'producer';
  // A codec adds its own header.
  const largestBytes = isRecompressed ? plainBytes + SMALLEST_BATCH_BYTES : bytesOf(batch).length;
  const ageMs = world.scheduler.wallMs() - (batch.records[0]?.timestamp ?? 0);

  if (errorCode === ErrorCode.MESSAGE_TOO_LARGE) return largestBytes > Number(readSetting('message.max.bytes'));
  if (errorCode === ErrorCode.INVALID_TIMESTAMP) return ageMs > Number(readSetting('log.message.timestamp.before.max.ms'));
  const isOverLimit = batch.codec !== 0 && plainBytes > Number(readSetting('max.decompressed.message.bytes'));
  return errorCode === ErrorCode.INVALID_RECORD && isOverLimit;
}

/** A coordinator needs the followers of its partition, as a producer does. */
export async function commitOffsets(client: CalmClient, { topic, index }: Target, count: number): Promise<void> {
  const groupId = client.name;
  // UnifiedLog.append applies these limits to the batches of a coordinator, too.
  const isCompressed = client.readSetting('offsets.topic.compression.codec') !== '0';
  const limits = ['message.max.bytes', ...(isCompressed ? ['max.decompressed.message.bytes'] : [])];
  if (limits.some((name) => Number(client.readSetting(name)) < SMALL_REQUEST_BYTES)) return;

  for (let committedOffset = 0; committedOffset < count; await client.pause(50)) {
    const topics = [{ name: topic.name, partitions: [{ partitionIndex: index, committedOffset, committedMetadata: null }] }];
    const request = { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics };
    const errorCode = (await client.ask({ group: groupId }, 'offsetCommit', 8, request))?.topics[0]?.partitions[0]?.errorCode;

    const isLoading = errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS || errorCode === ErrorCode.NOT_COORDINATOR;
    if (isLoading && committedOffset === 0) continue;
    demand(errorCode === ErrorCode.NONE, () => `${client.name}: OffsetCommit returned error ${errorCode}`);
    committedOffset++;
  }
}
