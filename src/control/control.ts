/**
 * The control interface, Blumfeld's HTTP API: checks access, routes each request to its operation,
 * and runs that on the broker or cluster.
 */
import { decodeText } from '../basics/file-text.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { needsChunkedStringify, stringifyInChunks } from '../basics/json-pieces.ts';
import { tryParseJson } from '../basics/json.ts';
import type { Router } from '../basics/router.ts';
import { isError } from '../basics/thrown.ts';
import { formatPendingWorkWarning } from '../lab/settling.ts';
import type { RestorableKafka } from '../lab/snapshots/restorable.ts';
import { asksForWebSocket, SWITCHING_PROTOCOLS } from '../basics/web-socket-upgrade.ts';
import type { HttpResponse, HttpHandler, HttpRequest } from '../world/http.ts';
import {
  type ControlledBroker,
  selectBrokers,
  runOnAllBrokers,
  waitForMetadataCatchUp,
  waitForBrokersPendingWork,
} from './controlled-broker.ts';
import { checkBody, parseParameters } from './validation.ts';
import { buildOpenApiDocument } from './document.ts';
import { Failure, FAILURES_BY_CODE, toFailure } from './failure.ts';
import {
  type AccessPolicy,
  rejectUnknownHost,
  needsTokenToRead,
  rejectCrossSiteRequest,
  requireToken,
  handleTokenSignIn,
} from './guard.ts';
import { withUnresponsiveRegistryTimeout } from './silent-registry.ts';
import {
  type BrokerOperationRunner,
  type ValidatedInput,
  type Operation,
  type ClusterInspectionSourceFactory,
  type TextResponse,
  worksWithAnyKafka,
} from './operation.ts';
import {
  type ExternalKafkaConsoleOptions,
  isConsolePath,
  serveConsoleFile,
  type ConsoleFileReader,
} from './pages.ts';
import { parseUnresponsiveNodeTimeout, waitForFractionOfTimeout } from './silence-timeout.ts';
import { createOperationRouter } from './routing.ts';
import { listExternalKafkaOperations } from './console-operations.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { streamFromAllBrokers } from './streaming.ts';
import { NODE_OPERATIONS } from './operations/nodes.ts';
import { CONTROL_OPERATIONS } from './table.ts';

/** The options that are the same for all clusters, if one HTTP server shows several. */
export interface SharedControlOptions {
  readonly access: AccessPolicy;
  /** The version of Blumfeld. */
  readonly version: string;
  /** The files of the console. */
  readonly readPageFile: ConsoleFileReader;
  readonly log: {
    error(message: string, fields: { readonly error: unknown }): void;
    warn(message: string): void;
  };
}

/**
 * The target of operations that apply to a whole cluster: resets, snapshots, forks, messages and
 * groups.
 */
export interface ControlledCluster extends RestorableKafka {
  getInspectionSource(
    input: ValidatedInput,
    brokers: readonly ControlledBroker[],
  ): ReturnType<ClusterInspectionSourceFactory>;
}

export interface ControlOptions extends SharedControlOptions {
  readonly brokers: readonly ControlledBroker[];
  /**
   * True if the interface controls a cluster. Operations then run on all brokers, unless `?broker=`
   * selects one.
   */
  readonly isCluster: boolean;
  /**
   * Set only by `blumfeld console` and by test fixtures that use another Kafka: the interface then
   * controls that Kafka instead of Blumfeld's brokers.
   */
  readonly externalKafka?: ExternalKafkaConsoleOptions | undefined;
  readonly cluster?: ControlledCluster | undefined;
  readonly registry?: SchemaRegistry | undefined;
}

const ROUTED_OPERATIONS = [...CONTROL_OPERATIONS, ...NODE_OPERATIONS];

const MAX_BODY_BYTES = 1024 * 1024;

/** Stands for the header `Prefer: wait`, because pages cannot set the headers of a WebSocket. */
const WEB_SOCKET_WAIT_SECONDS = 2;

const SECURITY_HEADERS = {
  'cache-control': 'no-store',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

export function createControlHandler(options: ControlOptions): HttpHandler {
  const routes = buildRouteTable(options.externalKafka);
  return async (request) => {
    const response = await handleRequest(request, options, routes);
    return { ...response, headers: { ...SECURITY_HEADERS, ...response.headers } };
  };
}

async function handleRequest(
  request: HttpRequest,
  options: ControlOptions,
  routes: RouteTable,
): Promise<HttpResponse> {
  try {
    return await routeRequest(request, options, routes);
  } catch (error) {
    const { code, message, fields, brokers } = toLoggedFailure(error, request.signal, options);
    const challengeHeaders = code === 'unauthorized' ? { 'www-authenticate': 'Bearer' } : {};
    return buildJsonResponse(
      FAILURES_BY_CODE[code].status,
      { error: { code, message, ...fields }, brokers },
      challengeHeaders,
    );
  }
}

/**
 * Converts `error` to a Failure, and logs it if it is an internal error. Does not log an error that
 * is already a Failure, which was logged where it arose, or one that the client's disconnect has
 * caused.
 */
function toLoggedFailure(
  error: unknown,
  signal: AbortSignal,
  { log }: SharedControlOptions,
): Failure {
  const failure = toFailure(error);
  const isDisconnect =
    isError(error) &&
    (error.name === 'AbortError' || ('code' in error && error.code === 'ECONNRESET'));
  const isAborted = signal.aborted && (isDisconnect || error === signal.reason);

  if (failure.code === 'failed' && failure !== error && !isAborted) {
    log.error('a request to the control interface failed', { error });
  }
  return failure;
}

async function* withStreamErrorLogging(
  items: AsyncIterable<unknown>,
  signal: AbortSignal,
  options: SharedControlOptions,
): AsyncGenerator {
  try {
    yield* items;
  } catch (error) {
    throw toLoggedFailure(error, signal, options);
  }
}

/**
 * Logs the internal errors of each broker, since the merged response of a cluster keeps at most
 * their messages.
 */
function withErrorLogging(
  broker: ControlledBroker,
  options: SharedControlOptions,
): ControlledBroker {
  const runOperation: ControlledBroker['runOperation'] = async (operation, input) => {
    try {
      const response = await broker.runOperation(operation, input);
      // Do not log the stream errors of a broker in another process, because its stream also fails
      // whenever that process ends.
      return operation.format === 'lines' && !broker.isRemote
        ? withStreamErrorLogging(response as AsyncIterable<unknown>, input.signal, options)
        : response;
    } catch (error) {
      throw toLoggedFailure(error, input.signal, options);
    }
  };

  return { ...broker, runOperation };
}

async function routeRequest(
  request: HttpRequest,
  options: ControlOptions,
  routes: RouteTable,
): Promise<HttpResponse> {
  const { access, version, isCluster, externalKafka } = options;
  const { method, target } = request;
  rejectUnknownHost(request, access);

  const [path = '', search = ''] = target.split(/\?(.*)/s);
  const query = new URLSearchParams(search);
  const isRead = method === 'GET' || method === 'HEAD';
  if (isRead && query.has('token')) return signIn(request, path, query, options);
  // Serve the console's files before the cross-site check. They contain no data, so links from
  // other sites may open them.
  if (isRead && isConsolePath(path)) {
    return serveConsoleFile(path, options.readPageFile, externalKafka);
  }

  rejectCrossSiteRequest(request);
  const isSecured = needsTokenToRead(request, access);
  if (isSecured) requireToken(request, access);

  if (isRead && path === '/openapi.json') {
    const document = buildOpenApiDocument(routes.documentedOperations, {
      version,
      isCluster,
      isSecured,
    });
    return buildJsonResponse(200, document);
  }

  const { route: operation, parameters } = routes.router(method, path.split('/'));
  if (operation.isMutating && externalKafka?.allowsChanges === false) {
    throw new Failure(
      'conflict',
      'this console only reads; start blumfeld console with --allow-changes to change the cluster',
    );
  }
  if (operation.isMutating) requireToken(request, access);

  const respond = () => handleOperationRequest(operation, { request, parameters, query }, options);
  if (operation.format !== 'lines' || !asksForWebSocket(request)) return respond();

  // Accept at once. A browser opens one WebSocket after another, so all tabs would wait for a
  // broker that does not respond.
  return {
    status: SWITCHING_PROTOCOLS,
    headers: {},
    body: toSocketMessages(respond, request.signal, options),
  };
}

/** A page cannot read the response to a handshake, so an error is the last message. */
async function* toSocketMessages(
  respond: () => Promise<HttpResponse>,
  signal: AbortSignal,
  options: ControlOptions,
): AsyncGenerator<string> {
  try {
    yield* (await respond()).body;
  } catch (error) {
    const { code, message } = toLoggedFailure(error, signal, options);
    yield JSON.stringify({ error: { code, message, status: FAILURES_BY_CODE[code].status } });
  }
}

/** With a wrong token, a browser gets the console, which says so. Programs get the error. */
function signIn(
  request: HttpRequest,
  path: string,
  query: URLSearchParams,
  { access, readPageFile, externalKafka }: ControlOptions,
): HttpResponse {
  try {
    return handleTokenSignIn(request, path, query, access);
  } catch (error) {
    if (!isConsolePath(path) || !request.headers['accept']?.includes('text/html')) throw error;
    return serveConsoleFile(path, readPageFile, externalKafka);
  }
}

interface RouteTable {
  readonly router: Router<Operation>;
  readonly documentedOperations: readonly Operation[];
}

function buildRouteTable(externalKafka: ExternalKafkaConsoleOptions | undefined): RouteTable {
  if (externalKafka === undefined) {
    return {
      router: createOperationRouter(ROUTED_OPERATIONS),
      documentedOperations: CONTROL_OPERATIONS,
    };
  }

  const routedOperations = listExternalKafkaOperations(externalKafka);
  return {
    router: createOperationRouter(routedOperations),
    documentedOperations: routedOperations.filter(
      ({ isMutating }) => externalKafka.allowsChanges || !isMutating,
    ),
  };
}

interface RoutedRequest {
  readonly request: HttpRequest;
  /** The parameters in the path. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
}

async function handleOperationRequest(
  operation: Operation,
  { request, parameters, query }: RoutedRequest,
  options: ControlOptions,
): Promise<HttpResponse> {
  const requestedBrokerId = options.isCluster ? (query.get('broker') ?? undefined) : undefined;
  if (options.isCluster) query.delete('broker');

  const validatedParameters = parseParameters(operation.parameters ?? {}, {
    ...Object.fromEntries(query),
    ...parameters,
  });
  const body = await readJsonBody(operation, request);

  const timeout =
    operation.method === 'GET'
      ? parseUnresponsiveNodeTimeout(
          request.headers['prefer'],
          asksForWebSocket(request)
            ? WEB_SOCKET_WAIT_SECONDS
            : operation.unresponsiveNodeTimeoutSeconds,
        )
      : undefined;
  const input: ValidatedInput = {
    parameters: validatedParameters,
    body,
    signal: request.signal,
    accept: request.headers['accept'],
    timeout,
  };

  const warning = await settleBeforeOperation(operation, input, requestedBrokerId, options);
  const response = await dispatchOperation(
    operation,
    input,
    { request, requestedBrokerId },
    options,
  );

  const headers = { ...response.headers };
  if (warning !== undefined) headers['blumfeld-warning'] = warning.replaceAll(/[^ -~]/g, '?');
  if (timeout?.unresponsiveBrokerIds.size) {
    const brokerIds = [...timeout.unresponsiveBrokerIds].sort((a, b) => a - b);
    headers['blumfeld-silent'] = brokerIds.join(', ');
  }
  return { ...response, headers };
}

function settleBeforeOperation(
  operation: Operation,
  { parameters, timeout }: ValidatedInput,
  requestedBrokerId: string | undefined,
  options: ControlOptions,
) {
  const { waitsForAckedChanges = worksWithAnyKafka(operation) } = operation;
  if (options.externalKafka !== undefined) return undefined;

  const shouldWait =
    typeof waitsForAckedChanges === 'boolean'
      ? waitsForAckedChanges
      : waitsForAckedChanges(parameters);
  if (!shouldWait) return undefined;

  const brokers = selectBrokers(options.brokers, requestedBrokerId).map((broker) =>
    withErrorLogging(broker, options),
  );
  const { topic } = parameters as { readonly topic?: string };
  const isWholeCluster = options.isCluster && requestedBrokerId === undefined;
  const pendingWarning = waitForBrokersPendingWork(brokers, isWholeCluster, topic, timeout);
  if (timeout === undefined) return pendingWarning;

  return waitForFractionOfTimeout(
    'pendingWork',
    timeout,
    pendingWarning,
    formatPendingWorkWarning(['the brokers are still working on them']),
  );
}

/**
 * Runs the operation on the schema registry, one broker or the whole cluster, and builds the HTTP
 * response. `requestedBrokerId` is the value of `?broker=`, which limits it to that broker.
 */
async function dispatchOperation(
  operation: Operation,
  input: ValidatedInput,
  {
    request,
    requestedBrokerId,
  }: { readonly request: HttpRequest; readonly requestedBrokerId: string | undefined },
  options: ControlOptions,
): Promise<HttpResponse> {
  if (operation.runsOn === 'registry') {
    const pendingResponse = operation.run(options.registry, input);
    const response = await withUnresponsiveRegistryTimeout(
      pendingResponse,
      options.registry,
      input.timeout,
    );
    return buildJsonResponse(200, response);
  }

  if (options.cluster !== undefined && operation.runsOn === 'wholeCluster') {
    if (requestedBrokerId !== undefined) {
      throw new Failure(
        'conflict',
        `this operation applies to the whole cluster; leave out broker=${requestedBrokerId}`,
      );
    }
    return buildJsonResponse(200, await operation.run(options.cluster, input));
  }

  const allBrokers = options.brokers.map((broker) => withErrorLogging(broker, options));
  const brokers = selectBrokers(allBrokers, requestedBrokerId);
  const [firstBroker] = brokers;
  const isSingleBroker = !options.isCluster || requestedBrokerId !== undefined;

  if (operation.format === 'lines') {
    const items =
      isSingleBroker && firstBroker !== undefined
        ? await firstBroker.runOperation(operation, input)
        : await streamFromCluster(brokers, operation, input, options);
    return {
      status: 200,
      headers: { 'content-type': operation.contentType },
      body: toJsonLines(items as AsyncIterable<unknown>),
    };
  }

  const response =
    isSingleBroker && firstBroker !== undefined
      ? await firstBroker.runOperation(operation, input)
      : await runOnCluster(brokers, operation, input, options);

  // After a change of metadata, wait until all running brokers have it. Otherwise a client that
  // acts on the response could reach a broker that does not know of the change yet.
  const needsCatchUp = operation.changesMetadata === true && options.externalKafka === undefined;
  const laggingBrokerIds = needsCatchUp ? await waitForMetadataCatchUp(allBrokers) : [];
  for (const id of laggingBrokerIds) {
    const requestLine = `${request.method} ${request.target.split('?')[0]}`;
    options.log.warn(
      `broker ${id} has not caught up with ${requestLine}; the change is stored, but its clients may not see it yet`,
    );
  }

  if (operation.format === 'text') return buildTextResponse(response as TextResponse);
  const status = operation.shouldRespondWith503?.(response) === true ? 503 : 200;
  return buildJsonResponse(status, response);
}

async function streamFromCluster(
  brokers: readonly ControlledBroker[],
  operation: Operation,
  input: ValidatedInput,
  options: ControlOptions,
) {
  if (operation.runAcrossBrokers === undefined) {
    return streamFromAllBrokers(brokers, operation, input);
  }

  const items = await runOnCluster(brokers, operation, input, options);
  return withStreamErrorLogging(items as AsyncIterable<unknown>, input.signal, options);
}

async function runOnCluster(
  brokers: readonly ControlledBroker[],
  operation: Operation,
  input: ValidatedInput,
  { cluster }: ControlOptions,
) {
  const createSource: ClusterInspectionSourceFactory = (sourceInput) =>
    cluster?.getInspectionSource(sourceInput, brokers) ??
    Promise.reject(new Error('there is no cluster'));

  if (operation.runsOn === 'inspectionSource' && operation.runAcrossBrokers === undefined) {
    return operation.run(await createSource(input), input);
  }

  const parameters = { ...input.parameters, ...operation.createSharedParameters?.() };
  if (operation.runAcrossBrokers === undefined) {
    return runOnAllBrokers(brokers, operation, { ...input, parameters });
  }

  const brokerRunners = brokers.map(
    (broker): BrokerOperationRunner =>
      (parameters, signal) =>
        broker.runOperation(operation, { ...input, parameters, signal }),
  );
  return operation.runAcrossBrokers(brokerRunners, input, createSource);
}

function buildTextResponse({ contentType, chunks }: TextResponse): HttpResponse {
  return { status: 200, headers: { 'content-type': contentType }, body: toAsyncChunks(chunks) };
}

/**
 * Makes the chunks an async stream, so that the HTTP server sends them one by one, and the broker
 * can process other requests in between.
 */
async function* toAsyncChunks(chunks: Iterable<string>): AsyncGenerator<string> {
  yield* chunks;
}

async function* toJsonLines(items: AsyncIterable<unknown>): AsyncGenerator<string> {
  for await (const item of items) yield `${JSON.stringify(item)}\n`;
}

async function readJsonBody(operation: Operation, request: HttpRequest): Promise<unknown> {
  const { maxBodyBytes = MAX_BODY_BYTES } = operation;
  const bytes = await request.body(maxBodyBytes);
  if (bytes === undefined) {
    throw new Failure('too-large', `the body is longer than ${maxBodyBytes} bytes`);
  }

  const body = bytes.length === 0 ? undefined : tryParseJson(decodeBody(bytes));
  if (bytes.length > 0 && body === undefined) {
    throw new Failure('invalid', 'the body is not valid JSON');
  }

  if (operation.body !== undefined) {
    checkBody(operation.body, body);
  } else if (body !== undefined) {
    throw new Failure('invalid', 'this operation takes no body; put its parameters into the URL');
  }

  return body;
}

function decodeBody(bytes: Buffer): string {
  try {
    return decodeText(bytes, 'the body');
  } catch (error) {
    throw new Failure('invalid', getErrorMessage(error));
  }
}

const buildJsonResponse = (
  status: number,
  value: unknown,
  headers: HttpResponse['headers'] = {},
): HttpResponse => ({
  status,
  headers: { ...headers, 'content-type': 'application/json' },
  body: needsChunkedStringify(value) ? toJsonChunks(value) : `${JSON.stringify(value)}\n`,
});

async function* toJsonChunks(value: unknown): AsyncGenerator<string> {
  yield* stringifyInChunks(value);
  yield '\n';
}
