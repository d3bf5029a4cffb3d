/** Lists the groups of a cluster, and reads their configs. */
import { describeConfigsOfResources } from '../../admin/configs.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import type { Kafka } from '../../client/kafka.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CANNOT_IMITATE_REASON, type ProfileGroup } from '../profile.ts';
import { findProfileValueProblem, PROFILE_GROUP_CONFIGS } from '../settings.ts';
import { explainReadError, explainReadErrorCode, type ReasonByUnreadablePart } from './gaps.ts';
import type { ReleaseCapabilities } from './release.ts';

const RELEASE_WITHOUT_GROUP_CONFIGS_PATTERN = /^kafka:[0-3]\./;
const MIN_VERSION_LISTING_GROUP_CONFIGS = 1;
const GROUPS_PER_REQUEST = 200;
const REQUIRED_PERMISSION = 'DESCRIBE_CONFIGS on the group';

/**
 * Returns `namedIds` and the groups that the login can list. If listing fails, records the reason
 * in `gaps` under `gapPath`.
 */
export async function withListedGroupIds(
  kafka: Kafka,
  namedIds: readonly string[],
  gapPath: string,
  gaps: ReasonByUnreadablePart,
): Promise<string[]> {
  const groupIds = new Set(namedIds);
  try {
    for (const nodeId of await kafka.listBrokerIds()) {
      const { errorCode, groups } = await kafka.sendToBroker(nodeId, 'listGroups', {});
      throwOnErrorCode('groups', 'cannot be listed', errorCode);
      for (const { groupId } of groups) groupIds.add(groupId);
    }
  } catch (error) {
    gaps.set(gapPath, explainReadError(error, 'DESCRIBE on the cluster'));
  }

  groupIds.delete('');
  return [...groupIds];
}

/**
 * Returns the groups that have configs of their own. Returns undefined for Kafka before 4.0, which
 * has no group configs, and if a request for them fails.
 */
export async function readGroupConfigs(
  kafka: Kafka,
  namedIds: readonly string[],
  release: ReleaseCapabilities,
  gaps: ReasonByUnreadablePart,
): Promise<Map<string, ProfileGroup> | undefined> {
  if (RELEASE_WITHOUT_GROUP_CONFIGS_PATTERN.test(release.name)) return undefined;

  const groupIds =
    (await listConfiguredGroupIds(kafka, gaps)) ??
    (await withListedGroupIds(kafka, namedIds, 'groups.others', gaps));
  const groups = new Map<string, ProfileGroup>();

  for (const batchIds of chunkBySize(groupIds, GROUPS_PER_REQUEST, () => 1)) {
    const results = await describeConfigsOfResources(
      ConfigResourceType.GROUP,
      batchIds,
      kafka,
    ).catch((error: unknown) => explainReadError(error, REQUIRED_PERMISSION));
    if (typeof results === 'string') {
      gaps.set('groups', results);
      return undefined;
    }

    for (const { resourceName: groupId, errorCode, configs: describedConfigs } of results) {
      const path = `groups.${groupId}.configs`;
      if (errorCode !== ErrorCode.NONE) {
        gaps.set(path, explainReadErrorCode(errorCode, REQUIRED_PERMISSION));
      }

      const configs = new Map<string, string>();
      for (const { name, value, configSource } of describedConfigs) {
        if (configSource !== ConfigSource.GROUP_CONFIG) continue;

        const definition = PROFILE_GROUP_CONFIGS.get(name);
        if (
          definition &&
          value !== null &&
          findProfileValueProblem(definition, value) === undefined
        ) {
          configs.set(name, toConfigDisplayValue(definition, value) ?? value);
        } else {
          gaps.set(`${path}.${name}`, CANNOT_IMITATE_REASON);
        }
      }
      if (configs.size > 0) groups.set(groupId, { configs });
    }
  }

  return groups;
}

/**
 * Lists groups with ListConfigResources, the only request that also finds a group that has configs
 * but does not exist yet. Returns undefined if the request is unsupported or fails.
 */
async function listConfiguredGroupIds(
  kafka: Kafka,
  gaps: ReasonByUnreadablePart,
): Promise<string[] | undefined> {
  if (!(await kafka.supportsApi('listConfigResources', MIN_VERSION_LISTING_GROUP_CONFIGS))) {
    gaps.set('groups.others', 'the cluster lists only groups that exist; name others with --group');
    return undefined;
  }

  try {
    const { errorCode, configResources } = await kafka.sendToAnyBroker('listConfigResources', {
      resourceTypes: [ConfigResourceType.GROUP],
    });
    throwOnErrorCode('groups', 'cannot be listed', errorCode);
    return configResources.map(({ resourceName }) => resourceName);
  } catch (error) {
    gaps.set('groups.others', explainReadError(error, 'DESCRIBE_CONFIGS on the cluster'));
    return undefined;
  }
}
