/**
 * Sends the requests of the ACL table in test/api/access to Apache Kafka, and checks the responses that `make test` expects.
 * `node build/compat/apache-kafka/acl-table.js --write` records them after a change of the table.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { ACL_TABLE_SETTINGS, createAclResources } from '../../test/api/access/acl-resources.ts';
import { ACL_RESPONSES_FILE, describeResponses, listUsers } from '../../test/api/access/acl-responses.ts';
import { ACL_TABLE } from '../../test/api/access/acl-table.ts';
import type { Ask } from '../../test/support/handlers.ts';
import { address, type PlainClient } from '../../test/support/plain-client.ts';
import { newDirectory, withBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { PASSWORD, UserClient } from './differential/stream/user-client.ts';
import { jarsOf } from './java.ts';
import { PLAIN_MODULE } from './secured-directory.ts';

const ACLS_BY_TITLE = new Map(ACL_TABLE.flatMap(listUsers).map(({ title, acls }) => [title, acls]));
const TITLES = [...ACLS_BY_TITLE.keys()];
const userNameOf = (title: string): string => `u${TITLES.indexOf(title)}`;

const askWith =
  (client: PlainClient): Ask =>
  (api, version, request) =>
    client.call(api, request, version, 'test');

async function playTable(askAsAdmin: Ask, brokerAddress: string, controllerAddress: string): Promise<string[]> {
  const creations = [...ACLS_BY_TITLE].flatMap(([title, acls]) =>
    acls.map((acl) => ({ ...acl, principal: `User:${userNameOf(title)}` })),
  );
  const { results } = await askAsAdmin('createAcls', 3, { creations });
  const failure = results.find(({ errorCode }) => errorCode !== 0);
  if (failure !== undefined) throw new Error(`an ACL was refused: ${failure.errorMessage}`);

  // The topics follow the ACLs in the metadata log, so a broker that serves them has all ACLs.
  const resources = await createAclResources(askAsAdmin);

  const lines: string[] = [];
  for (const row of ACL_TABLE) {
    const listener = address(row.isForController === true ? controllerAddress : brokerAddress);
    const clients: PlainClient[] = [];
    const rowLines = await describeResponses(row, resources, ({ title }) => {
      const client = new UserClient(listener, userNameOf(title));
      clients.push(client);
      return askWith(client);
    }).catch((error: unknown) => {
      throw new Error(`${row.api} v${row.version} got no response: ${String(error)}`);
    });

    for (const client of clients) client.close();
    lines.push(...rowLines);
  }
  return lines;
}

async function askApacheKafka(folder: string): Promise<string[]> {
  const brokerAddress = `127.0.0.1:${await freePort()}`;
  const controllerAddress = `127.0.0.1:${await freePort()}`;
  const passwords = TITLES.map((title) => `user_${userNameOf(title)}="${PASSWORD}"`).join(' ');
  const directory = await newDirectory(folder, [
    ...Object.entries(ACL_TABLE_SETTINGS).map((setting) => setting.join('=')),
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT,NODES:SASL_PLAINTEXT',
    'controller.listener.names=CONTROLLER,NODES',
    // The version of InitProducerId with two-phase commit is not stable.
    'unstable.api.versions.enable=true',
    'sasl.enabled.mechanisms=PLAIN',
    ...['users', 'nodes'].map((listener) => `listener.name.${listener}.plain.sasl.jaas.config=${PLAIN_MODULE} ${passwords};`),
  ]);
  const properties = readFileSync(directory.properties, 'utf8');
  writeFileSync(
    directory.properties,
    properties.replace(/^listeners=.*/m, `$&,USERS://${brokerAddress},NODES://${controllerAddress}`),
  );

  const play = (admin: PlainClient) => playTable(askWith(admin), brokerAddress, controllerAddress);
  return withBroker(directory, 'Apache Kafka', jarsOf('broker'), play, 'kill');
}

const checks = new Checks();
await checks.inFolder('the ACL table', async (folder) => {
  const lines = await askApacheKafka(folder);
  if (process.argv.includes('--write')) writeFileSync(ACL_RESPONSES_FILE, `${lines.join('\n')}\n`);

  const recordedLines = new Set(readFileSync(ACL_RESPONSES_FILE, 'utf8').split('\n'));
  for (const line of lines) {
    checks.check(
      line.split(' | ', 2).join(' with '),
      recordedLines.has(line) ? undefined : `${ACL_RESPONSES_FILE} lacks: ${line}`,
    );
  }
});
checks.end();
