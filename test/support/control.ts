/** An HTTP client for the broker's control interface. It sends the broker's token. */
import type { Broker } from '../../src/library/broker.ts';

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

export interface Control {
  /** Returns the response. Throws an error if the request fails. */
  ask<T>(method: Method, path: string, body?: unknown): Promise<T>;
  /** Returns the status and message of a request that must fail. */
  refused(method: Method, path: string, body?: unknown): Promise<string>;
}

export function controlOf(broker: () => Pick<Broker, 'controlUrl' | 'controlToken'>): Control {
  const send = async (method: Method, path: string, body: unknown): Promise<{ ok: boolean; status: number; answer: unknown }> => {
    const { controlUrl, controlToken } = broker();
    const response = await fetch(`${controlUrl}/api/${path}`, {
      method,
      headers: { authorization: `Bearer ${controlToken}` },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    return { ok: response.ok, status: response.status, answer: await response.json() };
  };
  return {
    ask: async <T>(method: Method, path: string, body?: unknown) => {
      const { ok, answer } = await send(method, path, body);
      if (!ok) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
      return answer as T;
    },
    refused: async (method, path, body) => {
      const { ok, status, answer } = await send(method, path, body);
      if (ok) throw new Error(`${method} ${path} was not refused`);
      return `${status} ${(answer as { readonly error: { readonly message: string } }).error.message}`;
    },
  };
}
