/**
 * Combinations of settings that are valid individually but that this broker refuses at startup, as
 * Apache Kafka does.
 */
import type { BrokerConfigs } from '../../config/reader.ts';
import {
  findBrokerRequirementProblem,
  REQUIREMENT_FAILED_PREFIX,
} from '../../config/broker-requirements.ts';
import type { ConfigLayers } from '../../config/sources.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { isClusterNode } from '../roles.ts';

/** The config layers at startup, which contain no dynamic configs. */
export function createStartupConfigLayers(settings: BrokerConfigs): ConfigLayers {
  const emptyConfigs = new Map<string, string>();
  return { perBroker: emptyConfigs, clusterDefault: emptyConfigs, properties: settings.explicit() };
}

/** Throws SettingsError for an invalid combination of settings. */
export function checkSettingCombinations(settings: BrokerConfigs): void {
  const problem = findBrokerRequirementProblem(createStartupConfigLayers(settings));
  if (problem !== null) throw new SettingsError(problem.replace(REQUIREMENT_FAILED_PREFIX, ''));

  if (isClusterNode(settings)) checkClusterRequirements(settings);
}

/** The `replica.selector.class` that lets consumers fetch from the replica in their rack. */
export const RACK_AWARE_SELECTOR_CLASS = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/**
 * Only clusters need these checks: each partition of a single broker has one replica, on the
 * broker's own disks.
 */
function checkClusterRequirements(settings: BrokerConfigs): void {
  const selector = settings.optional('replica.selector.class');
  if (selector !== null && selector !== '' && selector !== RACK_AWARE_SELECTOR_CLASS) {
    throw new SettingsError(
      `replica.selector.class=${selector} cannot be loaded, since Blumfeld runs no Java: set ${RACK_AWARE_SELECTOR_CLASS}, or leave it out for reads from the leader`,
    );
  }

  if (settings.boolean('remote.log.storage.system.enable')) {
    throw new SettingsError(
      'remote.log.storage.system.enable=true is not supported: all records are stored in the data directories; set it to false',
    );
  }
}
