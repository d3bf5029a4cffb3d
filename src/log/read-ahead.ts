/**
 * Keeps the disk ahead of the sequential readers of one log, by loading the next bytes into the page cache in another thread.
 * A reader is sequential if its read begins where an earlier read has ended. Consumers and followers are not told apart.
 *
 * Invariants: a single read causes no read-ahead. A reader's window grows with the bytes that it has read, up to a limit for each
 * reader and a limit for each log directory. A failure only ends the read-ahead: the reader reports it when it arrives there.
 */
import { type OpenFile, StorageFailure } from '../world/files.ts';
import type { FileHandles } from './file-handles.ts';
import type { Segment } from './segment.ts';
import type { Place } from './segment-read.ts';

const MIB = 1024 * 1024;
const SMALLEST_WINDOW_BYTES = MIB / 4;
/** Two of the largest reads. */
export const LARGEST_WINDOW_BYTES = 16 * MIB;
/** The readers of a log directory share this, so that they do not push each other's bytes out of the page cache. */
export const ALL_WINDOWS_BYTES = 256 * MIB;
const PIECE_BYTES = 2 * MIB;
/** Half of the disk threads of Node.js. The others remain for syncs, and for reads that a client waits for. */
export const LOADS_AT_ONCE = 2;
const READERS_KEPT = 32;
/** A reader that has needed the disk counts for this period and the next one. */
const PERIOD_MS = 10_000;

export interface ReadLog {
  /** The written bytes of the segment. */
  sizeOf(segment: Segment): number;
  after(segment: Segment): Segment | undefined;
}

interface Piece extends Place {
  readonly size: number;
}

interface Reader {
  /** The latest read is [from, to) of this segment. */
  segment: Segment;
  from: number;
  to: number;
  readBytes: number;
  /** Where the next piece begins: `aheadBytes` after the latest read. */
  next: Place;
  aheadBytes: number;
  /** Whether a piece is being loaded, or waits for the disk. */
  isBusy: boolean;
  countedInPeriod: number;
}

/** The read-ahead of all logs of a directory. */
class Disk {
  #running = 0;
  readonly #waiting: (() => void)[] = [];
  #period = 0;
  #readers = 0;
  #readersBefore = 0;

  /** The largest window of each reader. */
  shareBytes(nowMs: number): number {
    const period = Math.floor(nowMs / PERIOD_MS);
    if (period !== this.#period) {
      this.#readersBefore = period === this.#period + 1 ? this.#readers : 0;
      this.#readers = 0;
      this.#period = period;
    }
    return Math.floor(ALL_WINDOWS_BYTES / Math.max(1, this.#readers, this.#readersBefore));
  }

  /** Runs `load` when it is the turn of `reader`. */
  async inTurn(reader: Reader, load: () => Promise<void>): Promise<void> {
    if (reader.countedInPeriod !== this.#period) this.#readers++;
    reader.countedInPeriod = this.#period;
    if (this.#running < LOADS_AT_ONCE) this.#running++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      await load();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}

/** Each log directory has its own file handles. */
const disks = new WeakMap<FileHandles, Disk>();

function diskOf({ handles }: Segment): Disk {
  const disk = disks.get(handles) ?? new Disk();
  disks.set(handles, disk);
  return disk;
}

export class ReadAhead {
  readonly #log: ReadLog;
  /** The reader with the oldest read comes first. */
  readonly #readers = new Set<Reader>();
  readonly #loading = new Map<Piece, Promise<unknown>>();

  constructor(log: ReadLog) {
    this.#log = log;
  }

  /** Notes that the complete batches in [from, to) were read. */
  note(segment: Segment, from: number, to: number): void {
    const reader = this.#readerAt(segment, from);
    if (reader === undefined) return this.#add(segment, from, to);
    const newBytes = segment === reader.segment ? to - reader.to : to;
    // A fetch that has waited reads the same bytes again, and so does a second reader at the same offset.
    if (newBytes <= 0) return;
    this.#readers.delete(reader);
    this.#readers.add(reader);
    reader.segment = segment;
    reader.from = from;
    reader.to = to;
    reader.readBytes += newBytes;
    reader.aheadBytes = Math.max(0, reader.aheadBytes - newBytes);
    if (reader.aheadBytes === 0) reader.next = { segment, position: to };
    if (!reader.isBusy) void this.#keepAhead(reader);
  }

  /** Call it when written bytes are changed or removed, and when the log is closed. */
  forget(): void {
    this.#readers.clear();
  }

  /** Resolves when none of these bytes is being loaded. Two threads that load the same bytes disturb the system's read-ahead. */
  async passed({ segment, position }: Place, size: number): Promise<void> {
    // The iteration includes pieces that are added meanwhile.
    for (const [piece, loaded] of this.#loading) {
      if (piece.segment === segment && piece.position < position + size && position < piece.position + piece.size) await loaded;
    }
  }

  /** Resolves when the running loads have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#loading.values());
  }

  #readerAt(segment: Segment, position: number): Reader | undefined {
    for (const reader of this.#readers) {
      const continues =
        reader.segment === segment
          ? reader.from <= position && position <= reader.to
          : position === 0 && this.#skipEnd({ segment: reader.segment, position: reader.to }).segment === segment;
      if (continues) return reader;
    }
    return undefined;
  }

  #add(segment: Segment, from: number, to: number): void {
    const next = { segment, position: to };
    this.#readers.add({ segment, from, to, readBytes: to - from, next, aheadBytes: 0, isBusy: false, countedInPeriod: -1 });
    const [oldest] = this.#readers;
    if (oldest !== undefined && this.#readers.size > READERS_KEPT) this.#readers.delete(oldest);
  }

  /** The start of the next segment, if `place` is the end of its segment. */
  #skipEnd(place: Place): Place {
    if (place.position < this.#log.sizeOf(place.segment)) return place;
    const segment = this.#log.after(place.segment);
    return segment === undefined ? place : this.#skipEnd({ segment, position: 0 });
  }

  async #keepAhead(reader: Reader): Promise<void> {
    const disk = diskOf(reader.segment);
    reader.isBusy = true;
    try {
      for (let piece = this.#nextPiece(reader, disk); piece !== undefined; piece = this.#nextPiece(reader, disk)) {
        if (isCached(piece)) advance(reader, piece);
        else await disk.inTurn(reader, () => this.#loadNext(reader, disk));
      }
      reader.isBusy = false;
    } catch (error) {
      // The reader stays busy, so a failing disk is not asked again.
      if (!(error instanceof StorageFailure)) throw error;
    }
  }

  /** Undefined if the window is full, or at the end of the log. */
  #nextPiece(reader: Reader, disk: Disk): Piece | undefined {
    if (!this.#readers.has(reader)) return undefined;
    const earnedBytes = Math.max(SMALLEST_WINDOW_BYTES, 2 * reader.readBytes);
    const windowBytes = Math.min(earnedBytes, LARGEST_WINDOW_BYTES, disk.shareBytes(reader.segment.clock.now()));
    const pieceBytes = Math.min(PIECE_BYTES, Math.floor(windowBytes / 2));
    if (reader.aheadBytes + pieceBytes > windowBytes) return undefined;
    const { segment, position } = this.#skipEnd(reader.next);
    const size = Math.min(pieceBytes, this.#log.sizeOf(segment) - position);
    return size > 0 ? { segment, position, size } : undefined;
  }

  /** Chooses the piece only now, since the reader may have moved on while it waited for the disk. */
  async #loadNext(reader: Reader, disk: Disk): Promise<void> {
    const piece = this.#nextPiece(reader, disk);
    if (piece === undefined) return;
    advance(reader, piece);
    const { segment, position, size } = piece;
    const loaded = segment.handles.borrow(segment.path, (file) => load(file, position, size));
    this.#loading.set(piece, Promise.allSettled([loaded]));
    try {
      await loaded;
    } finally {
      this.#loading.delete(piece);
    }
  }
}

function advance(reader: Reader, { segment, position, size }: Piece): void {
  reader.next = { segment, position: position + size };
  reader.aheadBytes += size;
}

const isCached = ({ segment, position, size }: Piece): boolean => segment.handles.file(segment.path).isInMemory(position, size);

/** All reads that only fill the page cache write to this memory, at the same time. Nothing reads it. */
let unused: Buffer | undefined;

async function load(file: OpenFile, position: number, size: number): Promise<void> {
  if (await file.cacheLater(position, size)) return;
  unused ??= Buffer.allocUnsafeSlow(PIECE_BYTES);
  await file.readLater(unused.subarray(0, size), position);
}
