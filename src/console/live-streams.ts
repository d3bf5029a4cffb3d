/**
 * Reads a live stream from every broker, and reopens a stream that breaks, for example when its
 * broker restarts. Streams are WebSockets, because a browser allows only six other connections to
 * a server, for all its tabs together.
 */
import { buildApiUrl, requestApi, type RequestOptions, ControlError } from './control-client.ts';
import type { BrokerIdentityResponse } from './identity.ts';

const RETRY_DELAY_MS = 1000;

interface StreamOptions extends Pick<RequestOptions, 'query'> {
  readonly signal: AbortSignal;
}

/**
 * Passes the events of all brokers' streams to `onEvent`. Resolves when the signal aborts. Rejects
 * when a broker refuses the request for good.
 */
export async function streamFromAllBrokers<T extends object>(
  path: string,
  { query, signal }: StreamOptions,
  onEvent: (event: T) => void,
): Promise<void> {
  const identityResponse = await waitUntilReachable(signal);

  // Open a stream to every broker, even one that is down now, because it may lead partitions later.
  const brokers =
    identityResponse !== undefined && 'brokers' in identityResponse
      ? identityResponse.brokers.map(({ broker }) => broker)
      : [undefined];

  await Promise.all(
    brokers.map(async (broker) => {
      while (!signal.aborted) {
        await readSocket(buildApiUrl(path, { ...query, broker }), signal, onEvent);
        await waitBeforeRetry();
        // Browsers delay new WebSockets after each one that could not connect, for up to a minute.
        await waitUntilReachable(signal);
      }
    }),
  );
}

const waitBeforeRetry = (): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));

async function waitUntilReachable(
  signal: AbortSignal,
): Promise<BrokerIdentityResponse | undefined> {
  while (!signal.aborted) {
    try {
      return await requestApi<BrokerIdentityResponse>('broker', { signal });
    } catch (error) {
      if (error instanceof ControlError && error.status < 500) throw error;
    }
    await waitBeforeRetry();
  }

  return undefined;
}

interface ErrorMessage {
  readonly error: Pick<ControlError, 'status' | 'code' | 'message'>;
}

const isErrorMessage = (message: object): message is ErrorMessage => 'error' in message;

/** Resolves when the socket has closed, or the signal aborts. */
async function readSocket<T extends object>(
  url: string,
  signal: AbortSignal,
  onEvent: (event: T) => void,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const socket = new WebSocket(new URL(url, location.origin.replace(/^http/, 'ws')));
  const listening = new AbortController();
  const whileReading = { signal: listening.signal };
  const handleMessage = ({ data }: MessageEvent<string>): void => {
    const message = JSON.parse(data) as T | ErrorMessage;
    if (!isErrorMessage(message)) return onEvent(message);

    const { status, code, message: text } = message.error;
    // A broker may not know a new topic yet, and a reset removes topics for a moment.
    if (status < 500 && code !== 'missing') reject(new ControlError(status, code, text));
  };

  signal.addEventListener('abort', resolve, whileReading);
  socket.addEventListener('close', resolve, whileReading);
  socket.addEventListener('message', handleMessage, whileReading);

  try {
    await promise;
  } finally {
    listening.abort();
    // Browsers log an error for a socket that is closed before it is open.
    if (socket.readyState !== WebSocket.CONNECTING) socket.close();
    else socket.addEventListener('open', () => socket.close());
  }
}
