/**
 * Starts the clusters that `blumfeld console` shows in these tests. Each broker has two listeners: one for the test itself, and
 * one that the console reaches only through a proxy.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PLAIN_MODULE } from '../apache-kafka/secured-directory.ts';
import { type Broker, FEW_INTERNAL_PARTITIONS, newNode, startApacheKafka, THREE_BROKERS } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { FIRST_IS_CONTROLLER, Nodes } from '../nodes.ts';
import { startOlderKafka } from '../older-releases/kafka.ts';
import { makeCertificates, STORE_PASSWORD } from '../security/certificates.ts';
import { type ProxyTls, RequestProxy } from './request-proxy.ts';

const USER = 'alice';
export const PASSWORD = 'secret-of-alice';

/** A broker with its proxy. */
class ProxiedBroker {
  readonly proxy: RequestProxy;
  readonly #broker: Broker;

  constructor(broker: Broker, { proxy, behind }: Ports, tls?: ProxyTls) {
    this.#broker = broker;
    this.proxy = new RequestProxy(proxy, behind, tls);
  }

  async start(): Promise<void> {
    await this.#broker.start();
    await this.proxy.open();
  }

  /** After a kill, ZooKeeper would keep the registration of an older broker, which could then not start again. */
  async stop(): Promise<void> {
    this.proxy.close();
    await this.#broker.stop();
  }

  async kill(): Promise<void> {
    this.proxy.close();
    await this.#broker.kill();
  }
}

export interface RemoteCluster {
  readonly brokers: readonly ProxiedBroker[];
  /** The addresses of the brokers for the test itself. */
  readonly ownServers: string;
  /** The addresses of the proxies. */
  readonly servers: string;
  /** The flags with which a client authenticates at the proxies. */
  readonly login: readonly string[];
}

interface Ports {
  /** For the test itself. */
  readonly own: number;
  /** For the proxy. */
  readonly behind: number;
  /** The port of the proxy. */
  readonly proxy: number;
}

const newPorts = async (): Promise<Ports> => ({ own: await freePort(), behind: await freePort(), proxy: await freePort() });

/** `controller`: the listener of the controller in the same process, if there is one. */
function listenersOf({ own, behind, proxy }: Ports, isSecured: boolean, controller = ''): readonly string[] {
  const at = (port: number): string => `://127.0.0.1:${port}`;
  return [
    `listeners=PLAINTEXT${at(own)},PROXIED${at(behind)}${controller}`,
    `advertised.listeners=PLAINTEXT${at(own)},PROXIED${at(proxy)}`,
    `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:${isSecured ? 'SASL_SSL' : 'PLAINTEXT'}`,
    'inter.broker.listener.name=PLAINTEXT',
    ...FEW_INTERNAL_PARTITIONS,
  ];
}

interface Security {
  readonly settings: readonly string[];
  readonly tls: ProxyTls;
  readonly login: readonly string[];
}

/** TLS and SASL for the listener PROXIED. */
async function securityIn(folder: string): Promise<Security> {
  mkdirSync(folder, { recursive: true });
  await makeCertificates(folder);
  const pem = join(folder, 'broker.pem');
  const file = join(folder, 'client.properties');
  const lines = [
    'security.protocol=SASL_SSL',
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${join(folder, 'ca.pem')}`,
    'sasl.mechanism=PLAIN',
    `sasl.jaas.config=${PLAIN_MODULE} username="${USER}" password="${PASSWORD}";`,
  ];
  writeFileSync(file, `${lines.join('\n')}\n`);
  return {
    settings: [
      'sasl.enabled.mechanisms=PLAIN',
      `listener.name.proxied.plain.sasl.jaas.config=${PLAIN_MODULE} user_${USER}="${PASSWORD}";`,
      // Apache Kafka 2.8 takes PEM files only with an encrypted key.
      'ssl.keystore.type=PKCS12',
      `ssl.keystore.location=${join(folder, 'broker.p12')}`,
      `ssl.keystore.password=${STORE_PASSWORD}`,
    ],
    tls: { key: readFileSync(pem), cert: readFileSync(pem), ca: readFileSync(join(folder, 'ca.pem')) },
    login: ['--command-config', file],
  };
}

async function clusterOf(ports: readonly Ports[], running: readonly Broker[], security?: Security): Promise<RemoteCluster> {
  const brokers = running.map((broker, i) => new ProxiedBroker(broker, ports[i] as Ports, security?.tls));
  for (const { proxy } of brokers) await proxy.open();
  const serversOf = (port: keyof Ports): string => ports.map((one) => `127.0.0.1:${one[port]}`).join();
  return { brokers, ownServers: serversOf('own'), servers: serversOf('proxy'), login: security?.login ?? [] };
}

/** Starts a single broker of the current release. */
export async function startCurrent(folder: string, jars: string, isSecured: boolean): Promise<RemoteCluster> {
  const ports = await newPorts();
  const controllerPort = await freePort();
  const controllers = `127.0.0.1:${controllerPort}`;
  const security = isSecured ? await securityIn(folder) : undefined;
  const node = { id: 1, port: ports.own, controllers, controllerPort };
  const directory = newNode(folder, node, [
    'offsets.topic.replication.factor=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
    'group.initial.rebalance.delay.ms=0',
    ...listenersOf(ports, isSecured, `,CONTROLLER://${controllers}`),
    ...(security?.settings ?? []),
  ]);
  return clusterOf([ports], [await startApacheKafka(directory, jars)], security);
}

/** Starts a single broker of an older release, with ZooKeeper. */
export async function startOlder(folder: string, jars: string, isSecured: boolean): Promise<RemoteCluster> {
  const ports = await newPorts();
  const security = isSecured ? await securityIn(folder) : undefined;
  const settings = [...listenersOf(ports, isSecured), ...(security?.settings ?? [])];
  return clusterOf([ports], [await startOlderKafka(join(folder, 'broker'), jars, ports.own, settings)], security);
}

/** Starts three brokers of Blumfeld, with TLS and SASL. The first one is also the controller. */
export async function startThree(folder: string): Promise<RemoteCluster> {
  const all = [await newPorts(), await newPorts(), await newPorts()];
  const security = await securityIn(folder);
  const portsOf = (id: number): Ports => all[id - 1] as Ports;
  const nodes = await new Nodes('', folder, {
    ...FIRST_IS_CONTROLLER,
    brokers: ['Blumfeld', 'Blumfeld'],
    placeOf: (id) => ({ port: portsOf(id).own }),
    settingsOf: ({ id, controllers }) => [
      ...THREE_BROKERS,
      'broker.session.timeout.ms=3000',
      'broker.heartbeat.interval.ms=500',
      ...listenersOf(portsOf(id), true, id === 1 ? `,CONTROLLER://${controllers}` : ''),
      ...security.settings,
    ],
  }).open();
  return clusterOf(
    all,
    nodes.ids.map((id) => nodes.processOf(id)),
    security,
  );
}
