/**
 * Measures three combined nodes of Apache Kafka, and then of Blumfeld: their startup, their memory, and the time from the death
 * of the quorum's leader to the next committed change. The quorum has its default timeouts.
 */
import { join } from 'node:path';
import { residentMbOf } from '../bench/brokers.ts';
import { median } from '../bench/samples.ts';
import type { BrokerName } from '../brokers.ts';
import { type Checks, reportAim } from '../checks.ts';
import { Ledger } from './ledger.ts';
import { nodesOf } from './shape.ts';
import { commitChange, electedLeader, replicatedOffset } from './voters.ts';

interface Figures {
  readonly startMs: number;
  readonly residentMb: number;
  /** The system closes the connections of a killed leader. */
  readonly killedMs: readonly number[];
  /** A suspended leader stays silent, like a machine that has lost power. */
  readonly silentMs: readonly number[];
}

const DEATHS = 3;
const MAX_MEMORY_PERCENT = 25;

const listed = (all: readonly number[]): string => all.map((one) => one.toFixed(0)).join(', ');

export async function beside(checks: Checks, jars: string, folder: string): Promise<void> {
  const theirs = await measure('Apache Kafka', jars, join(folder, 'apache-kafka'));
  const ours = await measure('Blumfeld', jars, join(folder, 'blumfeld'));
  const compare = (what: string, of: (figures: Figures) => number): [name: string, percent: number] => [
    `${what} (Blumfeld ${of(ours).toFixed(0)}, Apache Kafka ${of(theirs).toFixed(0)})`,
    (100 * of(ours)) / of(theirs),
  ];

  reportAim(...compare('ms until three nodes answer', ({ startMs }) => startMs), 10, '%');
  reportAim(...compare('median ms from a killed leader to the next commit', ({ killedMs }) => median(killedMs) ?? NaN), 100, '%');
  reportAim(...compare('median ms from a silent leader to the next commit', ({ silentMs }) => median(silentMs) ?? NaN), 100, '%');

  const [name, percent] = compare('resident MB of three nodes', ({ residentMb }) => residentMb);
  checks.check(name, percent <= MAX_MEMORY_PERCENT ? undefined : `Blumfeld may use at most ${MAX_MEMORY_PERCENT} %`);
}

async function measure(kind: BrokerName, jars: string, folder: string): Promise<Figures> {
  const shape = { controllers: [kind, kind, kind], brokers: [], isCombined: true, hasListedVoters: true };
  const nodes = await nodesOf(jars, folder, { ...shape, javaOf: () => ({ isServer: true }) }).prepare();
  const ledger = new Ledger(nodes);
  const failoverMs = async (end: (id: number) => void | Promise<void>, restore: (id: number) => void | Promise<void>) => {
    await commitChange(nodes.controllers());
    await replicatedOffset(nodes.controllers(), nodes.controllerIds);
    const leader = await electedLeader(nodes.controllers());
    const begun = performance.now();
    await end(leader);
    await commitChange(nodes.controllers(leader));
    const ms = performance.now() - begun;
    await restore(leader);
    await ledger.add();
    return ms;
  };
  try {
    const begun = performance.now();
    await nodes.startAll();
    const startMs = performance.now() - begun;
    await ledger.open();
    const residentMb = nodes.controllerIds.reduce((sum, id) => sum + residentMbOf(nodes.processOf(id).pid), 0);
    const killedMs: number[] = [];
    const silentMs: number[] = [];
    for (let death = 0; death < DEATHS; death++) {
      silentMs.push(
        await failoverMs(
          (id) => nodes.signal(id, 'SIGSTOP'),
          (id) => nodes.signal(id, 'SIGCONT'),
        ),
      );
      killedMs.push(
        await failoverMs(
          (id) => nodes.kill(id),
          (id) => nodes.start(id),
        ),
      );
    }
    console.log(`  ${kind}: ${listed(killedMs)} ms after a kill, ${listed(silentMs)} ms after a suspension`);
    return { startMs, residentMb, killedMs, silentMs };
  } finally {
    ledger.close();
    await nodes.end();
  }
}
