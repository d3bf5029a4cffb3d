/** Without a real engine, this answers what the libraries ask before and after their containers. */
import type { TextResponse } from '../world/node/node-http-proxy.ts';
import { createId } from './container.ts';
import { ARCHITECTURE } from './descriptions.ts';
import { EngineError, NOT_SUPPORTED_STATUS } from './failures.ts';
import {
  type ContainerConfig,
  type EngineRequest,
  matchesFilters,
  readJson,
  toJsonResponse,
} from './messages.ts';
import type { NetworkName } from './network-member.ts';
import type { Engine } from './real-engine.ts';

const API_VERSION = '1.44';
/** The release of Docker with that API. Libraries refuse an engine with a low version. */
const ENGINE_VERSION = '25.0.0';

const VERSION = {
  Platform: { Name: 'Blumfeld' },
  Version: ENGINE_VERSION,
  ApiVersion: API_VERSION,
  MinAPIVersion: '1.24',
  Os: 'linux',
  Arch: ARCHITECTURE,
  Components: [],
};

const INFO = {
  Name: 'blumfeld',
  ServerVersion: ENGINE_VERSION,
  OperatingSystem: 'Blumfeld, without a container engine',
  OSType: 'linux',
  Architecture: ARCHITECTURE,
  IndexServerAddress: 'https://index.docker.io/v1/',
  MemTotal: 0,
  NCPU: 1,
  Labels: [],
  Runtimes: {},
};

const buildNetwork = (Name: string, Labels: ContainerConfig['Labels']) => ({
  Id: createId(),
  Name,
  Labels,
  Driver: 'bridge',
  IPAM: { Config: [{ Gateway: '127.0.0.1' }] },
  Containers: {},
});

export class MissingEngine implements Engine {
  /** Ryuk and the checks of older libraries need containers of their own. */
  readonly variables = {
    TESTCONTAINERS_RYUK_DISABLED: 'true',
    TESTCONTAINERS_CHECKS_DISABLE: 'true',
  };
  #networks = [buildNetwork('bridge', {})];

  forward(request: EngineRequest): Promise<TextResponse> {
    return this.exchange(request);
  }

  async exchange(request: EngineRequest): Promise<TextResponse> {
    switch (request.route) {
      case 'GET /_ping':
      case 'HEAD /_ping':
        return {
          status: 200,
          headers: { 'Api-Version': API_VERSION, Ostype: 'linux' },
          body: 'OK',
        };
      case 'GET /version':
        return toJsonResponse(VERSION);
      case 'GET /info':
        return toJsonResponse(INFO);
      case 'GET /containers/json':
      case 'GET /images/json':
        return toJsonResponse([]);
      case 'GET /volumes':
        return toJsonResponse({ Volumes: [] });
      case 'GET /networks':
        return toJsonResponse(
          this.#networks.filter(({ Id, Name, Labels }) =>
            matchesFilters(request, { id: Id, name: Name, labels: Labels }),
          ),
        );
      case 'POST /networks/create': {
        const { Name = '', Labels }: ContainerConfig & { Name?: string } = await readJson(request);
        const network = buildNetwork(Name, Labels);
        this.#networks.push(network);
        return toJsonResponse({ Id: network.Id, Warning: '' }, 201);
      }
      case 'POST /containers/create': {
        const { Image }: ContainerConfig = await readJson(request);
        throw createMissingEngineError(`the image ${Image}`);
      }
      case 'POST /images/create':
        throw createMissingEngineError(`the image ${request.query.get('fromImage')}`);
      default:
        return this.#answerAboutObject(request);
    }
  }

  async findNetwork(idOrName: string): Promise<NetworkName | undefined> {
    return this.#networks.find(({ Id, Name }) => Id === idOrName || Name === idOrName);
  }

  async #answerAboutObject({ route, http }: EngineRequest): Promise<TextResponse> {
    const [, collection, name = ''] = route.split('/');
    if (name === 'prune') return toJsonResponse({ SpaceReclaimed: 0 });

    // After "no such image", libraries would repeat a failed pull for minutes.
    const image = /^GET \/images\/(.+)\/json$/.exec(route)?.[1];
    if (image !== undefined) throw createMissingEngineError(`the image ${image}`);

    if (collection === 'containers') throw new EngineError(404, `No such container: ${name}`);
    if (collection === 'exec') throw new EngineError(404, `No such exec instance: ${name}`);
    if (collection !== 'networks') throw createMissingEngineError(route);

    const network = await this.findNetwork(name);
    if (network === undefined) throw new EngineError(404, `network ${name} not found`);
    if (http.method === 'GET') return toJsonResponse(network);
    if (http.method !== 'DELETE') throw new EngineError(404, 'No such container');

    this.#networks = this.#networks.filter((other) => other !== network);
    return { status: 204, body: '' };
  }
}

const createMissingEngineError = (subject: string): EngineError =>
  new EngineError(
    NOT_SUPPORTED_STATUS,
    `${subject} needs a container engine, and none answers; start Docker or set DOCKER_HOST. Blumfeld serves only Kafka and its schema registry`,
  );
