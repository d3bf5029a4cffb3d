/**
 * Runs a broker that kills itself with SIGKILL at a given step of the transaction coordinator. It first prints its port.
 * `node dying-broker.js DIRECTORY STEP SETTINGS`, with the settings as JSON
 */
import type { Broker } from '../../src/library/broker.ts';
import { urlOfBundle } from './locations.ts';

const [dataDir, deadly, settings] = process.argv.slice(2);
if (dataDir === undefined || deadly === undefined || settings === undefined)
  throw new Error('name the directory, the step and the settings');
// The bundled library starts in a third of the time.
const library = (await import(urlOfBundle('broker.js'))) as { readonly Broker: typeof Broker };
const broker = await library.Broker.start({
  port: 0,
  dataDir,
  settings: JSON.parse(settings) as Record<string, string>,
  onTransactionStep: (step) => {
    if (step === deadly) process.kill(process.pid, 'SIGKILL');
  },
});
console.log(broker.bootstrapServers.slice(broker.bootstrapServers.lastIndexOf(':') + 1));
