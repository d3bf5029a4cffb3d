/** Asks a running broker the questions of a set-up. Both brokers get the same requests. */
import { lastAnswer } from '../until.ts';
import { Connection, Refusal } from './connection.ts';
import { type Client, listClients, listSettingNames } from './questions.ts';
import { type Answers, type Listener, type SetUp, START } from './set-up.ts';

export interface RunningBroker {
  /** The port of this machine for a port of the container. Undefined if nothing listens there. */
  readonly findPort: (containerPort: number) => number | undefined;
  /** Replaces the ports and paths of this machine by those of the container. */
  readonly toContainerText: (text: string) => string;
}

interface Visit {
  readonly client: Client;
  readonly connection: Connection;
  readonly answer: string;
}

const UNKNOWN_TOPIC_OR_PARTITION = 3;
const TOPIC_AUTHORIZATION_FAILED = 29;
const CLUSTER_AUTHORIZATION_FAILED = 31;
const BROKER_RESOURCE = 4;
/** A broker that has just started may not know its own address yet. A listener that is not advertised never has one. */
const ADDRESS_PATIENCE_MS = 20_000;

export async function probe(setUp: SetUp, broker: RunningBroker): Promise<Answers> {
  const answers = new Map([[START, 'yes']]);
  const clients = listClients(setUp);
  let brokerAnswers: Answers | undefined;

  for (const listener of setUp.listeners) {
    const port = broker.findPort(listener.port);
    if (port === undefined) continue;

    const ownClients = clients.filter((client) => client.listener === listener);
    const visits = (await Promise.all(ownClients.map((client) => visit(client, port, setUp)))).flat();
    try {
      for (const [question, answer] of await describeListener(listener, visits[0]?.connection)) answers.set(question, answer);
      for (const { client, answer } of visits) answers.set(client.question, answer);
      if (listener.isController === true) continue;
      for (const { connection } of visits) brokerAnswers ??= await describeBroker(connection, setUp);
    } finally {
      for (const { connection } of visits) connection.close();
    }
  }

  const allAnswers = [...answers, ...(brokerAnswers ?? [])];
  return new Map(allAnswers.map(([question, answer]) => [question, broker.toContainerText(answer)]));
}

/** Asks only who gets in, and with which rights. */
export async function probeClients(setUp: SetUp, clients: readonly Client[], broker: RunningBroker): Promise<Answers> {
  const answers = new Map([[START, 'yes']]);

  const visits = clients.map(async (client) => {
    const port = broker.findPort(client.listener.port);
    for (const { connection, answer } of port === undefined ? [] : await visit(client, port, setUp)) {
      connection.close();
      answers.set(client.question, answer);
    }
  });
  await Promise.all(visits);
  return answers;
}

/** Returns nothing if the broker refuses the client. */
async function visit(client: Client, port: number, setUp: SetUp): Promise<Visit[]> {
  const connection = new Connection(port, client.tls);
  const isController = client.listener.isController === true;
  const facts: string[] = [];
  try {
    if (client.login !== undefined) await connection.logIn(client.login);
    facts.push(await (isController ? tryDescribeQuorum(connection) : tryWrite(connection)));
  } catch (error) {
    connection.close();
    if (error instanceof Refusal) return [];
    throw new Error(`${client.question}: ${String(error)}`, { cause: error });
  }

  if (setUp.asksForPrincipal === true && !isController) facts.push(...(await askForPrincipal(connection)));
  if (connection.sessionLifetimeMs > 0) facts.push('for a limited time');
  return [{ client, connection, answer: facts.join(' ') }];
}

/** The authorizer decides before the broker looks for the topic, so the write needs none. */
async function tryWrite(connection: Connection): Promise<string> {
  const topicData = [{ name: 'orders-of-the-judge', partitionData: [{ index: 0, records: Buffer.alloc(0) }] }];
  const { responses } = await connection.call('produce', 7, { acks: 1, timeoutMs: 30_000, topicData });

  const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
  if (errorCode === UNKNOWN_TOPIC_OR_PARTITION) return 'may write';
  return errorCode === TOPIC_AUTHORIZATION_FAILED ? 'may not write' : `gets error ${errorCode}`;
}

async function tryDescribeQuorum(connection: Connection): Promise<string> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const { errorCode } = await connection.call('describeQuorum', 0, { topics });

  if (errorCode === 0) return 'may describe the quorum';
  return errorCode === CLUSTER_AUTHORIZATION_FAILED ? 'may not describe the quorum' : `gets error ${errorCode}`;
}

/** Anonymous clients get no token. */
async function askForPrincipal(connection: Connection): Promise<string[]> {
  const token = await connection.call('createDelegationToken', 2, { renewers: [], maxLifetimeMs: -1n });
  return token.errorCode === 0 ? [`as ${token.principalType}:${token.principalName}`] : [];
}

async function describeListener({ name, isController }: Listener, connection: Connection | undefined): Promise<Answers> {
  const answers = new Map<string, string>();
  if (connection === undefined) return answers;

  const { peerSubject } = connection;
  if (peerSubject !== undefined) answers.set(`certificate of ${name}`, peerSubject.replaceAll('\n', ','));
  if (isController === true) return answers;

  const { brokers } = await lastAnswer(
    () => askForMetadata(connection),
    (metadata) => metadata.brokers.length > 0,
    ADDRESS_PATIENCE_MS,
  );
  return answers.set(`address of ${name}`, brokers.map(({ host, port }) => `${host}:${port}`).join() || 'none');
}

const askForMetadata = (connection: Connection) => connection.call('metadata', 7, { topics: [], allowAutoTopicCreation: false });

/** Undefined if this client may not describe the broker. */
async function describeBroker(connection: Connection, setUp: SetUp): Promise<Answers | undefined> {
  const { brokers, clusterId } = await askForMetadata(connection);
  if (brokers[0] === undefined) return undefined;

  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: String(brokers[0].nodeId), configurationKeys: null }];
  const [result] = (await connection.call('describeConfigs', 2, { resources, includeSynonyms: false })).results;
  if (result?.errorCode !== 0) return undefined;

  const answers = new Map<string, string>();
  if (setUp.script.clusterId !== undefined) answers.set('cluster id', String(clusterId));
  for (const name of listSettingNames(setUp)) {
    const value = result.configs.find((config) => config.name === name)?.value;
    if (typeof value === 'string') answers.set(`setting ${name}`, JSON.stringify(value));
  }
  return answers;
}
