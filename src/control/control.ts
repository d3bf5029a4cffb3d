/** The control interface: an HTTP handler for the operations in the table. */
import { isUtf8 } from 'node:buffer';
import { detectUtf16Encoding, decodeTextFile } from '../basics/file-text.ts';
import { hasLongStrings, stringifyInChunks } from '../basics/json-pieces.ts';
import { tryParseJson } from '../basics/json.ts';
import type { Router } from '../basics/router.ts';
import { isError } from '../basics/thrown.ts';
import { formatPendingWorkWarning } from '../lab/settling.ts';
import type { Restorable } from '../lab/snapshots/restorable.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../world/http.ts';
import { type Actor, actorsOf, actTogether, catchUp, settle } from './acting.ts';
import { checkBody, checkedParameters } from './checking.ts';
import { documentOf } from './document.ts';
import { Failure, FAILURES, failureOf } from './failure.ts';
import { type Access, refuseOtherNames, refuseOtherSites, requireToken, welcome } from './guard.ts';
import { unlessSilent } from './silent-registry.ts';
import { type Act, type Checked, type Operation, type SourceOf, type Text, worksWithAnyKafka } from './operation.ts';
import { type AnyKafka, isPage, pageAt, type PageFiles } from './pages.ts';
import { silenceTimeoutOf, withinShare } from './silence-timeout.ts';
import { operationRouter } from './routing.ts';
import { operationsOf } from './reading.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { streamTogether } from './streaming.ts';
import { NODE_OPERATIONS } from './operations/nodes.ts';
import { OPERATIONS } from './table.ts';

/** Options that all clusters at one address share. */
export interface CommonOptions {
  readonly access: Access;
  /** The release of Blumfeld. */
  readonly version: string;
  /** The files of the console. */
  readonly pages: PageFiles;
  readonly log: {
    error(sentence: string, facts: { readonly error: unknown }): void;
    warn(sentence: string): void;
  };
}

/** What applies to the whole cluster: resets, snapshots, forks, messages and groups. */
export interface ControlledCluster extends Restorable {
  getDataSource(input: Checked, actors: readonly Actor[]): ReturnType<SourceOf>;
}

export interface ControlOptions extends CommonOptions {
  readonly actors: readonly Actor[];
  /** True if the interface controls a cluster. Operations then run on all brokers, unless `?broker=` selects one. */
  readonly isCluster: boolean;
  /** For `blumfeld console`, which shows any Kafka cluster. */
  readonly anyKafka?: AnyKafka | undefined;
  readonly cluster?: ControlledCluster | undefined;
  readonly registry?: SchemaRegistry | undefined;
}

const ROUTED = [...OPERATIONS, ...NODE_OPERATIONS];

const MAX_BODY_BYTES = 1024 * 1024;

const HEADERS = {
  'cache-control': 'no-store',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

export function control(options: ControlOptions): HttpHandler {
  const served = servedBy(options.anyKafka);
  return async (request) => {
    const { status, headers, body } = await answered(request, options, served);
    return { status, headers: { ...HEADERS, ...headers }, body };
  };
}

async function answered(request: HttpRequest, options: ControlOptions, served: Served): Promise<HttpAnswer> {
  try {
    return await answerTo(request, options, served);
  } catch (error) {
    const { code, message, fields, brokers } = loggedFailure(error, request.signal, options);
    const asks = code === 'unauthorized' ? { 'www-authenticate': 'Bearer' } : {};
    return json(FAILURES[code].status, { error: { code, message, ...fields }, brokers }, asks);
  }
}

/** Logs an internal error. A Failure has been logged where it arose, and an operation may end because its client has gone. */
function loggedFailure(error: unknown, signal: AbortSignal, { log }: CommonOptions): Failure {
  const failure = failureOf(error);
  const isCut = isError(error) && (error.name === 'AbortError' || ('code' in error && error.code === 'ECONNRESET'));
  const isAborted = signal.aborted && (isCut || error === signal.reason);
  if (failure.code === 'failed' && failure !== error && !isAborted)
    log.error('a request to the control interface failed', { error });
  return failure;
}

async function* streamed(things: AsyncIterable<unknown>, signal: AbortSignal, options: CommonOptions): AsyncGenerator {
  try {
    yield* things;
  } catch (error) {
    throw loggedFailure(error, signal, options);
  }
}

/** Logs the internal errors of each broker, since the merged response of a cluster keeps at most their messages. */
function logging(actor: Actor, options: CommonOptions): Actor {
  const act: Actor['act'] = async (operation, input) => {
    try {
      const answer = await actor.act(operation, input);
      // The stream of another process also fails if that process ends.
      return operation.format === 'lines' && !actor.isElsewhere
        ? streamed(answer as AsyncIterable<unknown>, input.signal, options)
        : answer;
    } catch (error) {
      throw loggedFailure(error, input.signal, options);
    }
  };
  return { ...actor, act };
}

async function answerTo(request: HttpRequest, options: ControlOptions, served: Served): Promise<HttpAnswer> {
  const { access, version, isCluster, anyKafka } = options;
  const { method, target } = request;
  refuseOtherNames(request, access);
  const [path = '', search = ''] = target.split(/\?(.*)/s);
  const query = new URLSearchParams(search);
  const isRead = method === 'GET' || method === 'HEAD';
  if (isRead && query.has('token')) return welcome(request, path, query, access);
  // Pages contain no data, so links from other sites may open them.
  if (isRead && isPage(path)) return pageAt(path, options.pages, anyKafka);
  refuseOtherSites(request);
  if (access.isSecured) requireToken(request, access);
  if (isRead && path === '/openapi.json')
    return json(
      200,
      documentOf(served.documented, {
        version,
        isCluster,
        isSecured: access.isSecured,
      }),
    );
  const { route: operation, parameters } = served.router(method, path.split('/'));
  if (operation.changes && anyKafka?.allowsChanges === false)
    throw new Failure('conflict', 'this console only reads; start blumfeld console with --allow-changes to change the cluster');
  if (operation.changes) requireToken(request, access);
  return perform(operation, { request, parameters, query }, options);
}

interface Served {
  readonly router: Router<Operation>;
  readonly documented: readonly Operation[];
}

function servedBy(anyKafka: AnyKafka | undefined): Served {
  if (anyKafka === undefined) return { router: operationRouter(ROUTED), documented: OPERATIONS };
  const routed = operationsOf(anyKafka);
  return { router: operationRouter(routed), documented: routed.filter(({ changes }) => anyKafka.allowsChanges || !changes) };
}

interface RoutedRequest {
  readonly request: HttpRequest;
  /** The parameters in the path. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
}

async function perform(
  operation: Operation,
  { request, parameters, query }: RoutedRequest,
  options: ControlOptions,
): Promise<HttpAnswer> {
  const named = options.isCluster ? (query.get('broker') ?? undefined) : undefined;
  if (options.isCluster) query.delete('broker');
  const checked = checkedParameters(operation.parameters ?? {}, { ...Object.fromEntries(query), ...parameters });
  const { body, bodyWarning } = await bodyOf(operation, request);
  const timeout = operation.method === 'GET' ? silenceTimeoutOf(request.headers['prefer'], operation.waitSeconds) : undefined;
  const input: Checked = { parameters: checked, body, signal: request.signal, accept: request.headers['accept'], timeout };
  const warning = (await settledFor(operation, input, named, options)) ?? bodyWarning;
  const answer = await performed(operation, input, { request, named }, options);
  const headers = { ...answer.headers };
  if (warning !== undefined) headers['blumfeld-warning'] = warning.replaceAll(/[^ -~]/g, '?');
  if (timeout?.silentIds.size) headers['blumfeld-silent'] = [...timeout.silentIds].sort((a, b) => a - b).join(', ');
  return { ...answer, headers };
}

function settledFor(operation: Operation, { parameters, timeout }: Checked, named: string | undefined, options: ControlOptions) {
  const { settles = worksWithAnyKafka(operation) } = operation;
  if (options.anyKafka !== undefined || !(typeof settles === 'boolean' ? settles : settles(parameters))) return undefined;
  const actors = actorsOf(options.actors, named).map((actor) => logging(actor, options));
  const { topic } = parameters as { readonly topic?: string };
  const settling = settle(actors, options.isCluster && named === undefined, topic, timeout);
  if (timeout === undefined) return settling;
  return withinShare('settling', timeout, settling, formatPendingWorkWarning(['the brokers are still working on them']));
}

/** `named`: the only broker that performs the operation. */
async function performed(
  operation: Operation,
  input: Checked,
  { request, named }: { readonly request: HttpRequest; readonly named: string | undefined },
  options: ControlOptions,
): Promise<HttpAnswer> {
  if (operation.runsOn === 'registry')
    return json(200, await unlessSilent(operation.run(options.registry, input), options.registry, input.timeout));
  if (options.cluster !== undefined && operation.runsOn === 'restorable') {
    if (named !== undefined)
      throw new Failure('conflict', `this operation applies to the whole cluster; leave out broker=${named}`);
    return json(200, await operation.run(options.cluster, input));
  }
  const all = options.actors.map((actor) => logging(actor, options));
  const actors = actorsOf(all, named);
  const [first] = actors;
  const isAlone = !options.isCluster || named !== undefined;
  if (operation.format === 'lines') {
    const things =
      isAlone && first !== undefined ? await first.act(operation, input) : await streamOfAll(actors, operation, input, options);
    return { status: 200, headers: { 'content-type': operation.contentType }, body: lines(things as AsyncIterable<unknown>) };
  }
  const answer =
    isAlone && first !== undefined ? await first.act(operation, input) : await actOfAll(actors, operation, input, options);
  const behind = operation.changesMetadata === true && options.anyKafka === undefined ? await catchUp(all) : [];
  for (const id of behind) {
    const change = `${request.method} ${request.target.split('?')[0]}`;
    options.log.warn(`broker ${id} has not caught up with ${change}; the change is stored, but its clients may not see it yet`);
  }
  if (operation.format === 'text') return written(answer as Text);
  return json(operation.isUnavailable?.(answer) === true ? 503 : 200, answer);
}

async function streamOfAll(actors: readonly Actor[], operation: Operation, input: Checked, options: ControlOptions) {
  if (operation.together === undefined) return streamTogether(actors, operation, input);
  return streamed((await actOfAll(actors, operation, input, options)) as AsyncIterable<unknown>, input.signal, options);
}

async function actOfAll(actors: readonly Actor[], operation: Operation, input: Checked, { cluster }: ControlOptions) {
  const sourceOf: SourceOf = (given) => cluster?.getDataSource(given, actors) ?? Promise.reject(new Error('there is no cluster'));
  if (operation.runsOn === 'source' && operation.together === undefined) return operation.run(await sourceOf(input), input);
  const parameters = { ...input.parameters, ...operation.forAll?.() };
  if (operation.together === undefined) return actTogether(actors, operation, { ...input, parameters });
  const acts = actors.map(
    (actor): Act =>
      (parameters, signal) =>
        actor.act(operation, { ...input, parameters, signal }),
  );
  return operation.together(acts, input, sourceOf);
}

function written({ contentType, pieces }: Text): HttpAnswer {
  return { status: 200, headers: { 'content-type': contentType }, body: chunksOf(pieces) };
}

/** Sends a response in pieces, so that the broker can process other requests between two pieces. */
async function* chunksOf(pieces: Iterable<string>): AsyncGenerator<string> {
  yield* pieces;
}

async function* lines(things: AsyncIterable<unknown>): AsyncGenerator<string> {
  for await (const thing of things) yield `${JSON.stringify(thing)}\n`;
}

async function bodyOf(operation: Operation, request: HttpRequest): Promise<{ body: unknown; bodyWarning?: string }> {
  const { maxBodyBytes = MAX_BODY_BYTES } = operation;
  const bytes = await request.body(maxBodyBytes);
  if (bytes === undefined) throw new Failure('too-large', `the body is longer than ${maxBodyBytes} bytes`);
  const body = bytes.length === 0 ? undefined : tryParseJson(decodeTextFile(bytes));
  if (bytes.length > 0 && body === undefined) throw new Failure('invalid', 'the body is not valid JSON');
  if (operation.body !== undefined) checkBody(operation.body, body);
  else if (body !== undefined) throw new Failure('invalid', 'this operation takes no body; put its parameters into the URL');
  if (isUtf8(bytes) || detectUtf16Encoding(bytes) !== undefined) return { body };
  return { body, bodyWarning: 'The body is not UTF-8, so some characters were replaced; send it as UTF-8' };
}

const json = (status: number, value: unknown, headers: HttpAnswer['headers'] = {}): HttpAnswer => ({
  status,
  headers: { ...headers, 'content-type': 'application/json' },
  body: hasLongStrings(value) ? piecesOf(value) : `${JSON.stringify(value)}\n`,
});

async function* piecesOf(value: unknown): AsyncGenerator<string> {
  yield* stringifyInChunks(value);
  yield '\n';
}
