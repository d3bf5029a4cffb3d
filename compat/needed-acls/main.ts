/** Passes the ACLs that `blumfeld run --report` prints to `Judge.java`. The arguments are the command that starts Java. */
import { spawnSync } from 'node:child_process';
import { splitShellWords } from '../../src/basics/shell-words.ts';
import { runCommand } from '../../test/support/child-broker.ts';
import { jarsOf } from '../apache-kafka/java.ts';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';

const APPLICATIONS = ['billing', 'counter', 'tally'];
const MAX_ACLS_PER_APPLICATION = 30;
const [javaProgram = '', ...javaFlags] = process.argv.slice(2);

/** Returns a line for each command: the application and the arguments, separated by tabs. */
async function collectAclCommands(): Promise<string> {
  const { code, stderr } = await runCommand(['run', '--report', '--', javaProgram, ...javaFlags, 'Application', ...APPLICATIONS])
    .ended;
  console.log(stderr);
  if (code !== 0) throw new Error(`the applications have ended with ${code} on Blumfeld`);

  const commandLines = new Set<string>();
  let application: string | undefined;
  for (const line of stderr.split('\n')) {
    const [firstWord, ...args] = splitShellWords(line);
    if (firstWord === '#') application = APPLICATIONS.find((name) => args.at(-1)?.includes(name));
    if (firstWord !== 'kafka-acls' || application === undefined) continue;

    commandLines.add([application, ...args].join('\t').replace('User:ANONYMOUS', `User:${application}`));
  }
  return [...commandLines].join('\n');
}

async function judgeOnApacheKafka(commands: string, folder: string): Promise<void> {
  const port = await freePort();
  const loginAddress = `127.0.0.1:${await freePort()}`;
  const users = APPLICATIONS.flatMap((name) => [
    name,
    ...Array.from({ length: MAX_ACLS_PER_APPLICATION }, (_unused, index) => `${name}${index}`),
  ]);
  const passwords = users.map((user) => `user_${user}="secret"`).join(' ');

  const directory = await newDirectory(folder, [
    ...FEW_INTERNAL_PARTITIONS,
    `listeners=PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://${loginAddress},CONTROLLER://127.0.0.1:CONTROLLER-PORT`,
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms=PLAIN',
    `listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ${passwords};`,
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ]);
  const kafka = await startApacheKafka({ ...directory, port }, jarsOf('broker'));

  try {
    const args = [...javaFlags, 'Judge', kafka.address, loginAddress, ...APPLICATIONS];
    const { status } = spawnSync(javaProgram, args, { input: commands, stdio: ['pipe', 'inherit', 'inherit'] });
    process.exitCode = status ?? 1;
  } finally {
    await kafka.kill();
  }
}

const folder = temporaryFolder('needed-acls');
javaFlags.push(`-Djava.io.tmpdir=${folder}`);
try {
  await judgeOnApacheKafka(await collectAclCommands(), folder);
} finally {
  removeFolder(folder);
}
