/**
 * The cluster of `blumfeld run --brokers`: the processes of `blumfeld cluster`, with temporary
 * data.
 */
import {
  type Description,
  type Entry,
  mergeSources,
  type OptionName,
} from '../../library/description/description.ts';
import { toClusterOptions } from '../cluster/options.ts';
import { ClusterProcesses } from '../cluster/processes.ts';
import type { RunningKafka } from './environment.ts';

/** Resolves when the cluster is ready for clients. */
export async function startCluster({
  values,
  entries,
  project,
}: Description): Promise<RunningKafka> {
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

  const options = await toClusterOptions(
    mergeSources('cluster', [[...entries, ...ownEntries]], project),
  );
  const processes = await ClusterProcesses.start({ ...options, hasDefaultHost: true });
  try {
    await processes.ready;
  } catch (error) {
    await processes.stop();
    throw error;
  }

  const { bootstrapServers, security } = processes;
  return {
    bootstrapServers,
    containerBootstrapServers: processes.containerAddresses.containerBootstrapServers,
    ca: security?.certificates?.ca,
    caFile: security?.certificates?.caFile,
    controlUrl: processes.control.url,
    controlToken: processes.control.token,
    schemaRegistryUrl: processes.control.registryUrl,
    stop: () => processes.stop(),
  };
}
