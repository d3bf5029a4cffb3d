/**
 * Request headers and response frames. The header version depends on the API and its version.
 * Requests have version 2 if flexible, else 1; responses 1 if flexible, else 0. Responses of
 * ApiVersions always have version 0, because a client must be able to read them before it knows the
 * broker's versions (KIP-511).
 */
import type { Chunk } from '../world/files.ts';
import type { ApiName } from './generated/apis.ts';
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

  const headerVersion = apiVersion >= servedApi.api.flexibleFrom ? 2 : 1;
  const header = readRequestHeader(body, headerVersion);
  return {
    servedApi,
    apiVersion,
    correlationId: header.correlationId,
    clientId: header.clientId ?? '',
    body,
  };
}

/** Key of ApiVersions, the only API whose response header never changes. */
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
  const hasTaggedFields = apiVersion >= api.flexibleFrom && api.key !== API_VERSIONS_KEY;
  if (hasTaggedFields) writer.uvarint(0);
  api.writeResponse(writer, body, apiVersion);

  const size = writer.size - 4;
  const chunks = writer.chunks();
  (chunks[0] as Buffer).writeInt32BE(size, 0);
  return writer.hasError ? attachFailedResponse(chunks, body) : chunks;
}

/**
 * A response frame. If it has an error code, it also carries the response object, so that code that
 * reports errors need not examine every response.
 */
type Frame = readonly Chunk[] & { readonly failedResponse?: object };

export const attachFailedResponse = (chunks: Chunk[], response: object): Chunk[] =>
  Object.assign(chunks, { failedResponse: response });

/** Returns the response in a frame, or undefined if it has no error. */
export const getResponseIfHasError = (frame: Frame): object | undefined => frame.failedResponse;
