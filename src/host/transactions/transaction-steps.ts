/**
 * Names the steps of the transaction coordinator, and reports each step when it happens. Tests stop a broker at every step and
 * check that the transaction is atomic. If there is no observer, the coordinator runs without this code.
 */
import type { TransactionMachine } from '../../machine/transaction/transaction-machine.ts';

/**
 * State names such as 'Ongoing': a record with this state is appended. 'prepared': the decision to commit or abort is committed.
 * 'marked': some partitions have their marker. 'completed': the completion is committed.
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

export function withStepObserver(machine: TransactionMachine, onStep: (step: TransactionStepName) => void): TransactionMachine {
  const apply = machine.apply.bind(machine);
  const stored = machine.onStored.bind(machine);
  const loaded = machine.onLoaded.bind(machine);
  let isLive = false;
  machine.onLoaded = (now) => {
    isLive = true;
    return loaded(now);
  };
  machine.apply = (record) => {
    apply(record);
    if (isLive && record.transaction !== null) onStep(record.transaction.state);
  };
  machine.onStored = (after, now) => {
    onStep(after.kind);
    return stored(after, now);
  };
  return machine;
}
