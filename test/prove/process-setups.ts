/** Sinks, producers and endpoints that run as processes, and the outcomes of their proofs. */
import { CALLER_FLAGS } from '../../compat/prove/store.ts';
import { ALL_EVENTS } from '../../src/cli/prove/options.ts';
import { recordBaseline } from '../../src/prove/comparing/baseline.ts';
import { type EventOutcome, runAndJudgeFaultScenario } from '../../src/prove/proof.ts';
import type { ProofSetup } from '../../src/prove/setup.ts';
import { setupWith } from '../support/proof-setup.ts';

export const ORDERS = Array.from({ length: 24 }, (_unused, id) => ({
  topic: 'orders',
  key: null,
  value: Buffer.from(`{"id":${id}}`),
}));

export function sink(mistake: string, check = 'cat "$BLUMFELD_RUN_DIR/rows"'): ProofSetup {
  const command = ['env', `MISTAKE=${mistake}`, process.execPath, 'compat/prove/node/sink.mjs'];
  return { ...setupWith('--topic', 'orders:2', '--check', check, '--', ...command), input: ORDERS };
}

const producer = (...variables: string[]): ProofSetup =>
  setupWith('--topic', 'events', '--', 'env', ...variables, process.execPath, 'compat/prove/node/relay.mjs');
export const relay = (...variables: string[]): ProofSetup => ({ ...producer(...variables), stuckTimeoutMs: 20_000 });
export const job = (...variables: string[]): ProofSetup => producer('ENDS=1', ...variables);

export const createSetup = (program: string, mistake: string, flags: readonly string[]): ProofSetup => ({
  ...setupWith(
    '--topic',
    'orders:2',
    ...flags,
    '--',
    'env',
    `MISTAKE=${mistake}`,
    process.execPath,
    `compat/prove/node/${program}.mjs`,
  ),
  outageMs: 1000,
});

export const createEndpoint = (mistake: string, flags = CALLER_FLAGS): ProofSetup => ({
  ...createSetup('endpoint', mistake, flags),
  stuckTimeoutMs: 8000,
  strikeCount: 1,
});

export async function outcomesOf(setup: ProofSetup, ...names: string[]): Promise<EventOutcome[]> {
  const baseline = await recordBaseline(setup, undefined);
  return Promise.all(
    ALL_EVENTS.filter(({ name }) => names.includes(name)).map((event) => runAndJudgeFaultScenario(setup, event, baseline)),
  );
}

export const costsOf = (outcomes: readonly EventOutcome[]): string[] =>
  outcomes.map(({ verdict, lost, doubled, note }) => {
    if (verdict === 'not-judged') return `not judged: ${note}`;
    if (lost.length > 0) return 'lost';
    return doubled.length > 0 ? 'doubled' : verdict;
  });

export const errorOf = (setup: ProofSetup): Promise<string> =>
  recordBaseline(setup, undefined).then(
    () => 'none',
    (error: Error) => error.message,
  );
