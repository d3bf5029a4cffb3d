/**
 * One process runs all programs of a client library. Each line of its input starts a run:
 * `PROGRAM careless|corrected NAME BOOTSTRAP ACKS`. NAME is the run's topic, group and client id.
 * After the run, the process prints
 * `NAME ok`, or NAME and the failure. Runs that overlap have the same brokers.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { endsWithThis } from '../../test/support/own-children.ts';
import { until } from '../until.ts';

export const ACKS_ALL = -1;

export type Variant = 'careless' | 'corrected';

export interface Client {
  /** Resolves with `ok` or the failure. */
  run(program: string, variant: Variant, round: number, bootstrap: string, acks?: number): Promise<string>;
  end(): void;
}

export function startClient([command = '', ...args]: readonly string[]): Client {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  endsWithThis(child);
  const results = new Map<string, string>();
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [name = '', ...words] = line.split(' ');
    results.set(name, words.join(' '));
  });
  return {
    run: (program, variant, round, bootstrap, acks = ACKS_ALL) => {
      const name = `${program}-${variant}-${round}${acks === ACKS_ALL ? '' : `-acks-${acks}`}`;
      results.delete(name);
      child.stdin.write(`${program} ${variant} ${name} ${bootstrap} ${acks}\n`);
      return until(`${name} ends`, () => {
        const end = child.exitCode ?? child.signalCode;
        if (end !== null) throw new Error(`${command} has ended with ${end}`);
        return results.get(name);
      });
    },
    end: () => void child.kill('SIGKILL'),
  };
}
