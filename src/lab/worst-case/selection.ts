/**
 * Which delays of `--worst-case` apply, and the text that says so, such as `2,-leader,+commit`.
 * Every broker loads this file, so it has only the names. `delays.ts` defines the delays.
 */
import { findClosestName } from '../../basics/nearest-name.ts';
import { SettingsError } from '../../config/settings-error.ts';

/**
 * The highest factor for the delays. Longer delays would exceed the default timeouts of clients.
 */
export const MAX_WORST_CASE_SCALE = 10;

export const USUAL_DELAYS = [
  'topics',
  'configs',
  'leader',
  'election',
  'loading',
  'producer-ids',
  'markers',
  'high-watermark',
  'offsets',
  'rebalance',
  'partitions',
] as const;

/**
 * Each of these delays slows down every request of one kind, so it is off unless the user names it.
 */
export const OPTIONAL_DELAYS = [
  'list-offsets',
  'commit',
  'produce',
  'acknowledgement',
  'fetch',
] as const;

export type OptionalDelayName = (typeof OPTIONAL_DELAYS)[number];
export type DelayName = (typeof USUAL_DELAYS)[number] | OptionalDelayName;

const ALL_DELAYS: readonly DelayName[] = [...USUAL_DELAYS, ...OPTIONAL_DELAYS];

/**
 * The delays of a new coordinator. A real cluster has them only before its first group or
 * transaction.
 */
export const COORDINATOR_DELAYS: readonly DelayName[] = ['election', 'loading'];
const COORDINATORS_ALIAS = 'coordinators';

export type WorstCaseOption = boolean | number | string;

export interface DelaySelection {
  /** Multiplies the length of each delay. 0 turns the mode off. */
  readonly scale: number;
  readonly delays: ReadonlySet<DelayName>;
}

/**
 * Parses a value of `--worst-case`. Throws a SettingsError that names `origin`, the option, flag or
 * variable that had the value.
 */
export function parseDelaySelection(option: WorstCaseOption, origin = 'worstCase'): DelaySelection {
  const createError = (advice: string): Error =>
    new SettingsError(`${origin} ${option} is not valid; ${advice}`);

  // Quotes are ignored, because values from files of environment variables often keep them.
  const items = String(option)
    .toLowerCase()
    .match(/[^\s,'"]+/g) ?? ['off'];
  const scales: number[] = [];
  const namedDelays: DelayName[] = [];
  const addedDelays: DelayName[] = [];
  const excludedDelays: DelayName[] = [];

  for (const item of items) {
    const scale = parseScale(item);
    if (scale !== undefined) scales.push(scale);
    else if (item.startsWith('+')) addedDelays.push(...resolveName(item.slice(1), createError));
    else if (item.startsWith('-')) excludedDelays.push(...resolveName(item.slice(1), createError));
    else namedDelays.push(...resolveName(item, createError));
  }

  const [scale = 1] = scales;
  if (scales.length > 1 || scale < 0 || scale > MAX_WORST_CASE_SCALE) {
    throw createError(
      `use 1 for the usual delays, 0 for none, or a factor up to ${MAX_WORST_CASE_SCALE}, such as 0.5`,
    );
  }

  const delays = [...(namedDelays.length > 0 ? namedDelays : USUAL_DELAYS), ...addedDelays];
  return { scale, delays: new Set(delays.filter((delay) => !excludedDelays.includes(delay))) };
}

function parseScale(text: string): number | undefined {
  if (['true', 'yes', 'on'].includes(text)) return 1;
  if (['false', 'no', 'off'].includes(text)) return 0;
  return /^-?\d*\.?\d+(?:e-\d+)?x?$/.test(text) ? Number.parseFloat(text) : undefined;
}

function resolveName(text: string, createError: (advice: string) => Error): readonly DelayName[] {
  const name = text.replaceAll('_', '-');
  if (name === COORDINATORS_ALIAS) return COORDINATOR_DELAYS;

  const delay = ALL_DELAYS.find((candidate) => candidate === name);
  if (delay !== undefined) return [delay];

  const validNames = [...ALL_DELAYS, COORDINATORS_ALIAS];
  const closestName = findClosestName(name, validNames);
  const advice =
    closestName === undefined
      ? `Use 1 for the usual delays, 0 for none, or some of ${validNames.join(', ')}`
      : `Did you mean ${closestName}?`;
  throw createError(`no delay is named "${text}". ${advice}`);
}

/**
 * Formats a selection as a value of `--worst-case`, with as few names as possible. For the usual
 * delays, that is only the scale.
 */
export function formatDelaySelection({ scale, delays }: DelaySelection): string {
  if (scale === 0 || delays.size === 0) return '0';

  const names = withAlias(ALL_DELAYS.filter((delay) => delays.has(delay)));
  const differences = [
    ...withAlias(USUAL_DELAYS.filter((delay) => !delays.has(delay))).map((name) => `-${name}`),
    ...OPTIONAL_DELAYS.filter((delay) => delays.has(delay)).map((name) => `+${name}`),
  ];

  const items = names.length < differences.length ? names : differences;
  return (scale === 1 && items.length > 0 ? items : [scale, ...items]).join(',');
}

function withAlias(delays: readonly DelayName[]): readonly string[] {
  if (!COORDINATOR_DELAYS.every((delay) => delays.includes(delay))) return delays;
  return [COORDINATORS_ALIAS, ...delays.filter((delay) => !COORDINATOR_DELAYS.includes(delay))];
}

/** Returns the value of the flag, variable or option for the same selection without some delays. */
export function formatDelayExclusion(
  option: WorstCaseOption,
  ...excludedDelays: readonly DelayName[]
): string {
  // Excludes `election` and `loading` together, because a client that fails on one of them would
  // fail on the other next.
  const exclusions = excludedDelays.map(
    (delay) => `-${COORDINATOR_DELAYS.includes(delay) ? COORDINATORS_ALIAS : delay}`,
  );
  return formatDelaySelection(parseDelaySelection([option, ...exclusions].join(',')));
}
