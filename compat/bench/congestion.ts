/**
 * Runs the part `congestion`: the reads from the page cache, as on a machine with BBR and as on one with CUBIC.
 * `node build/compat/bench/congestion.js BROKER-JARS TOOL-JARS FRANZ-GO LIBRDKAFKA`
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { temporaryFolder } from '../temporary-folder.ts';
import { type BenchedBroker, BOTH, remove, startNew } from './brokers.ts';
import { franzGo, type Installed } from './clients.ts';
import { Journal } from './journal.ts';
import { type Filled, type Load, LOADS } from './loads.ts';
import { fillTopic, newName, sampled } from './measures.ts';
import { inTurn, ROUNDS } from './options.ts';

const CONGESTION_CONTROLS = ['BBR', 'CUBIC'];
const TOPIC = 'filled';

const [jars = '', tools = '', franzGoPath = '', librdkafka = ''] = process.argv.slice(2);
const installed: Installed = { tools, franzGo: franzGoPath, librdkafka };
const journal = new Journal('congestion');
const folder = temporaryFolder('bench');

const isCachedRead = (load: Load): load is Load & { readonly reads: Filled } =>
  load.reads?.from === 'page cache' && load.reads.size === 1024;

async function measureWith(congestionControl: string): Promise<void> {
  // The brokers inherit this variable.
  process.env['CONGESTION_CONTROL'] = congestionControl.toLowerCase();
  const brokers = new Map<string, BenchedBroker>();

  async function getFilledBroker(name: (typeof BOTH)[number], filled: Filled): Promise<BenchedBroker> {
    const known = brokers.get(name);
    if (known !== undefined) return known;

    const broker = await startNew(join(folder, newName('broker')), name, jars);
    brokers.set(name, broker);
    journal.say(await fillTopic(installed, broker, TOPIC, filled));
    return broker;
  }

  try {
    for (const round of ROUNDS) {
      for (const load of LOADS.filter(isCachedRead)) {
        for (const name of inTurn(round, BOTH)) {
          await journal.measure(`${load.name}, ${congestionControl}`, name, async () => {
            const broker = await getFilledBroker(name, load.reads);
            const { address, dataDir = '' } = broker;
            await franzGo(installed, address, 'cache', { folder: join(dataDir, `${TOPIC}-0`) });
            return sampled(broker, [...brokers.values()], load, () => load.run({ installed, address, topic: TOPIC }));
          });
        }
      }
    }
  } finally {
    for (const broker of brokers.values()) await broker.kill();
  }
}

try {
  const library = join(folder, 'congestion.so');
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, 'compat/bench/congestion.c']);
  process.env['LD_PRELOAD'] = library;

  for (const congestionControl of CONGESTION_CONTROLS) await measureWith(congestionControl);
} finally {
  delete process.env['LD_PRELOAD'];
  remove(folder);
}
journal.end();
