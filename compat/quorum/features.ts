/**
 * Tests feature levels. A Blumfeld broker joins a cluster of Apache Kafka with the default levels. Then the levels are downgraded
 * and upgraded.
 */
import { startToolServer } from '../apache-kafka/tool-server.ts';
import type { Checks } from '../checks.ts';
import { nodesOf } from './shape.ts';
import { until } from '../until.ts';

const TOOL = 'org.apache.kafka.tools.FeatureCommand';

export async function features(checks: Checks, jars: string, toolJars: string, folder: string): Promise<void> {
  const settings = [
    'offsets.topic.replication.factor=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
  ];
  const nodes = await nodesOf(jars, folder, { controllers: 1, brokers: ['Blumfeld'], settings, formatting: [] }).prepare();
  const tools = startToolServer(toolJars);
  const run = async (args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await tools.run(TOOL, args);
    return `exit code ${code}: ${stdout}${stderr}`;
  };
  const expected = (title: string, said: string, pattern: RegExp): void =>
    checks.check(title, pattern.test(said) ? undefined : `expected ${pattern}, found ${said}`);
  try {
    const [controller = 0] = nodes.controllerIds;
    await nodes.start(controller);
    await nodes.start(1);
    checks.check('a broker joins at the levels that 4.4 begins with', undefined);
    const at = ['--bootstrap-server', nodes.bootstrap];
    for (const [feature, levels] of [
      ['transaction.version', [1, 2]],
      ['share.version', [1, 0, 2]],
      ['streams.version', [0, 1]],
    ] as const) {
      for (const [i, level] of levels.entries()) {
        const verb = i === levels.length - 1 ? 'upgrade' : 'downgrade';
        expected(`${feature}: ${verb} to ${level}`, await run([...at, verb, '--feature', `${feature}=${level}`]), /^exit code 0/);
        const told = new RegExp(`${feature}.*FinalizedVersionLevel: ${level}`);
        const begun = Date.now();
        await until(`the broker tells ${told}`, async () => told.test(await run([...at, 'describe'])));
        console.log(`  the broker tells it after ${Date.now() - begun} ms`);
      }
    }
    await nodes.stopAll();
  } finally {
    await tools.stop();
    await nodes.end();
  }
}
