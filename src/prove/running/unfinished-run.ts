/** A run that has no result may still show that the application has crashed. */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { ProcessExit } from './trial.ts';

export class UnfinishedRunError extends Error {
  readonly exits: readonly ProcessExit[];

  constructor(cause: unknown, exits: readonly ProcessExit[]) {
    super(getErrorMessage(cause), { cause });
    this.exits = [...exits];
  }
}
