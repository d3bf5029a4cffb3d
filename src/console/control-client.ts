/**
 * HTTP client of the control interface, Blumfeld's API below `/api/`, which has the same origin as
 * the page.
 */
import { signal } from '@preact/signals';
import { basePath } from './served-as.ts';

/** Time of the first failed request; undefined while the broker or cluster is reachable. */
export const unreachableSinceMs = signal<number | undefined>(undefined);

/** The reason, if the server of this page responds but cannot reach its broker or cluster. */
export const unreachableReason = signal<string | undefined>(undefined);

/** The path of the request that shows whether the broker or cluster responds. */
const IDENTITY_PATH = 'broker';

/** An error response of the broker. The console shows the message unchanged. */
export class ControlError extends Error {
  readonly code: string;
  readonly status: number;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export interface RequestOptions {
  readonly method?: 'POST' | 'PUT' | 'DELETE';
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: unknown;
  readonly signal?: AbortSignal;
  /**
   * Called with the ids of the brokers whose data the response lacks, because they did not respond
   * in time.
   */
  onUnresponsiveBrokers?(ids: string): void;
}

/** Builds a path below `/api/` and encodes the names in it: encodeApiPath`topics/${name}`. */
export function encodeApiPath(literals: TemplateStringsArray, ...names: readonly string[]): string {
  return literals.map((text, index) => text + encodeURIComponent(names[index] ?? '')).join('');
}

export function buildApiUrl(path: string, query: RequestOptions['query'] = {}): string {
  const queryEntries = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)]],
  );
  const queryString =
    queryEntries.length === 0 ? '' : `?${new URLSearchParams(queryEntries).toString()}`;
  return `${basePath}/api/${path}${queryString}`;
}

export async function requestApi<T>(path: string, options: RequestOptions = {}): Promise<T> {
  const response = await sendRequest(path, options);
  const unresponsiveBrokerIds = response.headers.get('blumfeld-silent');
  if (unresponsiveBrokerIds !== null) options.onUnresponsiveBrokers?.(unresponsiveBrokerIds);
  return (await response.json()) as T;
}

async function sendRequest(
  path: string,
  { method, query, body, signal: abortSignal }: RequestOptions,
): Promise<Response> {
  const response = await trackReachability(
    fetch(buildApiUrl(path, query), {
      method: method ?? 'GET',
      // Ask the server to wait at most 2 seconds for a node that does not respond.
      headers: {
        prefer: 'wait=2',
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      ...(abortSignal === undefined ? {} : { signal: abortSignal }),
    }),
  );

  if (!response.ok) {
    const controlError = await parseErrorResponse(response);
    if (controlError.code === 'unavailable') await handleUnavailable(path, controlError);
    throw controlError;
  }

  if (path === IDENTITY_PATH) {
    unreachableReason.value = undefined;
    unreachableSinceMs.value = undefined;
  }
  return response;
}

/**
 * Handles an `unavailable` error. Only an error for IDENTITY_PATH marks the cluster as unreachable.
 * Other requests may fail because of a single broker or the schema registry, so they trigger a
 * request for IDENTITY_PATH.
 */
async function handleUnavailable(path: string, { message }: ControlError): Promise<void> {
  if (path !== IDENTITY_PATH) return requestApi(IDENTITY_PATH).then(noop, noop);

  unreachableReason.value = message;
  unreachableSinceMs.value ??= Date.now();
}

const noop = (): void => undefined;

/**
 * Requests the page's URL with the access token. The response sets a cookie that authorizes changes
 * from this browser.
 */
export async function signIn(token: string): Promise<void> {
  const queryString = new URLSearchParams({ token: token.trim() }).toString();
  const response = await trackReachability(fetch(`${basePath}/?${queryString}`));

  if (!response.ok) {
    throw new ControlError(
      response.status,
      'wrong-token',
      'Wrong token: use the one that Blumfeld printed at its last startup',
    );
  }
}

async function trackReachability(pendingResponse: Promise<Response>): Promise<Response> {
  try {
    const response = await pendingResponse;
    // Any response shows that the server is reachable. But if the server has reported that it lost
    // its cluster, only a successful request for the identity ends the outage.
    if (unreachableReason.value === undefined) unreachableSinceMs.value = undefined;
    return response;
  } catch (error) {
    if (error instanceof DOMException && error.name === 'AbortError') throw error;

    unreachableReason.value = undefined;
    unreachableSinceMs.value ??= Date.now();
    throw new Error('The broker is unreachable', { cause: error });
  }
}

async function parseErrorResponse(response: Response): Promise<ControlError> {
  const text = await response.text();
  try {
    const { error } = JSON.parse(text) as {
      readonly error: { readonly code: string; readonly message: string };
    };
    return new ControlError(response.status, error.code, error.message);
  } catch {
    return new ControlError(
      response.status,
      'failed',
      text === '' ? response.statusText : text.slice(0, 300),
    );
  }
}
