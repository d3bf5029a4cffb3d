/** A broker in another process: sends operations to its own control interface. */
import type { HttpClient } from '../world/http.ts';
import { type ControlledBroker, withSuspendedProcessDetection } from './controlled-broker.ts';
import { Failure, type FailureCode, FAILURES_BY_CODE } from './failure.ts';
import type { ValidatedInput, Operation, TextResponse } from './operation.ts';
import { getOperationPath } from './routing.ts';

export interface ControlEndpoint {
  readonly url: string;
  readonly token: string;
}

type RemoteResponse = Awaited<ReturnType<HttpClient>>;

/**
 * Returns a ControlledBroker that sends each operation over HTTP. `findEndpoint` returns undefined
 * while the broker is not running.
 */
export function createRemoteControlledBroker(
  id: number,
  findEndpoint: () => ControlEndpoint | undefined,
  callHttp: HttpClient,
): ControlledBroker {
  return withSuspendedProcessDetection({
    id,
    isRemote: true,
    runOperation: async (operation, input) => {
      const endpoint = findEndpoint();
      const response =
        endpoint === undefined
          ? undefined
          : await sendOperation(endpoint, operation, input, callHttp);
      if (response !== undefined) return readResponse(response, operation);

      if (operation.respondWhileDown !== undefined) return operation.respondWhileDown();
      throw new Failure('unavailable', `broker ${id} is not running, or still starting`);
    },
  });
}

/**
 * Sends the operation as an HTTP request. Returns undefined if that fails without a response, which
 * is taken to mean that the process has ended.
 */
async function sendOperation(
  { url, token }: ControlEndpoint,
  operation: Operation,
  input: ValidatedInput,
  callHttp: HttpClient,
): Promise<RemoteResponse | undefined> {
  const { body, signal, accept, timeout } = input;
  const headers = {
    authorization: `Bearer ${token}`,
    ...(accept === undefined ? {} : { accept }),
    ...(timeout === undefined ? {} : { prefer: `wait=${timeout.waitMs / 1000}` }),
  };
  const target = buildRequestTarget(operation, input.parameters);

  try {
    return await callHttp({
      method: operation.method,
      url: `${url}${target}`,
      headers,
      body: JSON.stringify(body),
      signal,
    });
  } catch (error) {
    if (signal.aborted) throw error;
    return undefined;
  }
}

function buildRequestTarget(operation: Operation, parameters: object): string {
  const query = new URLSearchParams();
  let path = getOperationPath(operation);

  for (const [name, value] of Object.entries(parameters)) {
    const text = String(value);
    if (path.includes(`{${name}}`)) {
      path = path.replace(`{${name}}`, () => encodeURIComponent(text));
    } else {
      query.set(name, text);
    }
  }

  return `${path}?${query.toString()}`;
}

async function readResponse(
  { status, contentType, body }: RemoteResponse,
  operation: Operation,
): Promise<unknown> {
  // An operation that defines `shouldRespondWith503` may send its ordinary response with status
  // 503.
  const isSuccess =
    status === 200 || (status === 503 && operation.shouldRespondWith503 !== undefined);
  if (isSuccess && operation.format === 'lines') return parseJsonLines(body);

  const chunks: string[] = [];
  for await (const chunk of body) chunks.push(chunk);
  if (isSuccess && operation.format === 'text') {
    return { contentType, chunks } satisfies TextResponse;
  }

  const value = JSON.parse(chunks.join('')) as {
    readonly error?: { readonly code: string; readonly message: string };
  };
  if (isSuccess) return value;

  const {
    code = 'failed',
    message = `the broker responded with status ${status}`,
    ...fields
  } = value.error ?? {};
  const knownCode = code in FAILURES_BY_CODE ? (code as FailureCode) : 'failed';
  throw new Failure(knownCode, message, fields);
}

async function* parseJsonLines(chunks: AsyncIterable<string>): AsyncGenerator {
  let partialLine = '';
  for await (const chunk of chunks) {
    const lines = (partialLine + chunk).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}
