/**
 * Compares a broker of Apache Kafka and a Blumfeld broker in the same cluster. Runs Apache Kafka's tools against each of them,
 * and compares the output. This includes changes that the broker forwards to the controller. The changes for the two brokers
 * differ only in a digit.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ApiName } from '../../src/wire/generated/apis.ts';
import { PlainClient } from '../../test/support/plain-client.ts';
import { startToolServer } from '../apache-kafka/tool-server.ts';
import type { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { Admin } from './admin.ts';
import type { Nodes } from '../nodes.ts';
import { nodesOf } from './shape.ts';
import { type Asked, ASKED, REQUESTS } from './tool-steps.ts';
import { pause } from '../until.ts';

/** How long a step is repeated, because the metadata of both brokers can be slightly older than that of the controller. */
const PATIENCE_MS = 20_000;

/** The two brokers. All names that are created through a broker contain its digit. */
const PLACES = [
  { at: 1, digit: '1' },
  { at: 2, digit: '2' },
] as const;

/** These users can authenticate. Their password is the same as their name. Clients that do not authenticate are super users. */
const USERS = ['alice', 'carol'] as const;

const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

/** Returns the settings for a client that authenticates as `user`. */
const loginOf = (user: string): readonly string[] => [
  'security.protocol=SASL_PLAINTEXT',
  'sasl.mechanism=PLAIN',
  `sasl.jaas.config=${module} username="${user}" password="${user}";`,
];

/** Settings with which brokers authenticate to the controllers. */
const ACCESS = [
  'listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
  'sasl.mechanism.controller.protocol=PLAIN',
  'listener.name.controller.sasl.enabled.mechanisms=PLAIN',
  `listener.name.controller.plain.sasl.jaas.config=${module} username="node" password="node" user_node="node";`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS;User:node',
  'delegation.token.secret.key=of-all-nodes',
];

const withUsers = (port: number, securedPort: number): readonly string[] => [
  `listeners=PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${securedPort}`,
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=${module} ${USERS.map((user) => `user_${user}="${user}"`).join(' ')};`,
];

export async function tools(checks: Checks, jars: string, toolJars: string, folder: string): Promise<void> {
  const securedPorts = [await freePort(), await freePort(), await freePort()];
  const nodes = await nodesOf(jars, folder, {
    controllers: 1,
    brokers: ['Apache Kafka', 'Blumfeld', 'Blumfeld'],
    settings: ACCESS,
    settingsOf: ({ id, port, isController }) => (isController === true ? [] : withUsers(port, securedPorts[id - 1] ?? 0)),
  }).open();
  const server = startToolServer(toolJars);
  const admin = new Admin(nodes);
  const run = async (asked: Asked, at: number, digit: string): Promise<string> => {
    if (asked.settled === true) await admin.allInSync();
    const own = (text: string): string => text.replaceAll('N', digit);
    const file = join(folder, 'tool-input.json');
    if (asked.file !== undefined) writeFileSync(file, asked.file.replaceAll('through-N', `through-${digit}`));
    const login = join(folder, 'login.properties');
    if (asked.user !== undefined) writeFileSync(login, loginOf(asked.user).join('\n'));
    const port = asked.user === undefined ? nodes.portOf(at) : securedPorts[at - 1];
    const placeholders = new Map([
      ['AT', `127.0.0.1:${port}`],
      ['FILE', file],
      ['LOGIN', login],
    ]);
    const args = asked.args.map((arg) => placeholders.get(arg) ?? own(arg));
    const { code, stdout, stderr } = await server.run(`org.apache.kafka.tools.${asked.main}`, args);
    const lines = `exit code ${code}\n${stdout}${stderr}`.split('\n').filter((line) => !/^\s+at /.test(line));
    let text = lines.map(readable).join('\n');
    for (const id of [...nodes.brokerIds, ...nodes.controllerIds]) text = text.replaceAll(`:${nodes.portOf(id)}`, `:PORT-${id}`);
    for (const [pattern, instead] of MASKS) text = text.replaceAll(pattern, instead);
    for (const mask of asked.masks ?? []) text = text.replaceAll(mask, 'MASKED');
    return text.split('\n').sort().join('\n');
  };
  try {
    for (const asked of ASKED) {
      const deadline = Date.now() + (asked.changes === true ? 0 : PATIENCE_MS);
      for (;;) {
        const theirs = await run(asked, 1, '1');
        const ours = await run(asked, 2, '2');
        if (process.env['SHOW'] !== undefined) console.log(`### ${asked.main} ${asked.args.join(' ')}\n${ours}`);
        const fault = theirs === ours ? undefined : difference(theirs, ours);
        if (fault !== undefined && Date.now() < deadline) {
          await pause(100);
          continue;
        }
        const wanted = asked.says?.test(ours) === false ? `expected ${asked.says}, found ${ours}` : undefined;
        checks.check(
          `${asked.main} ${asked.args.join(' ')}${asked.user === undefined ? '' : ` as ${asked.user}`}`,
          fault ?? wanted,
        );
        break;
      }
    }
    for (const { title, api, version, request } of REQUESTS) {
      const said: string[] = [];
      for (const { at } of PLACES) said.push(await requested(nodes, at, api, version, request));
      checks.check(title, said[0] === said[1] ? undefined : difference(said[0] ?? '', said[1] ?? ''));
    }
    await nodes.stopAll();
  } finally {
    admin.close();
    await server.stop();
    await nodes.end();
  }
}

/** Replaces the broker's names and ports, and the controller's description of the connection. */
const MASKS = [
  [/\b(through|more|dora|hers|nothing)-\d/g, '$1-N'],
  [/(TopicId: )[\w-]{22}/g, '$1ID'],
  [/(--bootstrap-server 127\.0\.0\.1:)(?:PORT-)?\d+/g, '$1PORT'],
  [/Request Request\(.*\) needs/g, 'Request needs'],
] as const;

/** Sorts the parts of a line, because the partitions of a log directory are listed in any order. */
function readable(line: string): string {
  if (!line.startsWith('{"brokers"')) return line.replaceAll(/\s+/g, ' ').trim();
  const { brokers } = JSON.parse(line) as { brokers: { logDirs: { partitions: { partition: string }[] }[] }[] };
  for (const { partitions } of brokers.flatMap(({ logDirs }) => logDirs))
    partitions.sort((a, b) => (a.partition < b.partition ? -1 : 1));
  return JSON.stringify(brokers);
}

async function requested(nodes: Nodes, at: number, api: ApiName, version: number, request: object): Promise<string> {
  const client = new PlainClient(nodes.addressOf(at));
  try {
    const answer = await client.call(api, request, version, 'tools');
    return JSON.stringify(answer, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value), 1);
  } catch (error) {
    return String(error);
  } finally {
    client.close();
  }
}

function difference(theirs: string, ours: string): string {
  const a = theirs.split('\n');
  const b = ours.split('\n');
  const at = Array.from({ length: Math.max(a.length, b.length) }, (_unused, i) => i).find((i) => a[i] !== b[i]) ?? 0;
  return `line ${at + 1}\n    Apache Kafka: ${a[at] ?? '(none)'}\n    Blumfeld:     ${b[at] ?? '(none)'}`;
}
