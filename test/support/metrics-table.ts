/** Generates the table in docs/reference/metrics.md from the names of the metrics. */
import * as names from '../../src/metrics/names.ts';
import type { BrokerMetric } from '../../src/metrics/names.ts';
import { withPart } from './generated-part.ts';

const isMetric = (value: object): value is BrokerMetric => 'help' in value;

function metricsTable(): string {
  const all = Object.values(names).flatMap((value): readonly BrokerMetric[] =>
    isMetric(value) ? [value] : Object.values(value),
  );
  const rows = all.map(({ name, labels, mbean, help }) => {
    const labelled = labels.length === 0 ? '' : `{${labels.join()}}`;
    return `| \`${name}${labelled}\` | ${help} | ${mbean === undefined ? '' : `\`${mbean}\``} |`;
  });
  return ['| metric | what it is | MBean |', '|---|---|---|', ...rows].join('\n');
}

/** Returns the text of docs/reference/metrics.md with an updated table. */
export const withMetrics = (document: string): string => withPart(document, 'metrics', metricsTable());
