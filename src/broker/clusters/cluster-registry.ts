/** The schema registry of a cluster in this process. It works as long as one broker runs. */
import { Refusal } from '../../wire/refusal.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { createLogger } from '../../server/logger.ts';
import type { BrokerSources } from '../options.ts';
import { openOwnRegistry, type OwnRegistry } from '../registry/own-registry.ts';
import type { RegistryHost } from '../registry/registry-access.ts';
import { workerThreads } from '../storage/worker-threads.ts';
import type { ClusterBroker } from './cluster-broker.ts';

/** Returns undefined unless the options enable the registry. */
export async function openClusterRegistry(
  { schemaRegistry, log }: BrokerSources,
  brokers: readonly ClusterBroker[],
): Promise<OwnRegistry | undefined> {
  if (schemaRegistry === undefined) return undefined;
  let current: ClusterBroker | undefined;
  const host = (): RegistryHost => {
    if (current?.registryHost === undefined) current = brokers.find(({ registryHost }) => registryHost !== undefined);
    if (current?.registryHost === undefined) throw new Refusal('unavailable', 'no broker of the cluster runs');
    return current.registryHost;
  };
  const clock = new NodeClock();
  return openOwnRegistry(schemaRegistry, {
    clock,
    settings: host().services.settings,
    running: Promise.resolve(host),
    threads: workerThreads(),
    log: log ?? createLogger(clock, (line) => void process.stderr.write(line)),
  });
}
