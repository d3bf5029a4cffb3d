/** Request headers and response frames. The schema of an API gives the versions of its headers. */
import type { Chunk } from '../world/files.ts';
import type { ApiName } from './generated/apis.ts';
import { getRequestHeaderVersion, getResponseHeaderVersion } from './generated/header-versions.ts';
import { type AdvertisedRange, BROKER_APIS } from './generated/release.ts';
import { readRequestHeader } from './generated/request-header.ts';
import { SERVER_APIS, type ServerApi } from './generated/server-apis.ts';
import { ProtocolViolation } from './protocol-violation.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

/** An API and the range of its versions that the broker accepts. */
export interface ServedApi {
  readonly name: ApiName;
  readonly api: ServerApi;
  readonly minVersion: number;
  readonly maxVersion: number;
  /**
   * The range that ApiVersions reports. For Produce it is wider than the accepted range, because
   * some clients need a lower minimum.
   */
  readonly advertisedRange: AdvertisedRange;
}

export interface ParsedRequestHeader {
  readonly servedApi: ServedApi;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string;
  /** A reader of the request's frame, positioned after the header. */
  readonly body: Reader;
}

export type ServedApis = ReadonlyMap<number, ServedApi>;

type ApiCodecs = { readonly [N in ApiName]: ServerApi<N> };

const DEFAULT_SERVED_APIS: ServedApis = buildServedApis(BROKER_APIS);

/** The APIs to serve, by key. `apis` has their codecs. */
export function buildServedApis(
  ranges: readonly AdvertisedRange[],
  apis: ApiCodecs = SERVER_APIS,
): ServedApis {
  const namesByKey = new Map(
    Object.entries(SERVER_APIS).map(([name, api]) => [api.key, name as ApiName]),
  );

  const servedApisByKey = new Map<number, ServedApi>();
  for (const advertisedRange of ranges) {
    const name = namesByKey.get(advertisedRange.key);
    if (name === undefined) continue;

    const api = apis[name] as unknown as ServerApi;
    const minVersion = Math.max(advertisedRange.minVersion, api.minVersion);
    const maxVersion = Math.min(advertisedRange.maxVersion, api.maxVersion);
    servedApisByKey.set(advertisedRange.key, {
      name,
      api,
      minVersion,
      maxVersion,
      advertisedRange,
    });
  }

  return servedApisByKey;
}

export function getServedApi(key: number): ServedApi | undefined {
  return DEFAULT_SERVED_APIS.get(key);
}

/**
 * Parses the header of a request. Throws ProtocolViolation for an unknown API, and DecodeError.
 * Does not check whether the version is supported.
 */
export function parseRequestHeader(
  frame: Buffer,
  apis: ServedApis = DEFAULT_SERVED_APIS,
): ParsedRequestHeader {
  if (frame.length < 4) {
    throw new ProtocolViolation(`a request of ${frame.length} bytes has no room for a header`);
  }

  const key = frame.readInt16BE(0);
  const apiVersion = frame.readInt16BE(2);
  const servedApi = apis.get(key);
  const body = new Reader(frame);
  if (servedApi === undefined) {
    const { clientId } = readRequestHeader(body, 1);
    throw new ProtocolViolation(`unknown API key ${key}, version ${apiVersion}`, clientId ?? '');
  }

  const header = readRequestHeader(body, getRequestHeaderVersion(key, apiVersion));
  return {
    servedApi,
    apiVersion,
    correlationId: header.correlationId,
    clientId: header.clientId ?? '',
    body,
  };
}

export const API_VERSIONS_KEY: number = SERVER_APIS.apiVersions.key;

export function encodeResponseFrame<N extends ApiName>(
  api: ServerApi<N>,
  apiVersion: number,
  correlationId: number,
  body: Parameters<ServerApi<N>['writeResponse']>[1],
): Chunk[] {
  const writer = new Writer();
  // The size is filled in once it is known.
  writer.int32(0);
  writer.int32(correlationId);
  const hasTaggedFields = getResponseHeaderVersion(api.key, apiVersion) > 0;
  if (hasTaggedFields) writer.uvarint(0);
  api.writeResponse(writer, body, apiVersion);

  const size = writer.size - 4;
  const chunks = writer.chunks();
  (chunks[0] as Buffer).writeInt32BE(size, 0);
  return writer.hasError ? attachFailedResponse(chunks, body) : chunks;
}

/**
 * In a frame of `encodeResponseFrame`, the body follows the size, the correlation id, and in a
 * flexible header the tagged fields, which are always empty.
 */
export const getResponseBodyPosition = (
  { key }: { readonly key: number },
  apiVersion: number,
): number => (getResponseHeaderVersion(key, apiVersion) > 0 ? 9 : 8);

/**
 * A response frame. If it has an error code, it also carries the response object, so that code that
 * reports errors need not examine every response.
 */
type Frame = readonly Chunk[] & { readonly failedResponse?: object };

export const attachFailedResponse = (chunks: Chunk[], response: object): Chunk[] =>
  Object.assign(chunks, { failedResponse: response });

/** Returns the response in a frame, or undefined if it has no error. */
export const getResponseIfHasError = (frame: Frame): object | undefined => frame.failedResponse;
