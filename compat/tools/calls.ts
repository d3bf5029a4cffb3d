/**
 * Compares Blumfeld's replacements for Apache Kafka's tools with the original tools. Each runs against its own broker. The exit
 * codes and the standard output must be equal.
 */
import { runClient } from '../../test/support/client-command.ts';
import type { ToolServer } from '../apache-kafka/tool-server.ts';
import { startBlumfeld } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { type Scenario, SCENARIOS, TOOLS } from './scenarios.ts';

interface Output {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Enables ACLs. All clients are super users. */
const SETTINGS = ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users=User:ANONYMOUS'];

/**
 * Matches a deprecation warning for `--property`. Apache Kafka 4.2 and later print it to standard output, between the records.
 */
const DEPRECATION = /^.*--property is deprecated.*\n/gm;

/** Java repeats the arguments in an error. Blumfeld hides the value of `--add-config` there, which may contain passwords. */
const ADDED_CONFIGS = /(?<=^Error while executing config command with args '.*--add-config )[^ ']+/m;

const withHiddenConfigs = (output: Output): Output => ({ ...output, stderr: output.stderr.replace(ADDED_CONFIGS, '[hidden]') });

/** Makes the output comparable. Java prints the elements of hash tables in any order, and adds the class name to errors. */
function comparable({ code, stdout, stderr }: Output, address: string): string[] {
  const said = stdout.replaceAll(DEPRECATION, '');
  const text = (code === 0 || said.trim() !== '' ? said : (stderr.split('\n')[0] ?? ''))
    .replaceAll(address, 'ADDRESS')
    // Without a terminal, Java's question ends with a NullPointerException. Blumfeld names the cause.
    .replace(/(?<=\(y\/n\)\nError while executing ACL command:).*/s, '')
    .replaceAll(/TopicId: [\w-]{22}/g, 'TopicId: ID')
    .replaceAll(/(?<=(?:Configs|options|Valid \w+ are): ).*$/gm, (list) => list.split(/, ?/).toSorted().join())
    .replaceAll(/(?<=^Quota configs for .* are ).*$/gm, (list) => list.split(', ').toSorted().join())
    .replaceAll(/(?<=Cluster ?I[dD]: +|"directoryId": ")[\w-]{22}/g, 'ID')
    .replaceAll(/(?<=^\d+ *\t)[\w-]{22}.*(?=Leader)/gm, 'ID')
    .replaceAll(/(?<=localhost:|127\.0\.0\.1 +)\d+/g, 'PORT')
    // The console consumer's random group id selects a partition of this topic.
    .replaceAll(/(?<=^__consumer_offsets:\d+:)\d+/gm, 'N')
    .replaceAll(/"(?:logDir|size)":[^,}]*/g, '')
    .replaceAll(/^ (?=\t\()/gm, '')
    .replaceAll(/(?<=^(?:LeaderEpoch|HighWatermark): +)\d+/gm, 'N')
    .replaceAll(/(?<=^500 records sent, ).*$/gm, (numbers) => numbers.replaceAll(/[\d.]+(?!\d*th)/g, 'N'))
    .replaceAll(/(?<=\{)"(?:brokers|version)".*\}$/gm, (json) =>
      json
        .split(/[{},[\]]+/)
        .toSorted()
        .join(),
    )
    .replace(/^org\.apache\.kafka\.[\w.]+: /, '');
  return [`exit code ${code}`, ...text.split('\n').toSorted()];
}

/** Returns the arguments of a call. The tool ClusterTool expects its options after the command. */
function argumentsOf({ tool, args, host }: Scenario, address: string): string[] {
  const at = ['--bootstrap-server', host === undefined ? address : address.replace(/^.*(?=:)/, host)];
  const words = args === '' ? [] : args.split(' ');
  return tool === 'cluster' ? [...words, ...at] : [...at, ...words];
}

async function compare(
  scenario: Scenario,
  java: ToolServer,
  [theirs, ours]: readonly [string, string],
): Promise<string | undefined> {
  const { tool, input = '' } = scenario;
  const expected = comparable(withHiddenConfigs(await java.run(TOOLS[tool], argumentsOf(scenario, theirs), input)), theirs);
  const { code, stdout, stderr } = await runClient(ours, [`kafka-${tool}`, ...argumentsOf(scenario, ours)], input);
  const found = comparable({ code, stdout: stdout.toString(), stderr }, ours);
  if (expected.join('\n') === found.join('\n')) return undefined;
  const missing = expected.filter((line) => !found.includes(line)).map((line) => `- ${line}`);
  const added = found.filter((line) => !expected.includes(line)).map((line) => `+ ${line}`);
  return [...missing, ...added].join('\n') || 'lines are repeated';
}

export async function compareCalls(java: ToolServer, checks: Checks): Promise<void> {
  const folders = [temporaryFolder('tools-java'), temporaryFolder('tools-blumfeld')];
  const brokers = [await startBlumfeld(folders[0] ?? '', SETTINGS), await startBlumfeld(folders[1] ?? '', SETTINGS)];
  try {
    const addresses = [brokers[0]?.address ?? '', brokers[1]?.address ?? ''] as const;
    for (const [i, scenario] of SCENARIOS.entries()) {
      const name = `${i + 1} kafka-${scenario.tool} ${scenario.args}`;
      try {
        checks.check(name, await compare(scenario, java, addresses));
      } catch (error) {
        checks.broke(name, error);
      }
    }
  } finally {
    for (const broker of brokers) await broker.stop();
    for (const folder of folders) removeFolder(folder);
  }
}
