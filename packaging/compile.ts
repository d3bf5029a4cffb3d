/**
 * `node compile.js FOLDER TARGET ARGUMENTS...` runs a command from the parts in FOLDER and stores V8's code caches of these parts
 * in TARGET. For `start`, the caches cover the startup of a broker with a topic and the first requests of a client. This runs in a
 * separate process, because the command ends its process. The argument `library.cjs` runs a test with the library instead.
 */
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { Broker } from '../src/library/broker.ts';
import { storeCompiled } from './compiled.ts';
import { type Compiled, LIBRARY_PART, loadCompiled, runCompiled } from './launcher.ts';

// By default, V8 discards the bytecode of functions that have not run for a while, such as the startup code.
setFlagsFromString('--no-flush-bytecode');

const [folder = '', target = ''] = process.argv.splice(2, 2);

/** The first requests of a client: ApiVersions version 3 and Metadata version 9. */
const HELLO = Buffer.from('00000017001200030000000100036b697400046b697404312e3000', 'hex');
const METADATA = Buffer.from('00000013000300090000000200036b6974000000000000', 'hex');

const write = process.stdout.write.bind(process.stdout);
process.stdout.write = (text: string | Uint8Array): boolean => {
  const port = /ready on \S+?:(\d+)/.exec(String(text))?.[1];
  if (port === undefined) return write(text);
  const socket = connect(Number(port), '127.0.0.1', () => void socket.write(HELLO));
  let answers = 0;
  socket.on('data', () => {
    if (++answers === 1) socket.write(METADATA);
    else socket.end();
  });
  socket.on('error', () => undefined);
  socket.on('close', () => process.exit());
  return true;
};

async function runTest(library: { readonly Broker: typeof Broker }): Promise<void> {
  const broker = await library.Broker.start({ port: 0, topics: { orders: 2 } });
  await broker.produce('orders', 'value', { key: 'key' });
  await broker.messages('orders');
  await broker.reset();
  await broker.stop();
}

function runLibrary(require: NodeJS.Require): readonly Compiled[] {
  const loaded = loadCompiled(folder, LIBRARY_PART, require);
  // A rejection ends this process with an error.
  void runTest(loaded.exports as Parameters<typeof runTest>[0]);
  return loaded.parts;
}

const requireModule = createRequire(join(folder, 'command.cjs'));
const parts = process.argv[2] === LIBRARY_PART ? runLibrary(requireModule) : runCompiled(folder, requireModule);
process.on('exit', () => {
  // Restores the default flag before storing, because V8 rejects caches that were created with
  // other flags.
  setFlagsFromString('--flush-bytecode');
  storeCompiled(parts, target);
});
