/** The service of `test/fixtures/prove/recovery.mjs` in its variants, and their proofs. */
import { recordBaseline } from '../../src/prove/comparing/baseline.ts';
import { PROOF_EVENTS, type ProofEvent } from '../../src/prove/events/events.ts';
import { type EventOutcome, runAndJudgeFaultScenario } from '../../src/prove/proof.ts';
import type { ProofSetup } from '../../src/prove/setup.ts';
import { setupWith } from '../support/proof-setup.ts';

export const ORDERS = Array.from({ length: 24 }, (_unused, id) => ({
  topic: 'orders',
  partition: id % 2,
  key: null,
  value: Buffer.from(`{"id":${id}}`),
}));

export function setUpVariant(variant: string, flags: readonly string[]): ProofSetup {
  const brokerFlags = ['--topic', 'orders:2', '--topic', 'results', '--override', 'group.initial.rebalance.delay.ms=0'];
  const command = [process.execPath, 'test/fixtures/prove/recovery.mjs', variant];
  return setupWith(...brokerFlags, ...flags, '--', ...command);
}

export const createService = (variant: string, ...flags: string[]): ProofSetup => ({
  ...setUpVariant(variant, flags),
  input: ORDERS,
  outageMs: 0,
});

export const findEvent = (name: string): ProofEvent => PROOF_EVENTS.find((event) => event.name === name) as ProofEvent;
export const KILLED = findEvent('killed');

/** The variants do the same without an event, so they share a baseline. */
export async function proveAll(event: ProofEvent, ...setups: [ProofSetup, ...ProofSetup[]]): Promise<EventOutcome[]> {
  const baseline = await recordBaseline(setups[0], undefined);
  return Promise.all(setups.map((setup) => runAndJudgeFaultScenario(setup, event, baseline)));
}
