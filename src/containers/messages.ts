/** Reads the requests of Docker's API, and builds its responses. */
import { tryParseJsonObjectOrArray } from '../basics/json.ts';
import type { ProxyRequest } from '../world/node/node-http-proxy.ts';
import { EngineError } from './failures.ts';

export const MIB = 1024 * 1024;
const MAX_JSON_BYTES = 4 * MIB;

/** Makes each member optional and nullable, since clients may send `null` for any of them. */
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
  AttachStdin: boolean;
  AttachStdout: boolean;
  AttachStderr: boolean;
  WorkingDir: string;
  User: string;
  Privileged: boolean;
  Labels: Readonly<Record<string, string>>;
  ExposedPorts: Readonly<Record<string, unknown>>;
  /** The container's health check. Its times are in nanoseconds. */
  Healthcheck: Optional<{
    Test: readonly string[];
    Interval: number;
    Timeout: number;
    Retries: number;
    StartPeriod: number;
  }>;
  StopSignal: string;
  /** The seconds after which a stopping container is killed. */
  StopTimeout: number;
  NetworkingConfig: Optional<{ EndpointsConfig: Readonly<Record<string, EndpointConfig | null>> }>;
  HostConfig: Optional<{
    AutoRemove: boolean;
    ReadonlyRootfs: boolean;
    VolumesFrom: readonly string[];
    RestartPolicy: Optional<{ Name: string }>;
    Memory: number;
    NanoCpus: number;
    CpuQuota: number;
    Tmpfs: Readonly<Record<string, string>>;
    NetworkMode: string;
    PublishAllPorts: boolean;
    PortBindings: Readonly<Record<string, readonly Optional<{ HostPort: string }>[] | null>>;
    Binds: readonly string[];
    Mounts: readonly Optional<{
      Type: string;
      Source: string;
      Target: string;
      ReadOnly: boolean;
      BindOptions: Optional<{ CreateMountpoint: boolean }>;
    }>[];
  }>;
}>;

export interface EngineRequest {
  /** The method, and the path without the API's version: `GET /containers/json`. */
  readonly route: string;
  readonly query: URLSearchParams;
  readonly http: ProxyRequest;
  /** Whether the request's path names a version of Docker's API before 1.`minor`. */
  readonly isBeforeApi: (minor: number) => boolean;
}

export function parseEngineRequest(http: ProxyRequest): EngineRequest {
  const { pathname, searchParams } = new URL(`http://localhost${http.target}`);
  const [, minor, path] = /^(?:\/v1\.(\d+))?(.*)/s.exec(decodeURIComponent(pathname)) ?? [];
  const isBeforeApi = (otherMinor: number): boolean => Number(minor) < otherMinor;

  // `//` becomes `/`, because clients may send a container's name with the leading slash that
  // Docker's descriptions give it.
  return {
    route: `${http.method} ${path?.replace('//', '/')}`,
    query: searchParams,
    http,
    isBeforeApi,
  };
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
  !/^(?:0|no|false|none)?$/i.test(query.get(name)?.trim() ?? '');

/** Reads a numeric query parameter. Other text gets status 500, as in Docker. */
export function readNumber({ query }: EngineRequest, name: string): number | undefined {
  const text = query.get(name);
  if (!text) return undefined;
  if (/^-?\d+(?:\.\d+)?$/.test(text)) return Number(text);
  throw new EngineError(500, `the parameter ${name} is not a number: ${text}`);
}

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

export const NO_CONTENT = { status: 204, body: '' };
export const NOT_MODIFIED = { status: 304 };
export const JSON_HEADERS = { 'Content-Type': 'application/json' };

export const toJsonResponse = (value: unknown, status = 200) => ({
  status,
  headers: JSON_HEADERS,
  body: `${JSON.stringify(value)}\n`,
});
