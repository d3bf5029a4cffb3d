/**
 * The services that do not depend on partitions or coordinators. The handlers of a controller
 * listener need no others.
 */
import type { BrokerServices } from '../api/context.ts';
import { EffectiveBrokerConfigs } from '../config/effective-values.ts';
import { buildConfigLayers } from '../config/valid-layers.ts';
import {
  listSupportedFinalizedFeatures,
  SUPPORTED_FEATURES,
} from '../machine/metadata/features.ts';
import type { StorageOptions } from './cluster-node/cluster-node.ts';
import { createClientQuotas } from '../server/quotas.ts';

export function createNodeServices(
  { world, settings, loggers, olderRelease }: StorageOptions,
  {
    clusterId,
    controller,
    authorizer,
  }: Pick<BrokerServices, 'clusterId' | 'controller' | 'authorizer'>,
) {
  const { image, nodeId } = controller;
  return {
    clock: world.clock,
    random: world.random,
    settings,
    configs: new EffectiveBrokerConfigs(() => buildConfigLayers(image, nodeId, settings)),
    loggers,
    clusterId,
    nodeId,
    image,
    controller,
    authorizer,
    quotas: createClientQuotas(controller, settings),
    supportedFeatures: olderRelease?.features ?? SUPPORTED_FEATURES,
    finalizedFeatures: () => {
      const storedFeatures = listSupportedFinalizedFeatures(image, controller.kraftVersion);
      return olderRelease?.finalizedFeatures(storedFeatures) ?? storedFeatures;
    },
    addressOf: (host: string) => world.network.addressOf(host),
    olderRelease,
  } satisfies Partial<BrokerServices>;
}

export type NodeServices = Pick<BrokerServices, keyof ReturnType<typeof createNodeServices>>;
