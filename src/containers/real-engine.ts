/** Finds the container engine that the tests would have used without Blumfeld. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Environment } from '../basics/environment.ts';
import { decodeTextFile } from '../basics/file-text.ts';
import { tryParseJsonObjectOrArray } from '../basics/json.ts';
import { parseProperties } from '../broker/settings/properties.ts';
import { isLoopback } from '../server/listener-config.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import {
  getFromUpstream,
  type ProxyResponse,
  type TextResponse,
  type UpstreamAddress,
} from '../world/node/node-http-proxy.ts';
import { createUnsupportedError } from './failures.ts';
import type { EngineRequest } from './messages.ts';
import type { NetworkName } from './network-member.ts';

/** It gets the requests that are not about Blumfeld's containers. */
export interface Engine {
  /** The variables that the libraries need with this engine behind the socket. */
  readonly variables: Environment;
  /** Resolves to undefined if the response has been sent. */
  forward(request: EngineRequest): Promise<ProxyResponse | undefined>;
  /** Leaves the response to the caller. */
  exchange(request: EngineRequest): Promise<TextResponse>;
  findNetwork(idOrName: string): Promise<NetworkName | undefined>;
}

const DEFAULT_SOCKET = '/var/run/docker.sock';
const SOCKET_VARIABLE = 'TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE';
const HOST_VARIABLE = 'TESTCONTAINERS_HOST_OVERRIDE';
const TIMEOUT_MS = 10_000;

/** Rejects if the tests could not reach both that engine and Blumfeld. */
export async function findRealEngine(environment: Environment): Promise<Engine | undefined> {
  const propertiesFile = join(environment['HOME'] ?? '', '.testcontainers.properties');
  const properties = parseProperties(readTextIfPresent(propertiesFile), propertiesFile);

  // The libraries prefer it to DOCKER_HOST, so they would never ask Blumfeld.
  if (properties.get('tc.host')?.trim()) {
    throw new Error(
      `--testcontainers has no effect while tc.host is set in ${propertiesFile}; move its value to DOCKER_HOST`,
    );
  }

  const configuredUrl = environment['DOCKER_HOST']?.trim() || properties.get('docker.host')?.trim();
  for (const url of configuredUrl ? [configuredUrl] : listDefaultUrls(environment)) {
    const address = parseEngineUrl(url, environment);
    const ping = await getFromUpstream(address, '/_ping', TIMEOUT_MS).catch(() => undefined);
    if (ping?.status !== 200) continue;

    requireLocalPorts(
      environment[HOST_VARIABLE] || environment['TC_HOST'] || properties.get('host.override'),
      address,
    );
    return connectEngine(address, environment);
  }
  return undefined;
}

function readTextIfPresent(path: string): string {
  const files = new NodeFiles();
  return files.stat(path)?.directory === false ? decodeTextFile(files.readFile(path)) : '';
}

function listDefaultUrls(environment: Environment): string[] {
  const dockerFolder = join(environment['HOME'] ?? '', '.docker');
  const sockets = [
    DEFAULT_SOCKET,
    join(environment['XDG_RUNTIME_DIR'] ?? `/run/user/${process.getuid?.()}`, 'docker.sock'),
    join(dockerFolder, 'run/docker.sock'),
    join(dockerFolder, 'desktop/docker.sock'),
  ];

  const contextUrl = readContextUrl(environment['DOCKER_CONFIG'] || dockerFolder, environment);
  return [contextUrl ?? [], sockets.map((path) => `unix://${path}`)].flat();
}

function readContextUrl(folder: string, environment: Environment): string | undefined {
  const readJsonFile = (path: string): object =>
    tryParseJsonObjectOrArray(readTextIfPresent(join(folder, path))) ?? {};

  const { currentContext = '' }: { currentContext?: string } = readJsonFile('config.json');
  const name = environment['DOCKER_CONTEXT'] || currentContext;
  const digest = createHash('sha256').update(name).digest('hex');

  const context: { Endpoints?: { docker?: { Host?: string } } } = readJsonFile(
    `contexts/meta/${digest}/meta.json`,
  );
  return context.Endpoints?.docker?.Host;
}

function parseEngineUrl(url: string, environment: Environment): UpstreamAddress {
  if (url.startsWith('unix:')) return { path: url.replace(/^unix:(?:\/\/)?/, '') };

  const [, host = '', port] = /^(?:tcp|http):\/\/\[?([^/\]]+)\]?:(\d+)\/?$/.exec(url) ?? [];
  const usesTls = /^(?:1|true)$/.test(environment['DOCKER_TLS_VERIFY'] ?? '');
  if (isLoopback(host) && !usesTls) return { host, port: Number(port) };

  const shownUrl = url.replace(/\/\/.*@/, '//');
  throw createUnsupportedError(`use an engine on another host or with TLS, such as ${shownUrl}`);
}

/** The libraries use one host for the ports of all containers, and Blumfeld's are on loopback. */
function requireLocalPorts(hostOverride: string | undefined, address: UpstreamAddress): void {
  if (hostOverride) {
    if (isLoopback(hostOverride.trim())) return;
    throw createUnsupportedError(`use an engine whose ports are on the host ${hostOverride}`);
  }

  if ('path' in address && new NodeFiles().stat('/.dockerenv') !== undefined) {
    throw createUnsupportedError(
      `use an engine outside the container in which it runs (if the engine's ports are on localhost, set ${HOST_VARIABLE}=localhost)`,
    );
  }
}

function connectEngine(address: UpstreamAddress, environment: Environment): Engine {
  // Ryuk mounts the socket. An engine in a virtual machine has it at the default path.
  const isMountable =
    'path' in address &&
    process.platform === 'linux' &&
    !address.path.includes('/.docker/desktop/');
  const socketPath = isMountable ? address.path : DEFAULT_SOCKET;

  return {
    variables: { [SOCKET_VARIABLE]: environment[SOCKET_VARIABLE] || socketPath },
    forward: ({ http }) => http.forward(address),
    exchange: ({ http }) => http.exchange(address),
    findNetwork: async (idOrName) => {
      const path = `/networks/${encodeURIComponent(idOrName)}`;
      const { status, body } = await getFromUpstream(address, path, TIMEOUT_MS);
      return status === 200 ? (JSON.parse(body) as NetworkName) : undefined;
    },
  };
}
