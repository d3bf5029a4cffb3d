/** The metrics, for Prometheus. */
import { mergeScrapes } from '../../metrics/merging.ts';
import { defineTextOperation } from '../operation.ts';

export const METRICS_OPERATIONS = [
  defineTextOperation({
    method: 'GET',
    path: '/metrics',
    summary: 'Get the metrics of the broker for Prometheus',
    description:
      'In the text format 0.0.4, or as OpenMetrics if the Accept header prefers it. Counters start with the first request for metrics.',
    isMutating: false,
    contentType: 'text/plain',
    run: (laboratory, { accept }) => laboratory.scrape(accept),
    merge: mergeScrapes,
  }),
];
