/** gzip for record batches, with node:zlib. As in Java, concatenated members are one stream. */
import { loadNodeZlib } from './node-zlib.ts';
import { decompressWithinLimit } from './zlib-output.ts';

export function gzip(data: Buffer, level = -1): Buffer {
  return loadNodeZlib().gzipSync(data, { level });
}

export function gunzip(data: Buffer, maxBytes: number): Buffer {
  return decompressWithinLimit('gzip', data, maxBytes, (limits) =>
    loadNodeZlib().gunzipSync(data, limits),
  );
}
