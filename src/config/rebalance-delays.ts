/** The broker configs with which a new group waits for further members. */

export const INITIAL_REBALANCE_DELAY_SETTINGS: readonly string[] = [
  'group.initial.rebalance.delay.ms',
  'group.streams.initial.rebalance.delay.ms',
];
