/**
 * The error of a run that has no result. It carries the application's exits, which may show that it
 * has crashed.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { ProcessExit } from './trial.ts';

export class UnfinishedRunError extends Error {
  readonly exits: readonly ProcessExit[];

  constructor(cause: unknown, exits: readonly ProcessExit[]) {
    super(getErrorMessage(cause), { cause });
    this.exits = [...exits];
  }
}
