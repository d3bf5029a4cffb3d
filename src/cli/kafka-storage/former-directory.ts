/**
 * Finds the id of a directory that has lost its `meta.properties`. With a new id, it would lose its
 * replicas and its vote.
 */
import { readMetadataCopy } from '../../host/metadata/quorum-export.ts';
import { readMetaProperties } from '../../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import { parsePartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import { LOG_SUFFIX } from '../../log/segments/segment-names.ts';
import { directoryOf } from '../../wire/directory-id.ts';
import type { Files } from '../../world/files.ts';

/**
 * Looks up the former id of the directory `path` in the metadata log; undefined if the log does not
 * tell it. `nodeDirectories` are all of the node's directories, beginning with that of the metadata
 * log.
 */
export function findFormerDirectoryId(
  files: Files,
  path: string,
  nodeDirectories: readonly string[],
  nodeId: number,
): string | undefined {
  const metadataLogDir = `${nodeDirectories[0]}/${METADATA_DIRECTORY}`;
  const folders = files.list(path).flatMap(({ name }) => parsePartitionDirectoryName(name) ?? []);
  if (folders.length === 0 || !hasRecords(files, metadataLogDir)) return undefined;

  const { state } = readMetadataCopy(files, metadataLogDir);
  const image = state.committedImage;
  const registeredDirectoryIds = image.brokers.get(nodeId)?.logDirs ?? [];
  const replicaDirectoryIds = folders.flatMap((folder) => {
    const partition =
      folder.state === 'live' ? image.partition(folder.topic, folder.partition) : undefined;
    return partition === undefined ? [] : [directoryOf(partition, nodeId)];
  });
  const candidateIds = registeredDirectoryIds.filter((id) => replicaDirectoryIds.includes(id));

  // Reuse the voter's directory id only if this node is the sole voter. Among several voters, this
  // may be a new disk that has replaced the voter's. The running node then logs a warning that says
  // when it may take that id.
  const [voter, ...otherVoters] = state.voters ?? [];
  if (path === nodeDirectories[0] && voter?.voterId === nodeId && otherVoters.length === 0) {
    return voter.voterDirectoryId;
  }

  const takenIds = nodeDirectories.map(
    (directory) => readMetaProperties(files, directory)?.directoryId,
  );
  const freeIds = candidateIds.filter((id) => !takenIds.includes(id));
  return freeIds.length === 1 ? freeIds[0] : undefined;
}

function hasRecords(files: Files, metadataLogDir: string): boolean {
  if (files.stat(metadataLogDir) === undefined) return false;

  const segments = files.list(metadataLogDir).filter(({ name }) => name.endsWith(LOG_SUFFIX));
  return segments.some(({ name }) => files.stat(`${metadataLogDir}/${name}`)?.size !== 0);
}
