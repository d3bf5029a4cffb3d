/** client-metrics COMMAND...: fails unless the command's client pushes metrics. The command gets the broker's address. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { Broker } from '../../src/library/broker.ts';
import { until } from '../until.ts';

const SUBSCRIBE = 'kafka-configs --alter --entity-type client-metrics --entity-name all --add-config metrics=*,interval.ms=500';

const [program = '', ...args] = process.argv.slice(2);
await using broker = await Broker.start({ port: 0, control: { port: 0 }, topics: { orders: 1 } });
const { bootstrapServers, controlUrl } = broker;
const scrape = async (): Promise<string> => (await fetch(`${controlUrl}/metrics`)).text();

await promisify(execFile)(process.execPath, [
  'build/bin/main.cjs',
  ...SUBSCRIBE.split(' '),
  '--bootstrap-server',
  bootstrapServers,
]);
// The broker accepts client metrics only after a scrape.
await scrape();

const client = spawn(program, [...args, bootstrapServers], { stdio: ['pipe', 'inherit', 'inherit'] });
const exit = once(client, 'exit');
try {
  await until('the client has pushed metrics', async () => (await scrape()).includes('client_instance_id="') || undefined);
} finally {
  client.kill();
  await exit;
}
