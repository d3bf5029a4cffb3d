/** Follows the procedures of docs/reference/cluster.md that move data, from brokers whose settings are not the defaults. */
import type { Checks } from '../checks.ts';
import { until } from '../until.ts';
import { ManualShell, readBlocks } from './manual.ts';
import { OldRecords } from './old-records.ts';

type Procedure = (checks: Checks, shell: ManualShell) => Promise<void>;

const OVERRIDES = [
  'log.retention.ms=-1',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'log.initial.task.delay.ms=1000',
  'log.retention.check.interval.ms=300',
  'offsets.topic.num.partitions=3',
  'transaction.state.log.num.partitions=3',
]
  .map((setting) => `--override ${setting}`)
  .join(' ');
const WITHOUT_LOGIN = `--host 127.0.0.1 ${OVERRIDES} --override allow.everyone.if.no.acl.found=true`;
const LIST_REGISTERED_BROKERS = 'blumfeld kafka-cluster list-endpoints --include-fenced-brokers --bootstrap-server broker-1:9092';
const WITH_LOGIN = `--host 127.0.0.1 ${OVERRIDES} --tls auto --user alice:secret --user bob:secret --override super.users=User:alice`;

export async function follow(
  procedure: Procedure,
  checks: Checks,
  jars: string,
  toolJars: string,
  folder: string,
): Promise<void> {
  const shell = new ManualShell(folder, jars, toolJars);
  try {
    await procedure(checks, shell);
  } finally {
    await shell.stopAll('SIGKILL');
  }
}

export const moveBroker: Procedure = async (checks, shell) => {
  const { records, options, startKafka } = await prepareMove(checks, shell, WITHOUT_LOGIN);
  await shell.run(startKafka);
  await records.check('one node of Apache Kafka');
  await shell.stopAll();

  await shell.run(`blumfeld start ${options}`);
  await records.check('Blumfeld again');
  await shell.stopAll();

  await shell.run(`rm -r data; mv data-backup data; blumfeld start ${options}`);
  await records.check('the copy of the directory');
  await shell.stopAll();

  const clusterId = /^cluster\.id=(.*)$/m.exec(shell.read('data/meta.properties'))?.[1];
  await shell.run(`rm data/meta.properties
    blumfeld start ${options} --write-settings own.properties
    blumfeld kafka-storage format --ignore-formatted --config own.properties --cluster-id ${clusterId}
    blumfeld start ${options}`);
  await records.check('after the loss of meta.properties');
  await shell.stopAll();

  await shell.run(`rm -r data; blumfeld kafka-storage format --standalone -t ${clusterId} -c kafka.properties\n${startKafka}`);
  await records.waitForBrokers(1);
  const features = await records.runClient('blumfeld kafka-features --bootstrap-server broker-1:9092 describe');
  const hasFeatures = /transaction\.version.*FinalizedVersionLevel: 2/.test(features);
  checks.check('Apache Kafka starts on a directory of kafka-storage format --standalone', hasFeatures ? undefined : features);

  await records.runClient('blumfeld topic create first --bootstrap-server broker-1:9092');
  await shell.stopAll();
  await shell.run(`blumfeld start ${options}`);
  await records.waitForBrokers(1);
  const topics = await records.runClient('blumfeld topic list --bootstrap-server broker-1:9092');
  checks.check('Blumfeld continues on that directory', topics.includes('first') ? undefined : topics);
};

export const addBrokers: Procedure = async (checks, shell) => {
  const { records } = await prepareMove(checks, shell, WITH_LOGIN);
  await shell.run('blumfeld start kafka.properties');
  for (const id of [2, 3]) {
    await writeBrokerFile(shell, id, `data-${id}`, (lines) => lines.replaceAll(/^controller\.quorum.*\n/gm, ''));
    await shell.run(`blumfeld start broker-${id}.properties`);
  }
  await records.check('three brokers of Blumfeld', 3);

  await addReplicas(records);
  await records.check('with replicas of the internal topics', 3);
};

export const moveToQuorum: Procedure = async (checks, shell) => {
  const { records, startKafka } = await prepareMove(checks, shell, WITH_LOGIN);
  await shell.run(startKafka);
  await records.check('one node of Apache Kafka with TLS and SASL');
  await shell.stopAll();

  const clusterId = await startQuorum(shell, 'data', ['data']);
  const [, , , , addBroker = ''] = readQuorumBlocks();
  await records.waitForBrokers(1);
  for (const id of [2, 3]) {
    await writeBrokerFile(shell, id, `data-${id}`);
    await shell.run(addBroker.replaceAll('broker-2', `broker-${id}`).replace('CLUSTER_ID', clusterId));
  }
  await records.waitForBrokers(3);
  await addReplicas(records);
  await records.check('three controllers and three brokers of Apache Kafka', 3);

  await returnToSingleBroker(checks, shell, records, 'data');
};

export const moveCluster: Procedure = async (checks, shell) => {
  await shell.run(`blumfeld cluster --port 0 ${WITH_LOGIN}`);
  const address = await until('the ready line', () => /ready on ([^,]+)/.exec(shell.readLog())?.[1]);
  const records = new OldRecords(checks, shell, { address, caFile: 'cluster/tls-ca.pem' });
  await records.create();
  await shell.stopAll();

  await shell.run(readBlocks('After `blumfeld cluster`', 1).join(''));
  await records.check('the nodes of blumfeld cluster as Apache Kafka', 3);
  await shell.stopAll();

  await shell.run('rm -r cluster; mv cluster-backup cluster; cp kafka-broker-1.properties kafka.properties');
  await startQuorum(shell, 'cluster/controller', ['cluster/broker-1', 'cluster/broker-2', 'cluster/broker-3']);
  const movedRecords = new OldRecords(checks, shell, {
    address: `127.0.0.1:${await shell.portOf('broker-1:9092')}`,
    caFile: 'cluster/tls-ca.pem',
  });
  await movedRecords.check('its brokers with three new controllers', 3);

  await returnToSingleBroker(checks, shell, movedRecords, 'cluster/broker-1');
};

const readQuorumBlocks = () => readBlocks('From a single broker to a quorum', 5);

/** Fills a single broker, stops it, copies its data and writes its settings. */
async function prepareMove(checks: Checks, shell: ManualShell, flags: string) {
  const port = await shell.portOf('broker-1:9092');
  const options = `--port ${port} ${flags}`;
  const records = new OldRecords(checks, shell, {
    address: `127.0.0.1:${port}`,
    ...(flags === WITH_LOGIN && { caFile: 'data/tls-ca.pem' }),
  });
  await shell.run(`blumfeld start ${options}`);
  await records.create();
  await shell.stopAll();

  const [save = '', startKafka = ''] = readBlocks('Migrate to Apache Kafka', 2);
  const output = await shell.run(save.replace('OPTIONS', options));
  checks.check('the topic with schema validation is named', /ignores confluent.* in validated/.test(output) ? undefined : output);

  // Another suite may use the ports after the broker's.
  const settings = shell
    .read('kafka.properties')
    .replaceAll(`localhost:${port + 1}`, 'broker-1:9093')
    .replaceAll(`localhost:${port + 2}`, 'broker-1:9094');
  await shell.write('kafka.properties', settings);
  return { records, options, startKafka };
}

async function writeBrokerFile(shell: ManualShell, id: number, dataDir: string, edit = (lines: string) => lines): Promise<void> {
  const [, , example = ''] = readQuorumBlocks();
  const lines = example
    .replaceAll(/(broker-|id=)2/g, `$1${id}`)
    .replace('data-2', dataDir)
    .replaceAll('PLAINTEXT', 'SASL_SSL');
  await shell.write(`broker-${id}.properties`, shell.read('kafka.properties') + edit(lines));
}

/** Returns the cluster's id. */
async function startQuorum(shell: ManualShell, metadataDir: string, brokerDirs: readonly string[]): Promise<string> {
  const [exportQuorum = '', example = '', , start = ''] = readQuorumBlocks();
  const [startController = '', startBroker = ''] = start.split('\n');
  const output = await shell.run(exportQuorum.replace(' data ', ` ${metadataDir} `));

  for (const index of [1, 2, 3]) {
    const lines = example.replaceAll('101', `10${index}`).replaceAll('//controller-1', `//controller-${index}`);
    await shell.write(`controller-10${index}.properties`, shell.read('kafka.properties') + lines);
    await shell.run(startController.replace('101', `10${index}`));
  }
  for (const [index, dataDir] of brokerDirs.entries()) {
    await writeBrokerFile(shell, index + 1, dataDir);
    await shell.run(startBroker.replace('broker-1', `broker-${index + 1}`));
  }
  return /--cluster-id=([\w-]+)/.exec(output)?.[1] ?? '';
}

async function addReplicas(records: OldRecords): Promise<void> {
  const [reassign = '', requireTwo = ''] = readBlocks('Replicas of internal topics', 2);
  // The page says to leave out the topics that do not exist.
  await records.runClient(reassign.replace(' __share_group_state', ''));

  const verify = reassign.trim().split('\n').at(-1) ?? '';
  await until(
    'the reassignment',
    () => records.runClient(verify),
    (text) => text.match(/is completed/g)?.length === 6,
  );
  await records.runClient(requireTwo.replace(/.*__share_group_state.*/, ''));
}

async function returnToSingleBroker(checks: Checks, shell: ManualShell, records: OldRecords, dataDir: string): Promise<void> {
  const [exportAndStart = '', requireOne = '', unregister = ''] = readBlocks('Back to a single broker', 3);
  await shell.stopAll();
  await shell.run(exportAndStart.replaceAll(/ data(?=[/\n])/g, ` ${dataDir}`));
  await records.waitForBrokers(1);

  await records.runClient(requireOne);
  for (const id of [2, 3]) await records.runClient(unregister.replace('--id 2', `--id ${id}`));
  const endpoints = await records.runClient(LIST_REGISTERED_BROKERS);
  const registeredIds = endpoints.match(/^\d+/gm)?.join();
  checks.check('only the remaining broker is registered', registeredIds === '1' ? undefined : endpoints);
  await records.check('a single broker of Blumfeld again');
}
