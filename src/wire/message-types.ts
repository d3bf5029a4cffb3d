/**
 * The types of requests and responses by API. A draft has the fields that a writer needs; the
 * others have defaults.
 */
import type { ApiName, ApiTypes } from './generated/apis.ts';

export type Request<N extends ApiName> = ApiTypes[N]['request'];
export type RequestDraft<N extends ApiName> = ApiTypes[N]['requestDraft'];
export type Response<N extends ApiName> = ApiTypes[N]['responseDraft'];
