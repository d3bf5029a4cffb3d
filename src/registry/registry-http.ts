/**
 * The HTTP interface of the registry, which is that of Confluent's registry. Every response, including an error, has a media type
 * that the client accepts.
 */
import { decodeTextFile } from '../basics/file-text.ts';
import { tryParseJson } from '../basics/json.ts';
import type { RouteMatch } from '../basics/router.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../world/http.ts';
import { errorCodeOf, Refusal } from '../wire/refusal.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { RegistryError, storeFailed, tooLarge } from './errors.ts';
import { isObject, type Json } from './json.ts';
import type { Registry } from './registry.ts';
import { forbidden, isPermitted, mayRead, type Permits } from './permissions.ts';
import { BareText, Query, type Route } from './routes/route.ts';
import { partsOf, routeFor } from './routes/table.ts';
import { RegistryState } from './state/registry-state.ts';
import { contextNamed, normalizedSubject, prefixOf, relativeTo } from './subject.ts';

export interface Access {
  /** Returns the permissions of the client that sent the request. Throws a RegistryError if the client is not authenticated. */
  clientOf(request: HttpRequest): Promise<Permits>;
}

export interface RegistryHttpOptions {
  readonly registry: Registry;
  /** Undefined: all clients may do everything. */
  readonly access?: Access | undefined;
  /** Logs internal errors. */
  readonly log: (sentence: string, facts: { readonly error: unknown }) => void;
}

/** Larger than the largest schema, because JSON escapes the quotation marks in a schema. */
const MAX_BODY_BYTES = 3 * 1024 * 1024;

const MEDIA_TYPES = [
  'application/vnd.schemaregistry.v1+json',
  'application/vnd.schemaregistry+json',
  'application/json',
] as const;
const TOO_LARGE: readonly number[] = [ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.RECORD_LIST_TOO_LARGE];

const EMPTY = new RegistryState();
const EVERYTHING: Permits = () => true;

export function registryHttp(options: RegistryHttpOptions): HttpHandler {
  return async (request) => {
    const type = mediaTypeFor(request.headers['accept']);
    try {
      const { status, value } = await answerTo(request, options);
      if (value === undefined) return { status, headers: {}, body: '' };
      return respond(status, type, value instanceof BareText ? value.text : JSON.stringify(value));
    } catch (error) {
      const { status, code, message } = errorOf(error, options);
      const asks = status === 401 ? { 'www-authenticate': 'Basic realm="schema-registry"' } : {};
      return respond(status, type, JSON.stringify({ error_code: code, message }), asks);
    }
  };
}

const respond = (status: number, type: string, body: string, headers: HttpAnswer['headers'] = {}): HttpAnswer => ({
  status,
  headers: { ...headers, 'content-type': type },
  body,
});

/** Returns the first of the registry's media types that the client accepts, or else the default type. */
function mediaTypeFor(accept = ''): string {
  if (accept === '' || accept === MEDIA_TYPES[0]) return MEDIA_TYPES[0];
  const accepted = accept.split(',').map((one) => {
    const [type = '', ...parameters] = one.split(';').map((part) => part.trim().toLowerCase());
    const weight = parameters.find((parameter) => parameter.startsWith('q='))?.slice(2);
    return { type, weight: Number(weight ?? 1) };
  });
  for (const { type } of accepted.toSorted((a, b) => b.weight - a.weight)) {
    const known = MEDIA_TYPES.find((one) => one === type);
    if (known !== undefined || type.endsWith('/*')) return known ?? MEDIA_TYPES[0];
  }
  return MEDIA_TYPES[0];
}

function errorOf(error: unknown, { log }: RegistryHttpOptions): RegistryError {
  if (error instanceof RegistryError) return error;
  if (TOO_LARGE.includes(errorCodeOf(error))) return tooLarge('Register operation failed because schema is too large');
  if (error instanceof Refusal) return storeFailed(`Error in the backend Kafka store: ${error.message}`);
  log('a request to the schema registry failed', { error });
  return new RegistryError(500, 'Internal Server Error');
}

async function answerTo(request: HttpRequest, { registry, access }: RegistryHttpOptions) {
  const { target } = request;
  const end = target.includes('?') ? target.indexOf('?') : target.length;
  const [path, values] = [target.slice(0, end), new URLSearchParams(target.slice(end))];
  const { route, parameters } = routeIn(request.method, partsOf(path), values);
  // Any web page can send simple POST requests to this machine.
  if (route.method !== 'GET' && request.headers['sec-fetch-site'] === 'cross-site')
    throw new RegistryError(403, 'A web page of another site sent this request');
  const permits = (await access?.clientOf(request)) ?? EVERYTHING;
  const body = request.method === 'POST' || request.method === 'PUT' ? await bodyOf(request) : {};
  const isAboutState = route.path !== '/' && route.path !== '/schemas/types';
  const state = isAboutState ? await registry.current() : EMPTY;
  const subject = subjectOf(state, route.path, parameters['subject']);
  if (route.needs !== undefined && !isPermitted(state, permits, subject, route.needs)) throw forbidden(subject);
  const isReadable = (one: string): boolean => mayRead(state, permits, one);
  const query = new Query(values);
  const value = await route.answer({ registry, state, subject, parameters, query, body, mayRead: isReadable });
  return { status: route.status ?? 200, value };
}

/** A path may begin with a context, which then applies to the subject in the path and to the subjects in the query. */
function routeIn(method: string, parts: readonly string[], query: URLSearchParams): RouteMatch<Route> {
  const [first, named, ...rest] = parts;
  if (first !== 'contexts' || named === undefined || rest.length === 0) return routeFor(method, parts);
  const context = contextNamed(named);
  if (context === undefined) throw new RegistryError(400, `Context name '${named}' cannot contain a colon`);
  const prefix = prefixOf(context);
  const within = (subject: string): string => (/^:[.*]/.test(subject) ? subject : prefix + subject);
  const isList = rest.length === 1 && (rest[0] === 'subjects' || rest[0] === 'schemas');
  if (isList) query.set('subjectPrefix', within(query.get('subjectPrefix') ?? ''));
  if (rest[0] === 'schemas' && rest[1] === 'ids') query.set('subject', within(query.get('subject') ?? ''));
  const isSetting = rest.length === 1 && (rest[0] === 'config' || rest[0] === 'mode');
  const { route, parameters } = routeFor(method, isSetting ? [...rest, prefix] : rest);
  const { subject } = parameters;
  return { route, parameters: subject === undefined ? parameters : { ...parameters, subject: within(subject) } };
}

/** Replaces an alias by its subject, except in requests for settings. */
function subjectOf(state: RegistryState, path: string, given = ''): string {
  const subject = normalizedSubject(given);
  const alias = path.includes('/subjects/{subject}') ? state.config(subject || undefined)?.alias : undefined;
  return alias ? relativeTo(subject, alias) : subject;
}

async function bodyOf(request: HttpRequest): Promise<Json> {
  const bytes = await request.body(MAX_BODY_BYTES);
  if (bytes === undefined) throw tooLarge(`The request is larger than ${MAX_BODY_BYTES} bytes`);
  const body = bytes.length === 0 ? {} : tryParseJson(decodeTextFile(bytes));
  if (!isObject(body)) throw new RegistryError(400, 'The body is not a JSON object');
  return body;
}
