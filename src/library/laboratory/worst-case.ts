/** Turns the option `worstCase` into the settings and the delays of a broker. */
import type { OlderRelease } from '../../api/context.ts';
import { INITIAL_REBALANCE_DELAY_SETTINGS } from '../../config/rebalance-delays.ts';
import { DELAYS } from '../../lab/worst-case/delays.ts';
import { type DelaySelection, parseDelaySelection } from '../../lab/worst-case/selection.ts';
import { WorstCase } from '../../lab/worst-case/worst-case.ts';
import type { Clock } from '../../world/clock.ts';
import { SharedVirtualClock } from '../../world/shared-time.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import { withRealTimeTimerFallback } from '../../world/with-real-time.ts';
import type { BrokerSources } from '../options.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { isVirtualClockOption } from './clock-option.ts';

export interface WorstCaseSetup {
  readonly defaults: SettingsSource;
  /** Creates the injector of the delays. Each start of the broker needs a new one. */
  create(): WorstCase;
}

export function createWorstCaseSetup(
  options: BrokerSources,
  clock: Clock,
  olderRelease: OlderRelease | undefined,
): WorstCaseSetup {
  const selection = parseDelaySelection(options.worstCase ?? true);
  // A virtual clock stands still while clients work, so a delay on it would not end. The injected
  // delays therefore also end when their time has passed in real time. The initial rebalance delay
  // is not set, because the group coordinator would measure it on the virtual clock.
  const hasVirtualClock =
    isVirtualClockOption(options.clock) ||
    options.clock instanceof VirtualClock ||
    options.time instanceof SharedVirtualClock;
  const delaysRebalance = selection.delays.has('rebalance') && !hasVirtualClock;
  const hasZooKeeper = olderRelease?.hasZooKeeper === true;

  return {
    defaults: {
      origin: '--worst-case',
      values: delaysRebalance ? buildRebalanceSettings(options, selection.scale) : new Map(),
      warnings: findHiddenRaceWarnings(selection),
    },
    create: () =>
      new WorstCase({
        clock: hasVirtualClock ? withRealTimeTimerFallback(clock) : clock,
        selection,
        hasZooKeeper,
      }),
  };
}

/**
 * Pairs of delays that cause a warning if both are selected. One delay of a pair provokes a race,
 * and the other gives the slower side of that race enough time, so that it does not show.
 */
const HIDING_DELAY_PAIRS = [
  ['list-offsets', 'produce'],
  ['acknowledgement', 'fetch'],
  ['produce', 'fetch'],
] as const;

function findHiddenRaceWarnings({ delays }: DelaySelection): string[] {
  const pairs = HIDING_DELAY_PAIRS.filter((pair) => pair.every((delay) => delays.has(delay)));
  if (pairs.length === 0) return [];

  const pairList = pairs.map((pair) => pair.join(' with ')).join(', ');
  return [
    `these delays of the worst case hide races together: ${pairList}; name one of them in each run`,
  ];
}

/**
 * Returns the initial rebalance delays for `worstCase`. A delay is left out if the imitated
 * cluster's profile, or Apache Kafka's defaults, already give one that is at least as long.
 */
function buildRebalanceSettings(
  options: BrokerSources,
  scale: number,
): ReadonlyMap<string, string> {
  const kafkaDefaultMs = DELAYS.rebalance.maxWaitMs;
  const defaultMs = options.kafkaDefaults ? kafkaDefaultMs : 0;
  const delayMs = Math.round(kafkaDefaultMs * scale);

  const shorterSettings = INITIAL_REBALANCE_DELAY_SETTINGS.filter(
    (name) => Number(options.imitation?.profile.settings.get(name) ?? defaultMs) < delayMs,
  );
  return new Map(shorterSettings.map((name) => [name, String(delayMs)]));
}
