/**
 * Decodes requests and responses by their schemas, for code that inspects or changes messages of
 * any API.
 */
import { readChunkBytes } from './own-broker.ts';
import { APIS, type Api } from '../wire/generated/apis.ts';
import { getResponseBodyPosition, type ParsedRequestHeader } from '../wire/header.ts';
import { Reader } from '../wire/reader.ts';
import { Writer } from '../wire/writer.ts';
import type { Chunk } from '../world/files.ts';

export type Struct = Readonly<Record<string, unknown>>;

/**
 * Returns the codec for the request's API. Prefers the one in `header.servedApi` if it can also
 * read responses: a broker that imitates an older Kafka release has its own codecs.
 */
const getApiCodec = ({ servedApi: { name, api } }: ParsedRequestHeader): Api =>
  'readResponse' in api ? (api as Api) : APIS[name];

/**
 * Decodes the request without moving the reader of `header`. Byte fields are views of the request's
 * memory.
 */
export function decodeRequestBody(header: ParsedRequestHeader): Struct {
  const { buffer, position, end } = header.body;
  return getApiCodec(header).readRequest(
    new Reader(buffer, position, end),
    header.apiVersion,
  ) as unknown as Struct;
}

/** Returns the same header with another request, in newly allocated memory. */
export function withReplacedRequestBody(
  header: ParsedRequestHeader,
  request: Struct,
): ParsedRequestHeader {
  const { buffer, position } = header.body;
  const writer = new Writer();
  getApiCodec(header).writeRequest(writer, request, header.apiVersion);

  return {
    ...header,
    body: new Reader(Buffer.concat([buffer.subarray(0, position), writer.concat()]), position),
  };
}

export async function decodeResponseBody(
  header: ParsedRequestHeader,
  responseChunks: readonly Chunk[],
): Promise<Struct> {
  const buffers = await Promise.all(responseChunks.map(readChunkBytes));
  return decodeResponseBytes(header, Buffer.concat(buffers));
}

export function decodeResponseBytes(header: ParsedRequestHeader, frame: Buffer): Struct {
  const reader = new Reader(frame);
  reader.position = getResponseBodyPosition(header.servedApi.api, header.apiVersion);
  return getApiCodec(header).readResponse(reader, header.apiVersion) as unknown as Struct;
}
