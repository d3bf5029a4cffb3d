/** HTTP client of the control interface, which has the same origin as the page. */
import { signal } from '@preact/signals';
import { base } from './served-as.ts';

/** Time of the first failed request; undefined while the broker or cluster is reachable. */
export const unreachableSinceMs = signal<number | undefined>(undefined);

/** The reason, if the server of this page responds but cannot reach its broker or cluster. */
export const unreachableWhy = signal<string | undefined>(undefined);

/** The path of the request that shows whether the broker or cluster responds. */
const IDENTITY = 'broker';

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
  /** Gets the ids of the brokers whose data the response lacks, because they did not respond in time. */
  onSilent?(ids: string): void;
}

/** Builds a path below `/api/` and encodes the names in it: at`topics/${name}`. */
export function at(texts: TemplateStringsArray, ...names: readonly string[]): string {
  return texts.map((text, index) => text + encodeURIComponent(names[index] ?? '')).join('');
}

export async function ask<T>(path: string, options: RequestOptions = {}): Promise<T> {
  const response = await send(path, options);
  const silent = response.headers.get('blumfeld-silent');
  if (silent !== null) options.onSilent?.(silent);
  return (await response.json()) as T;
}

async function send(path: string, { method, query = {}, body, signal: until }: RequestOptions): Promise<Response> {
  const chosen = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]));
  const response = await reached(
    fetch(`${base}/api/${path}${chosen.length === 0 ? '' : `?${new URLSearchParams(chosen).toString()}`}`, {
      method: method ?? 'GET',
      // No page waits longer for a node that does not respond.
      headers: { prefer: 'wait=2', ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      ...(until === undefined ? {} : { signal: until }),
    }),
  );
  if (!response.ok) {
    const refusal = await refusalOf(response);
    if (refusal.code === 'unavailable') await noteUnavailable(path, refusal);
    throw refusal;
  }
  if (path === IDENTITY) [unreachableWhy.value, unreachableSinceMs.value] = [undefined, undefined];
  return response;
}

/** Other requests may fail because of a single broker, or because of the schema registry. */
async function noteUnavailable(path: string, { message }: ControlError): Promise<void> {
  if (path !== IDENTITY) return ask(IDENTITY).then(noop, noop);
  unreachableWhy.value = message;
  unreachableSinceMs.value ??= Date.now();
}

const noop = (): void => undefined;

/** Opening the address with the token sets a cookie that authorizes changes from this browser. */
export async function signIn(token: string): Promise<void> {
  const response = await reached(fetch(`${base}/?${new URLSearchParams({ token: token.trim() }).toString()}`));
  if (!response.ok)
    throw new ControlError(
      response.status,
      'unauthorized',
      'Wrong token: use the one that the running broker printed at startup',
    );
}

async function reached(answer: Promise<Response>): Promise<Response> {
  try {
    const response = await answer;
    if (unreachableWhy.value === undefined) unreachableSinceMs.value = undefined;
    return response;
  } catch (error) {
    if (error instanceof DOMException && error.name === 'AbortError') throw error;
    unreachableWhy.value = undefined;
    unreachableSinceMs.value ??= Date.now();
    throw new Error('The broker is unreachable', { cause: error });
  }
}

async function refusalOf(response: Response): Promise<ControlError> {
  const text = await response.text();
  try {
    const { error } = JSON.parse(text) as { readonly error: { readonly code: string; readonly message: string } };
    return new ControlError(response.status, error.code, error.message);
  } catch {
    return new ControlError(response.status, 'failed', text === '' ? response.statusText : text.slice(0, 300));
  }
}

/** Yields the JSON lines of a streamed response until the signal aborts or the broker closes the stream. */
export async function* streamLines<T>(path: string, options: RequestOptions): AsyncGenerator<T> {
  const response = await send(path, options);
  if (response.body === null) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line !== '') yield JSON.parse(line) as T;
    // Yields to the event loop, so that the page stays responsive under a fast stream.
    await new Promise((resolve) => setTimeout(resolve));
  }
}
