/**
 * The cluster for the tests of `blumfeld run`, `blumfeld check`, Java and Python. As with
 * `Cluster.start`, all nodes run in this process, which costs a fraction of a process for each.
 */
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import type { KafkaAddresses } from '../../library/client-variables.ts';
import type { ClusterBroker } from '../../library/cluster/cluster-broker.ts';
import { startClusterFromSources } from '../../library/cluster/cluster-start.ts';
import { resolveContainerAddress } from '../../library/container-listener.ts';
import { toBrokerOptions, withoutUndefined } from '../../library/description/broker-sources.ts';
import type { Description } from '../../library/description/description.ts';
import { startGuarded } from '../../library/description/last-start.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { ReadyNode } from '../start/ready-message.ts';
import { findFreeAddresses } from './addresses.ts';
import { BROKER_SESSION_TIMEOUT_MS, toClusterOptions } from './options.ts';

export interface InProcessCluster extends Required<KafkaAddresses> {
  readonly containerBootstrapServers: string | undefined;
  readonly brokers: readonly ReadyNode[];
  readonly controllers: readonly ReadyNode[];
  readonly dataDir: string;
  stop(): Promise<void>;
}

const toReadyNode = ({ id, bootstrapServers }: ClusterBroker): ReadyNode => ({
  id,
  address: bootstrapServers,
  pid: process.pid,
});

/** Takes a description with the defaults of `cluster`, and resolves when the cluster is ready. */
export async function startInProcessCluster(description: Description): Promise<InProcessCluster> {
  const options = await toClusterOptions(description);
  const { brokers, controllers, control, schemaRegistry, forContainers, compared } = options;
  const { imitation } = compared;
  const dataDir = description.values.temporary ? undefined : options.dataDir;
  const { addresses: places } = await findFreeAddresses(options);

  // The profile has been read, so `like` becomes its release. The ports are in `places`.
  const { like, port: _port, ...brokerOptions } = toBrokerOptions(description);
  const sharedSources = {
    ...brokerOptions,
    ...withoutUndefined({ like: imitation ? imitation.release?.name : like }),
    ...withoutUndefined({ dataDir, control, schemaRegistry, imitation }),
    sources: resolveConfigProviders(compared.sources, process.env, new NodeFiles()),
    hasDefaultHost: true,
  };
  const start = () =>
    startClusterFromSources({
      brokers,
      controllers,
      places,
      sharedSources,
      sessionTimeoutMs: BROKER_SESSION_TIMEOUT_MS,
      dropsFaultsOfStoppedNodes: true,
    });
  const cluster = await (dataDir === undefined ? start() : startGuarded(dataDir, compared, start));

  const { components } = cluster;
  const containerHost = forContainers && resolveContainerAddress(forContainers).host;
  const brokerPlaces = places.slice(0, brokers);
  return {
    bootstrapServers: brokerPlaces.map(({ address }) => address).join(),
    containerBootstrapServers:
      containerHost &&
      brokerPlaces.map((place) => `${containerHost}:${place.containerPort}`).join(),
    brokers: components.brokers.map(toReadyNode),
    controllers: components.controllers.map(toReadyNode),
    dataDir: components.dataDir,
    ca: components.certificates?.ca,
    caFile: components.certificates?.caFile,
    controlUrl: cluster.control?.url,
    controlToken: cluster.control?.token,
    schemaRegistryUrl: cluster.registry?.url,
    stop: () => cluster.stop(),
  };
}
