/**
 * The failures that `prove` injects into the application's calls to a service of `--dependency`,
 * such as a database.
 */
import { createDependencyPoint } from './dependency-calls.ts';
import type { ProofEvent, StrikeContext } from './events.ts';

const SHARED_EVENT_FIELDS = {
  verifyEventOccurred: ({ strikeHits }) => strikeHits.length > 0 || 'no call was hit',
  findSkipReason: ({ kind }) =>
    kind === 'tests'
      ? 'it would also fail the calls with which tests check their results'
      : undefined,
  requiresAppToReportError: true,
} satisfies Partial<ProofEvent>;

const keepDependencyAway = (
  { trial, strikePoint }: StrikeContext,
  durationMs?: number,
): Promise<void> =>
  trial.dependencyOf(strikePoint).stayAwayWhile(() => trial.outage.wait(durationMs));

export const DEPENDENCY_EVENTS: readonly ProofEvent[] = [
  {
    ...SHARED_EVENT_FIELDS,
    name: 'dependency-away',
    description: 'a service of --dependency closed its connections, and was away for a while',
    defaultStrikeCount: 2,
    strikePoints: [createDependencyPoint({ selection: 'each', holdsResponse: false })],
    onStrike: (context) => keepDependencyAway(context, 0),
    outage: {
      describe: (durationText) => `a service of --dependency was away for ${durationText}`,
      run: (context) => context.trial.outage.during(() => keepDependencyAway(context)),
    },
  },
  {
    ...SHARED_EVENT_FIELDS,
    name: 'dependency-lost-answer',
    description:
      'a service of --dependency did its work, but the connection broke before the answer',
    defaultStrikeCount: 3,
    strikePoints: [createDependencyPoint({ selection: 'each', holdsResponse: true })],
    onStrike({ trial, strikePoint }) {
      trial.dependencyOf(strikePoint).cutHeldConnections();
      return Promise.resolve();
    },
  },
];
