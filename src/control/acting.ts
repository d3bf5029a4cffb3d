/** Runs an operation on one broker, or on all brokers of a cluster, and merges their responses. */
import { CATCH_UP_TIMEOUT_MS } from '../api/shared/caught-up.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import { SETTLE_TIMEOUT_MS, type SettlingScope, settleAllNodes, formatPendingWorkWarning } from '../lab/settling.ts';
import { Failure, type FailureCode, failureOf } from './failure.ts';
import { withSilenceTimeout } from './silent-brokers.ts';
import type { Checked, Operation } from './operation.ts';
import { CATCH_UP, FINISH_WORK, METADATA_OFFSET } from './operations/nodes.ts';
import { type SilenceTimeout, Questions, waitsInVain } from './silence-timeout.ts';
import type { ErrorFields } from '../wire/refusal.ts';

/** A broker that the interface controls, in this process or another. */
export interface Actor {
  readonly id: number;
  /** Whether the broker runs in another process. */
  readonly isElsewhere: boolean;
  /** Rejects with a Failure. Its code is `unavailable` if the broker is not running. */
  act(operation: Operation, input: Checked): Promise<unknown>;
}

export interface Acted {
  readonly broker: number;
  readonly answer?: unknown;
  readonly error?: ErrorFields & { readonly code: FailureCode; readonly message: string };
}

/** A broker in this process. `laboratory` returns undefined while the broker is not running. */
export function actorWith(
  id: number,
  laboratory: () => Promise<Laboratory> | undefined,
  waitsFor?: () => string | undefined,
): Actor {
  return {
    id,
    isElsewhere: false,
    act: async (operation, input) => {
      const found = await laboratory();
      if (found !== undefined) return runOnBroker(operation, found, input);
      if (operation.whileDown !== undefined) return operation.whileDown(waitsFor?.());
      throw new Failure('unavailable', `broker ${id} is not running, or still starting`);
    },
  };
}

function runOnBroker(operation: Operation, laboratory: Laboratory, input: Checked): unknown {
  if (operation.runsOn === 'registry') throw new Error(`${operation.path} needs the schema registry, not a broker`);
  if (operation.runsOn === 'source') return operation.run(laboratory.inspectionSource, input);
  if (operation.runsOn !== 'kafka') return operation.run(laboratory, input);
  return operation.run(withSilenceTimeout(laboratory.kafka, laboratory, input.timeout), input);
}

/** A process that has been resumed answers the old question. After this time, the question is asked again. */
const QUESTION_MS = 60_000;

/** A request with a limited wait treats a suspended process like one that is not running. */
export function unlessSuspended(actor: Actor): Actor {
  const { id } = actor;
  const signs = new Questions<Acted>();
  const askForSign = (): Promise<Acted> =>
    reported(actor, METADATA_OFFSET, { parameters: {}, body: {}, signal: AbortSignal.timeout(QUESTION_MS), accept: undefined });
  const act: Actor['act'] = async (operation, input) => {
    const { timeout } = input;
    if (timeout === undefined) return actor.act(operation, input);
    if (!signs.isOverdue(id, timeout)) {
      const work = actor.act(operation, input);
      if (!(await waitsInVain(work, timeout, async () => (await signs.ask(id, timeout, askForSign)) === undefined))) return work;
    }
    timeout.silentIds.add(id);
    if (operation.whileDown !== undefined) return operation.whileDown('the broker does not respond');
    throw new Failure('unavailable', `broker ${id} does not respond`);
  };
  return { ...actor, act };
}

/** Returns the broker with the given id, or all brokers if `named` is undefined. */
export function actorsOf(actors: readonly Actor[], named: string | undefined): readonly Actor[] {
  if (named === undefined) return actors;
  const found = actors.filter(({ id }) => String(id) === named);
  if (found.length > 0) return found;
  throw new Failure('missing', `there is no broker ${named}; there are ${actors.map(({ id }) => id).join(', ')}`);
}

/**
 * Skips brokers that are not running, but fails if no broker is running. If one broker fails, the operation fails, and the error
 * lists the result of each broker.
 */
export async function actTogether(actors: readonly Actor[], operation: Operation, input: Checked): Promise<unknown> {
  const { actsOnce = false } = operation;
  const isOfEach = actsOnce === 'in each process' && actors.some(({ isElsewhere }) => isElsewhere);
  if (actsOnce !== false && !isOfEach) return actOnce(actors, operation, input);
  const acted = await Promise.all(actors.map((actor) => reported(actor, operation, input)));
  const done = acted.filter(({ error }) => error === undefined);
  const failed = acted.find(({ error }) => error !== undefined && (error.code !== 'unavailable' || done.length === 0));
  if (failed?.error !== undefined) {
    const { code, message } = failed.error;
    if (acted.every(({ error }) => error?.message === message)) throw new Failure(code, message);
    if (acted.every(({ error }) => error?.code === 'unavailable')) throw new Failure(code, whyUnavailable(acted), {}, acted);
    throw new Failure(code, `broker ${failed.broker}: ${message}`, {}, done.length === 0 ? undefined : acted);
  }
  if (isOfEach) return done[0]?.answer;
  if (operation.merge === undefined) return { brokers: acted };
  const answers = done.map(({ answer }) => answer);
  const ids = done.map(({ broker }) => broker);
  return operation.merge(answers, ids);
}

/**
 * Waits until the running brokers have all committed metadata, and returns the ids of those that have not caught up. The timeout
 * is for a broker whose process is suspended.
 */
export async function catchUp(actors: readonly Actor[]): Promise<readonly number[]> {
  const input = { parameters: {}, body: undefined, signal: AbortSignal.timeout(CATCH_UP_TIMEOUT_MS), accept: undefined };
  const acted = await Promise.all(actors.map((actor) => reported(actor, CATCH_UP, input)));
  return acted.filter(({ error }) => error !== undefined && error.code !== 'unavailable').map(({ broker }) => broker);
}

/** Resolves with a warning if work is unfinished. `isWhole`: the actors are all brokers of a cluster. */
export async function settle(
  actors: readonly Actor[],
  isWhole: boolean,
  topic: string | undefined,
  timeout?: SilenceTimeout,
): Promise<string | undefined> {
  const ask = (actor: Actor, operation: Operation, body: object, maxWaitMs: number): Promise<Acted> =>
    reported(actor, operation, { parameters: {}, body, signal: AbortSignal.timeout(maxWaitMs), accept: undefined, timeout });
  const silence = ({ broker, error }: Acted): readonly string[] =>
    error?.code === 'unavailable' ? [] : [`broker ${broker} does not respond`];
  const finish = async (actor: Actor, scope: SettlingScope): Promise<readonly string[]> => {
    const acted = await ask(actor, FINISH_WORK, scope, SETTLE_TIMEOUT_MS + CATCH_UP_TIMEOUT_MS);
    return (acted.answer as { readonly unfinished?: readonly string[] } | undefined)?.unfinished ?? silence(acted);
  };
  if (!isWhole) return formatPendingWorkWarning((await Promise.all(actors.map((actor) => finish(actor, { topic })))).flat());
  const nodes = actors.map(async (actor) => {
    const acted = await ask(actor, METADATA_OFFSET, {}, CATCH_UP_TIMEOUT_MS);
    if (acted.error?.code === 'unavailable') return [];
    const { metadataOffset = 0 } = (acted.answer ?? {}) as { readonly metadataOffset?: number };
    const settleOne = async (scope: SettlingScope) => (acted.error === undefined ? finish(actor, scope) : silence(acted));
    return [{ id: actor.id, metadataOffset: () => metadataOffset, settle: settleOne }];
  });
  return settleAllNodes((await Promise.all(nodes)).flat(), topic);
}

/** Runs the operation on the first available broker. */
async function actOnce(actors: readonly Actor[], operation: Operation, input: Checked): Promise<unknown> {
  const refused: Acted[] = [];
  for (const actor of actors) {
    const acted = await reported(actor, operation, input);
    if (acted.error === undefined) return acted.answer;
    if (acted.error.code !== 'unavailable') throw new Failure(acted.error.code, acted.error.message);
    refused.push(acted);
  }
  throw new Failure('unavailable', whyUnavailable(refused));
}

/** A broker that refers to the leader or coordinator does not know that this one is down, so both errors count. */
function whyUnavailable(acted: readonly Acted[]): string {
  for (const { error } of acted) {
    const down = acted.find(({ broker }) => broker === error?.referral?.brokerId)?.error;
    if (down !== undefined) return `${down.message}; ${error?.referral?.reason}`;
  }
  return acted.at(-1)?.error?.message ?? 'no broker is running yet';
}

export async function reported(actor: Actor, operation: Operation, input: Checked): Promise<Acted> {
  try {
    return { broker: actor.id, answer: await actor.act(operation, input) };
  } catch (error) {
    const { code, message, fields } = failureOf(error);
    return { broker: actor.id, error: { code, message, ...fields } };
  }
}
