/** Writes to the partition of a probe, and looks at its replicas. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { listFolder } from '../../../../packaging/folders.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../../src/wire/record-batch-builder.ts';
import { ask, fetched, produceRequestOf } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { until } from '../../../until.ts';
import { nameError, type ProbeContext } from './change.ts';

type Target = Pick<ProbeContext, 'nodes' | 'topic'>;

export const MINUTE_MS = 60_000;
export const DAY_MS = 86_400_000;
export const LONG_MAX = '9223372036854775807';

/** With this config, a record that is two minutes newer than the one before it starts a segment. */
export const ROLLS_EACH_MINUTE = { 'segment.ms': String(MINUTE_MS) };

const RETRIED_ERRORS: readonly number[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_COORDINATOR,
];

export const buildRecord = (timestamp: number, key = 'key', value: Buffer | null = Buffer.from('value')): Buffer =>
  buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: Buffer.from(key), value, timestamp }] });

/** Returns a time about two days ago. It grows with each round. */
export const getPastTime = (round: number): number => Date.now() - 2 * DAY_MS + round * 60 * MINUTE_MS;

/** Returns the response for the partition. */
export function send({ nodes, topic }: Target, records: Buffer, transactionalId: string | null = null, to = 2) {
  const request = { ...produceRequestOf(topic, records), transactionalId };
  return until(
    `broker ${to} leads ${topic}`,
    async () => (await ask(nodes, to, 'produce', request, 9)).responses[0]?.partitionResponses[0],
    ({ errorCode }) => !RETRIED_ERRORS.includes(errorCode),
  );
}

/** Returns the offset. Throws if the broker refuses the batch. */
export async function write(target: Target, records: Buffer, to = 2): Promise<number> {
  const { errorCode, baseOffset } = await send(target, records, null, to);
  if (errorCode !== ErrorCode.NONE) throw new Error(`${target.topic} cannot be written: ${nameError(errorCode)}`);
  return Number(baseOffset);
}

/** Returns the first batch at or after an offset. */
export async function readBatch({ nodes, topic }: Target, offset: number): Promise<Buffer> {
  const { records, errorCode } = await fetched(nodes, topic, { to: 2, offset });
  if (!Buffer.isBuffer(records) || records.length === 0)
    throw new Error(`${topic} has no batch ${offset}: ${nameError(errorCode)}`);
  return records.subarray(0, 12 + records.readInt32BE(8));
}

export const findDataDir = (nodes: Nodes, id: number, topic: string): string | undefined =>
  nodes.directoryOf(id).dataDirs.find((path) => existsSync(join(path, `${topic}-0`)));

/** Returns the segment files with this base offset on the leader and the follower, including those that wait for deletion. */
export const listSegmentFiles = ({ nodes, topic }: Target, offset: number): string[] =>
  [2, 3]
    .flatMap((id) => listFolder(join(findDataDir(nodes, id, topic) ?? '', `${topic}-0`)))
    .filter((name) => name.startsWith(`${String(offset).padStart(20, '0')}.log`));
