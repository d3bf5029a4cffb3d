/**
 * The HTTP control API of `blumfeld cluster`. This process serves one API for the whole cluster,
 * and calls the control API of each node.
 */
import { createLogger } from '../../server/logger.ts';
import { openControlServer } from '../../library/laboratory/control.ts';
import { createRegistryClient } from '../../library/laboratory/control-handler.ts';
import type { ControlServer } from '../../library/laboratory/control-config.ts';
import type { SchemaRegistrar } from '../../library/registry/start-schemas.ts';
import {
  listBrokerIds,
  FIRST_CONTROLLER_ID,
  listControllerIds,
  getNodeFolderName,
} from '../../library/cluster/cluster-settings.ts';
import type { ControlledBroker } from '../../control/controlled-broker.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import {
  waitForActiveController,
  type ControllerState,
  toControllerStates,
} from '../../lab/controllers.ts';
import type { Fork, Forks } from '../../lab/snapshots/forks.ts';
import type { RestorableKafka } from '../../lab/snapshots/restorable.ts';
import type { Snapshots } from '../../lab/snapshots/snapshots.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { removeFileUnlessInUse, removeUnlessInUse } from '../../world/files-in-use.ts';
import type { ClusterCommandOptions } from './options.ts';
import { formatControlUrl } from '../start/control-options.ts';
import { NodeClocks } from './node-clocks.ts';
import { getClockFilePath, readNodeControlFile, writeNodeControlFile } from './node-control.ts';
import type { ValidatedInput } from '../../control/operation.ts';
import type { InspectionSource } from '../../lab/sources/source.ts';

/**
 * Extracts the URL of a node's control API from the end of the line that it prints when it is
 * ready.
 */
const CONTROL_URL_PATTERN = /; control at (\S+)\/$/;
const REGISTRY_URL_PATTERN = /; schema registry on ([^\s;]+)/;

/** The operations that need the parent process of the nodes. */
interface NodeProcessManager {
  /**
   * Starts a separate cluster on a copy of this one's data. `token` is the access token for its
   * control API.
   */
  fork(store: Snapshots, token: string | undefined): Promise<Fork>;
  restart: RestorableKafka['restart'];
  stopNode: RestorableKafka['stopNode'];
  rewriteSeeds(): Promise<void>;
  /** `isAlive`: whether the latest process that this command started for the node still runs. */
  getNode(nodeId: number): { readonly address: string; readonly isAlive: boolean };
}

/**
 * The directory for forks, which are running copies of the cluster. It is next to the data
 * directory.
 */
export const getForksDirectory = ({ dataDir }: Pick<ClusterCommandOptions, 'dataDir'>): string =>
  `${dataDir}.forks`;

const getPropertiesPath = ({ dataDir }: ClusterCommandOptions, id: number): string =>
  `${dataDir}/${getNodeFolderName(id)}.properties`;

export class ClusterControl implements RestorableKafka {
  /**
   * The token for the control interfaces of the nodes and for the schema registry, which only this
   * process uses.
   */
  readonly #token = new NodeRandom().bytes(16).toString('base64url');
  readonly #readyLineByNodeId = new Map<number, string>();
  readonly #options: ClusterCommandOptions;
  readonly #processes: NodeProcessManager;
  readonly #clocks: NodeClocks;
  /** URL of the schema registry of the cluster. */
  registryUrl: string | undefined;
  #controlServer: ControlServer | undefined;
  #snapshotStore: Promise<Snapshots> | undefined;
  #forks: Promise<Forks> | undefined;
  #registerStartSchemas: SchemaRegistrar | undefined;
  /** The certificate of the brokers, as PEM text. */
  #ca: string | undefined;

  constructor(options: ClusterCommandOptions, processes: NodeProcessManager) {
    this.#options = options;
    this.#processes = processes;
    this.#clocks = new NodeClocks(
      new NodeFiles(),
      new Map(listBrokerIds(options).map((id) => [id, getPropertiesPath(options, id)])),
    );
  }

  get url(): string | undefined {
    return this.#controlServer?.url;
  }

  get token(): string | undefined {
    return this.#controlServer?.token;
  }

  /** The control flags for the process of a node. */
  get flags(): readonly string[] {
    return this.#options.control === undefined ? ['--no-control'] : ['--control', '0'];
  }

  get environment(): Readonly<Record<string, string>> {
    return { BLUMFELD_CONTROL_TOKEN: this.#token };
  }

  /**
   * Writes the properties file of a node, and returns its path. Also writes a file through which
   * this process finds the node's control API after a manual restart.
   */
  async writeNodeFiles(id: number, properties: string): Promise<string> {
    const files = new NodeFiles();
    const file = getPropertiesPath(this.#options, id);
    // The settings may contain passwords.
    await files.replaceFile(file, properties, 'owner');
    await writeNodeControlFile(files, file, { token: this.#token });
    // An earlier cluster in this directory may have left its clock advanced.
    removeFileUnlessInUse(files, getClockFilePath(file));
    return file;
  }

  /**
   * Stores the ready line of a node, which has its URLs. `readyLine` is undefined once the node
   * has ended.
   */
  setReadyLine(id: number, readyLine: string | undefined): void {
    this.registryUrl = REGISTRY_URL_PATTERN.exec(readyLine ?? '')?.[1] ?? this.registryUrl;
    this.#readyLineByNodeId.set(id, readyLine ?? '');
  }

  get readyLines(): readonly string[] {
    return [...this.#readyLineByNodeId.values()];
  }

  /**
   * Starts the cluster's control API, unless it is turned off. `ca` is the certificate of the
   * brokers, as PEM text.
   */
  async open(isSecured: boolean, ca: string | undefined): Promise<void> {
    const { control } = this.#options;
    this.#ca = ca;
    if (control === undefined) return;

    this.#controlServer = await openControlServer(control, {
      log: createLogger(new NodeClock(), (line) => void process.stderr.write(line)),
      random: new NodeRandom(),
      isCluster: true,
      getControlledBrokers: () => this.#createNodeClients(listBrokerIds(this.#options)),
      cluster: this,
      getEmbeddedRegistryClient: () => this.createRegistryClient(),
      getAccessSettings: () => ({ isSecured, names: [] }),
    });
  }

  async getInspectionSource(
    input: ValidatedInput,
    nodeClients: readonly ControlledBroker[],
  ): Promise<InspectionSource> {
    const { createControlApiInspectionSource } = await import('../../control/remote-source.ts');
    return createControlApiInspectionSource(nodeClients, input, {
      clock: new NodeClock(),
      random: new NodeRandom(),
    });
  }

  async createRegistryClient(): Promise<SchemaRegistry | undefined> {
    if (this.registryUrl === undefined) return undefined;

    const url = new URL(this.registryUrl);
    url.username = this.#token;
    return createRegistryClient(url.href, this.#ca);
  }

  async #createNodeClients(ids: readonly number[]): Promise<readonly ControlledBroker[]> {
    const [{ createRemoteControlledBroker }, { createHttpClient }] = await Promise.all([
      import('../../control/remote.ts'),
      import('../../world/node/node-http-caller.ts'),
    ]);

    const files = new NodeFiles();
    const findControlEndpoint = (id: number): { url: string; token: string } | undefined => {
      const url =
        CONTROL_URL_PATTERN.exec(this.#readyLineByNodeId.get(id) ?? '')?.[1] ??
        readNodeControlFile(files, getPropertiesPath(this.#options, id))?.url;
      return url === undefined ? undefined : { url, token: this.#token };
    };

    return ids.map((id) =>
      this.#clocks.follow(
        createRemoteControlledBroker(id, () => findControlEndpoint(id), createHttpClient()),
      ),
    );
  }

  /** Resets the cluster, takes snapshots of it and restores them. */
  get snapshotStore(): Promise<Snapshots> {
    this.#snapshotStore ??= this.#openSnapshots();
    return this.#snapshotStore;
  }

  async #openSnapshots(): Promise<Snapshots> {
    const { ProcessSnapshots } = await import('./snapshots.ts');
    const controllers = await this.#createNodeClients(listControllerIds(this.#options));
    const brokers = await this.#createNodeClients(listBrokerIds(this.#options));
    const getActiveControllerId = async (): Promise<number> =>
      controllers.length === 1 ? FIRST_CONTROLLER_ID : (await this.activeController()).nodeId;

    return new ProcessSnapshots(new NodeFiles(), this.#options.dataDir, {
      controllers,
      brokers,
      getActiveControllerId,
    });
  }

  async controllers(): Promise<readonly ControllerState[]> {
    const { fetchActiveControllerEpoch } = await import('./snapshots.ts');
    const nodeClients = await this.#createNodeClients(listControllerIds(this.#options));

    const reports = nodeClients.map(async (nodeClient) => {
      const epoch = await fetchActiveControllerEpoch(nodeClient);
      const { address, isAlive } = this.#processes.getNode(nodeClient.id);
      // A controller that was restarted manually is no child of this process, so it counts as
      // running if it responds.
      return {
        nodeId: nodeClient.id,
        address,
        isRunning: isAlive || epoch !== undefined,
        activeEpoch: epoch ?? -1,
      };
    });

    return toControllerStates(await Promise.all(reports));
  }

  activeController(): Promise<ControllerState> {
    return waitForActiveController(() => this.controllers(), new NodeClock());
  }

  get forks(): Promise<Forks> {
    this.#forks ??= this.#openForks();
    return this.#forks;
  }

  async #openForks(): Promise<Forks> {
    const { Forks: ForksClass } = await import('../../lab/snapshots/forks.ts');
    // Removes forks that an earlier, killed process has left.
    await removeUnlessInUse(new NodeFiles(), getForksDirectory(this.#options));
    return new ForksClass(async () =>
      this.#processes.fork(await this.snapshotStore, this.#controlServer?.token),
    );
  }

  stopNode(...args: Parameters<RestorableKafka['stopNode']>): Promise<void> {
    return this.#processes.stopNode(...args);
  }

  async restart(...[nodeId, options]: Parameters<RestorableKafka['restart']>): Promise<void> {
    await this.#processes.restart(nodeId, options);
    await this.#clocks.catchUp(nodeId);
  }

  /** Registers the schemas of `--schema`. Called at the start and after each reset. */
  async registerSchemas(): Promise<void> {
    const { schemas, registrar } = this.#options.schemaRegistry ?? {};
    const registry = (registrar ?? schemas) && (await this.createRegistryClient());
    if (registry === undefined) return;

    this.#registerStartSchemas ??= registrar;
    if (this.#registerStartSchemas === undefined) {
      const { createSchemaRegistrar } = await import('../../library/registry/start-schemas.ts');
      this.#registerStartSchemas = createSchemaRegistrar(schemas ?? {}, new NodeFiles());
    }
    await this.#registerStartSchemas(registry);
  }

  async reset(): Promise<void> {
    const snapshotStore = await this.snapshotStore;
    await snapshotStore.reset(async () => {
      await this.registerSchemas();
      await this.#processes.rewriteSeeds();
    });

    const forks = await this.#forks;
    await forks?.stopAll();
  }

  async clear(): Promise<void> {
    const snapshotStore = await this.snapshotStore;
    await snapshotStore.clear();

    const forks = await this.#forks;
    await forks?.stopAll();
  }

  async close(): Promise<void> {
    if (this.#forks !== undefined) {
      const forks = await this.#forks;
      await forks.close();
      await removeUnlessInUse(new NodeFiles(), getForksDirectory(this.#options));
    }
    await this.#controlServer?.close();
  }

  /**
   * The URL of the control API for the ready line. It includes the token, unless the user has set
   * that.
   */
  get address(): string | undefined {
    return formatControlUrl(
      { controlUrl: this.#controlServer?.url, controlToken: this.#controlServer?.token },
      this.#options.control,
    );
  }
}
