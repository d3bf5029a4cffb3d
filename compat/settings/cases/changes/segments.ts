/** Settings that decide when a replica starts, syncs and deletes segments. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { batchOf } from '../../../cluster/calls.ts';
import { buildChangeCase, type Configs, happens, type Probe, type ProbeContext } from './change.ts';
import {
  buildRecord,
  DAY_MS,
  findDataDir,
  getPastTime,
  LONG_MAX,
  listSegmentFiles,
  MINUTE_MS,
  ROLLS_EACH_MINUTE,
  write,
} from './partition.ts';

/** For each setting: its new value, its topic config, and the value at the start. */
const SETTINGS = {
  'log.segment.bytes': ['1048576', 'segment.bytes', '1073741824'],
  'log.roll.ms': [String(MINUTE_MS), 'segment.ms', String(7 * DAY_MS)],
  'log.roll.jitter.ms': [String(MINUTE_MS), 'segment.jitter.ms', '0'],
  'log.index.interval.bytes': ['0', 'index.interval.bytes', '4096'],
  'log.index.size.max.bytes': ['64', 'segment.index.bytes', '10485760'],
  'log.retention.bytes': ['1', 'retention.bytes', '-1'],
  'log.retention.ms': [String(DAY_MS), 'retention.ms', String(7 * DAY_MS)],
  'log.segment.delete.delay.ms': ['0', 'file.delete.delay.ms', '60000'],
  'log.flush.interval.messages': ['1', 'flush.messages', LONG_MAX],
  'log.flush.interval.ms': ['100', 'flush.ms', LONG_MAX],
} as const;

/** The probe's topic follows only this setting, so that no other one can cause the effect. */
function probeSetting(setting: keyof typeof SETTINGS, effect: string, ask: Probe['ask'], configs: Configs = {}): Probe {
  const others = Object.entries(SETTINGS).filter(([name]) => name !== setting);
  const fixedConfigs = Object.fromEntries(others.map(([, [, name, value]]) => [name, value]));
  return { question: `${setting}: ${effect}`, topicConfigs: { ...fixedConfigs, ...configs }, ask };
}

/** Returns the offset of each batch. */
async function writeAll(context: ProbeContext, batches: readonly Buffer[]): Promise<number[]> {
  const offsets: number[] = [];
  for (const batch of batches) offsets.push(await write(context, batch));
  return offsets;
}

const writeAt = (context: ProbeContext, delaysMs: readonly number[]): Promise<number[]> => {
  const startMs = getPastTime(context.round);
  return writeAll(
    context,
    delaysMs.map((delayMs) => buildRecord(startMs + delayMs)),
  );
};

/** Whether the leader and the follower each have a segment that starts at one of the offsets. */
const startsSegment = (context: ProbeContext, offsets: readonly number[]): boolean =>
  offsets.some((offset) => listSegmentFiles(context, offset).length === 2);

const rollsBySize = async (context: ProbeContext): Promise<boolean> =>
  startsSegment(context, (await writeAll(context, [batchOf(600_000), batchOf(600_000)])).slice(1));

const rollsByTime = async (context: ProbeContext): Promise<boolean> =>
  startsSegment(context, (await writeAt(context, [0, 2 * MINUTE_MS])).slice(1));

/** Each pair starts a segment, and its second record is just too early for the next one. */
async function rollsEarly(context: ProbeContext): Promise<boolean> {
  const delaysMs = [0, 3, 6].flatMap((minutes) => [minutes * MINUTE_MS, (minutes + 1) * MINUTE_MS - 100]);
  const offsets = await writeAt(context, delaysMs);
  return startsSegment(
    context,
    offsets.filter((_, i) => i % 2 === 1),
  );
}

/** The first record starts a segment, because Apache Kafka gives the index settings only to new segments. */
const rollsByIndex = async (context: ProbeContext): Promise<boolean> =>
  startsSegment(context, (await writeAt(context, new Array<number>(12).fill(0))).slice(1));

async function isDeleted(context: ProbeContext, countsAsDeleted: (files: string[]) => boolean): Promise<boolean> {
  const [offset = 0] = await writeAt(context, [0, 2 * MINUTE_MS]);
  return happens(context.isChanged, () => countsAsDeleted(listSegmentFiles(context, offset)));
}

const expires = (context: ProbeContext) => isDeleted(context, (files) => files.every((name) => name.endsWith('.deleted')));
const isRemoved = (context: ProbeContext) => isDeleted(context, (files) => files.length === 0);

async function isSynced(context: ProbeContext): Promise<boolean> {
  const { nodes, topic, isChanged } = context;
  const offset = await write(context, batchOf(10));
  const hasRecoveryPoint = (id: number): boolean => {
    const file = join(findDataDir(nodes, id, topic) ?? '', 'recovery-point-offset-checkpoint');
    return existsSync(file) && readFileSync(file, 'utf8').includes(`${topic} 0 ${offset + 1}\n`);
  };
  return happens(isChanged, () => hasRecoveryPoint(2) && hasRecoveryPoint(3));
}

const PROBES = [
  probeSetting('log.segment.bytes', 'a large batch starts a segment', rollsBySize),
  probeSetting('log.roll.ms', 'a later record starts a segment', rollsByTime),
  probeSetting('log.roll.jitter.ms', 'a segment starts early', rollsEarly, ROLLS_EACH_MINUTE),
  probeSetting('log.index.interval.bytes', 'small records fill the index', rollsByIndex, {
    ...ROLLS_EACH_MINUTE,
    'segment.index.bytes': '64',
  }),
  probeSetting('log.index.size.max.bytes', 'small records fill the index', rollsByIndex, {
    ...ROLLS_EACH_MINUTE,
    'index.interval.bytes': '0',
  }),
  probeSetting('log.retention.bytes', 'a segment expires', expires, ROLLS_EACH_MINUTE),
  probeSetting('log.retention.ms', 'a segment expires', expires, ROLLS_EACH_MINUTE),
  probeSetting('log.segment.delete.delay.ms', 'an expired segment leaves the disk', isRemoved, {
    ...ROLLS_EACH_MINUTE,
    'retention.bytes': '1',
  }),
  probeSetting('log.flush.interval.messages', 'a record is synced', isSynced),
  probeSetting('log.flush.interval.ms', 'a record is synced', isSynced),
];

export const SEGMENTS = buildChangeCase({
  name: 'segments',
  covers: Object.keys(SETTINGS),
  steps: () => [
    { settings: Object.fromEntries(Object.entries(SETTINGS).map(([name, [value]]) => [name, value])), probes: PROBES },
  ],
});
