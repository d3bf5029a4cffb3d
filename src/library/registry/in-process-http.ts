/** Calls an HTTP handler in the same process, without a connection. */
import type { HttpClient, HttpHandler } from '../../world/http.ts';

export function createInProcessHttpCaller(handle: HttpHandler): HttpClient {
  return async ({ method, url, headers, body, signal }) => {
    const { pathname, search } = new URL(url);
    const bytes = Buffer.from(body ?? '');
    const response = await handle({
      method,
      target: pathname + search,
      headers,
      localHost: '127.0.0.1',
      signal,
      body: (maxBytes) => Promise.resolve(bytes.length > maxBytes ? undefined : bytes),
    });

    const text = response.body;
    return {
      status: response.status,
      contentType: response.headers['content-type'] ?? '',
      retryAfter: response.headers['retry-after'],
      body: typeof text === 'string' ? toAsyncChunks(text) : text,
    };
  };
}

async function* toAsyncChunks(text: string): AsyncGenerator<string> {
  yield await Promise.resolve(text);
}
