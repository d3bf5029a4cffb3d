/** Turns the option `worstCase` into the settings and the delays of a broker. */
import type { OlderRelease } from '../../api/context.ts';
import { WorstCase, buildWorstCaseSettings } from '../../lab/worst-case/worst-case.ts';
import type { Clock } from '../../world/clock.ts';
import { SharedVirtualClock } from '../../world/shared-time.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import { withRealTimeTimerFallback } from '../../world/with-real-time.ts';
import type { BrokerSources } from '../options.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { isVirtualClockOption } from './clock-option.ts';

export interface WorstCaseSetup {
  readonly defaults: SettingsSource;
  /** Each start of the broker gets its own delays. */
  create(): WorstCase;
}

/** `options` are the broker's start options. `olderRelease` is the Kafka release it imitates. */
export function createWorstCaseSetup(
  options: BrokerSources,
  clock: Clock,
  olderRelease: OlderRelease | undefined,
): WorstCaseSetup {
  // `worstCase` delays each step as long as Apache Kafka may. A number multiplies the delays.
  const scale = Number(options.worstCase);
  // A virtual clock stands still while clients work. So the delays take real time, and a new group
  // does not wait.
  const hasVirtualClock =
    isVirtualClockOption(options.clock) ||
    options.clock instanceof VirtualClock ||
    options.time instanceof SharedVirtualClock;
  const hasZooKeeper = olderRelease?.hasZooKeeper === true;

  return {
    defaults: {
      origin: '--worst-case',
      values: hasVirtualClock ? new Map() : buildWorstCaseSettings(scale),
    },
    create: () =>
      new WorstCase({
        clock: hasVirtualClock ? withRealTimeTimerFallback(clock) : clock,
        scale,
        hasZooKeeper,
      }),
  };
}
