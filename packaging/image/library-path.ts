/**
 * Lets Node.js for Linux find libatomic beside itself, because few images have that library. patchelf does the same, but each user
 * who installs the library for Python or Java from a clone would need it.
 *
 * Source: "Dynamic Linking" in the System V ABI. Both targets have 64 bits, with the lowest byte first.
 */

export const LIBATOMIC = 'libatomic.so.1';

const PT_LOAD = 1;
const PT_DYNAMIC = 2;
const DT_STRTAB = 5;
const DT_DEBUG = 21;
const DT_RUNPATH = 29;
const ENTRY_BYTES = 16;
/** An optional function that GCC names in each program, and that only libitm has. Under another name, it stays undefined. */
const SPARE_NAME = '_ITM_deregisterTMCloneTable\0';

interface Segment {
  readonly type: number;
  readonly position: number;
  readonly address: number;
  readonly sizeBytes: number;
}

/**
 * Sets the library path of `executable` to its own folder, in place. Nothing has to move, because the path replaces a spare name,
 * and its entry replaces one that only debuggers read.
 */
export function setLibraryPathToOwnFolder(executable: Buffer): void {
  const segments = listSegments(executable);
  const findEntry = (tag: number): number => findDynamicEntry(executable, segments, tag);

  const namesPosition = positionOf(readNumber(executable, findEntry(DT_STRTAB) + 8), segments);
  const sparePosition = executable.indexOf(SPARE_NAME, namesPosition);
  if (sparePosition < 0) throw new Error(`this Node.js has no symbol ${SPARE_NAME}; use one from the npm registry`);
  executable.write('$ORIGIN\0', sparePosition);

  const entryPosition = findEntry(DT_DEBUG);
  executable.writeBigUInt64LE(BigInt(DT_RUNPATH), entryPosition);
  executable.writeBigUInt64LE(BigInt(sparePosition - namesPosition), entryPosition + 8);
}

const readNumber = (executable: Buffer, position: number): number => Number(executable.readBigUInt64LE(position));

function listSegments(executable: Buffer): Segment[] {
  const tablePosition = readNumber(executable, 32);
  const headerBytes = executable.readUInt16LE(54);

  return Array.from({ length: executable.readUInt16LE(56) }, (_unused, index) => {
    const header = tablePosition + index * headerBytes;
    return {
      type: executable.readUInt32LE(header),
      position: readNumber(executable, header + 8),
      address: readNumber(executable, header + 16),
      sizeBytes: readNumber(executable, header + 32),
    };
  });
}

/** Returns the position of the entry. */
function findDynamicEntry(executable: Buffer, segments: readonly Segment[], tag: number): number {
  const { position = 0, sizeBytes = 0 } = segments.find(({ type }) => type === PT_DYNAMIC) ?? {};
  for (let entry = position; entry < position + sizeBytes; entry += ENTRY_BYTES)
    if (readNumber(executable, entry) === tag) return entry;

  throw new Error(`this Node.js has no dynamic entry ${tag}; use one from the npm registry`);
}

function positionOf(address: number, segments: readonly Segment[]): number {
  const segment = segments.find((one) => one.type === PT_LOAD && one.address <= address && address < one.address + one.sizeBytes);
  if (segment === undefined) throw new Error(`no segment of this Node.js contains the address ${address}`);
  return segment.position + address - segment.address;
}
