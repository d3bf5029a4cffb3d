/** The schema registry of a cluster in this process. It works as long as one broker runs. */
import { Refusal } from '../../wire/refusal.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { createLogger } from '../../server/logger.ts';
import type { BrokerSources } from '../options.ts';
import { openEmbeddedRegistry, type EmbeddedRegistry } from '../registry/own-registry.ts';
import type { RegistryHost } from '../registry/registry-access.ts';
import { createWorkerThreads } from '../../broker/storage/worker-threads.ts';
import type { ClusterBroker } from './cluster-broker.ts';

/** Opens the registry. Returns undefined if the options do not enable it. */
export async function openClusterRegistry(
  { schemaRegistry, log }: BrokerSources,
  brokers: readonly ClusterBroker[],
): Promise<EmbeddedRegistry | undefined> {
  if (schemaRegistry === undefined) return undefined;

  let hostBroker: ClusterBroker | undefined;
  const getRegistryHost = (): RegistryHost => {
    if (hostBroker?.registryHost === undefined) {
      hostBroker = brokers.find(({ registryHost }) => registryHost !== undefined);
    }
    if (hostBroker?.registryHost === undefined) {
      throw new Refusal('unavailable', 'no broker of the cluster runs');
    }
    return hostBroker.registryHost;
  };

  const clock = new NodeClock();
  return openEmbeddedRegistry(schemaRegistry, {
    clock,
    settings: getRegistryHost().services.settings,
    hostBrokerReady: Promise.resolve(getRegistryHost),
    threads: createWorkerThreads(),
    log: log ?? createLogger(clock, (line) => void process.stderr.write(line)),
  });
}
