/** Sets the group configs that a profile (the description of an imitated cluster) lists. */
import { createInProcessClient, type LocalBroker } from '../../lab/own-broker.ts';
import type { Profile } from '../../profile/profile.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import { MAX_RECORDS_PER_OPERATION } from '../../machine/metadata/operation-errors.ts';
import { pollUntil, PROFILE_TIMEOUT_MS, throwIfControllerUnavailable } from './waits.ts';

/**
 * Sets the group configs of the profile that the cluster lacks. If a group's configs are refused,
 * adds the reason to `gaps` and goes on. A refusal does not prevent the start, because the imitated
 * cluster may have hidden the broker settings that allow these values.
 */
export async function createGroupConfigs(
  { groups }: Profile,
  localBroker: LocalBroker,
  gaps: Map<string, string>,
): Promise<void> {
  const { services } = localBroker;
  const toGapPath = (groupId: string): string => `groups.${groupId}.configs`;
  const listMissingResources = () =>
    [...(groups ?? [])].flatMap(([resourceName, group]) => {
      const existingConfigs = services.image.configsOf(ConfigResourceType.GROUP, resourceName);
      const configs = [...group.configs]
        .filter(([name]) => !existingConfigs.has(name))
        .map(([name, value]) => ({ name, value, configOperation: ConfigOperation.SET }));
      if (configs.length === 0 || gaps.has(toGapPath(resourceName))) return [];
      return { resourceType: ConfigResourceType.GROUP, resourceName, configs };
    });

  const kafka = createInProcessClient(localBroker);
  for (const resources of chunkBySize(
    listMissingResources(),
    MAX_RECORDS_PER_OPERATION,
    ({ configs }) => configs.length,
  )) {
    const { responses } = await kafka.sendToController('incrementalAlterConfigs', {
      resources,
      validateOnly: false,
    });
    throwIfControllerUnavailable(responses);

    for (const { resourceName, errorCode, errorMessage } of responses) {
      if (errorCode !== ErrorCode.NONE) {
        gaps.set(toGapPath(resourceName), errorMessage ?? `error ${errorCode}`);
      }
    }
  }

  if (!(await pollUntil(services, PROFILE_TIMEOUT_MS, () => listMissingResources().length === 0))) {
    throw new Error(
      `node ${services.nodeId} has not received the group configs of its profile within ${PROFILE_TIMEOUT_MS} ms`,
    );
  }
}
