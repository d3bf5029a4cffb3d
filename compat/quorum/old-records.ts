/** Data that survives only with the broker's settings: records beyond the default retention, and a topic with an ACL. */
import kafkajs, { type Admin, type KafkaConfig, type Producer } from 'kafkajs';
import type { Checks } from '../checks.ts';
import { until } from '../until.ts';
import type { ManualShell } from './manual.ts';

const { Kafka, Partitioners, AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes, logLevel } = kafkajs;
const DAY_MS = 86_400_000;
const VALUES = Array.from({ length: 100 }, (_unused, index) => `order ${index}`);
const COMMITTED_OFFSET = '40';

/** With `caFile`, clients log in over TLS as alice, who may read the orders, or as bob, who may not read the salaries. */
interface Access {
  readonly address: string;
  readonly caFile?: string;
}

export class OldRecords {
  readonly #checks: Checks;
  readonly #shell: ManualShell;
  readonly #access: Access;
  #transactionCount = 0;

  constructor(checks: Checks, shell: ManualShell, access: Access) {
    this.#checks = checks;
    this.#shell = shell;
    this.#access = access;
  }

  /** Runs no transaction, so that the next broker has to create the topic for them. */
  async create(): Promise<void> {
    const topics = [
      { topic: 'orders' },
      { topic: 'salaries' },
      { topic: 'payments' },
      { topic: 'expiring', configEntries: [{ name: 'retention.ms', value: String(DAY_MS) }] },
      { topic: 'validated', configEntries: [{ name: 'confluent.value.schema.validation', value: 'true' }] },
    ];
    const acl = {
      resourceType: AclResourceTypes.TOPIC,
      resourceName: 'salaries',
      resourcePatternType: ResourcePatternTypes.LITERAL,
      principal: 'User:carol',
      host: '*',
      operation: AclOperationTypes.READ,
      permissionType: AclPermissionTypes.ALLOW,
    };
    await this.#administer((admin) => admin.createTopics({ topics }));
    await this.#administer((admin) => admin.createAcls({ acl: [acl] }));
    await this.#writeOld('orders', VALUES);

    const security = [
      'security.protocol=SASL_SSL',
      'sasl.mechanism=PLAIN',
      'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="secret";',
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${this.#access.caFile}`,
    ];
    await this.#shell.write('client.properties', this.#access.caFile === undefined ? '' : security.join('\n'));
    await this.runClient(`blumfeld group reset billing --topic orders --to ${COMMITTED_OFFSET} --bootstrap-server broker-1:9092`);
  }

  /** Runs commands with the address of the first broker, and as alice. */
  runClient(commands: string): Promise<string> {
    const flags = `--bootstrap-server ${this.#access.address} --command-config client.properties`;
    return this.#shell.run(commands.replaceAll(/--bootstrap-server \S+/g, flags));
  }

  async waitForBrokers(count: number): Promise<void> {
    const describe = () => this.#administer((admin) => admin.describeCluster());
    await until(`${count} brokers`, describe, ({ brokers }) => brokers.length === count);
  }

  async check(stage: string, brokerCount = 1): Promise<void> {
    const expectEqual = (name: string, actual: unknown, expected: unknown) =>
      this.#checks.check(`${stage}: ${name}`, actual === expected ? undefined : `found ${JSON.stringify(actual)}`);
    const read = (topic: string) =>
      this.#retry(() => this.runClient(`blumfeld consume ${topic} --bootstrap-server broker-1:9092 2> /dev/null`));

    await this.waitForBrokers(brokerCount);
    // The second deletion shows that a pass over all logs has ended.
    await this.#waitForRetention();
    await this.#waitForRetention();
    expectEqual('retention keeps the old records', (await read('orders')).trim(), VALUES.join('\n'));

    const [offsets] = await this.#administer((admin) => admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] }));
    expectEqual('the group keeps its offset', offsets?.partitions[0]?.offset, COMMITTED_OFFSET);

    const describeSalaries = (admin: Admin) => admin.fetchTopicMetadata({ topics: ['salaries'] }).then(() => 'allowed', String);
    const answer = await this.#administer(describeSalaries, 'bob');
    expectEqual(
      'the protected topic is refused',
      /Topic authorization failed/.exec(answer)?.[0] ?? answer,
      'Topic authorization failed',
    );

    if (this.#access.caFile !== undefined) {
      const admin = this.#createClient('nobody').admin();
      const login = await admin.connect().then(
        () => 'allowed',
        (error: Error) => error.name,
      );
      await admin.disconnect();
      expectEqual('an unknown user is refused', login, 'KafkaJSSASLAuthenticationError');
    }

    const value = `payment ${++this.#transactionCount}`;
    await this.#commit(value);
    await until(
      'the committed record',
      () => read('payments'),
      (text) => text.includes(value),
    );
    this.#checks.check(`${stage}: a transaction commits`, undefined);
  }

  async #waitForRetention(): Promise<void> {
    const offset = await this.#writeOld('expiring', ['old']);
    const readOffsets = () => this.#administer((admin) => admin.fetchTopicOffsets('expiring'));
    await until('a pass of retention', readOffsets, ([partition]) => Number(partition?.low) > offset);
  }

  async #writeOld(topic: string, values: readonly string[]): Promise<number> {
    const messages = values.map((value) => ({ value, timestamp: String(Date.now() - 8 * DAY_MS) }));
    const create = () => this.#createClient().producer({ createPartitioner: Partitioners.DefaultPartitioner });
    const [result] = await this.#withConnected(create, (producer) => producer.send({ topic, messages }));
    return Number(result?.baseOffset);
  }

  async #commit(value: string): Promise<void> {
    const config = { createPartitioner: Partitioners.DefaultPartitioner, transactionalId: 'payments' };
    await this.#withConnected(
      () => this.#createClient().producer(config),
      async (producer) => {
        const transaction = await producer.transaction();
        await transaction.send({ topic: 'payments', messages: [{ value }] });
        await transaction.commit();
      },
    );
  }

  #createClient(username = 'alice') {
    const { address, caFile } = this.#access;
    const security: Partial<KafkaConfig> =
      caFile === undefined
        ? {}
        : { ssl: { ca: this.#shell.read(caFile) }, sasl: { mechanism: 'plain', username, password: 'secret' } };
    return new Kafka({
      brokers: [address],
      logLevel: logLevel.NOTHING,
      connectionTimeout: 30_000,
      retry: { retries: 2 },
      ...security,
    });
  }

  #administer<T>(work: (admin: Admin) => Promise<T>, username?: string): Promise<T> {
    return this.#withConnected(() => this.#createClient(username).admin(), work);
  }

  #withConnected<Client extends Admin | Producer, T>(create: () => Client, work: (client: Client) => Promise<T>): Promise<T> {
    return this.#retry(async () => {
      const client = create();
      try {
        await client.connect();
        return await work(client);
      } finally {
        await client.disconnect();
      }
    });
  }

  /** Nodes and coordinators may still be starting. */
  async #retry<T>(work: () => Promise<T>): Promise<T> {
    const attempt = () => {
      this.#shell.assertRunning();
      return work().then((value) => ({ value }), String);
    };
    const result = await until('a successful request', attempt, (answer) => typeof answer !== 'string');
    return (result as { value: T }).value;
  }
}
