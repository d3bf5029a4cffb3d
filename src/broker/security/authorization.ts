/** Creates the authorizer for this node's metadata. Loaded only if `authorizer.class.name` is set. */
import { join } from 'node:path';
import type { Authorizer } from '../../api/authorizer.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Metadata } from '../../host/metadata/controller.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { type AuthorizerSettings, authorizerSettings, StandardAuthorizer } from '../../security/authorizer.ts';
import type { Files } from '../../world/files.ts';
import type { Logger } from '../../server/logger.ts';
import type { Loggers } from '../loggers.ts';
import type { DataDirectories } from '../storage/data-directories.ts';

const LOGGER = 'kafka.authorizer.logger';

export interface Authorizers {
  /** The node's authorizer, which follows the ACLs in the metadata. Each call returns the same one. */
  following(metadata: Metadata, directories: DataDirectories): Authorizer;
  /** An authorizer with the ACLs that the image has now. */
  of(image: MetadataImage): Authorizer;
}

/** Checks the settings. The authorizers are created once the metadata is loaded. Throws SettingsError. */
export function authorizersOf(settings: BrokerConfigs, loggers: Loggers, files: Files, hasZooKeeper: boolean): Authorizers {
  const own = authorizerSettings(settings, hasZooKeeper);
  const log = { ...loggers.getLogger(LOGGER), isAt: (level: 'INFO' | 'DEBUG' | 'TRACE') => loggers.isAt(LOGGER, level) };
  const of = ({ acls }: MetadataImage): StandardAuthorizer => {
    const authorizer = new StandardAuthorizer({ ...own, log });
    for (const [id, acl] of acls) authorizer.put(id, acl);
    return authorizer;
  };
  const follow = (metadata: Metadata, directories: DataDirectories): Authorizer => {
    const { image } = metadata;
    const authorizer = of(image);
    tellOfChange(image, files, directories, own, log);
    // The ACLs of a profile are stored later.
    if (settings.imitatedBrokers === undefined) warnIfAllDenied(image, own, log);
    metadata.onChange((changes) => {
      for (const change of changes) if (change.kind === 'aclChanged') authorizer.put(change.id, image.acls.get(change.id));
    });
    return authorizer;
  };
  let following: Authorizer | undefined;
  return { of, following: (metadata, directories) => (following ??= follow(metadata, directories)) };
}

/** This file is next to the data. It records that the ACLs in the data have been enforced before. */
const MARK = '.acls-are-enforced';

/** Warns that ACLs are now enforced, since earlier releases allowed every request regardless of the settings and ACLs. */
function tellOfChange(
  image: MetadataImage,
  files: Files,
  { metadata, areNew }: DataDirectories,
  { superUsers, allowsWithoutAcl }: AuthorizerSettings,
  log: Logger,
): void {
  const mark = join(metadata.path, MARK);
  const who =
    superUsers.size === 0 ? 'super.users is empty' : `super.users (${[...superUsers].join(', ')}) may perform any operation`;
  if (files.stat(mark) === undefined) {
    files.writeFile(mark, '');
    const concerned = image.acls.size + (allowsWithoutAcl ? 0 : image.topicsByName.size);
    if (!areNew && concerned > 0) {
      log.warn(`ACLs are now enforced (authorizer.class.name); before this start, every request was allowed; ${who}`);
    }
  }
}

function warnIfAllDenied(image: MetadataImage, { superUsers, allowsWithoutAcl }: AuthorizerSettings, log: Logger): void {
  if (superUsers.size > 0 || allowsWithoutAcl || image.acls.size > 0) return;
  log.warn(
    'every request will be denied, and Apache Kafka would not start, since its broker needs CLUSTER_ACTION permission: ' +
      'there are no ACLs, and no super.users who could create them; set super.users=User:NAME (User:ANONYMOUS for clients that do not authenticate)',
  );
}
