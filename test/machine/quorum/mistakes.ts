/** Classic mistakes of consensus protocols, planted from outside by changing what the machine sees, keeps or stores. */
import type { QuorumLog } from '../../../src/machine/quorum/contract.ts';
import type { Quorum } from '../../../src/machine/quorum/quorum.ts';
import { stepQuorum } from '../../../src/machine/quorum/step.ts';

export interface Mistake {
  readonly name: string;
  /** The invariants that it may be seen to break. */
  readonly breaks: RegExp;
  /** For a mistake that few seeds reveal, the search starts at one that did. */
  readonly firstSeed?: number;
  readonly machine: typeof stepQuorum;
}

const distorted = new WeakSet<Quorum>();

function distortLog(q: Quorum, changes: (log: QuorumLog) => PropertyDescriptorMap): void {
  if (distorted.has(q)) return;
  distorted.add(q);
  const { log } = q;
  const wrong: object = Object.defineProperties({}, changes(log));
  const view = new Proxy(log, { get: (_, name): unknown => Reflect.get(name in wrong ? wrong : log, name) });
  Object.assign(q, { log: view });
}

export const MISTAKES: readonly Mistake[] = [
  {
    name: 'a vote that is sent before it is synced',
    breaks: /Q[12]/,
    machine: (q, input, now) => [...stepQuorum(q, input, now), ...q.messagesAwaitingStateSync.splice(0)],
  },
  {
    name: 'a vote that a restart forgets',
    breaks: /Q[12]/,
    machine: (q, input, now) => {
      if (input.kind === 'start') q.votedFor = undefined;
      return stepQuorum(q, input, now);
    },
  },
  {
    name: 'a commit of records from an older epoch',
    firstSeed: 892,
    breaks: /Q[45]/,
    machine: (q, input, now) => {
      if (q.leadership !== undefined) Object.assign(q.leadership, { startOffset: 0 });
      return stepQuorum(q, input, now);
    },
  },
  {
    name: 'a vote for the longer log, whatever its epoch',
    breaks: /Q[45]/,
    machine: (q, input, now) => {
      if (input.kind !== 'request' || input.request.kind !== 'vote') return stepQuorum(q, input, now);
      const logEnd = { ...input.request.logEnd, epoch: q.log.lastEpoch };
      return stepQuorum(q, { ...input, request: { ...input.request, logEnd } }, now);
    },
  },
  {
    name: 'a follower that acknowledges records before it has synced them',
    breaks: /Q[45]/,
    machine: (q, input, now) => {
      if (input.kind !== 'request' || input.request.kind !== 'fetch') return stepQuorum(q, input, now);
      const effects = stepQuorum(q, input, now);
      const progress = q.leadership?.replicas.find(({ id }) => input.request.kind === 'fetch' && id === input.request.replica.id);
      const isSent = effects.some((effect) => effect.kind === 'reply' && effect.response.hasRecords === true);
      if (progress !== undefined && isSent) progress.endOffset++;
      return effects;
    },
  },
  {
    name: 'a leader that compares offsets, but not epochs',
    breaks: /Q[35]/,
    machine: (q, input, now) => {
      distortLog(q, (log) => ({
        endOffsetForEpoch: { value: (epoch: number) => ({ leaderEpoch: epoch, endOffset: log.endOffset }) },
      }));
      return stepQuorum(q, input, now);
    },
  },
  {
    name: 'a follower that never gives up its leader',
    breaks: /Q8/,
    machine: (q, input, now) => {
      if (q.role === 'follower') q.deadlineMs = Infinity;
      return stepQuorum(q, input, now);
    },
  },
  {
    name: 'an upgrade without the rule for earlier releases',
    breaks: /Q[145]/,
    machine: (q, input, now) => {
      q.legacyLeaderId = -1;
      return stepQuorum(q, input, now);
    },
  },
];
