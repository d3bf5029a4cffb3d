/**
 * Sends responses that contain file ranges. If possible, the operating system sends a range directly from the page cache. Other
 * ranges are read asynchronously, one piece ahead of the socket.
 *
 * Invariants:
 * - Bytes are sent in order. Bytes of a file are sent from the page cache only while no other bytes wait in the process.
 * - A file is open only while a piece of it is sent or read, so that a slow reader does not keep the disk space of a deleted
 *   file.
 * - If the socket is full, the next bytes of the file are written through the socket, because the socket reports only such bytes
 *   as sent.
 */
import type { Socket } from 'node:net';
import { type Chunk, type FileRange, type HeldFile, type GivenFile, StorageFailure } from './files.ts';
import { NodeFile } from './node-files.ts';
import { systemCalls } from './node-system-calls.ts';

/** The number of bytes that are read from the page cache and written through a full socket. */
const REMINDER_BYTES = 16 * 1024;
/** The largest piece that is checked for being in the page cache and then sent by a single call. */
const WINDOW_BYTES = 1024 * 1024;
/**
 * The size of all other reads. A slow reader costs the process no more memory than two pieces: one for the socket, and the next
 * one. Node.js passes ten buffers of 16 KiB at a time from TLS to the socket. A piece of this size fills them with ten records,
 * including the bytes that encryption adds to each record.
 */
const PIECE_BYTES = 10 * (16 * 1024 - 32);
/** For pieces from the page cache. Encryption copies them immediately, so all connections share this memory. */
let clear: Buffer | undefined;
/** The largest buffer that is copied to the front of a piece. */
const HEAD_BYTES = 8 * 1024;
/** The number of pieces that are kept for reuse. If each piece were allocated, the garbage collector would be busy. */
const SPARE_PIECES = 64;
const spare: Buffer[] = [];

/** The encoding that sockets use for buffers. It is not one of the string encodings. */
const AS_BYTES: string = 'buffer';

/** The internal handle of a socket. It is undocumented. If it is missing, files are sent piece by piece. */
interface OnHandle {
  readonly _handle: { readonly fd?: number; readonly writeQueueSize?: number; readonly bytesWritten?: number } | null;
}

interface Part {
  readonly range: FileRange;
  position: number;
  readonly end: number;
  /** The position up to which bytes were loaded into the page cache, so that the system can send them. */
  cachedTo: number;
  /** Keeps the file open until the end of the connection, since the log may be closed before. */
  kept: HeldFile | undefined;
}

/** The next bytes of a part, at the start of `memory`. */
interface Piece {
  readonly memory: Buffer;
  readonly size: number;
}

/** Saves the overhead of the stream, a tenth of the cost of a small response. The stream must buffer nothing. */
export function writeAtOnce(socket: Socket, bytes: Buffer, taken: (error?: Error | null) => void): void {
  socket._write(bytes, AS_BYTES as BufferEncoding, taken);
}

/** The number of bytes of `socket` that the operating system has accepted, including bytes from files. */
export function takenBytesOf(socket: Socket, outgoing: Outgoing | undefined): number {
  const { _handle: handle } = socket as unknown as OnHandle;
  return (handle?.bytesWritten ?? 0) - (handle?.writeQueueSize ?? 0) + (outgoing?.sentBytes ?? 0);
}

export class Outgoing {
  /** The number of bytes that were sent without the socket's knowledge. */
  sentBytes = 0;
  /** The reason why the socket was closed, if a file could not be sent. */
  failure: StorageFailure | undefined;
  private readonly socket: Socket;
  private readonly drained: () => void;
  /** True for TLS. The socket then has to process all bytes, and copies the bytes that it is given. */
  private readonly isEncrypted: boolean;
  /** Chunks that are still to be sent. A function in this list runs when its turn comes. */
  private readonly waiting: (Buffer | Part | (() => void))[] = [];
  private part: Part | undefined;
  /**
   * Bytes to encrypt together with the first bytes of the part. A separate write for them would cost as much as a whole piece.
   */
  private head: Buffer | undefined;
  /** The next piece of the current part, which has already been read. */
  private ahead: Piece | undefined;
  /** The file from which a piece is currently being read. */
  private reading: HeldFile | undefined;
  /** The operating system has not yet taken all bytes of the socket. */
  private socketIsBusy = false;

  /** `drained` is called once the operating system has accepted all bytes, if `add` has returned false. */
  constructor(socket: Socket, drained: () => void, isEncrypted = false) {
    this.socket = socket;
    this.drained = drained;
    this.isEncrypted = isEncrypted;
    socket.once('close', () => this.drop());
  }

  get isEmpty(): boolean {
    return !this.socketIsBusy && this.part === undefined && this.waiting.length === 0;
  }

  /** Returns whether the operating system has accepted all bytes. `taken` runs once it has accepted these chunks. */
  add(chunks: readonly Chunk[], taken: () => void): boolean {
    this.attempt(() => {
      for (const chunk of chunks) this.waiting.push(Buffer.isBuffer(chunk) ? chunk : partOf(chunk));
      this.waiting.push(taken);
      this.work();
    });
    return this.isEmpty;
  }

  /** Sends the rest, then calls `taken`. Keeps all files open until then, because shutdown closes the logs. */
  end(taken: () => void): void {
    this.attempt(() => {
      if (this.part !== undefined) this.part.kept ??= this.reading;
      for (const part of this.parts()) part.kept ??= part.range.hold();
    });
    if (!this.socket.destroyed) this.add([], taken);
  }

  private parts(): Part[] {
    const { part, waiting } = this;
    const others = waiting.filter((one): one is Part => typeof one !== 'function' && !Buffer.isBuffer(one));
    return part === undefined ? others : [part, ...others];
  }

  private attempt(run: () => void): void {
    try {
      run();
    } catch (error) {
      if (!(error instanceof StorageFailure)) throw error;
      this.failure = error;
      // The peer expects the full length, so the connection has to be closed. The log detects a disk failure by itself.
      this.socket.destroy();
      this.drop();
    }
  }

  private work(): void {
    while (!this.socketIsBusy) {
      if (this.part === undefined) {
        if (!this.begin(this.waiting.shift())) return;
      } else if (!this.sendOf(this.part)) return;
    }
  }

  /** Continues when the socket or the disk is ready. */
  private workOn(): void {
    if (this.socket.destroyed) return;
    this.attempt(() => this.work());
    if (this.isEmpty) this.drained();
  }

  private begin(next: Buffer | Part | (() => void) | undefined): boolean {
    if (next === undefined) return false;
    if (typeof next === 'function') next();
    else if (Buffer.isBuffer(next)) this.put(this.isEncrypted ? this.firstPieceOf(next) : this.restAfterSending(next));
    else this.part = next;
    return true;
  }

  private firstPieceOf(bytes: Buffer): Buffer {
    const [next] = this.waiting;
    if (bytes.length <= HEAD_BYTES && next !== undefined && typeof next !== 'function' && !Buffer.isBuffer(next)) {
      this.head = bytes;
      return bytes.subarray(bytes.length);
    }
    if (bytes.length <= PIECE_BYTES) return bytes;
    this.waiting.unshift(bytes.subarray(PIECE_BYTES));
    return bytes.subarray(0, PIECE_BYTES);
  }

  /** Sends the bytes before a file range with it, so that the peer wakes up once. Returns the rest. */
  private restAfterSending(bytes: Buffer): Buffer {
    const [next] = this.waiting;
    const { _handle: handle } = this.socket as unknown as OnHandle;
    if (next === undefined || typeof next === 'function' || Buffer.isBuffer(next)) return bytes;
    if (handle?.fd === undefined || handle.writeQueueSize !== 0 || this.socket.writableLength > 0) return bytes;
    const sent = systemCalls()?.sendBefore(handle.fd, bytes) ?? 0;
    this.sentBytes += sent;
    return bytes.subarray(sent);
  }

  /** Sends the next bytes of the part. Returns false if it has to wait for the disk. */
  private sendOf(part: Part): boolean {
    if (this.ahead !== undefined) this.putPiece(part, this.ahead);
    else if (this.reading !== undefined) return false;
    else if (!this.sendFromMemory(part)) {
      const { head } = this;
      this.head = undefined;
      if (head !== undefined) this.put(head);
      else this.readAhead(part);
      return head !== undefined;
    }
    if (part.position < part.end) return true;
    this.part = undefined;
    part.kept?.giveBack();
    return true;
  }

  /**
   * Sends as many bytes as the socket accepts. Returns false if the bytes are not in the page cache or cannot be sent from there.
   */
  private sendFromMemory(part: Part): boolean {
    if (this.isEncrypted) return this.encryptFromMemory(part);
    const calls = systemCalls();
    if (calls === null) return false;
    return withFile(part, (file) => {
      const to = part.position < part.cachedTo ? part.cachedTo : part.end;
      const size = Math.min(WINDOW_BYTES, to - part.position);
      if (!(file instanceof NodeFile) || !file.isInMemory(part.position, size)) return false;
      // Looked up last: opening the file may have closed this connection, and the file may have its descriptor now.
      const socket = (this.socket as unknown as OnHandle)._handle?.fd;
      if (socket === undefined) return false;
      const sent = calls.sendFile(socket, file.descriptor, part.position, size);
      part.position += sent;
      this.sentBytes += sent;
      if (sent < size) this.putReminder(part, file, size - sent);
      return true;
    });
  }

  /** A synchronous read from the page cache costs less than a read in another thread. */
  private encryptFromMemory(part: Part): boolean {
    return withFile(part, (file) => {
      const from = this.head?.length ?? 0;
      const size = Math.min(PIECE_BYTES - from, part.end - part.position);
      if (!file.isInMemory(part.position, size)) return false;
      const memory = clear ?? Buffer.allocUnsafeSlow(PIECE_BYTES);
      clear = undefined;
      this.head?.copy(memory);
      this.head = undefined;
      requireWhole(file, file.read(memory.subarray(from, from + size), part.position), size);
      part.position += size;
      const filled = from + size + (part.position === part.end ? this.copyNext(memory, from + size) : 0);
      this.put(memory.subarray(0, filled), () => (clear = memory));
      return true;
    });
  }

  /** Copies the next buffer to `memory` if there is room for it. Returns the number of bytes copied. */
  private copyNext(memory: Buffer, position: number): number {
    const [next] = this.waiting;
    if (!Buffer.isBuffer(next) || next.length > memory.length - position) return 0;
    this.waiting.shift();
    return next.copy(memory, position);
  }

  /** Writes a few bytes of the file through the full socket. When the socket has sent them, it has room for more. */
  private putReminder(part: Part, file: GivenFile, cachedBytes: number): void {
    const bytes = Buffer.allocUnsafeSlow(Math.min(REMINDER_BYTES, cachedBytes));
    requireWhole(file, file.read(bytes, part.position), bytes.length);
    part.position += bytes.length;
    this.put(bytes);
  }

  private putPiece(part: Part, { memory, size }: Piece): void {
    this.ahead = undefined;
    part.position += size;
    this.put(memory.subarray(0, size), () => {
      if (spare.length < SPARE_PIECES) spare.push(memory);
    });
    if (part.position < part.end) this.readAhead(part);
  }

  /**
   * Reads the next bytes in another thread. If the system can send files, they are only loaded into the page cache, which saves
   * copies and switches between threads. If they are not in the page cache when it is their turn, they are read as a piece.
   */
  private readAhead(part: Part): void {
    const { position, end } = part;
    const reading = part.kept ?? part.range.hold();
    const { file } = reading;
    const onlyCaches = !this.isEncrypted && position >= part.cachedTo && file instanceof NodeFile && systemCalls() !== null;
    const size = Math.min(onlyCaches ? WINDOW_BYTES : PIECE_BYTES, end - position);
    const arriving = onlyCaches ? file.cacheLater(position, size).then(() => undefined) : readPiece(file, position, size);
    this.reading = reading;
    const ended = (run: () => void): void => {
      this.reading = undefined;
      const isDropped = this.part !== part;
      if (isDropped || reading !== part.kept) reading.giveBack();
      if (!isDropped) this.attempt(run);
    };
    arriving.then(
      (piece) =>
        ended(() => {
          if (piece === undefined) part.cachedTo = position + size;
          else this.ahead = piece;
          if (!this.socketIsBusy) this.workOn();
        }),
      (error: unknown) =>
        ended(() => {
          throw error;
        }),
    );
  }

  /** Writes `bytes` to the socket. `done` runs once the memory of `bytes` is free. */
  private put(bytes: Buffer, done?: () => void): void {
    const { socket } = this;
    if (bytes.length === 0) return;
    let isLater = false;
    const isCopied = this.isEncrypted && socket.writableLength === 0;
    const taken = (error?: Error | null): void => {
      this.socketIsBusy = false;
      if (error !== undefined && error !== null) socket.destroy();
      else if (!isCopied) done?.();
      if (isLater) this.workOn();
    };
    this.socketIsBusy = true;
    // Bytes that the stream buffers have to be sent first, and TLS accepts a single write at a time.
    if (socket.writableLength > 0 || this.isEncrypted) socket.write(bytes, taken);
    else writeAtOnce(socket, bytes, taken);
    if (isCopied) done?.();
    isLater = true;
  }

  private drop(): void {
    // A file that is being read is released when the read has finished.
    for (const { kept } of this.parts()) if (kept !== this.reading) kept?.giveBack();
    this.part = undefined;
    this.ahead = undefined;
    this.head = undefined;
    this.waiting.length = 0;
  }
}

const partOf = (range: FileRange): Part => ({
  range,
  position: range.position,
  end: range.position + range.length,
  cachedTo: 0,
  kept: undefined,
});

async function readPiece(file: GivenFile, position: number, size: number): Promise<Piece> {
  const memory = spare.pop() ?? Buffer.allocUnsafeSlow(PIECE_BYTES);
  requireWhole(file, await file.readLater(memory.subarray(0, size), position), size);
  return { memory, size };
}

function withFile<T>({ kept, range }: Part, use: (file: GivenFile) => T): T {
  const { file, giveBack } = kept ?? range.hold();
  try {
    return use(file);
  } finally {
    if (kept === undefined) giveBack();
  }
}

function requireWhole({ path }: GivenFile, read: number, wanted: number): void {
  if (read < wanted) throw new StorageFailure('read', path, 'cut off');
}
