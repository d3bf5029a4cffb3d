/**
 * The note that a ready broker or cluster leaves in the temporary folder. It leads commands to data
 * that lies outside their folder, and tells them whose broker has an address.
 */
import { basename, dirname } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { NODE_FOLDER_PATTERN } from '../../broker/storage/directory-entries.ts';
import { describeCurrentProcess } from '../../world/node/node-claimant.ts';
import { getTemporaryFilePath, isTemporaryPath } from '../../world/node/node-temporary.ts';

export const BROKER_NOTE_PREFIX = 'blumfeld-broker-';

/** Other releases of Blumfeld read it, too, so add fields but change none. */
export interface BrokerNote {
  readonly owner: ReturnType<typeof describeCurrentProcess>;
  readonly dataDir: string;
  readonly isTemporary: boolean;
  /** That of the project's file, or else the one in which the broker was started. */
  readonly folder: string;
}

interface ReadyBroker {
  readonly options: Readonly<Record<string, unknown>>;
  readonly message?: { readonly projectFile?: string | undefined };
}

/** Undefined for the broker of a program, a container or a cluster, which belongs to no folder. */
export function buildBrokerNote(
  [dataDir]: readonly string[],
  { options, message }: ReadyBroker,
): { readonly path: string; readonly line: string } | undefined {
  const projectFile = message?.projectFile;
  const isNode = NODE_FOLDER_PATTERN.test(basename(dataDir ?? ''));
  const hasOtherOwner = isNode || '--stop-at-eof' in options || '--in-container' in options;
  if (projectFile === undefined && hasOtherOwner) return undefined;

  const folder = projectFile ? dirname(projectFile) : tryOrUndefined(() => process.cwd());
  if (dataDir === undefined || folder === undefined) return undefined;

  const owner = describeCurrentProcess();
  const note: BrokerNote = { owner, dataDir, isTemporary: isTemporaryPath(dataDir), folder };
  return {
    path: getTemporaryFilePath(`${BROKER_NOTE_PREFIX}${owner.pid}`),
    line: `${JSON.stringify(note)}\n`,
  };
}
