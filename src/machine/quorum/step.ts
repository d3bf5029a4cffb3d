/** One step of a node in a quorum with other nodes. */
import type { Instant } from '../machine.ts';
import type { QuorumEffect, QuorumInput } from './contract.ts';
import { type Quorum, stepAlone } from './quorum.ts';

export function step(q: Quorum, input: QuorumInput, now: Instant): readonly QuorumEffect[] {
  q.nowMs = now.monotonicMs;
  if (input.kind === 'start' || input.kind === 'stored' || input.kind === 'logChanged') return stepAlone(q, input);
  throw new Error(`the quorum does not handle the input ${input.kind} yet`);
}
