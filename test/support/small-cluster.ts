/**
 * A small cluster for tests: a controller and brokers in this process. They use the loopback interface, and have no data
 * directories.
 */
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import type { BrokerOptions } from '../../src/library/options.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { address, PlainClient } from './plain-client.ts';

export const CONTROLLER_ID = 100;

/** Sessions keep their default length, because a busy machine can delay heartbeats for more than a second. */
const QUICK = { 'broker.heartbeat.interval.ms': '100' };

const silent = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };

export class SmallCluster {
  controller: Broker;
  readonly brokers = new Map<number, Broker>();
  /** Starts the combined node with its existing data directory. `controllerAddress` is the address of its controller listener. */
  #startCombined: ((controllerAddress: string) => Promise<Broker>) | undefined;

  private constructor(controller: Broker) {
    this.controller = controller;
  }

  static async start(brokers: number, settings: Readonly<Record<string, string>> = {}): Promise<SmallCluster> {
    const own = {
      'process.roles': 'controller',
      'node.id': String(CONTROLLER_ID),
      listeners: 'CONTROLLER://127.0.0.1:0',
      'controller.listener.names': 'CONTROLLER',
    };
    const cluster = new SmallCluster(await Broker.start({ log: silent, settings: { ...QUICK, ...own, ...settings } }));
    try {
      await Promise.all(Array.from({ length: brokers }, (_unused, i) => cluster.join(i + 1, settings)));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** Creates a cluster whose controller is also broker 1. This combined node stores its data in `dataDir`. */
  static async around(dataDir: string, settings: Readonly<Record<string, string>> = {}): Promise<SmallCluster> {
    const own = { 'node.id': '1', 'controller.listener.names': 'CONTROLLER' };
    const start = (controllerAddress: string): Promise<Broker> => {
      const listeners = `PLAINTEXT://127.0.0.1:0,CONTROLLER://${controllerAddress}`;
      return Broker.start({ log: silent, dataDir, settings: { ...QUICK, ...own, listeners, ...settings } });
    };
    const cluster = new SmallCluster(await start(`127.0.0.1:${await freePort()}`));
    cluster.brokers.set(1, cluster.controller);
    cluster.#startCombined = start;
    return cluster;
  }

  /** Restarts the combined node with the same address. */
  async restartCombined(): Promise<void> {
    const address = await this.#controllerAddress();
    if (this.#startCombined === undefined) throw new Error('the controller of this cluster is no broker');
    this.controller = await this.#startCombined(address);
    this.brokers.set(1, this.controller);
  }

  /** Returns the address of the controller listener. */
  async #controllerAddress(): Promise<string> {
    const { image, nodeId } = this.controller.services;
    // A combined node has several listeners. It registers the controller listener soon after it has started.
    await this.until(() => image.controllers.has(nodeId));
    const [endpoint] = image.controllers.get(nodeId)?.endpoints ?? [];
    return `${endpoint?.host}:${endpoint?.port}`;
  }

  /** Waits until `isSo` returns true, for example because all nodes have received new metadata. */
  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await new Promise((resolve) => void setTimeout(resolve, 2));
  }

  get clusterId(): string {
    return this.controller.services.clusterId;
  }

  /** Starts a broker in the cluster. Rejects if the broker cannot start. */
  async join(
    id: number,
    settings: Readonly<Record<string, string>> = {},
    clusterId?: string,
    world: BrokerOptions['world'] = {},
    log: BrokerOptions['log'] = silent,
    onFatal: BrokerOptions['onFatal'] = () => undefined,
  ): Promise<Broker> {
    const own = {
      'process.roles': 'broker',
      'node.id': String(id),
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': await this.#controllerAddress(),
      'offsets.topic.num.partitions': '1',
    };
    const broker = await Broker.start({
      log,
      ...(clusterId === undefined ? {} : { clusterId }),
      world,
      onFatal,
      settings: { ...QUICK, ...own, ...settings },
    });
    this.brokers.set(id, broker);
    return broker;
  }

  /** Sends one request to the node with this id. */
  async ask<N extends ApiName>(
    nodeId: number,
    name: N,
    request: ApiTypes[N]['requestDraft'],
    version: number,
  ): Promise<ApiTypes[N]['response']> {
    const node = nodeId === CONTROLLER_ID ? this.controller : this.brokers.get(nodeId);
    if (node === undefined) throw new Error(`unknown node ${nodeId}`);
    const client = new PlainClient(address(node.bootstrapServers.split(',').at(-1) ?? ''));
    try {
      return await client.call(name, request, version, 'test');
    } finally {
      client.close();
    }
  }

  async stop(): Promise<void> {
    const brokers = [...this.brokers.values()].filter((broker) => broker !== this.controller);
    await Promise.all(brokers.map((broker) => broker.stop()));
    await this.controller.stop();
  }
}
