/**
 * Writes metrics in the text format 0.0.4 of Prometheus or as OpenMetrics. Samples can be added in any order; the text groups
 * them by metric.
 */
import { getOrAdd } from '../basics/map-entries.ts';

export type MetricType = 'counter' | 'gauge' | 'summary' | 'untyped';

export interface Metric {
  /** Names of counters end in `_total`. */
  readonly name: string;
  readonly type: MetricType;
  readonly help: string;
}

export type TextFormat = 'text' | 'openMetrics';

export const CONTENT_TYPES: Readonly<Record<TextFormat, string>> = {
  text: 'text/plain; version=0.0.4; charset=utf-8',
  openMetrics: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
};

export interface Scrape {
  readonly contentType: string;
  /** Each piece starts with the header of a metric, or continues the samples of the previous piece. */
  readonly pieces: Iterable<string>;
}

/** Length of the pieces. Other requests can be processed between two pieces. */
const PIECE_LENGTH = 32_768;

interface Family {
  readonly metric: Metric;
  readonly full: string[];
  samples: string;
}

export class Exposition {
  readonly #families = new Map<string, Family>();

  /**
   * Adds a sample. `labels` is the text that `labelsOf` returns. `suffix` distinguishes the samples of a summary, such as
   * `_count`.
   */
  add(metric: Metric, value: number | undefined, labels = '', suffix = ''): void {
    if (value === undefined) return;
    const family = getOrAdd(this.#families, metric.name, () => ({ metric, full: [], samples: '' }));
    family.samples += `${metric.name}${suffix}${labels} ${textOf(value)}\n`;
    if (family.samples.length < PIECE_LENGTH) return;
    family.full.push(family.samples);
    family.samples = '';
  }

  *text(format: TextFormat): Iterable<string> {
    for (const { metric, full, samples } of this.#families.values()) {
      let head = headOf(metric, format);
      for (const piece of [...full, samples]) {
        yield `${head}${piece}`;
        head = '';
      }
    }
    if (format === 'openMetrics') yield '# EOF\n';
  }
}

function headOf({ name, type, help }: Metric, format: TextFormat): string {
  if (format === 'text') return `# HELP ${name} ${escaped(help)}\n# TYPE ${name} ${type}\n`;
  const family = type === 'counter' ? name.replace(/_total$/, '') : name;
  const shown = type === 'untyped' ? 'unknown' : type;
  return `# TYPE ${family} ${shown}\n# HELP ${family} ${escaped(help).replaceAll('"', String.raw`\"`)}\n`;
}

function textOf(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}

const escaped = (text: string): string => text.replaceAll('\\', String.raw`\\`).replaceAll('\n', String.raw`\n`);

/** Escapes the values of labels, but not their names. */
export function labelsOf(labels: Readonly<Record<string, string | number>>): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escaped(String(value)).replaceAll('"', String.raw`\"`)}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.join()}}`;
}

export function formatFor(accept: string | undefined): TextFormat {
  const weightOf = (type: string): number => {
    const weights = (accept ?? '')
      .split(',')
      .map((range) => range.split(';').map((part) => part.trim()))
      .filter(([name]) => name === type)
      .map((parts) => Number(parts.find((part) => part.startsWith('q='))?.slice(2) ?? 1));
    return Math.max(0, ...weights);
  };
  return weightOf('application/openmetrics-text') > weightOf('text/plain') ? 'openMetrics' : 'text';
}
