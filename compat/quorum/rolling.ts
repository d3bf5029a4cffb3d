/**
 * Runs the commands of the migration in docs/reference/cluster.md line by line. While clients write and read, the brokers of an
 * Apache Kafka cluster are replaced by Blumfeld one at a time, and then by Apache Kafka again. The data directories stay the
 * same.
 */
import { startToolServer } from '../apache-kafka/tool-server.ts';
import type { BrokerName } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { type Act, underLoad } from './load.ts';
import { PAGE, readBlocks } from './manual.ts';
import { nodesOf } from './shape.ts';
import { until } from '../until.ts';

export async function rolling(checks: Checks, jars: string, toolJars: string, folder: string, seed: number): Promise<void> {
  const commands = readBlocks('Migrate a running cluster', 2).map((block) => block.trim().split('\n'));
  const nodes = await nodesOf(jars, folder, { controllers: 1, brokers: ['Apache Kafka', 'Apache Kafka', 'Apache Kafka'] }).open();
  const tools = startToolServer(toolJars);

  const follow = async (command: string, id: number): Promise<void> => {
    if (command === 'kafka-server-stop.sh' || command === 'kill -TERM PID') return nodes.stop(id);
    if (command === 'blumfeld start broker-1.properties --kafka-defaults') return nodes.start(id, 'Blumfeld');
    if (command === 'kafka-server-start.sh -daemon broker-1.properties') return nodes.start(id, 'Apache Kafka');
    const [tool, ...args] = command.replace('broker-1:9092', `127.0.0.1:${nodes.portOf(id)}`).split(' ');
    if (tool !== 'kafka-topics.sh') throw new Error(`${PAGE} has a command that this suite cannot follow: ${command}`);
    await until(`nothing said by ${command}`, async () => {
      const { code, stdout } = await tools.run('org.apache.kafka.tools.TopicCommand', args);
      return code === 0 && stdout.trim() === '';
    });
  };
  const acts = (['Blumfeld', 'Apache Kafka'] as const).flatMap((kind: BrokerName, way) =>
    nodes.brokerIds.map(
      (id): Act => ({
        title: `broker ${id} becomes one of ${kind}`,
        run: async () => {
          for (const command of commands[way] ?? []) await follow(command, id);
        },
      }),
    ),
  );
  try {
    await underLoad(checks, nodes, seed, acts);
  } finally {
    await tools.stop();
    await nodes.end();
  }
}
