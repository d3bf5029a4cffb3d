/** The containers that Blumfeld serves, and the requests of Docker's API about one of them. */
import { basename } from 'node:path';
import { sleep } from '../basics/sleep.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import type { ProxyResponse } from '../world/node/node-http-proxy.ts';
import { type ServerContext, startContainerBroker } from './container-broker.ts';
import { MAX_ARCHIVE_BYTES } from './container-files.ts';
import { startContainerRegistry } from './container-registry.ts';
import { Container, EXIT_CODE_AFTER, SHORT_ID_LENGTH } from './container.ts';
import { describeContainer } from './descriptions.ts';
import { Exec, EXIT_CODE_OF_REFUSAL } from './exec.ts';
import { createUnsupportedError, EngineError } from './failures.ts';
import type { ImageKind } from './images.ts';
import {
  type ContainerConfig,
  type EngineRequest,
  isEnabled,
  JSON_HEADERS,
  NO_CONTENT,
  readBody,
  readJson,
  toJsonResponse,
} from './messages.ts';
import { type OutputPiece, toStreamResponse } from './output.ts';

/** Docker's client for Python loses output that arrives together with the head of the response. */
const FIRST_OUTPUT_DELAY_MS = 100;

export class ServedContainers {
  readonly #containers = new Set<Container>();
  readonly #execById = new Map<string, Exec>();
  readonly #healthyContainers = new WeakSet<Container>();
  readonly #endOfRun = new AbortController();
  readonly #folder: string;
  readonly #context: ServerContext;

  constructor(folder: string, context: Omit<ServerContext, 'listContainers' | 'signal'>) {
    this.#folder = folder;
    this.#context = {
      ...context,
      listContainers: () => this.list(),
      signal: this.#endOfRun.signal,
    };
  }

  list(): Container[] {
    return [...this.#containers];
  }

  find(idOrName: string): Container | undefined {
    const mayBeId = idOrName.length >= SHORT_ID_LENGTH;
    return this.list().find(
      ({ id, name }) => name === idOrName || (mayBeId && id.startsWith(idOrName)),
    );
  }

  findExec(id: string): Exec | undefined {
    return this.#execById.get(id);
  }

  create(config: ContainerConfig, kind: ImageKind, name: string | null): Container {
    const namesake = name ? this.find(name) : undefined;
    if (namesake !== undefined) {
      // Libraries that reuse containers compare these words.
      throw new EngineError(
        409,
        `Conflict. The container name "/${name}" is already in use by container "${namesake.id}".`,
      );
    }

    const start = kind === 'broker' ? startContainerBroker : startContainerRegistry;
    const container = new Container({
      config,
      kind,
      name,
      parentFolder: this.#folder,
      startServer: (startingContainer) => start(startingContainer, this.#context),
    });
    this.#containers.add(container);
    return container;
  }

  async removeAll(): Promise<void> {
    this.#endOfRun.abort();
    await Promise.all(this.list().map((container) => this.#remove(container)));
  }

  /** `action` is the method with the last part of the path, such as `POST start`. */
  async answer(
    container: Container,
    action: string,
    request: EngineRequest,
  ): Promise<ProxyResponse> {
    switch (action) {
      case 'GET json':
        return toJsonResponse(describeContainer(container, await this.#checkHealth(container)));
      case 'GET logs':
        return toStreamResponse(selectLog(container, request), container.config.Tty === true);
      case 'POST attach':
        return toStreamResponse(followOutput(container, request), container.config.Tty === true);
      case 'POST wait':
        return { status: 200, headers: JSON_HEADERS, stream: reportExit(container, request) };
      case 'GET archive':
      case 'HEAD archive':
        return sendFile(container, request.query.get('path') ?? '');
      case 'PUT archive': {
        const archive = await readBody(request, MAX_ARCHIVE_BYTES);
        const folder = request.query.get('path') ?? '/';
        await container.changeFiles((files) => files.extractArchive(archive, folder));
        return { status: 200 };
      }
      case 'POST exec': {
        const exec = new Exec(container, await readJson(request), this.#context.commandLine);
        container.requireRunning();
        if (container.status === 'paused') {
          throw new EngineError(409, `container ${container.id} is paused; unpause it first`);
        }

        this.#execById.set(exec.id, exec);
        return toJsonResponse({ Id: exec.id }, 201);
      }
      default:
        await this.#changeState(container, action, request);
        return NO_CONTENT;
    }
  }

  async answerExec(exec: Exec, action: string, request: EngineRequest): Promise<ProxyResponse> {
    const { id, isRunning, exitCode, container, config } = exec;
    if (action === 'GET json') {
      return toJsonResponse({
        ID: id,
        ContainerID: container.id,
        Running: isRunning,
        ExitCode: exitCode,
      });
    }
    if (action !== 'POST start') throw createUnsupportedError(`answer ${action} for a command`);
    if (isRunning || exitCode !== null) {
      throw new EngineError(409, `exec ${id} has already started`);
    }

    void exec.run(this.#context.warn);
    const { Detach }: { readonly Detach?: boolean } = await readJson(request);
    if (Detach) return { status: 200 };
    return toStreamResponse(delayFirst(exec.output.read(request.http.signal)), config.Tty === true);
  }

  async #changeState(container: Container, action: string, request: EngineRequest): Promise<void> {
    this.#healthyContainers.delete(container);

    switch (action) {
      case 'POST start':
        return container.start();
      case 'POST restart':
        await container.stop(EXIT_CODE_AFTER.stop);
        return container.start();
      case 'POST pause':
      case 'POST unpause':
        return container.setPaused(action === 'POST pause');
      case 'POST stop':
        return this.#stop(container, EXIT_CODE_AFTER.stop);
      case 'POST kill':
        container.requireRunning();
        return this.#stop(container, exitCodeAfterSignal(request.query.get('signal') || 'KILL'));
      case 'DELETE':
        if (container.isRunning && !isEnabled(request, 'force')) {
          throw new EngineError(409, `container ${container.id} is running; stop it first`);
        }
        return this.#remove(container);
      default:
        throw createUnsupportedError(`answer ${action} for ${container.member.image}`);
    }
  }

  async #stop(container: Container, exitCode: number): Promise<void> {
    await container.stop(exitCode);
    if (container.config.HostConfig?.AutoRemove) await this.#remove(container);
  }

  async #remove(container: Container): Promise<void> {
    try {
      await container.remove();
    } finally {
      this.#containers.delete(container);
      for (const exec of this.#execById.values()) {
        if (exec.container === container) this.#execById.delete(exec.id);
      }
    }
  }

  /** The check runs when a client asks, until it has passed. */
  async #checkHealth(container: Container): Promise<string | undefined> {
    const [form = 'NONE', ...words] = container.config.Healthcheck?.Test ?? [];
    if (form === 'NONE') return undefined;
    if (container.status !== 'running') return 'unhealthy';
    if (!container.isServing) return 'starting';
    if (this.#healthyContainers.has(container)) return 'healthy';

    const check = new Exec(
      container,
      { Cmd: form === 'CMD' ? words : ['sh', '-c', ...words] },
      this.#context.commandLine,
    );
    await check.run(this.#context.warn);
    if (check.exitCode === EXIT_CODE_OF_REFUSAL) return 'unhealthy';
    if (check.exitCode !== 0) return 'starting';

    this.#healthyContainers.add(container);
    return 'healthy';
  }
}

function exitCodeAfterSignal(signal: string): number {
  if (/^(?:(?:SIG)?KILL|9)$/i.test(signal)) return EXIT_CODE_AFTER.kill;
  if (/^(?:(?:SIG)?(?:TERM|INT)|15|2)$/i.test(signal)) return EXIT_CODE_AFTER.stop;
  throw createUnsupportedError(`send the signal ${signal}`);
}

async function* selectLog({ log }: Container, request: EngineRequest): AsyncGenerator<OutputPiece> {
  const { query, http } = request;
  const sinceMs = Number(query.get('since')) * 1000;
  const tailCount = /^\d+$/.test(query.get('tail') ?? '') ? Number(query.get('tail')) : Infinity;
  const signal = isEnabled(request, 'follow') ? http.signal : undefined;

  for await (const piece of log.read(signal, tailCount)) {
    if (!isEnabled(request, piece.stream) || piece.timeMs < sinceMs) continue;

    const prefix = isEnabled(request, 'timestamps')
      ? `${new Date(piece.timeMs).toISOString()} `
      : '';
    yield { ...piece, bytes: Buffer.concat([Buffer.from(prefix), piece.bytes]) };
  }
}

/** Clients attach before the start, so that they miss nothing. */
async function* followOutput(
  container: Container,
  request: EngineRequest,
): AsyncGenerator<OutputPiece> {
  const tailCount = container.status === 'created' || isEnabled(request, 'logs') ? Infinity : 0;
  const signal = isEnabled(request, 'stream') ? request.http.signal : undefined;
  await container.waiters.waitUntil(() => signal === undefined || container.status !== 'created');

  for await (const piece of container.log.read(signal, tailCount)) {
    if (isEnabled(request, piece.stream)) yield piece;
  }
}

async function* delayFirst(pieces: AsyncIterable<OutputPiece>): AsyncGenerator<OutputPiece> {
  const delay = sleep(new NodeClock(), FIRST_OUTPUT_DELAY_MS);
  for await (const piece of pieces) {
    await delay;
    yield piece;
  }
}

async function* reportExit(container: Container, { query }: EngineRequest): AsyncGenerator<Buffer> {
  const condition = query.get('condition') || 'not-running';
  const { finishedAtMs } = container;

  await container.waiters.waitUntil(
    () =>
      container.status === 'removing' ||
      (condition === 'not-running' && !container.isRunning) ||
      (condition === 'next-exit' && container.finishedAtMs !== finishedAtMs),
  );
  yield Buffer.from(JSON.stringify({ StatusCode: container.exitCode }));
}

async function sendFile({ files }: Container, path: string): Promise<ProxyResponse> {
  const stat = files.stat(path);
  if (stat === undefined || stat.directory || stat.size > MAX_ARCHIVE_BYTES) {
    const { message } = createUnsupportedError(`read ${path}, which the tests have not copied`);
    throw new EngineError(404, message);
  }

  const description = JSON.stringify({ name: basename(path), size: stat.size, mode: 0o644 });
  const headers = {
    'Content-Type': 'application/x-tar',
    'X-Docker-Container-Path-Stat': Buffer.from(description).toString('base64'),
  };
  return { status: 200, headers, body: await files.packFile(path) };
}
