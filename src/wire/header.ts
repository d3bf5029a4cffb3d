/**
 * Request headers and response frames. The header version depends on the API and its version. Requests have version 2 if
 * flexible, else 1; responses 1 if flexible, else 0. Responses of ApiVersions always have version 0, because a client must be
 * able to read them before it knows the broker's versions (KIP-511).
 */
import type { Chunk } from '../world/files.ts';
import type { ApiName } from './generated/apis.ts';
import { type AdvertisedRange, BROKER_APIS } from './generated/release.ts';
import { readRequestHeader } from './generated/request-header.ts';
import { SERVER_APIS, type ServerApi } from './generated/server-apis.ts';
import { ProtocolViolation } from './protocol-violation.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

/** An API and the range of versions that this release serves. */
export interface ServedApi {
  readonly name: ApiName;
  readonly api: ServerApi;
  readonly minVersion: number;
  readonly maxVersion: number;
  /** The range in ApiVersions. For Produce it is wider than the served range, because some clients need a lower minimum. */
  readonly advertised: AdvertisedRange;
}

export interface RequestHead {
  readonly served: ServedApi;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string;
  /** Positioned after the header. */
  readonly body: Reader;
}

export type ServedApis = ReadonlyMap<number, ServedApi>;

type Apis = { readonly [N in ApiName]: ServerApi<N> };

const SERVED: ServedApis = servedApis(BROKER_APIS);

/** `apis`: the codecs. */
export function servedApis(ranges: readonly AdvertisedRange[], apis: Apis = SERVER_APIS): ServedApis {
  const names = new Map(Object.entries(SERVER_APIS).map(([name, api]) => [api.key, name as ApiName]));
  const served = new Map<number, ServedApi>();
  for (const advertised of ranges) {
    const name = names.get(advertised.key);
    if (name === undefined) continue;
    const api = apis[name] as unknown as ServerApi;
    const minVersion = Math.max(advertised.minVersion, api.minVersion);
    const maxVersion = Math.min(advertised.maxVersion, api.maxVersion);
    served.set(advertised.key, { name, api, minVersion, maxVersion, advertised });
  }
  return served;
}

export function servedApi(key: number): ServedApi | undefined {
  return SERVED.get(key);
}

/** Throws ProtocolViolation for an unknown API, and DecodeError. Does not check whether the version is served. */
export function readHead(frame: Buffer, apis: ServedApis = SERVED): RequestHead {
  if (frame.length < 4) throw new ProtocolViolation(`a request of ${frame.length} bytes has no room for a header`);
  const key = frame.readInt16BE(0);
  const apiVersion = frame.readInt16BE(2);
  const served = apis.get(key);
  const body = new Reader(frame);
  if (served === undefined) {
    const { clientId } = readRequestHeader(body, 1);
    throw new ProtocolViolation(`unknown API key ${key}, version ${apiVersion}`, clientId ?? '');
  }
  const header = readRequestHeader(body, apiVersion >= served.api.flexibleFrom ? 2 : 1);
  return { served, apiVersion, correlationId: header.correlationId, clientId: header.clientId ?? '', body };
}

/** Key of ApiVersions, the only API whose response header never changes. */
export const API_VERSIONS_KEY: number = SERVER_APIS.apiVersions.key;

export function responseFrame<N extends ApiName>(
  api: ServerApi<N>,
  apiVersion: number,
  correlationId: number,
  body: Parameters<ServerApi<N>['writeResponse']>[1],
): Chunk[] {
  const w = new Writer();
  w.int32(0);
  w.int32(correlationId);
  if (apiVersion >= api.flexibleFrom && api.key !== API_VERSIONS_KEY) w.uvarint(0);
  api.writeResponse(w, body, apiVersion);
  const size = w.size - 4;
  const chunks = w.chunks();
  (chunks[0] as Buffer).writeInt32BE(size, 0);
  return w.hasError ? withErrors(chunks, body) : chunks;
}

/** A frame with errors carries its response, so that the broker need not examine other responses. */
type Frame = readonly Chunk[] & { readonly failed?: object };

export const withErrors = (chunks: Chunk[], response: object): Chunk[] => Object.assign(chunks, { failed: response });

/** Returns the response in a frame, or undefined if it has no error. */
export const failedResponseOf = (frame: Frame): object | undefined => frame.failed;
