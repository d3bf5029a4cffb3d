/** Masks the coordinates of a geometry in the format "well-known binary", also with PostGIS's flags. */
import type { ValueMasker } from './masks.ts';

const POINT = 1;
const LINE_STRING = 2;
const POLYGON = 3;
const CIRCULAR_STRING = 8;
const TRIANGLE = 17;

const Z_FLAG = 0x8000_0000;
const M_FLAG = 0x4000_0000;
const SRID_FLAG = 0x2000_0000;
/**
 * The number of coordinates of a point, by the thousands digit of the geometry's type code: plain,
 * with Z, with M, and with both.
 */
const DIMENSION_COUNTS = [2, 3, 3, 4];

/**
 * A coordinate within one of these limits gets a mask within it, so that latitudes and longitudes
 * stay valid.
 */
const DEGREE_LIMITS = [90, 180];

/**
 * Masks each coordinate of a geometry. Equal coordinates get equal masks, so the rings of polygons
 * stay closed. Bytes that are not a valid geometry are masked as plain bytes.
 */
export function maskGeometry(bytes: Buffer, valueMasker: ValueMasker): Buffer {
  const view = new DataView(Uint8Array.from(bytes).buffer);
  let position = 0;
  let isLittleEndian = false;

  const readInteger = (): number => {
    position += 4;
    return view.getUint32(position - 4, isLittleEndian);
  };
  const repeat = (count: number, step: () => void): void => {
    for (let i = 0; i < count; i++) step();
  };

  const maskCoordinate = (): void => {
    const value = view.getFloat64(position, isLittleEndian);
    const limit = DEGREE_LIMITS.find((degrees) => Math.abs(value) <= degrees) ?? Number.MAX_VALUE;
    const mask = valueMasker.maskNumberWithin(
      String(value),
      (text) => Math.abs(Number(text)) <= limit,
    );
    view.setFloat64(position, Number(mask), isLittleEndian);
    position += 8;
  };

  const maskNextGeometry = (): void => {
    isLittleEndian = view.getUint8(position++) === 1;
    const typeAndFlags = readInteger();
    if ((typeAndFlags & SRID_FLAG) !== 0) readInteger();

    const typeCode = typeAndFlags & ~(Z_FLAG | M_FLAG | SRID_FLAG);
    const dimensionCount = DIMENSION_COUNTS[Math.floor(typeCode / 1000)];
    if (dimensionCount === undefined) throw new RangeError('The type of the geometry is unknown');
    const flagCount = [Z_FLAG, M_FLAG].filter((flag) => (typeAndFlags & flag) !== 0).length;
    const maskPoint = (): void => repeat(dimensionCount + flagCount, maskCoordinate);
    const maskLine = (): void => repeat(readInteger(), maskPoint);

    const type = typeCode % 1000;
    if (type === POINT) maskPoint();
    else if (type === LINE_STRING || type === CIRCULAR_STRING) maskLine();
    else repeat(readInteger(), type === POLYGON || type === TRIANGLE ? maskLine : maskNextGeometry);
  };

  try {
    maskNextGeometry();
    if (position === bytes.length) return Buffer.from(view.buffer);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  return valueMasker.maskBytes(bytes);
}
