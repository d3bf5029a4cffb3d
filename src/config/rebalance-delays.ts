/**
 * The broker configs that set how long a new group waits for further members before its first
 * rebalance.
 */

export const INITIAL_REBALANCE_DELAY_SETTINGS: readonly string[] = [
  'group.initial.rebalance.delay.ms',
  'group.streams.initial.rebalance.delay.ms',
];
