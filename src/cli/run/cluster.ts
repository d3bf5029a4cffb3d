/** The cluster of `blumfeld run --brokers`, with temporary data. */
import {
  type Description,
  type Entry,
  mergeSources,
  type OptionName,
} from '../../library/description/description.ts';
import { startInProcessCluster } from '../cluster/in-process.ts';
import type { RunningKafka } from './environment.ts';

/** Resolves when the cluster is ready for clients. */
export function startCluster({ values, entries, project }: Description): Promise<RunningKafka> {
  const { port, schemaRegistry, worstCase, like, control = false } = values;
  // Where `run` has other defaults than `cluster`, and what `check` has changed.
  const ownEntries = Object.entries({
    temporary: true,
    host: '127.0.0.1',
    port,
    schemaRegistry,
    worstCase,
    like,
    control,
  }).map(
    ([option, value]): Entry => ({
      option: option as OptionName,
      value,
      origin: { kind: 'option', name: option },
    }),
  );

  return startInProcessCluster(mergeSources('cluster', [[...entries, ...ownEntries]], project));
}
