/**
 * Measures the longest wait of a light client while another client causes a heavy load. Each round has a new broker of each kind.
 * `node build/compat/bench/pauses.js BROKER-JARS FRANZ-GO`
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../test/support/own-children.ts';
import type { BrokerName } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { pause } from '../until.ts';
import { BOTH, remove, startNew } from './brokers.ts';
import { franzGo } from './clients.ts';
import { HEAVY_LOADS, type Target } from './heavy-loads.ts';
import { Journal } from './journal.ts';
import { inTurn, ROUNDS, SECONDS } from './options.ts';

/** A broker may go on working after its response. */
const AFTERMATH_MS = 300;

const [jars = '', franzGoPath = ''] = process.argv.slice(2);
const installed = { tools: '', franzGo: franzGoPath, librdkafka: '' };
const journal = new Journal('pauses');

interface Light {
  /** Returns the longest wait since this time, and the most CPU time of the broker's main thread during a wait. */
  worstSince(timeMs: number): Promise<{ readonly waitMs: number; readonly loopMs: number }>;
  stop(): void;
}

/** Starts the light client in its own process, and waits for the end of its warm-up. */
async function startLight({ broker, go }: Target): Promise<Light> {
  await go('create', { topic: 'light' });
  const flags = ['-topic=light', `-seconds=${SECONDS}`, `-pid=${broker.pid}`];
  const child = endsWithThis(spawn(franzGoPath, [broker.address, 'light', ...flags]));
  let errors = '';
  child.stderr.on('data', (chunk) => (errors += String(chunk)));
  child.stdin.on('error', () => undefined);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const limit = setTimeout(() => child.kill(), 60_000);
    const line = await lines.next();
    clearTimeout(limit);
    if (line.done === true) throw new Error(`the light client has ended: ${errors}`);
    return line.value;
  };
  await nextLine();
  return {
    worstSince: async (timeMs) => {
      child.stdin.write(`${timeMs}\n`);
      const [waitMs = Number.NaN, loopMs = Number.NaN] = (await nextLine()).split(' ').map(Number);
      return { waitMs, loopMs };
    },
    stop: () => void child.kill(),
  };
}

async function startTarget(folder: string, name: BrokerName): Promise<Target> {
  const controlPort = await freePort();
  const registryPort = await freePort();
  const token = randomUUID();
  const broker = await startNew(folder, name, jars, {
    flags: ['--schema-registry', String(registryPort)],
    controlPort,
    environment: { BLUMFELD_CONTROL_TOKEN: token },
  });
  return {
    broker,
    controlUrl: `http://127.0.0.1:${controlPort}`,
    registryUrl: `http://127.0.0.1:${registryPort}`,
    token,
    created: new Set(),
    go: (kind, flags) => franzGo(installed, broker.address, kind, flags),
  };
}

async function measureRound(name: BrokerName, round: number): Promise<void> {
  const folder = temporaryFolder('bench');
  let target: Target | undefined;
  let light: Light | undefined;
  const end = async (): Promise<void> => {
    light?.stop();
    await target?.broker.kill();
    remove(folder);
    light = undefined;
    target = undefined;
  };
  for (const load of HEAVY_LOADS.filter(({ kafkaRounds = round }) => name === 'Blumfeld' || round <= kafkaRounds))
    await journal.measure(load.name, name, async () => {
      if (load.needsNewBroker === true) await end();
      target ??= await startTarget(folder, name);
      light ??= await startLight(target);
      await load.prepare?.(target);
      const begun = Date.now();
      const { from = begun, note } = await load.run(target);
      await pause(AFTERMATH_MS);
      const { waitMs, loopMs } = await light.worstSince(from);
      const hasLoop = load.hasLoopTime === true && name === 'Blumfeld';
      const figures = { 'longest wait, ms': waitMs, ...(hasLoop && { "event loop's CPU time during a wait, ms": loopMs }) };
      return { figures, ...(note !== undefined && { note }) };
    });
  await end();
}

for (const round of ROUNDS) {
  journal.say(`round ${round} of ${ROUNDS.length}`);
  for (const name of inTurn(round, BOTH)) await measureRound(name, round);
}
journal.end();
