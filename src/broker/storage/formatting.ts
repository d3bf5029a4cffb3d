/**
 * Writes what a new metadata log starts with: bootstrap records, and the voters of a dynamic quorum
 * (KIP-853).
 */
import {
  BOOTSTRAP_SNAPSHOT_ID,
  PROVISIONAL_MARKER_FILE,
} from '../../host/metadata/metadata-bootstrap.ts';
import { formatSnapshotName, writeSnapshot } from '../../host/metadata/metadata-snapshot.ts';
import type { ConfiguredVoter } from '../../host/quorum/quorum-service.ts';
import { LEGACY_BOOTSTRAP_FILE, METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { World } from '../../world/world.ts';

export interface InitialVoter extends ConfiguredVoter {
  readonly directoryId: string;
}

export interface StorageFormatOptions {
  /** Feature levels and users. Without records, the first leader writes its default levels. */
  readonly records: readonly MetadataRecordDraft[];
  /**
   * Empty for a controller that joins an existing quorum; undefined if the settings determine the
   * voters.
   */
  readonly voters: readonly InitialVoter[] | undefined;
  /** The name of the voters' controller listener. */
  readonly listenerName: string;
}

/**
 * Writes the bootstrap records and initial voters as a snapshot. `path` is the data directory that
 * will contain the metadata log.
 */
async function writeBootstrapSnapshot(
  { files, clock }: Pick<World, 'files' | 'clock'>,
  path: string,
  { records, voters, listenerName }: StorageFormatOptions,
): Promise<void> {
  const write = (
    directory: string,
    kraftVersion: number,
    initialVoters: readonly InitialVoter[],
  ): Promise<void> => {
    const voterRecords =
      initialVoters.length === 0
        ? undefined
        : initialVoters.map((voter) => toVoterRecord(voter, listenerName));
    const contents = {
      id: BOOTSTRAP_SNAPSHOT_ID,
      lastTimestampMs: 0,
      kraftVersion,
      voters: voterRecords,
      records,
    };
    return writeSnapshot(files, directory, contents, clock.now());
  };

  if (voters !== undefined) {
    files.makeDirectory(`${path}/${METADATA_DIRECTORY}`);
    await write(`${path}/${METADATA_DIRECTORY}`, 1, voters);
  } else if (records.length > 0) {
    await write(path, 0, []);
    files.rename(
      `${path}/${formatSnapshotName(BOOTSTRAP_SNAPSHOT_ID)}`,
      `${path}/${LEGACY_BOOTSTRAP_FILE}`,
    );
  }

  await files.syncDirectory(path);
}

/**
 * Writes the bootstrap snapshot if the metadata log's folder is missing, or has only unfinished
 * files. This also completes a formatting that a crash has interrupted after `meta.properties` was
 * written.
 */
export async function formatMetadataDirectoryIfNew(
  world: Pick<World, 'files' | 'clock'>,
  path: string,
  formatOptions: StorageFormatOptions,
): Promise<void> {
  const { files } = world;
  const directory = `${path}/${METADATA_DIRECTORY}`;
  const names =
    files.stat(directory) === undefined ? [] : files.list(directory).map(({ name }) => name);

  if (names.every((name) => name.endsWith('.part'))) {
    await writeBootstrapSnapshot(world, path, formatOptions);
  }
}

/**
 * Writes a bootstrap snapshot that is meant only for Apache Kafka, together with a marker file that
 * makes Blumfeld discard it at its start. The marker is written first, so that a crash cannot leave
 * the snapshot without it.
 */
export async function writeProvisionalBootstrap(
  world: Pick<World, 'files' | 'clock'>,
  path: string,
  formatOptions: StorageFormatOptions,
): Promise<void> {
  const directory = `${path}/${METADATA_DIRECTORY}`;
  world.files.makeDirectory(directory);
  world.files.open(`${directory}/${PROVISIONAL_MARKER_FILE}`, 'create').close();
  await writeBootstrapSnapshot(world, path, formatOptions);
}

function toVoterRecord({ id, directoryId, host, port }: InitialVoter, name: string) {
  return {
    voterId: id,
    voterDirectoryId: directoryId,
    endpoints: [{ name, host, port }],
    kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
  };
}
