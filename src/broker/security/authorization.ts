/** Creates the authorizer for this node's metadata. Loaded only if `authorizer.class.name` is set. */
import { join } from 'node:path';
import type { Authorizer } from '../../api/authorizer.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Metadata } from '../../host/metadata/controller.ts';
import { type AuthorizerSettings, authorizerSettings, StandardAuthorizer } from '../../security/authorizer.ts';
import type { Files } from '../../world/files.ts';
import type { Logger } from '../logger.ts';
import type { Loggers } from '../loggers.ts';

const LOGGER = 'kafka.authorizer.logger';

/** The metadata that contains the ACLs, and the directory with the file that records whether ACLs were enforced before. */
export interface Guarded {
  readonly metadata: Metadata;
  readonly files: Files;
  readonly directory: string;
  /** The directory was empty before this startup. */
  readonly isNew: boolean;
}

/** Checks the settings, and returns a function that creates the authorizer once the metadata is loaded. Throws SettingsError. */
export function authorizerOf(settings: BrokerConfigs, loggers: Loggers, hasZooKeeper: boolean): (guarded: Guarded) => Authorizer {
  const own = authorizerSettings(settings, hasZooKeeper);
  const log = { ...loggers.of(LOGGER), isAt: (level: 'INFO' | 'DEBUG' | 'TRACE') => loggers.isAt(LOGGER, level) };
  const authorizer = new StandardAuthorizer({ ...own, log });
  return (guarded) => {
    const { metadata } = guarded;
    const { image } = metadata;
    tellOfChange(guarded, own, log);
    for (const [id, acl] of image.acls) authorizer.put(id, acl);
    metadata.onChange((changes) => {
      for (const change of changes) if (change.kind === 'aclChanged') authorizer.put(change.id, image.acls.get(change.id));
    });
    return authorizer;
  };
}

/** This file is next to the data. It records that the ACLs in the data have been enforced before. */
const MARK = '.acls-are-enforced';

/** Warns that ACLs are now enforced, since earlier releases allowed every request regardless of the settings and ACLs. */
function tellOfChange(
  { metadata: { image }, files, directory, isNew }: Guarded,
  { superUsers, allowsWithoutAcl }: AuthorizerSettings,
  log: Logger,
): void {
  const mark = join(directory, MARK);
  const who =
    superUsers.size === 0 ? 'super.users is empty' : `super.users (${[...superUsers].join(', ')}) may perform any operation`;
  if (files.stat(mark) === undefined) {
    files.writeFile(mark, '');
    const concerned = image.acls.size + (allowsWithoutAcl ? 0 : image.topicsByName.size);
    if (!isNew && concerned > 0) {
      log.warn(`ACLs are now enforced (authorizer.class.name); before this start, every request was allowed; ${who}`);
    }
  }
  if (superUsers.size > 0 || allowsWithoutAcl || image.acls.size > 0) return;
  log.warn(
    'every request will be denied, and Apache Kafka would not start, since its broker needs CLUSTER_ACTION permission: ' +
      'there are no ACLs, and no super.users who could create them; set super.users=User:NAME (User:ANONYMOUS for clients that do not authenticate)',
  );
}
