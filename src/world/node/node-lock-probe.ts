/**
 * Finds out whether a lock file of `node-lock.ts` is held. It needs no write access. On macOS and
 * Windows, the test itself locks the file for a moment.
 */
import * as fs from 'node:fs';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { determineLockStatus, type LockClaim, parseLockClaim } from '../lock-claim.ts';
import { describeCurrentProcess, isLocalDisk, isProcessRunning } from './node-claimant.ts';
import { createStorageFailure, getSystemErrorCode } from './node-failures.ts';
import {
  DEFAULT_LOCK_FUNCTIONS,
  hasRecordLock,
  LOCK_UNSUPPORTED_CODES,
  probeOwner,
} from './node-lock.ts';
import { hasWriteLock } from './node-system-calls.ts';

/**
 * macOS and Windows cannot test a lock without taking it. So the probe locks the file for a moment:
 * O_SHLOCK with O_NONBLOCK on macOS, and a file without sharing on Windows. A broker that starts at
 * that moment retries its own lock.
 */
const PROBING_FLAGS: Readonly<Partial<Record<NodeJS.Platform, number>>> = {
  darwin: 0x10 | 0x4,
  win32: 0x1000_0000,
};

export interface LockProbe {
  readonly isHeld: boolean;
  /**
   * The claim in the file, which names the process that locked it and may be that of an earlier
   * holder. On Windows, the claim of a held file cannot be read.
   */
  readonly claim?: Partial<LockClaim> | undefined;
}

export async function probeLockFile(path: string): Promise<LockProbe> {
  const flags = PROBING_FLAGS[process.platform];
  let descriptor: number;
  let isLockSupported = flags !== undefined;

  try {
    try {
      descriptor = fs.openSync(path, fs.constants.O_RDONLY | (flags ?? 0));
    } catch (error) {
      if (!LOCK_UNSUPPORTED_CODES.has(getSystemErrorCode(error) ?? '')) throw error;
      descriptor = fs.openSync(path, 'r');
      isLockSupported = false;
    }
  } catch (error) {
    const code = getSystemErrorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return { isHeld: false };
    if (code === 'EBUSY') return { isHeld: true };
    if (code !== 'EAGAIN') throw createStorageFailure('open', path, error);
    // An owner that stops may have removed the file meanwhile.
    const text = tryOrUndefined(() => fs.readFileSync(path, 'latin1'));
    return { isHeld: true, claim: parseLockClaim(text ?? '') };
  }

  let claim: LockProbe['claim'];
  try {
    claim = parseLockClaim(fs.readFileSync(descriptor, 'latin1'));
    if (flags === undefined) {
      const isLocked = hasWriteLock(descriptor);
      isLockSupported = isLocked !== undefined;
      if (isLocked ?? (await hasRecordLock(descriptor))) return { isHeld: true, claim };
    }
  } finally {
    fs.closeSync(descriptor);
  }
  if (claim === undefined) return { isHeld: false };

  const prober = {
    ...describeCurrentProcess(),
    hasSystemLock: isLockSupported,
    hasOwnDisk: tryOrUndefined(() => isLocalDisk(path)) === true,
  };
  const status = determineLockStatus(claim, prober, isProcessRunning);
  const isHeld =
    status === 'ownerMayBeAlive'
      ? await probeOwner(path, DEFAULT_LOCK_FUNCTIONS.maxOwnerPolls)
      : status === 'taken';
  return { isHeld, claim };
}

/**
 * Whether the claim's process id is valid for this process: same system, and on Linux the same PID
 * namespace.
 */
export function isLocalProcess({ boot, pidNamespace }: Partial<LockClaim>): boolean {
  // Outside Linux, compares only the platform. The rest of `boot` is the host name, which changes
  // when a laptop joins another network.
  if (process.platform !== 'linux') return boot?.startsWith(`${process.platform} `) === true;

  const current = describeCurrentProcess();
  return boot === current.boot && pidNamespace === current.pidNamespace;
}
