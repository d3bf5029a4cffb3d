/**
 * Gives every client the rights of the login with which the profile (the description of an imitated
 * cluster) was read. The rights are not stored as ACLs, because ACLs could not leave a resource
 * unchecked if the profile does not know the rights on it. ACLs that a test creates apply in
 * addition.
 */
import type { Authorizer } from '../../api/authorizer.ts';
import { truncateToLimitMemory } from '../../lab/client-errors.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { isBrokerManagedTopic } from '../../profile/format.ts';
import {
  createRightsLookup,
  type LoginRights,
  type OperationName,
} from '../../profile/login-rights.ts';
import type { Logger } from '../../server/logger.ts';
import {
  AclOperation,
  type AuthorizationDenial,
  findEnumName,
  ResourceType,
} from '../../wire/acl.ts';
import { formatPrincipal } from '../../wire/principal.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';

const MAX_WARNINGS = 20;

interface RestrictionContext {
  readonly image: MetadataImage;
  readonly superUsers: ReadonlySet<string>;
  readonly log: Logger;
}

export type AuthorizerRestriction = (
  authorizer: Authorizer,
  context: RestrictionContext,
) => Authorizer;

type ProfileReason = AuthorizationDenial['profileReason'];

export function createRightsRestriction(
  rights: LoginRights,
  profileTopics: ReadonlyMap<string, unknown>,
  file: string,
): AuthorizerRestriction {
  const findOperations = createRightsLookup(rights);
  const warnedResources = new Set<string>();

  const explainMissingOperation = (
    operations: readonly OperationName[] | undefined,
    operation: OperationName,
    member: keyof LoginRights,
  ): ProfileReason => {
    if (operations === undefined || operations.includes(operation)) return undefined;
    return {
      evidence: `The profile ${file} gives its login ${operations.join(', ') || 'no rights'} there`,
      remedy: `Get the right in your cluster and write the profile again, or add it to rights.${member} in the file`,
    };
  };

  const unseenTopicReason = {
    evidence: `The login of the profile ${file} saw no such topic, so it is missing or forbidden in that cluster`,
    remedy:
      'Check the name. For a new topic, add it to "topics" in the file, or to rights.topics if the application creates it',
  };

  const explainRefusal = (
    operation: OperationName,
    resourceType: ResourceType,
    name: string,
    image: MetadataImage,
  ): ProfileReason => {
    const operations = findOperations(operation, resourceType, name);
    if (resourceType !== ResourceType.TOPIC) {
      const member = resourceType === ResourceType.GROUP ? 'groups' : 'cluster';
      return explainMissingOperation(operations, operation, member);
    }
    if (operations !== undefined) return explainMissingOperation(operations, operation, 'topics');

    const isCreatedByTest =
      image.topicsByName.has(name) && !isBrokerManagedTopic(name) && name !== SCHEMAS_TOPIC;
    return isCreatedByTest || profileTopics.has(name) ? undefined : unseenTopicReason;
  };

  const warnIfUnchecked = (resourceType: ResourceType, name: string, log: Logger): void => {
    const isGroup = resourceType === ResourceType.GROUP;
    if (warnedResources.size >= MAX_WARNINGS || (!isGroup && resourceType !== ResourceType.TOPIC)) {
      return;
    }
    if (findOperations('DESCRIBE', resourceType, name) !== undefined) return;

    const resource = `${isGroup ? 'group' : 'topic'} ${JSON.stringify(truncateToLimitMemory(name))}`;
    if (warnedResources.has(resource)) return;
    warnedResources.add(resource);

    const remedy = isGroup
      ? 'read them with blumfeld profile --group'
      : 'add them to rights.topics';
    log.warn(`profile ${file}: rights on the ${resource} are NOT checked; ${remedy}`);
  };

  return (authorizer, { image, superUsers, log }) => {
    let onDenial: ((denial: AuthorizationDenial) => void) | undefined;

    return {
      allowsAll: false,
      // The profile does not restrict `allowsAny`, because the login may have rights on names that
      // do not exist yet.
      allowsAny: (...args) => authorizer.allowsAny(...args),
      onDenial(listener) {
        onDenial = listener;
        authorizer.onDenial?.(listener);
      },
      allowed(requester, operation, resourceType, names, logContext) {
        const { apiName, kind } = logContext ?? {};
        // The login's rights in Kafka say nothing about its rights in a schema registry.
        const isExempt =
          apiName === 'SchemaRegistry' || superUsers.has(formatPrincipal(requester.principal));
        const isNamedByClient = kind === undefined || kind === 'denialRefusesQuietly';
        const operationName = findEnumName(AclOperation, operation) as OperationName;

        const isAllowed = (name: string): boolean => {
          const profileReason = explainRefusal(operationName, resourceType, name, image);
          if (isNamedByClient) {
            if (profileReason === undefined) warnIfUnchecked(resourceType, name, log);
            else onDenial?.({ requester, operation, resourceType, name, apiName, profileReason });
          }
          return profileReason === undefined;
        };

        const allowedNames = isExempt ? names : names.filter(isAllowed);
        return authorizer.allowed(requester, operation, resourceType, allowedNames, logContext);
      },
    };
  };
}
