/** Finds the id of a directory that has lost its `meta.properties`. With a new id, it would lose its replicas and its vote. */
import { readMetadataCopy } from '../../host/metadata/quorum-export.ts';
import { readMetaProperties } from '../../log/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/metadata-topic.ts';
import { parseDirectoryName } from '../../log/partition-directory-name.ts';
import { LOG_SUFFIX } from '../../log/segment-names.ts';
import { directoryOf } from '../../wire/directory-id.ts';
import type { Files } from '../../world/files.ts';

/** `all`: the node's directories, first the one with the metadata log. Undefined if this log does not tell the id. */
export function formerDirectoryId(files: Files, path: string, all: readonly string[], nodeId: number): string | undefined {
  const log = `${all[0]}/${METADATA_DIRECTORY}`;
  const folders = files.list(path).flatMap(({ name }) => parseDirectoryName(name) ?? []);
  if (folders.length === 0 || !hasRecords(files, log)) return undefined;
  const { state } = readMetadataCopy(files, log);
  const image = state.committedImage;
  const registered = image.brokers.get(nodeId)?.logDirs ?? [];
  const ofReplicas = folders.flatMap((folder) => {
    const partition = folder.state === 'live' ? image.partition(folder.topic, folder.partition) : undefined;
    return partition === undefined ? [] : [directoryOf(partition, nodeId)];
  });
  const ids = registered.filter((id) => ofReplicas.includes(id));
  // Among several voters, this disk may have replaced the voter's. The node's warning then says when it may take that id.
  const [voter, ...others] = state.voters ?? [];
  if (path === all[0] && voter?.voterId === nodeId && others.length === 0) return voter.voterDirectoryId;
  const taken = all.map((one) => readMetaProperties(files, one)?.directoryId);
  const free = ids.filter((id) => !taken.includes(id));
  return free.length === 1 ? free[0] : undefined;
}

const hasRecords = (files: Files, log: string): boolean =>
  files.stat(log) !== undefined &&
  files.list(log).some(({ name }) => name.endsWith(LOG_SUFFIX) && files.stat(`${log}/${name}`)?.size !== 0);
