/**
 * Measures the time until a new client has written its first record, if its first two bootstrap servers wait for their
 * controllers and the third is healthy. Prints the times, and checks only that each first send succeeds.
 *
 *   node build/compat/failover/first-record.js PROGRAMS [MAIN...]
 *
 * PROGRAMS is the output of `compat/failover/programs`. Each MAIN is the `main.cjs` of a build for the waiting node; by default,
 * this build. The builds take turns with each other, and with ports at which nothing listens.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { Broker } from '../../src/library/broker.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { lastAnswer, until } from '../until.ts';
import { Client, commandsIn } from './client.ts';
import { isAcknowledged } from './history.ts';

/** Most clients choose a bootstrap server by chance. */
const ROUNDS = Number(process.env['ROUNDS'] ?? 9);

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
const waitingNodes: ChildProcess[] = [];

/** Returns the addresses of the node's two listeners. */
async function startWaitingNode(main: string): Promise<string> {
  const addresses = [await freeAddress(), await freeAddress()];
  const env = {
    KAFKA_NODE_ID: '2',
    KAFKA_PROCESS_ROLES: 'broker',
    KAFKA_LISTENERS: `PLAINTEXT://${addresses[0]},SECOND://${addresses[1]}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,SECOND:PLAINTEXT,CONTROLLER:PLAINTEXT',
    KAFKA_CONTROLLER_QUORUM_VOTERS: `100@${await freeAddress()}`,
    KAFKA_INITIAL_BROKER_REGISTRATION_TIMEOUT_MS: '3600000',
  };
  const node = endsWithThis(spawn(process.execPath, [main, 'start', '--temporary', '--no-control'], { env }));
  waitingNodes.push(node);

  let log = '';
  node.stderr.on('data', (text: Buffer) => (log += text.toString()));
  await until(
    `${main} waits`,
    () => log,
    (text) => text.includes('waits for its controllers'),
  );
  return addresses.join();
}

/** Returns Infinity if the first send fails. */
async function measureMs(name: string, command: readonly string[], bootstrapServers: string): Promise<number> {
  const begunMs = Date.now();
  const client = new Client(name, command, bootstrapServers, 1, { roles: ['write'] });
  const first = await lastAnswer(
    () => client.lines.find(({ op }) => op === 'write'),
    (line) => line !== undefined || !client.isRunning,
  );
  await client.end();
  return first !== undefined && isAcknowledged(first) ? first.ms - begunMs : Infinity;
}

const [programs = '', ...mains] = process.argv.slice(2);
const commands = commandsIn(programs);
const checks = new Checks();
const healthy = await Broker.start({
  port: await freePort(),
  topics: Object.fromEntries([...commands.keys()].map((name) => [name, 1])),
});
try {
  const others = new Map([['closed ports', `${await freeAddress()},${await freeAddress()}`]]);
  for (const main of mains.length > 0 ? mains : ['build/bin/main.cjs']) others.set(main, await startWaitingNode(main));

  for (const [name, command] of commands) {
    const series = [...others].map(([what, servers]) => ({ what, servers, timesMs: [] as number[] }));
    for (let round = 0; round < ROUNDS; round++)
      for (const { servers, timesMs } of series)
        timesMs.push(await measureMs(name, command, `${servers},${healthy.bootstrapServers}`));

    for (const { what, timesMs } of series) {
      console.log(`-- ${name} beside ${what}: ${timesMs.sort((a, b) => a - b).join(', ')} ms`);
      checks.check(`${name} writes beside ${what}`, timesMs.includes(Infinity) ? 'a first send has failed' : undefined);
    }
  }
} finally {
  await Promise.all(waitingNodes.flatMap((node) => (node.kill() ? once(node, 'close') : [])));
  await healthy.stop();
}
checks.end();
