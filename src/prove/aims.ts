/** Selects the requests at which an event strikes. Each aim gets a run of its own. */
import type { Fault } from '../lab/faults.ts';
import { apiOf, type Event, WHILE_WRITING } from './events.ts';
import { COMMITS } from './requests.ts';
import type { Quiet } from './run.ts';
import type { Setup } from './setup.ts';
import type { Trial } from './trial.ts';

export interface Aim {
  /** Only writes to this topic count. */
  readonly topic?: string;
  /** The event strikes at a commit, even if the application also writes records. */
  readonly isCommit?: true;
  /** The broker stores the request before the event happens. */
  readonly isStored?: true;
}

export interface Aimed {
  readonly event: Event;
  readonly aim: Aim;
}

export function aimsOf(event: Event, quiet: Quiet, { check }: Pick<Setup, 'check'>): readonly Aim[] {
  const { kind, counts, writes } = quiet;
  const isEach = writes.size > 1 && (event.strikesEachTopic === true || kind === 'tests');
  const atWrites = isEach ? [...writes.keys()].map((topic) => ({ topic })) : [{}];
  if (kind !== 'service') return event.stop === undefined ? atWrites : [...atWrites, { isStored: true }];
  // What a service writes elsewhere does not show at the broker. Its commits tell when it works.
  const isSink = (check !== undefined || !counts.has('Produce')) && COMMITS.some((api) => counts.has(api));
  if (!isSink) return atWrites;
  if (event.stop === undefined) return event.needsInput === true ? [{ isCommit: true }] : atWrites;
  // A stored commit shows work that was not done before it. A lost commit shows work that must not be done twice.
  const stored: Aim = { isCommit: true, isStored: true };
  // The kill races with that work, and may come too late on a busy machine. So it gets a second try.
  return [stored, ...(event.stop === 'SIGKILL' ? [stored] : []), { isCommit: true }, ...(counts.has('Produce') ? atWrites : [])];
}

/** Says what happened, for people. */
export function aboutOf({ about }: Event, { isCommit, isStored }: Aim): string {
  const request = isCommit === true ? 'commit' : 'write';
  const moment = isStored === true ? `right after the broker had stored a ${request}` : `while a ${request} was under way`;
  return about.replace(WHILE_WRITING, moment);
}

/** Sets the faults of an event, each for another request. `share`: when they strike, as a share of all requests. */
export function arm(trial: Trial, { strikes }: Event, aim: Aim, quiet: Quiet, share: number): Fault[] {
  const { broker, traffic } = trial;
  trial.faultCount = strikes.length;
  const { counts, writes, isAckedByAll } = quiet;
  return strikes.flatMap((strike, index) => {
    const api = apiOf(aim.isCommit === true ? { apis: COMMITS } : strike, counts);
    if (api === undefined) return [];
    const topic = api === 'Produce' ? aim.topic : undefined;
    const count = (topic === undefined ? counts.get(api) : writes.get(topic)) ?? 0;
    const n = Math.max(1, Math.ceil(count * share * ((index + 1) / strikes.length)));
    const point = broker.faults.on(api, topic === undefined ? {} : { topic });
    const fault = strike.fault(aim.isStored === true ? point.after() : point, isAckedByAll).onCall(n);
    if (COMMITS.includes(api)) broker.faults.narrow(fault, (request) => traffic.isAdvancing(request));
    return [fault];
  });
}

export const isHit = ({ hits }: Fault): boolean => hits.length > 0;
