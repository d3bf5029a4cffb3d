/**
 * Kills a broker at every named step of the transaction coordinator with `kill -9`. After the restart, the transaction must be
 * committed in all partitions, or aborted in all of them.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { TransactionStepName } from '../../src/host/transactions/transaction-steps.ts';
import { pathOfModule } from '../support/locations.ts';
import { FEW_PARTITIONS, OneTransaction } from '../support/one-transaction.ts';
import { endsWithThis } from '../support/own-children.ts';
import { NoAnswer, PlainClient } from '../support/plain-client.ts';

const DYING = pathOfModule('test/support/dying-broker.ts');

/**
 * The steps at which the broker is killed, during a commit or an abort. `isDecided` is true if the decision must be stored by
 * then.
 */
const STEPS: readonly (readonly [step: TransactionStepName, committed: boolean, isDecided: boolean])[] = [
  ['Empty', true, false],
  ['Ongoing', true, false],
  ['PrepareCommit', true, false],
  ['PrepareAbort', false, false],
  ['prepared', true, true],
  ['prepared', false, true],
  ['marked', true, true],
  ['marked', false, true],
  ['CompleteCommit', true, true],
  ['CompleteAbort', false, true],
  ['completed', true, true],
];

function over(client: PlainClient): OneTransaction {
  return new OneTransaction({
    ask: (name, version, request) => client.call(name, request, version, 'test'),
    wait: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  });
}

async function portOf(child: ChildProcess): Promise<number> {
  const [line] = (await once(child.stdout ?? child, 'data')) as [Buffer];
  return Number(line.toString());
}

describe('kill -9 of a transaction coordinator', function () {
  this.timeout(60_000);
  for (const [step, committed, isDecided] of STEPS) {
    it(`at ${step} of ${committed ? 'a commit' : 'an abort'} leaves the same outcome in all partitions`, async () => {
      const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-kill-'));
      const args = [DYING, dataDir, step, JSON.stringify(FEW_PARTITIONS)];
      const child = endsWithThis(spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] }));
      const ended = once(child, 'exit');
      try {
        const dying = new PlainClient({ host: '127.0.0.1', port: await portOf(child) });
        await over(dying).prepare();
        await over(dying)
          .run(committed, false)
          .catch((error: unknown) => {
            if (!(error instanceof NoAnswer)) throw error;
          });
        dying.close();
        const [, signal] = (await ended) as [number | null, string | null];
        expect(signal).to.equal('SIGKILL');
        await using broker = await Broker.start({ port: 0, dataDir, settings: FEW_PARTITIONS });
        const port = Number(broker.bootstrapServers.slice(broker.bootstrapServers.lastIndexOf(':') + 1));
        const client = new PlainClient({ host: '127.0.0.1', port });
        await over(client).expectWhole(step, committed, isDecided);
        client.close();
      } finally {
        child.kill('SIGKILL');
        await ended;
        rmSync(dataDir, { recursive: true, force: true });
      }
    });
  }
});
