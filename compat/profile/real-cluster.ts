/** Starts Apache Kafka with the settings of a random cluster, and creates its topics, ACLs and quotas. */
import { formatJaasConfig, LOGIN_MODULES, toJaasUserOptions } from '../../src/security/login-modules.ts';
import { ConfigOperation, ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { ApiName } from '../../src/wire/generated/apis.ts';
import { PASSWORD } from '../apache-kafka/differential/stream/user-client.ts';
import { type BrokerName, FEW_INTERNAL_PARTITIONS } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { Nodes } from '../nodes.ts';
import { startOlderKafka } from '../older-releases/kafka.ts';
import { type RandomCluster, USERS } from './random-cluster.ts';
import { type Draft, errorsOf, type Side } from './side.ts';
import { ALL_ACLS } from './steps.ts';

export interface Running {
  /** The addresses at which users log in. */
  readonly servers: readonly string[];
  end(): Promise<unknown>;
}

/** Brokers call each other without a login, as a super user. */
const propertiesOf = ({ brokers, settings, hidden }: RandomCluster): string[] => [
  ...FEW_INTERNAL_PARTITIONS,
  ...['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].map(
    (one) => `${one}.replication.factor=${brokers}`,
  ),
  'transaction.state.log.min.isr=1',
  'group.initial.rebalance.delay.ms=0',
  'log.cleaner.dedupe.buffer.size=4000000',
  // On a busy machine, leaders would move.
  'broker.session.timeout.ms=60000',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.client.plain.sasl.jaas.config=${formatJaasConfig(LOGIN_MODULES.PLAIN, toJaasUserOptions(USERS.map((user) => [user, PASSWORD])))}`,
  ...settings.map(({ name, value }) => `${name}=${value}`),
  ...Object.entries(hidden).map((pair) => pair.join('=')),
];

/** Releases before 4.0 run with ZooKeeper, and have one broker. */
export async function startRealCluster(cluster: RandomCluster, jars: string, folder: string): Promise<Running> {
  const servers: string[] = [];
  while (servers.length < cluster.brokers) servers.push(`127.0.0.1:${await freePort()}`);
  const listeners = (id: number, port: number): string => `listeners=PLAINTEXT://127.0.0.1:${port},CLIENT://${servers[id - 1]}`;
  if (Number(cluster.release) < 4) {
    const port = await freePort();
    const more = [listeners(1, port), 'authorizer.class.name=kafka.security.authorizer.AclAuthorizer'];
    const broker = await startOlderKafka(folder, jars, port, [...propertiesOf(cluster), ...more]);
    return { servers, end: () => broker.kill() };
  }
  const nodes = await new Nodes(jars, folder, {
    controllers: ['Apache Kafka'],
    brokers: servers.slice(1).map((): BrokerName => 'Apache Kafka'),
    firstControllerId: 1,
    isCombined: true,
    placeOf: () => ({ patienceMs: 240_000 }),
    settingsOf: ({ id, port, controllerPort }) => [
      ...propertiesOf(cluster),
      listeners(id, port) + (controllerPort === undefined ? '' : `,CONTROLLER://127.0.0.1:${controllerPort}`),
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    ],
  }).open();
  return { servers, end: () => nodes.end() };
}

export async function administer({ brokers, dynamic, topics, acls, quotas }: RandomCluster, side: Side): Promise<void> {
  const change = async <N extends ApiName>(name: N, draft: Draft<N>): Promise<void> => {
    const errors = errorsOf(await side.ask(name, draft));
    if (errors.length > 0) throw new Error(`Apache Kafka refuses ${name}: ${errors.join(', ')}`);
  };
  await side.shows('metadata', { topics: [] }, (answer) => answer.brokers.length === brokers);
  const defaults = { resourceType: ConfigResourceType.BROKER, resourceName: '' };
  const configs = dynamic.map((config) => ({ ...config, configOperation: ConfigOperation.SET }));
  await change('incrementalAlterConfigs', { resources: [{ ...defaults, configs }], validateOnly: false });
  await side.shows('describeConfigs', { resources: [{ ...defaults, configurationKeys: null }] }, ({ results }) =>
    dynamic.every(({ name }) => results[0]?.configs.some((config) => config.name === name)),
  );
  await change('alterClientQuotas', { entries: quotas, validateOnly: false });
  await change('createAcls', { creations: acls });
  await change('createTopics', { topics });
  await side.shows('describeAcls', ALL_ACLS, ({ resources }) => resources.flatMap((one) => one.acls).length === acls.length);
  for (const { name, numPartitions } of topics) await side.knows(name, numPartitions);
}
