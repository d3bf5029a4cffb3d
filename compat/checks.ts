/** Prints the result of each check. The last line is `N passed, M failed`, from which `compat/run` computes the totals. */
import { removeFolder, temporaryFolder } from './temporary-folder.ts';

const MOST_LINES = 20;

export class Checks {
  passed = 0;
  private failed = 0;

  /** Reports the result of a check. `fault` describes a failure, and is undefined if the check has passed. */
  readonly check = (name: string, fault: string | undefined): void => {
    if (fault === undefined) this.passed++;
    else this.failed++;
    console.log(fault === undefined ? `ok ${name}` : `not ok ${name}\n    ${shown(fault)}`);
  };

  /** Reports a check that failed because of an unexpected error. */
  readonly broke = (name: string, error: unknown): void =>
    this.check(name, error instanceof Error ? (error.stack ?? error.message) : String(error));

  /** Runs `work` in a temporary folder. If it throws, the check `name` has failed. */
  async inFolder(name: string, work: (folder: string) => void | Promise<void>): Promise<void> {
    const folder = temporaryFolder('checks');
    try {
      await work(folder);
    } catch (error) {
      this.broke(name, error);
    } finally {
      removeFolder(folder);
    }
  }

  /** Prints the totals, and sets the exit code. */
  end(): void {
    console.log(`${this.passed} passed, ${this.failed} failed`);
    process.exitCode = this.failed === 0 ? 0 : 1;
  }
}

/**
 * Prints a figure that depends on the load of the machine, such as a wall time, and whether it has met its aim. It is no check,
 * because a busy machine would fail it.
 */
export function reportAim(name: string, value: number, maxValue: number, unit: string): void {
  const verdict = value <= maxValue ? 'aim met' : 'aim missed, which fails no check';
  console.log(`${verdict}: ${name}: ${Number(value.toFixed(1))} ${unit}, for an aim of at most ${maxValue} ${unit}`);
}

const shown = (fault: string): string => fault.trim().split('\n').slice(0, MOST_LINES).join('\n    ');
