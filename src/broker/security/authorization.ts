/**
 * Creates the authorizer for this node's metadata. Loaded only if `authorizer.class.name` is set.
 */
import { join } from 'node:path';
import type { Authorizer } from '../../api/authorizer.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Metadata } from '../../host/metadata/controller.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import {
  type AuthorizerSettings,
  readAuthorizerSettings,
  StandardAuthorizer,
} from '../../security/authorizer.ts';
import type { Files } from '../../world/files.ts';
import type { Logger } from '../../server/logger.ts';
import type { AuthorizerRestriction } from '../like/rights-authorizer.ts';
import type { Loggers } from '../loggers.ts';
import { ENFORCEMENT_MARKER_FILE } from '../storage/directory-entries.ts';
import type { DataDirectories } from '../storage/data-directories.ts';

const LOGGER_NAME = 'kafka.authorizer.logger';

export interface AuthorizerFactory {
  /**
   * The node's authorizer, which follows the ACLs in the metadata. Each call returns the same one.
   */
  getLiveAuthorizer(metadata: Metadata, directories: DataDirectories): Authorizer;
  /** An authorizer with the ACLs that the image has now. */
  createFromImage(image: MetadataImage): Authorizer;
}

/**
 * Checks the settings. The authorizers are created once the metadata is loaded. Throws
 * SettingsError.
 */
export function createAuthorizerFactory(
  settings: BrokerConfigs,
  loggers: Loggers,
  files: Files,
  hasZooKeeper: boolean,
  restrictAuthorizer: AuthorizerRestriction = (authorizer) => authorizer,
): AuthorizerFactory {
  const authorizerConfig = readAuthorizerSettings(settings, { hasZooKeeper });
  const log = {
    ...loggers.getLogger(LOGGER_NAME),
    isLevelEnabled: (level: 'INFO' | 'DEBUG' | 'TRACE') =>
      loggers.isLevelEnabled(LOGGER_NAME, level),
  };

  const createFromImage = ({ acls }: MetadataImage): StandardAuthorizer => {
    const authorizer = new StandardAuthorizer({ ...authorizerConfig, hasZooKeeper, log });
    for (const [id, acl] of acls) authorizer.put(id, acl);
    return authorizer;
  };

  const withProfileRights = (authorizer: Authorizer, image: MetadataImage): Authorizer =>
    restrictAuthorizer(authorizer, { image, superUsers: authorizerConfig.superUsers, log });

  const createLiveAuthorizer = (metadata: Metadata, directories: DataDirectories): Authorizer => {
    const { image } = metadata;
    const authorizer = createFromImage(image);

    warnIfNewlyEnforced(image, files, directories, authorizerConfig, log);
    // No warning if the broker imitates another cluster from a profile, because the profile's ACLs
    // are stored later in the startup.
    if (settings.imitatedBrokers === undefined) warnIfAllDenied(image, authorizerConfig, log);

    metadata.onChange((changes) => {
      for (const change of changes) {
        if (change.kind === 'aclChanged') authorizer.put(change.id, image.acls.get(change.id));
      }
    });
    return withProfileRights(authorizer, image);
  };

  let liveAuthorizer: Authorizer | undefined;
  return {
    createFromImage: (image) => withProfileRights(createFromImage(image), image),
    getLiveAuthorizer: (metadata, directories) => {
      liveAuthorizer ??= createLiveAuthorizer(metadata, directories);
      return liveAuthorizer;
    },
  };
}

/**
 * Warns once, at the first start that enforces ACLs on existing data, because its clients may
 * lose their access.
 */
function warnIfNewlyEnforced(
  image: MetadataImage,
  files: Files,
  { metadata, wereEmptyAtStartup }: DataDirectories,
  { superUsers, allowsWithoutAcl }: AuthorizerSettings,
  log: Logger,
): void {
  const markerPath = join(metadata.path, ENFORCEMENT_MARKER_FILE);
  const superUsersText =
    superUsers.size === 0
      ? 'super.users is empty'
      : `super.users (${[...superUsers].join(', ')}) may perform any operation`;

  if (files.stat(markerPath) === undefined) {
    files.writeFile(markerPath, '');
    const affectedCount = image.acls.size + (allowsWithoutAcl ? 0 : image.topicsByName.size);
    if (!wereEmptyAtStartup && affectedCount > 0) {
      log.warn(
        `ACLs are now enforced (authorizer.class.name); before this start, every request was allowed; ${superUsersText}`,
      );
    }
  }
}

function warnIfAllDenied(
  image: MetadataImage,
  { superUsers, allowsWithoutAcl }: AuthorizerSettings,
  log: Logger,
): void {
  if (superUsers.size > 0 || allowsWithoutAcl || image.acls.size > 0) return;
  log.warn(
    'every request will be denied, and Apache Kafka would not start, since its broker needs CLUSTER_ACTION permission: ' +
      'there are no ACLs, and no super.users who could create them; set super.users=User:NAME (User:ANONYMOUS for clients that do not authenticate)',
  );
}
