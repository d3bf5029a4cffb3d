/** The service of `test/fixtures/prove/recovery.mjs` in rough weather. */
import { type Baseline, recordBaseline } from '../../src/prove/comparing/baseline.ts';
import { describeWeatherFault, drawWeatherFaults } from '../../src/prove/events/weather-faults.ts';
import { runAndJudgeFaultScenario } from '../../src/prove/proof.ts';
import type { BaselineStats } from '../../src/prove/running/run.ts';
import type { ProofSetup } from '../../src/prove/setup.ts';
import { findEvent, setUpVariant } from './recovery-setups.ts';

export const WEATHER = findEvent('rough-weather');

export const listOrders = (count: number) =>
  Array.from({ length: count }, (_unused, id) => ({ topic: 'orders', key: null, value: Buffer.from(`{"id":${id}}`) }));

export const createService = (variant: string, ...flags: string[]): ProofSetup => ({
  ...setUpVariant(variant, flags),
  input: listOrders(12),
});

export const statsOf = (...apis: readonly string[]) =>
  ({ kind: 'service', hasMembers: true, requestCountByApi: new Map(apis.map((api) => [api, 1])) }) as unknown as BaselineStats;

interface WeatherPlan {
  readonly baseline: Baseline;
  readonly seed: number;
}

/** Finds a seed whose first strike has a rebalance, a refusal of one OffsetFetch, and a single further fault. */
export async function planRefusedOffsets(): Promise<WeatherPlan> {
  // Other faults could take the place of the rebalance.
  const recorded = await recordBaseline(createService('right'), undefined);
  const { requestCountByApi } = statsOf('Produce', 'OffsetFetch');
  const baseline = { ...recorded, stats: { ...recorded.stats, requestCountByApi } };

  for (let seed = 0; ; seed++) {
    const [faults = []] = drawWeatherFaults(baseline.stats, 1, seed);
    if (faults.some((fault) => fault.kind === 'request' && fault.startDelayMs > 0)) continue;

    const text = faults.map(describeWeatherFault).join(';');
    if (/^each [^;]*;the group began a rebalance;Produce got [^;]*once;OffsetFetch got \w+, once$/.test(text))
      return { baseline, seed };
  }
}

export const proveInWeather = (variant: string, { baseline, seed }: WeatherPlan, strikeCount = 1) =>
  runAndJudgeFaultScenario({ ...createService(variant), seed, strikeCount, stuckTimeoutMs: 20_000 }, WEATHER, baseline);

export const withoutTimes = (evidence: readonly string[]): string =>
  evidence.map((line) => line.replace(/^\S+ +/, '')).join('; ');
