/** Tells the files of a log's folder from those of the user, by asking the modules that name them. */
import { PROVISIONAL_MARKER_FILE } from '../../host/metadata/metadata-bootstrap.ts';
import { classifySnapshotFileName } from '../../host/metadata/metadata-snapshot.ts';
import { QUORUM_STATE_FILE } from '../../host/quorum/quorum-state.ts';
import { PARTITION_METADATA_FILE } from '../../log/directories/partition-metadata.ts';
import { LEADER_EPOCH_FILE } from '../../log/leader-epochs.ts';
import { classifySegmentFileName, isCutFileName } from '../../log/segments/segment-names.ts';
import { TEMPORARY_SUFFIX } from '../../world/files.ts';

const PARTITION_FILES = [PARTITION_METADATA_FILE, LEADER_EPOCH_FILE];
const METADATA_LOG_FILES = [...PARTITION_FILES, QUORUM_STATE_FILE, PROVISIONAL_MARKER_FILE];

/**
 * A `temporary` file belongs to a change that has not ended. Undefined for a name that no broker
 * gives, such as `00000000000000000000.log.bak`.
 */
export function classifyPartitionFile(
  name: string,
  { isMetadata }: { readonly isMetadata: boolean },
): 'current' | 'temporary' | 'cut' | undefined {
  const fixedNames = isMetadata ? METADATA_LOG_FILES : PARTITION_FILES;
  if (fixedNames.includes(name)) return 'current';
  if (fixedNames.some((fixedName) => name === fixedName + TEMPORARY_SUFFIX)) return 'temporary';
  if (isCutFileName(name)) return 'cut';

  return classifySegmentFileName(name) ?? (isMetadata ? classifySnapshotFileName(name) : undefined);
}
