/** Reads ASN.1 with node-forge, which represents bytes as strings of one character per byte. */
import { createRequire } from 'node:module';
import type { asn1 as Asn1 } from 'node-forge';

export type Asn1Node = Asn1.Asn1;

interface Asn1Library extends Omit<typeof Asn1, 'fromDer'> {
  fromDer(
    bytes: string,
    options: { readonly parseAllBytes: boolean; readonly decodeBitStrings: boolean },
  ): Asn1Node;
}

let cachedLibrary: Asn1Library | undefined;

/** Loads only this part of node-forge, because the whole library takes ten times as long. */
function loadLibrary(): Asn1Library {
  cachedLibrary ??= createRequire(import.meta.url)('node-forge/lib/asn1.js') as Asn1Library;
  return cachedLibrary;
}

export const getChildNodes = (node: Asn1Node | undefined): readonly Asn1Node[] =>
  Array.isArray(node?.value) ? node.value : [];

/**
 * The ASN.1 type BMPString. node-forge decodes its values to text, unlike those of other types, so
 * `readNodeBytes` encodes them again.
 */
const BMP_STRING = 30;
const UNIVERSAL_TAG_CLASS = 0;

/** The bytes of a primitive value. In BER, it may be split into several nodes. */
export function readNodeBytes(node: Asn1Node | undefined): Buffer {
  const { value = '' } = node ?? {};
  if (typeof value !== 'string') return Buffer.concat(value.map(readNodeBytes));

  const isBmpString = node?.type === BMP_STRING && node.tagClass === UNIVERSAL_TAG_CLASS;
  return isBmpString ? Buffer.from(value, 'utf16le').swap16() : Buffer.from(value, 'latin1');
}

export function readOid(node: Asn1Node | undefined): string {
  const bytes = readNodeBytes(node);
  return bytes.length === 0 ? '' : loadLibrary().derToOid(bytes.toString('latin1'));
}

/** Throws if the bytes are not valid ASN.1. */
export const parseAsn1 = (bytes: Buffer): Asn1Node =>
  loadLibrary().fromDer(bytes.toString('latin1'), {
    parseAllBytes: false,
    decodeBitStrings: false,
  });

/** Reads a small non-negative integer. */
export function readSmallInteger(node: Asn1Node | undefined): number {
  const bytes = readNodeBytes(node);
  return bytes.length === 0 || bytes.length > 4 ? 0 : bytes.readUIntBE(0, bytes.length);
}

export const toDer = (node: Asn1Node | undefined): Buffer =>
  node === undefined
    ? Buffer.alloc(0)
    : Buffer.from(loadLibrary().toDer(node).getBytes(), 'latin1');
