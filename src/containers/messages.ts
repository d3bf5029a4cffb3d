/** Reads the requests of Docker's API, and builds its responses. */
import { tryParseJsonObjectOrArray } from '../basics/json.ts';
import type { ProxyRequest, ProxyResponse } from '../world/node/node-http-proxy.ts';
import { EngineError } from './failures.ts';

export const MIB = 1024 * 1024;
const MAX_JSON_BYTES = 4 * MIB;

/** Clients send `null` for any member. */
type Optional<T> = { readonly [Name in keyof T]?: T[Name] | null };
type Words = readonly string[] | string;

export type EndpointConfig = Optional<{ Aliases: readonly string[] }>;

/** The members that Blumfeld reads of a request that creates a container or an `exec`. */
export type ContainerConfig = Optional<{
  Image: string;
  Hostname: string;
  Env: readonly string[];
  Entrypoint: Words;
  Cmd: Words;
  Tty: boolean;
  Labels: Readonly<Record<string, string>>;
  ExposedPorts: Readonly<Record<string, unknown>>;
  /** Its times are in nanoseconds. */
  Healthcheck: Optional<{
    Test: readonly string[];
    Interval: number;
    Timeout: number;
    Retries: number;
    StartPeriod: number;
  }>;
  StopSignal: string;
  /** In seconds. */
  StopTimeout: number;
  NetworkingConfig: Optional<{ EndpointsConfig: Readonly<Record<string, EndpointConfig | null>> }>;
  HostConfig: Optional<{
    AutoRemove: boolean;
    NetworkMode: string;
    PublishAllPorts: boolean;
    PortBindings: Readonly<Record<string, readonly Optional<{ HostPort: string }>[] | null>>;
    Binds: readonly string[];
    Mounts: readonly Optional<{ Type: string; Source: string; Target: string }>[];
  }>;
}>;

export interface EngineRequest {
  /** The method, and the path without the API's version: `GET /containers/json`. */
  readonly route: string;
  readonly query: URLSearchParams;
  readonly http: ProxyRequest;
}

export function parseEngineRequest(http: ProxyRequest): EngineRequest {
  const { pathname, searchParams } = new URL(`http://localhost${http.target}`);
  const path = decodeURIComponent(pathname).replace(/^\/v\d+\.\d+/, '');
  return { route: `${http.method} ${path}`, query: searchParams, http };
}

export async function readBody({ route, http }: EngineRequest, maxBytes: number): Promise<Buffer> {
  const body = await http.readBody(maxBytes);
  if (body !== undefined) return body;
  throw new EngineError(413, `the body of ${route} is larger than ${maxBytes / MIB} MiB`);
}

export async function readJson(request: EngineRequest): Promise<object> {
  const body = await readBody(request, MAX_JSON_BYTES);
  const value = body.length === 0 ? {} : tryParseJsonObjectOrArray(body.toString());
  if (value !== undefined) return value;
  throw new EngineError(400, `the body of ${request.route} is not a JSON object`);
}

export const isEnabled = ({ query }: EngineRequest, name: string): boolean =>
  /^(?:1|true)$/i.test(query.get(name) ?? '');

export const listCommandWords = ({ Entrypoint, Cmd }: ContainerConfig): string[] =>
  [Entrypoint ?? [], Cmd ?? []].flat().filter((word, index) => index > 0 || word !== '');

export function parseVariables(assignments: ContainerConfig['Env']): Record<string, string> {
  return Object.fromEntries(
    (assignments ?? []).map((assignment) => {
      const [name = '', ...valueParts] = assignment.split('=');
      return [name, valueParts.join('=')];
    }),
  );
}

interface ListedObject {
  readonly id: string;
  readonly name: string;
  readonly labels: ContainerConfig['Labels'];
  /** The values that other filters compare, such as `status`. */
  readonly properties?: Readonly<Record<string, string>>;
}

export function matchesFilters({ query }: EngineRequest, listed: ListedObject): boolean {
  const labels = Object.entries(listed.labels ?? {}).flatMap((pair) => [pair[0], pair.join('=')]);
  const filters = tryParseJsonObjectOrArray(query.get('filters') ?? '') ?? {};

  return Object.entries(filters as Record<string, string[] | object>).every(([filter, given]) => {
    const values = Array.isArray(given) ? given.map(String) : Object.keys(given);
    if (filter === 'label') return values.every((label) => labels.includes(label));
    if (filter === 'id') return values.some((id) => listed.id.startsWith(id));
    if (filter !== 'name') return values.includes(listed.properties?.[filter] ?? '');

    const names = [listed.name, `/${listed.name}`];
    return values.some((pattern) => names.some((name) => new RegExp(pattern).test(name)));
  });
}

export const NO_CONTENT: ProxyResponse = { status: 204 };
export const JSON_HEADERS = { 'Content-Type': 'application/json' };

export const toJsonResponse = (value: unknown, status = 200) => ({
  status,
  headers: JSON_HEADERS,
  body: `${JSON.stringify(value)}\n`,
});
