/**
 * An HTTP client for servers in other processes. Follows no redirects, so responses always come
 * from the requested URL.
 */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import type { HttpClient } from '../http.ts';

/** `ca`: the only CA that is trusted, in PEM; by default, the CAs of Node.js. */
export const createHttpClient =
  (ca?: string): HttpClient =>
  async ({ method, url, headers, body, signal }) => {
    const { request } = url.startsWith('https:') ? https : http;
    const clientRequest = request(url, {
      method,
      headers,
      signal,
      ...(ca !== undefined && { ca }),
    });
    clientRequest.end(body);

    const [response] = (await once(clientRequest, 'response')) as [http.IncomingMessage];
    response.setEncoding('utf8');
    return {
      status: response.statusCode ?? 0,
      contentType: response.headers['content-type'] ?? '',
      retryAfter: response.headers['retry-after'],
      body: response,
    };
  };
