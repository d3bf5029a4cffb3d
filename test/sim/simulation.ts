/** Turns a seed into a workload, a layout of nodes, settings, and the faults that may happen. */
import { formatDelaySelection, OPTIONAL_DELAYS, USUAL_DELAYS } from '../../src/lab/worst-case/selection.ts';
import { resolveWorstCase } from '../../src/library/description/broker-sources.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';
import { setPoisonReleasedBuffers } from '../../src/wire/recycled-memory.ts';
import { CALM } from './calm.ts';
import { withClientLimits } from './client-limits.ts';
import { OWN_CLIENT } from './client-simulation.ts';
import { CLUSTER_FAULTS, NODE_FAULTS } from './faults.ts';
import { GROUPS } from './groups.ts';
import { LABORATORY } from './laboratory.ts';
import { PIPELINES } from './pipelines.ts';
import { QUORUM } from './quorum-simulation.ts';
import { RECORDS } from './records.ts';
import { SeededRandom } from './seeded-random.ts';
import { SHARES } from './shares.ts';
import { TOPICS } from './topics.ts';
import { TRANSACTIONS } from './transactions.ts';
import type { SimulatedWorld } from './world.ts';

export const WORKLOADS = {
  records: RECORDS,
  pipelines: PIPELINES,
  transactions: TRANSACTIONS,
  topics: TOPICS,
  quorum: QUORUM,
  'own client': OWN_CLIENT,
  laboratory: LABORATORY,
  shares: SHARES,
  groups: GROUPS,
  calm: CALM,
};

/** Consecutive seeds take these in turn. */
const TURNS: readonly (keyof typeof WORKLOADS)[] = [
  'records',
  'records',
  'transactions',
  'records',
  'quorum',
  'pipelines',
  'own client',
  'topics',
  'laboratory',
  'groups',
  'shares',
];

/** A calm seed replaces the workload whose turn it is. It has no common divisor with the other numbers. */
export const CALM_EVERY = 13;
/** It has no common divisor with the number of turns, so every workload gets the mode. */
const WORST_CASE_EVERY = 4;
/** It has no common divisor with either number. */
const TEMPORARY_EVERY = 5;
/** Hardly any node lives until the first check for expired producers, which is due after ten minutes by default. */
const EARLY_PRODUCER_CHECK_EVERY = 11;

export const RECENT_RELEASES = ['kafka:4.0', 'kafka:4.1', 'kafka:4.2', 'kafka:4.3'];

export const workloadOf = (seed: number): keyof typeof WORKLOADS =>
  (seed + 1) % CALM_EVERY === 0 ? 'calm' : (TURNS[seed % TURNS.length] ?? 'records');

function releaseOf(random: SeededRandom, isSingle: boolean): string | undefined {
  if (random.oneIn(6)) return random.pick(isSingle ? ['kafka:2.8', 'kafka:3.9'] : ['kafka:3.9']);
  return random.oneIn(6) ? random.pick(RECENT_RELEASES) : undefined;
}

/** Has random numbers of its own, so that the variable leaves the rest of a plan as it is. */
function selectDelays(seed: number): string {
  const random = new SeededRandom(seed ^ 0x0de1_a75e);
  if (random.oneIn(3)) return '1';

  const delays = [...USUAL_DELAYS.filter(() => !random.oneIn(3)), ...OPTIONAL_DELAYS.filter(() => random.oneIn(2))];
  return formatDelaySelection({ scale: 1, delays: new Set(delays) });
}

/** `onlyFault` replaces the kinds of faults that the seed selects. */
export async function simulate(seed: number, onlyFault?: string): Promise<SimulatedWorld> {
  const random = new SeededRandom(seed ^ 0x51ed_270b);
  const workload = WORKLOADS[workloadOf(seed)];
  const layout = random.pick(workload.layouts);
  const isSingle = layout === 'single broker';
  // With few kinds of faults, their rare combinations occur.
  const oneIn = random.pick([1, 2, 4, 8]);
  const faults = [...NODE_FAULTS, ...(isSingle ? [] : CLUSTER_FAULTS)].filter((name) =>
    onlyFault === undefined ? random.oneIn(oneIn) : name === onlyFault,
  );
  const like = releaseOf(random, isSingle);
  const settings = {
    'log.retention.check.interval.ms': '1000',
    'log.flush.offset.checkpoint.interval.ms': random.pick(['500', '60000']),
    'log.flush.start.offset.checkpoint.interval.ms': random.pick(['500', '60000']),
    'log.segment.delete.delay.ms': random.pick(['0', '100', '60000']),
    'metadata.log.max.record.bytes.between.snapshots': random.pick(['300', '2000', '20000000']),
    ...(random.oneIn(4) && { 'log.flush.interval.messages': '1' }),
    ...(random.oneIn(4) && { 'log.flush.scheduler.interval.ms': '500' }),
    ...(seed % EARLY_PRODUCER_CHECK_EVERY === 0 && { 'producer.id.expiration.check.interval.ms': '1000' }),
  };
  const givenDelays = resolveWorstCase(parseBrokerOptions({}).description.values);
  const worstCase = givenDelays ?? (seed % WORST_CASE_EVERY === 0 ? selectDelays(seed) : 0);
  const isTemporary = seed % TEMPORARY_EVERY === 0;
  setPoisonReleasedBuffers(true);
  try {
    const plan = withClientLimits({ seed, layout, faults, like, worstCase, settings, isTemporary });
    const world = await workload.run(plan, random);
    for (const event of [layout, ...(world.plan.like === undefined ? [] : [world.plan.like])]) world.count(event);
    return world;
  } finally {
    setPoisonReleasedBuffers(false);
  }
}
