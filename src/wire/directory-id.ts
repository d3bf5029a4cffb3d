/**
 * The log directory of a replica, as recorded in the metadata log (KIP-858). Source: Apache Kafka's
 * DirectoryId.
 */
import { ZERO_UUID } from './uuid.ts';

/** The broker has not reported the replica's directory, as in records from before KIP-858. */
export const DIRECTORY_MIGRATING = ZERO_UUID;

/** The broker has not chosen a directory for the replica yet: the reserved UUID 1. */
export const DIRECTORY_UNASSIGNED = 'AAAAAAAAAAAAAAAAAAAAAQ';

/** The broker has lost the replica's directory: the reserved UUID 2. */
export const DIRECTORY_LOST = 'AAAAAAAAAAAAAAAAAAAAAg';

/** Whether the id names an actual directory and is not one of the reserved values. */
export function isRealDirectoryId(directory: string): boolean {
  return (
    directory !== DIRECTORY_MIGRATING &&
    directory !== DIRECTORY_UNASSIGNED &&
    directory !== DIRECTORY_LOST
  );
}

/** Kafka reserves the UUIDs below 100 for special values such as the three above. */
export function isReservedDirectoryId(directory: string): boolean {
  const bytes = Buffer.from(directory, 'base64url');
  return bytes.readUIntBE(10, 6) < 100 && bytes.subarray(0, 10).every((byte) => byte === 0);
}

/**
 * Whether a replica's directory counts as online. `onlineDirectories` are the directories in the
 * broker's registration; if there are none, any directory except DIRECTORY_LOST counts.
 */
export function isDirectoryOnline(
  directory: string,
  onlineDirectories: readonly string[],
): boolean {
  if (directory === DIRECTORY_MIGRATING || directory === DIRECTORY_UNASSIGNED) return true;
  if (directory === DIRECTORY_LOST) return false;
  return onlineDirectories.length === 0 || onlineDirectories.includes(directory);
}

/** The directory of the broker's replica; DIRECTORY_UNASSIGNED when none is recorded. */
export function directoryOf(
  partition: { readonly replicas: readonly number[]; readonly directories: readonly string[] },
  brokerId: number,
): string {
  return partition.directories[partition.replicas.indexOf(brokerId)] ?? DIRECTORY_UNASSIGNED;
}
