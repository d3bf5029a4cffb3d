/** Lets the console consumers follow a topic that gets another partition, and ours also one that is created again. */
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { until } from '../until.ts';
import { type Comparison, createTopic, differenceOf, linesOf, runTheirs, startOurs } from './topics.ts';

const TOPIC = 'changing';
const GROUP = 'changing-java';
const FOLLOWING = [
  ...['--topic', TOPIC, '--from-beginning', '--timeout-ms', '60000'],
  ...['metadata.max.age.ms=100', 'auto.commit.interval.ms=100'].flatMap((property) => ['--command-property', property]),
];

export async function followChanges(comparison: Comparison): Promise<void> {
  const run = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await startOurs(comparison, args).done;
    if (code !== 0) throw new Error(`${args.join(' ')}: ${stderr}`);
  };
  await createTopic(comparison, TOPIC, 1);
  await run('produce', TOPIC, 'a', 'b', 'c');
  const client = createKafkaClient(loadClientConfig({ servers: comparison.cluster.servers, file: undefined }, {}));
  const theirs = runTheirs(comparison, 'console-consumer', [...FOLLOWING, '--group', GROUP, '--max-messages', '4']);
  const ours = startOurs(comparison, ['kafka-console-consumer', ...FOLLOWING, '--max-messages', '5']);
  let printed = '';
  ours.process.stdout?.on('data', (chunk: Buffer) => void (printed += chunk.toString()));
  try {
    await comparison.check('a topic gets another partition', async () => {
      await until('both consumers have read the first partition', async () => {
        const request = { groupId: GROUP, topics: [{ name: TOPIC, partitionIndexes: [0] }] };
        const { topics } = await client.sendToCoordinator(GROUP, 'offsetFetch', request);
        return Number(topics[0]?.partitions[0]?.committedOffset) === 3 && printed.includes('c');
      });
      await run('kafka-topics', '--alter', '--topic', TOPIC, '--partitions', '2');
      await until('the partition exists', () =>
        run('produce', TOPIC, '--partition', '1', 'd').then(
          () => true,
          () => false,
        ),
      );
      const expected = linesOf((await theirs).stdout);
      await until('the record is printed', () => printed.includes('d'));
      return differenceOf('the records', expected, linesOf(printed));
    });
    // Java's consumer may take the new topic for a truncated one, and skip its records.
    await comparison.check('a topic is created again', async () => {
      await run('kafka-topics', '--delete', '--topic', TOPIC);
      await until('the topic is created again', () =>
        createTopic(comparison, TOPIC, 2).then(
          () => true,
          () => false,
        ),
      );
      await run('produce', TOPIC, '--partition', '0', 'e');
      const found = linesOf((await ours.done).stdout.toString()).join('');
      return found === 'abcde' ? undefined : `${found} is printed instead of abcde`;
    });
  } finally {
    ours.process.kill('SIGKILL');
    client.close();
  }
}
