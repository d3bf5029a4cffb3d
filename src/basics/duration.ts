/** Durations as people write them ('7d', '90s', '1h30m'), and as Java does ('PT1H30M'). */
const MS_BY_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};

const DURATION_PART_PATTERN = /(\d+(?:\.\d+)?)(ms|[smhdw])/g;
const DURATION_PATTERN = /^(?:\d+(?:\.\d+)?(?:ms|[smhdw]))+$/;

const ISO_DURATION_PATTERN =
  /^([-+]?)P(?:([-+]?\d+)D)?(?:T(?=[-+\d])(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?)(\d+)(?:[.,](\d{0,9}))?S)?)?$/i;

/**
 * Parses a duration. A number is in milliseconds. Throws a RangeError that lists the accepted
 * formats.
 */
export function parseDurationMs(input: number | string): number {
  const ms = typeof input === 'string' ? sumDurationParts(input.replaceAll(/\s/g, '')) : input;
  if (Number.isFinite(ms) && ms >= 0) return ms;

  throw new RangeError(
    `a duration is a number of milliseconds, or a text such as '7d', '90s' or '1h30m', not ${formatInput(input)}`,
  );
}

function sumDurationParts(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (!DURATION_PATTERN.test(text)) return Number.NaN;

  let totalMs = 0;
  for (const [, count, unit] of text.matchAll(DURATION_PART_PATTERN)) {
    totalMs += Number(count) * (MS_BY_UNIT[unit as string] as number);
  }
  return totalMs;
}

const formatInput = (input: unknown): string =>
  typeof input === 'string' ? JSON.stringify(input) : String(input);

/** Parses ISO 8601 durations, such as P1DT2H3M4S. Throws an Error with Java's message. */
export function parseIsoDurationMs(text: string): number {
  const [fullMatch, sign, days, hours, minutes, secondsSign = '', seconds = 0, fraction = ''] =
    ISO_DURATION_PATTERN.exec(text) ?? [];
  if (fullMatch === undefined || !/\d/.test(fullMatch)) {
    throw new Error('Text cannot be parsed to a Duration');
  }

  const secondsPart = Number(`${secondsSign}${seconds}.${fraction || 0}`);
  const totalHours = Number(days ?? 0) * 24 + Number(hours ?? 0);
  const totalMinutes = totalHours * 60 + Number(minutes ?? 0);
  const totalSeconds = totalMinutes * 60 + secondsPart;
  return (sign === '-' ? -1 : 1) * totalSeconds * 1000;
}

/** Formats a duration in its two largest units: 93_600_000 becomes '1d 2h'. */
export function formatDuration(ms: number): string {
  const parts: string[] = [];

  let remainingMs = Math.round(ms);
  for (const unit of ['d', 'h', 'm', 's', 'ms']) {
    const unitMs = MS_BY_UNIT[unit] as number;
    const count = Math.floor(remainingMs / unitMs);
    remainingMs -= count * unitMs;
    if (count > 0) parts.push(`${count}${unit}`);
  }

  return parts.slice(0, 2).join(' ') || '0ms';
}
