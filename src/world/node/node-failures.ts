/** Turns errors of node:fs into StorageFailures that name the path. */
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { isFullDiskCode } from '../../basics/full-disk.ts';
import { StorageFailure } from '../files.ts';
import { tryFreeDescriptor } from './node-descriptors.ts';

/**
 * Returns the `code` of an error, such as ENOENT. Does not use `instanceof Error`, which is false
 * for system errors when a test runner loads this module in its own VM context.
 */
export function getSystemErrorCode(error: unknown): string | undefined {
  const hasCode =
    typeof error === 'object' &&
    error !== null &&
    'code' in error &&
    typeof error.code === 'string';
  return hasCode ? (error.code as string) : undefined;
}

export function createStorageFailure(
  operation: string,
  path: string,
  error: unknown,
): StorageFailure {
  const code = getSystemErrorCode(error) ?? String(error);
  const storageFailure = new StorageFailure(operation, path, code);
  if (storageFailure.code === 'EACCES') storageFailure.message += describeOwnerMismatch(path);
  if (isFullDiskCode(code)) storageFailure.message += ' (the disk is full; free some space)';
  return storageFailure;
}

/**
 * Returns a hint for an EACCES message, with both user ids, if the path or else its nearest visible
 * parent belongs to another user; otherwise ''. The advice for Compose includes group 0, which the
 * Docker image needs.
 */
function describeOwnerMismatch(path: string): string {
  const processUid = process.geteuid?.();
  if (processUid === undefined) return '';

  try {
    const { uid } = statSync(path);
    if (uid === processUid) return '';
    return ` (${path} belongs to user ${uid}, but this process runs as user ${processUid}; in Compose, add the line user: "${uid}:0")`;
  } catch {
    return dirname(path) === path ? '' : describeOwnerMismatch(dirname(path));
  }
}

/**
 * Runs a synchronous call of node:fs, and throws its error as a StorageFailure. If file descriptors
 * have run out, which is no failure of the disk, frees one and calls `run` again.
 */
export function runFsOperation<T>(operation: string, path: string, run: () => T): T {
  for (;;) {
    try {
      return run();
    } catch (error) {
      if (error instanceof StorageFailure) throw error;
      if (!tryFreeDescriptor(getSystemErrorCode(error))) {
        throw createStorageFailure(operation, path, error);
      }
    }
  }
}

export function runFsOperationAsync<T>(
  operation: string,
  path: string,
  start: (done: (error: Error | null, value: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => {
      if (error === null || error === undefined) {
        resolve(value);
      } else if (tryFreeDescriptor(getSystemErrorCode(error))) {
        resolve(runFsOperationAsync(operation, path, start));
      } else {
        reject(createStorageFailure(operation, path, error));
      }
    });
  });
}
