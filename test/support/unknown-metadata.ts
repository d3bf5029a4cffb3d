/** Creates a data directory with a future metadata.version, which this release does not support. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeSnapshot } from '../../src/host/metadata/metadata-snapshot.ts';
import { formatMetaProperties } from '../../src/log/directories/meta-properties.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';

/** Writes the data directory of node 1 to `path`. */
export async function writeUnknownMetadata(path: string): Promise<void> {
  const directory = join(path, '__cluster_metadata-0');
  mkdirSync(directory, { recursive: true });
  const identity = { clusterId: 'AAAAAAAAAAAAAAAAAAAABQ', nodeId: 1, directoryId: 'BBBBBBBBBBBBBBBBBBBBBQ' };
  writeFileSync(join(path, 'meta.properties'), formatMetaProperties(identity, 0));
  const record = { kind: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 99 } } as const;
  const contents = { id: { endOffset: 0, epoch: 0 }, lastTimestampMs: 0, kraftVersion: 0, voters: undefined, records: [record] };
  await writeSnapshot(new NodeFiles(), directory, contents, 0);
}
