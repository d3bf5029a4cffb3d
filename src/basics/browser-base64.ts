/** Converts base64 in browsers, too, which have no Buffer. */

/** Throws for text that is not base64. */
export function base64ToBytes(base64: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

export function bytesToBase64(bytes: Uint8Array): string {
  let binaryString = '';
  // Convert the bytes in chunks, because a call can take only a limited number of arguments.
  for (let chunkStart = 0; chunkStart < bytes.length; chunkStart += 0x8000) {
    binaryString += String.fromCharCode(...bytes.subarray(chunkStart, chunkStart + 0x8000));
  }

  return btoa(binaryString);
}
