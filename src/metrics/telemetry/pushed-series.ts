/**
 * Converts the metrics that one client pushes into metrics for Prometheus. Adds up deltas to
 * counters.
 */
import { type MetricsExposition, formatLabels, type Metric } from '../exposition.ts';
import type { Attributes, PushedMetric } from './otlp.ts';

/** Maximum number of time series of a client. Further ones are ignored. */
const MAX_SERIES = 10_000;

/** Prefixes of the broker's own metrics. */
const BROKER_PREFIX_PATTERN = /^(?:kafka|jvm|process)_/;

interface Series {
  readonly metric: Metric;
  readonly labels: string;
  value: number;
}

export class PushedSeries {
  readonly #clientLabels: Readonly<Record<string, string>>;
  readonly #seriesByKey = new Map<string, Series>();

  constructor(clientInstanceId: string, clientId: string) {
    this.#clientLabels = { client_id: clientId, client_instance_id: clientInstanceId };
  }

  get isEmpty(): boolean {
    return this.#seriesByKey.size === 0;
  }

  applyMetrics(metrics: readonly PushedMetric[]): void {
    for (const pushedMetric of metrics) {
      const metric = toPrometheusMetric(pushedMetric);
      for (const { attributes, value } of pushedMetric.points) {
        // The labels that identify the client come last, so that pushed attributes with the same
        // names cannot override them.
        const labels = formatLabels({ ...toPrometheusLabels(attributes), ...this.#clientLabels });
        const key = `${metric.name}${labels}`;

        const existingSeries = this.#seriesByKey.get(key);
        if (existingSeries !== undefined) {
          existingSeries.value = pushedMetric.isDelta ? existingSeries.value + value : value;
        } else if (this.#seriesByKey.size < MAX_SERIES) {
          this.#seriesByKey.set(key, { metric, labels, value });
        }
      }
    }
  }

  write(exposition: MetricsExposition): void {
    for (const { metric, labels, value } of this.#seriesByKey.values()) {
      exposition.add(metric, value, labels);
    }
  }
}

function toPrometheusMetric({ name, description, kind, isMonotonic }: PushedMetric): Metric {
  // Makes the name valid for Prometheus, where it cannot be empty or begin with a digit. A name
  // that begins like the broker's own metrics gets the prefix `client_`, so that clients cannot add
  // samples to those.
  const sanitizedName = name
    .replaceAll(/[^a-zA-Z0-9_]/g, '_')
    .replace(/^(?=\d|$)/, '_')
    .replace(BROKER_PREFIX_PATTERN, 'client_$&');

  const isCounter = kind === 'sum' && isMonotonic;
  return {
    name: isCounter ? sanitizedName.replace(/(?:_total)?$/, '_total') : sanitizedName,
    type: isCounter ? 'counter' : 'gauge',
    help: description === '' ? `${name}, pushed by the client` : description,
  };
}

/**
 * Turns attribute names into valid label names. Leading underscores are reduced to one, because
 * Prometheus reserves labels that begin with two.
 */
const toPrometheusLabels = (attributes: Attributes): Readonly<Record<string, string>> =>
  Object.fromEntries(
    attributes.map(([name, value]) => [
      name.replaceAll(/[^a-zA-Z0-9_]/g, '_').replace(/^(?:_+|(?=\d|$))/, '_'),
      value,
    ]),
  );
