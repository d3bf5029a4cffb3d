/**
 * Writes metrics in the text format 0.0.4 of Prometheus or as OpenMetrics. Samples can be added in
 * any order; the text groups them by metric.
 */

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

export interface ScrapeResult {
  readonly contentType: string;
  /**
   * The text of the response in pieces, to be sent or joined in this order. A piece from a broker
   * in another process may end anywhere, even within a line.
   */
  readonly chunks: Iterable<string>;
}

/**
 * A piece of the text ends once it has this many characters. Other requests can be processed
 * between two pieces.
 */
const CHUNK_LENGTH = 32_768;

interface MetricFamily {
  readonly metric: Metric;
  readonly fullChunks: string[];
  currentChunk: string;
}

export class MetricsExposition {
  readonly #familiesByName = new Map<string, MetricFamily>();

  /**
   * Adds a sample. `labels` is the text that `formatLabels` returns. `suffix` distinguishes the
   * samples of a summary, such as `_count`.
   */
  add(metric: Metric, value: number | undefined, labels = '', suffix = ''): void {
    if (value === undefined) return;

    const family = this.#familiesByName.getOrInsertComputed(metric.name, () => ({
      metric,
      fullChunks: [],
      currentChunk: '',
    }));
    family.currentChunk += `${metric.name}${suffix}${labels} ${formatSampleValue(value)}\n`;
    if (family.currentChunk.length < CHUNK_LENGTH) return;

    family.fullChunks.push(family.currentChunk);
    family.currentChunk = '';
  }

  *render(format: TextFormat): Iterable<string> {
    for (const { metric, fullChunks, currentChunk } of this.#familiesByName.values()) {
      let header = formatHeader(metric, format);
      for (const chunk of [...fullChunks, currentChunk]) {
        yield `${header}${chunk}`;
        header = '';
      }
    }

    if (format === 'openMetrics') yield '# EOF\n';
  }
}

function formatHeader({ name, type, help }: Metric, format: TextFormat): string {
  if (format === 'text') return `# HELP ${name} ${escapeText(help)}\n# TYPE ${name} ${type}\n`;

  const familyName = type === 'counter' ? name.replace(/_total$/, '') : name;
  const openMetricsType = type === 'untyped' ? 'unknown' : type;
  return `# TYPE ${familyName} ${openMetricsType}\n# HELP ${familyName} ${escapeTextAndQuotes(help)}\n`;
}

function formatSampleValue(value: number): string {
  if (Number.isFinite(value)) return String(value);
  if (Number.isNaN(value)) return 'NaN';
  return value > 0 ? '+Inf' : '-Inf';
}

const escapeText = (text: string): string =>
  text.replaceAll('\\', String.raw`\\`).replaceAll('\n', String.raw`\n`);

const escapeTextAndQuotes = (text: string): string =>
  escapeText(text).replaceAll('"', String.raw`\"`);

/** Formats labels as `{name="value"}`. Escapes their values, but not their names. */
export function formatLabels(labels: Readonly<Record<string, string | number>>): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escapeTextAndQuotes(String(value))}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.join()}}`;
}

export function negotiateFormat(acceptHeader: string | undefined): TextFormat {
  const getQualityValue = (type: string): number => {
    const weights = (acceptHeader ?? '')
      .split(',')
      .map((range) => range.split(';').map((part) => part.trim()))
      .filter(([name]) => name === type)
      .map((parts) => parts.find((part) => part.startsWith('q=')))
      .map((qualityParameter) => Number(qualityParameter?.slice('q='.length) ?? 1));
    return Math.max(0, ...weights);
  };

  return getQualityValue('application/openmetrics-text') > getQualityValue('text/plain')
    ? 'openMetrics'
    : 'text';
}
