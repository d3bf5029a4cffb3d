/**
 * Linux system calls that Node.js does not offer: sending a file from the page cache, loading it
 * into the page cache, checking whether it is there, locking a file, and choosing the congestion
 * control of a socket.
 *
 * The package koffi makes these calls. For each architecture, an optional package contains koffi's
 * binary, which is loaded on first use. No call waits for a socket or a lock. No call waits for the
 * disk either, if the caller has checked that the bytes are in the page cache.
 *
 * The calls are available only on 64-bit Linux. On other systems, the broker reads ahead with
 * ordinary reads, and its search for an offset in a log segment may block the event loop while it
 * waits for the disk.
 */
import { closeSync, constants, existsSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tryOrUndefined } from '../../basics/thrown.ts';

export interface SystemCalls {
  /**
   * Whether all these bytes are in the page cache. Pages that the disk is still filling may count,
   * too.
   */
  isInMemory(fileDescriptor: number, position: number, size: number): boolean;
  /** Like `isInMemory`, but slower, and pages that the disk is still filling never count. */
  isFullyLoaded(fileDescriptor: number, position: number, size: number): boolean;
  /**
   * Loads bytes of the file into the page cache in another thread. `done` gets the number of bytes
   * that are there now, which is 0 at the end of the file and if the system cannot do this. It gets
   * an error only if the disk fails.
   */
  loadIntoPageCache(
    fileDescriptor: number,
    position: number,
    size: number,
    done: (error: Error | null, size: number) => void,
  ): void;
  /**
   * Sends bytes of the file. Returns the number of bytes that the socket has accepted; 0 if the
   * socket is full.
   */
  sendFile(
    socketDescriptor: number,
    fileDescriptor: number,
    position: number,
    size: number,
  ): number;
  /**
   * Sends with MSG_MORE, so the system may hold the bytes back until the next ones are sent.
   * Returns the number of bytes accepted.
   */
  sendWithMoreFlag(socketDescriptor: number, bytes: Buffer): number;
  /**
   * Allocates disk space on ext4, without changing the size of the file. If that fails, the writes
   * allocate the space.
   */
  reserve(fileDescriptor: number, position: number, size: number): void;
}

/**
 * The result of trying to lock a file. `unknown` means that this system or file system does not
 * support the lock.
 */
export type SystemLockState = 'acquired' | 'heldByOther' | 'unknown';

type NativeArgument = number | Buffer | null;

interface NativeFunction {
  (...values: readonly NativeArgument[]): number;
  /** Makes the call in a disk thread of Node.js. */
  async(
    ...values: readonly [...NativeArgument[], (error: Error | null, result: number) => void]
  ): void;
}

interface NativeLibrary {
  func(declaration: string): NativeFunction;
}

interface Koffi {
  load(path: null): NativeLibrary;
  /** The error code of the last call. */
  errno(): number;
}

const MSG_DONTWAIT = 0x40;
const MSG_NOSIGNAL = 0x4000;
const MSG_MORE = 0x8000;

let cachedSystemCalls: SystemCalls | null | undefined;

/**
 * The 64-bit architectures. Others are not supported, because the calls are declared with sizes and
 * positions of 64 bits.
 */
const SUPPORTED_ARCHITECTURES = ['x64', 'arm64', 'ppc64', 'riscv64'];

/** Returns null on systems other than 64-bit Linux, and if the package is not installed. */
export function getSystemCalls(): SystemCalls | null {
  cachedSystemCalls ??= loadSystemCalls({ emulatesOldKernel: false });
  return cachedSystemCalls;
}

/** If `emulatesOldKernel` is true, the calls behave as on Linux before 6.5. */
export function loadSystemCalls({
  emulatesOldKernel,
}: {
  readonly emulatesOldKernel: boolean;
}): SystemCalls | null {
  try {
    const koffiModule = getKoffi();
    return koffiModule === null ? null : createSystemCalls(koffiModule, emulatesOldKernel);
  } catch {
    return null;
  }
}

/**
 * Locks the open file description until it is closed. Until then, neither this process nor Java can
 * lock the file again. An ordinary process lock would be lost as soon as the process closes any
 * descriptor of the file.
 */
export function lockOpenFile(fileDescriptor: number): SystemLockState {
  const { errorNumber } = controlLock(fileDescriptor, F_OFD_SETLK) ?? { errorNumber: -1 };
  if (errorNumber === 0) return 'acquired';
  return [EAGAIN, EACCES].includes(errorNumber) ? 'heldByOther' : 'unknown';
}

/** Whether another lock would make `lockOpenFile` fail. Undefined if the system cannot tell. */
export function hasWriteLock(fileDescriptor: number): boolean | undefined {
  const result = controlLock(fileDescriptor, F_OFD_GETLK);
  return result?.errorNumber === 0 ? result.lockType !== F_UNLCK : undefined;
}

function controlLock(fileDescriptor: number, command: number) {
  const koffiModule = getKoffi();
  if (koffiModule === null) return undefined;

  const fcntl = koffiModule.load(null).func('int fcntl(int file, int command, void *lock)');
  // The lock type comes first. The remaining bytes are zero, which means the whole file, regardless
  // of the layout of the struct.
  const lockFields = new Int16Array(32);
  lockFields[0] = F_WRLCK;
  const request = Buffer.from(lockFields.buffer);

  const errorNumber = fcntl(fileDescriptor, command, request) === -1 ? koffiModule.errno() : 0;
  return { errorNumber, lockType: lockFields[0] };
}

/**
 * Makes glibc return freed memory to the system. glibc keeps it if a later allocation lies above
 * it, which adds up to a megabyte after many startups. Does nothing unless koffi is loaded already,
 * because the gain is too small to load it.
 */
export function returnFreedMemory(): void {
  // Ignores errors, because musl lacks `malloc_trim`.
  tryOrUndefined<unknown>(() => cachedKoffi?.load(null).func('int malloc_trim(size_t padding)')(0));
}

/** The listening sockets that get Reno when koffi is loaded. */
const socketsAwaitingKoffi = new Set<() => number | undefined>();

/**
 * Gives a listening socket the congestion control Reno, which its later connections inherit. BBR
 * paces its packets with timers, which doubles the system time of a large read over loopback. It is
 * too late to change an accepted socket, which keeps its pacing.
 *
 * A broker with temporary data starts without koffi, and must not grow by it. So the change waits
 * until a read or a large write has loaded koffi. Returns a function that ends the wait.
 */
export function preferReno(getDescriptor: () => number | undefined): () => void {
  if (cachedKoffi === undefined) socketsAwaitingKoffi.add(getDescriptor);
  else setReno(getDescriptor());
  return () => {
    socketsAwaitingKoffi.delete(getDescriptor);
  };
}

let setsockopt: NativeFunction | undefined;

/** If the system refuses, the socket keeps its congestion control. */
function setReno(socketDescriptor: number | undefined): void {
  if (socketDescriptor === undefined) return;

  setsockopt ??= cachedKoffi?.load(null).func('int setsockopt(int, int, int, void *, uint32)');
  const name = Buffer.from('reno');
  setsockopt?.(socketDescriptor, IPPROTO_TCP, TCP_CONGESTION, name, name.length);
}

const IPPROTO_TCP = 6;
const TCP_CONGESTION = 13;
const F_OFD_GETLK = 36;
const F_OFD_SETLK = 37;
const F_WRLCK = 1;
const F_UNLCK = 2;
const EIO = 5;
const EAGAIN = 11;
const EACCES = 13;

let cachedKoffi: Koffi | null | undefined;

/**
 * Loads koffi once. Returns null on systems other than 64-bit Linux, and if the package is not
 * installed.
 */
function getKoffi(): Koffi | null {
  if (cachedKoffi !== undefined) return cachedKoffi;

  try {
    const isSupported =
      process.platform === 'linux' && SUPPORTED_ARCHITECTURES.includes(process.arch);
    cachedKoffi = isSupported ? loadKoffi(createRequire(import.meta.url)) : null;
  } catch {
    cachedKoffi = null;
  }

  for (const getDescriptor of socketsAwaitingKoffi) setReno(getDescriptor());
  socketsAwaitingKoffi.clear();
  return cachedKoffi;
}

/** The names that musl uses for the architectures for which the package has binaries. */
const MUSL_NAMES: Readonly<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' };

/**
 * Loads koffi's binary by its path if possible. Every startup needs it to lock the data directory,
 * and the package's own search for the binary takes five times as long as loading it.
 */
function loadKoffi(requireModule: NodeJS.Require): Koffi {
  const { arch } = process;
  const muslName = MUSL_NAMES[arch];
  if (muslName !== undefined && !existsSync(`/lib/ld-musl-${muslName}.so.1`)) {
    try {
      return requireModule(`@koromix/koffi-linux-${arch}/linux_${arch}/koffi.node`) as Koffi;
    } catch {
      // This version of the package has another layout, so let the package find its binary itself.
    }
  }

  return requireModule(`@koromix/koffi-linux-${arch}`) as Koffi;
}

function createSystemCalls(koffiModule: Koffi, emulatesOldKernel: boolean): SystemCalls {
  const library = koffiModule.load(null);
  const sendfile = library.func(
    'int64 sendfile(int socket, int file, void *position, uint64 size)',
  );
  const send = library.func('int64 send(int socket, void *bytes, uint64 size, int flags)');
  const pageBytes = library.func('int getpagesize()')();

  const countCachedPages = emulatesOldKernel ? (): number => -1 : createCachedPageCounter(library);
  const arePagesResident = createResidencyCheck(library, pageBytes);
  const positionPointer = Buffer.alloc(8);

  const countPages = (position: number, size: number): number =>
    Math.ceil(((position % pageBytes) + size) / pageBytes);
  const isFullyLoaded: SystemCalls['isFullyLoaded'] = (fileDescriptor, position, size) =>
    arePagesResident(fileDescriptor, position - (position % pageBytes), countPages(position, size));

  return {
    isInMemory: (fileDescriptor, position, size) => {
      const pageCount = countCachedPages(fileDescriptor, position, size);
      return pageCount < 0
        ? isFullyLoaded(fileDescriptor, position, size)
        : pageCount === countPages(position, size);
    },
    isFullyLoaded,
    loadIntoPageCache: createPageCacheLoader(koffiModule, sendfile),
    sendFile: (socketDescriptor, fileDescriptor, position, size) => {
      positionPointer.writeBigInt64LE(BigInt(position));
      return Math.max(0, sendfile(socketDescriptor, fileDescriptor, positionPointer, size));
    },
    sendWithMoreFlag: (socketDescriptor, bytes) => {
      const flags = MSG_DONTWAIT | MSG_NOSIGNAL | MSG_MORE;
      return Math.max(0, send(socketDescriptor, bytes, bytes.length, flags));
    },
    reserve: createSpaceReserver(library),
  };
}

const EXT4_SUPER_MAGIC = 0xef53n;
const FALLOC_FL_KEEP_SIZE = 1;

/**
 * Allocates space in advance only on ext4, which accounts for each new block of a write separately,
 * unless the block is allocated already. Other file systems are left alone: XFS allocates ahead by
 * itself, Btrfs would stop compressing the file, and tmpfs would use memory.
 */
function createSpaceReserver(library: NativeLibrary): SystemCalls['reserve'] {
  const fstatfs = library.func('int fstatfs(int file, void *facts)');
  const fallocate = library.func('int fallocate(int file, int mode, int64 position, int64 size)');
  // Receives a `struct statfs`, whose first field is the type of the file system.
  const statfsFields = new BigInt64Array(32);
  const bytes = Buffer.from(statfsFields.buffer);

  return (fileDescriptor, position, size) => {
    if (fstatfs(fileDescriptor, bytes) === 0 && statfsFields[0] === EXT4_SUPER_MAGIC) {
      fallocate(fileDescriptor, FALLOC_FL_KEEP_SIZE, position, size);
    }
  };
}

/**
 * Loads a file range into the page cache by sending it to /dev/null with `sendfile`, which copies
 * nothing. Unlike posix_fadvise(WILLNEED), this tells when the bytes have arrived and whether the
 * disk has failed. It also fills the page cache with large pages, which takes a sixth of the CPU
 * time.
 */
function createPageCacheLoader(
  koffiModule: Koffi,
  sendfile: NativeFunction,
): SystemCalls['loadIntoPageCache'] {
  return (fileDescriptor, position, size, done) => {
    let devNullDescriptor: number;
    try {
      devNullDescriptor = openSync('/dev/null', constants.O_WRONLY);
    } catch {
      return done(null, 0);
    }

    const positionPointer = Buffer.alloc(8);
    positionPointer.writeBigInt64LE(BigInt(position));
    sendfile.async(devNullDescriptor, fileDescriptor, positionPointer, size, (error, sentBytes) => {
      const hasFailed = error === null && sentBytes < 0 && koffiModule.errno() === EIO;
      closeSync(devNullDescriptor);
      if (hasFailed) {
        return done(Object.assign(new Error('the disk has failed'), { code: 'EIO' }), 0);
      }

      // The system has advanced `positionPointer`. Reading it here also keeps its memory until the
      // call has ended.
      done(null, Number(positionPointer.readBigInt64LE()) - position);
    });
  };
}

/** The number of the system call `cachestat`, which is the same on all architectures. */
const SYS_CACHESTAT = 451;

/**
 * Returns a function that counts the cached pages of a file range. The result is negative on Linux
 * before 6.5.
 */
function createCachedPageCounter(
  library: NativeLibrary,
): (fileDescriptor: number, position: number, size: number) => number {
  const syscall = library.func(
    'int64 syscall(int64 number, int64 file, void *part, void *counts, int64 flags)',
  );
  const rangeStruct = Buffer.alloc(16);
  const resultStruct = Buffer.alloc(40);

  return (fileDescriptor, position, size) => {
    rangeStruct.writeBigInt64LE(BigInt(position), 0);
    rangeStruct.writeBigInt64LE(BigInt(size), 8);
    const status = syscall(SYS_CACHESTAT, fileDescriptor, rangeStruct, resultStruct, 0);
    return status < 0 ? -1 : Number(resultStruct.readBigInt64LE(0));
  };
}

const PROT_READ = 1;
const MAP_SHARED = 1;

/**
 * Checks with `mincore` whether pages are in memory. That takes ten times as long as `cachestat`,
 * because it has to map the pages.
 */
function createResidencyCheck(
  library: NativeLibrary,
  pageBytes: number,
): (fileDescriptor: number, position: number, pages: number) => boolean {
  const mmap = library.func(
    'int64 mmap(int64 at, uint64 size, int protection, int flags, int file, int64 position)',
  );
  const munmap = library.func('int munmap(int64 at, uint64 size)');
  const mincore = library.func('int mincore(int64 at, uint64 size, void *pages)');

  return (fileDescriptor, position, pageCount) => {
    const size = pageCount * pageBytes;
    const address = mmap(0, size, PROT_READ, MAP_SHARED, fileDescriptor, position);
    if (address < 0) return false;

    const residencyFlags = Buffer.alloc(pageCount);
    const hasSucceeded = mincore(address, size, residencyFlags) === 0;
    munmap(address, size);
    return hasSucceeded && !residencyFlags.includes(0);
  };
}
