/** Durations as people write them ('7d', '90s', '1h30m'), and as Java does ('PT1H30M'). */
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
const PART = /(\d+(?:\.\d+)?)(ms|[smhdw])/g;
const WHOLE = /^(?:\d+(?:\.\d+)?(?:ms|[smhdw]))+$/;
const ISO = /^([-+]?)P(?:([-+]?\d+)D)?(?:T(?=[-+\d])(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?)(\d+)(?:[.,](\d{0,9}))?S)?)?$/i;

/** Parses a duration. A number is in milliseconds. Throws a RangeError that lists the accepted formats. */
export function durationMs(given: number | string): number {
  const ms = typeof given === 'string' ? sumOf(given.replaceAll(/\s/g, '')) : given;
  if (Number.isFinite(ms) && ms >= 0) return ms;
  throw new RangeError(`a duration is a number of milliseconds, or a text such as '7d', '90s' or '1h30m', not ${shown(given)}`);
}

function sumOf(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (!WHOLE.test(text)) return Number.NaN;
  return [...text.matchAll(PART)].reduce((sum, [, count, unit]) => sum + Number(count) * (UNITS[unit as string] as number), 0);
}

const shown = (given: unknown): string => (typeof given === 'string' ? JSON.stringify(given) : String(given));

/** Parses ISO 8601 durations, such as P1DT2H3M4S. Throws an Error with Java's message. */
export function isoDurationMs(text: string): number {
  const [all, sign, days, hours, minutes, secondsSign = '', seconds = 0, fraction = ''] = ISO.exec(text) ?? [];
  if (all === undefined || !/\d/.test(all)) throw new Error('Text cannot be parsed to a Duration');
  const inSeconds = Number(`${secondsSign}${seconds}.${fraction || 0}`);
  const total = ((Number(days ?? 0) * 24 + Number(hours ?? 0)) * 60 + Number(minutes ?? 0)) * 60 + inSeconds;
  return (sign === '-' ? -1 : 1) * total * 1000;
}

/** Formats a duration in its two largest units: 93_600_000 becomes '1d 2h'. */
export function shownDuration(ms: number): string {
  const parts: string[] = [];
  let rest = Math.round(ms);
  for (const unit of ['d', 'h', 'm', 's', 'ms']) {
    const count = Math.floor(rest / (UNITS[unit] as number));
    rest -= count * (UNITS[unit] as number);
    if (count > 0) parts.push(`${count}${unit}`);
  }
  return parts.slice(0, 2).join(' ') || '0ms';
}
