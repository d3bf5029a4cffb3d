/**
 * Names the steps of the transaction coordinator, and reports each step when it happens. Tests stop
 * a broker at every step and check that the transaction is atomic. If there is no observer, the
 * coordinator runs without this code.
 */
import type { TransactionMachine } from '../../machine/transaction/transaction-machine.ts';

/**
 * The steps that `onStep` reports. A state name such as 'Ongoing': a record with this state is
 * appended. 'prepared': the record with the decision to commit or abort is committed in the log.
 * 'marked': some partitions have their marker. 'completed': the CompleteCommit or CompleteAbort
 * record is committed in the log.
 */
export const TRANSACTION_STEPS = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'prepared',
  'marked',
  'CompleteCommit',
  'CompleteAbort',
  'completed',
] as const;

export type TransactionStepName = (typeof TRANSACTION_STEPS)[number];

export function withStepObserver(
  machine: TransactionMachine,
  onStep: (step: TransactionStepName) => void,
): TransactionMachine {
  const originalApply = machine.apply.bind(machine);
  const originalOnStored = machine.onStored.bind(machine);
  const originalOnLoaded = machine.onLoaded.bind(machine);
  let isLoaded = false;

  machine.onLoaded = (now) => {
    isLoaded = true;
    return originalOnLoaded(now);
  };

  machine.apply = (record) => {
    originalApply(record);
    if (isLoaded && record.transaction !== null) onStep(record.transaction.state);
  };

  machine.onStored = (commitAction, now) => {
    onStep(commitAction.kind);
    return originalOnStored(commitAction, now);
  };

  return machine;
}
