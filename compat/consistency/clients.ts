/**
 * The clients of a test run:
 * - Writers send and poll records of several partitions in transactions. Sometimes they take over each other's transactional ids.
 * - Copiers read records, write them to another log and commit the group's offset, all in one transaction. Each transactional id
 *   is shared by two copiers.
 * - Readers only poll.
 *
 * The seed determines all choices of the clients, but not the timing.
 */
import type { Chance } from '../apache-kafka/differential/stream/chance.ts';
import { type Connection, GaveUp, Refused } from './connection.ts';
import type { Attempt, Move, Outcome, Poll, Send, Step } from './history.ts';
import { committedOffset, fetchCommitted } from './reader.ts';
import { logOf, TransactionalProducer, type Partition, type Style } from './transactional-producer.ts';
import { IS_OLDER } from './versions.ts';

export interface Setting {
  readonly events: readonly Partition[];
  readonly copies: readonly Partition[];
  readonly transactionTimeoutMs: number;
  readonly transactionalIds: readonly string[];
  readonly connect: (clientId: string, patienceMs: number) => Connection;
  readonly record: (attempt: Attempt) => void;
  readonly isOver: () => boolean;
  readonly now: () => number;
}

const STEP_PATIENCE_MS = 12_000;
const FETCH_BYTES = 40_000;
/** Brokers that imitate an older release know only the old protocol. */
export const NEWEST_STYLE: Style = IS_OLDER ? 'old' : 'new';
const STYLES: readonly Style[] = ['old', NEWEST_STYLE, NEWEST_STYLE];

/** Waits for `ms`, or until the run is over. */
async function rest(ms: number, { isOver, now }: Setting): Promise<void> {
  const end = now() + ms;
  while (now() < end && !isOver()) await new Promise((resolve) => setTimeout(resolve, Math.min(100, end - now())));
}

/** The fetch offset of a client in each log. The polls with the same `session` read a log without gaps. */
class Positions {
  private readonly offsets = new Map<string, number>();
  private session = 0;
  private readonly owner: string;

  constructor(owner: string) {
    this.owner = owner;
  }

  /** Starts a new session, from the beginning of every log or from the current positions. */
  assign(fromStart: boolean): void {
    if (fromStart) this.offsets.clear();
    this.session++;
  }

  async poll(setting: Setting, connection: Connection, of: Partition, maxBytes: number): Promise<Poll> {
    const log = logOf(of);
    const from = this.offsets.get(log) ?? 0;
    const startedAt = setting.now();
    const { entries, next } = await fetchCommitted(connection, of, from, { maxBytes, untilMs: STEP_PATIENCE_MS });
    this.offsets.set(log, next);
    return {
      kind: 'poll',
      log,
      session: `${this.owner}/${this.session}`,
      from,
      next,
      entries,
      startedAt,
      endedAt: setting.now(),
    };
  }
}

/** Records the steps of a transaction for the history. */
class Draft {
  readonly steps: Step[] = [];
  readonly startedAt: number;
  commitAt: number | undefined;
  readonly name: string;
  private values = 0;
  private readonly setting: Setting;

  constructor(setting: Setting, name: string) {
    this.setting = setting;
    this.name = name;
    this.startedAt = setting.now();
  }

  /** Returns unique values, which are padded to a random size. */
  fresh(count: number, weight: () => number): string[] {
    return Array.from({ length: count }, () => `${this.name}.${this.values++} ${'.'.repeat(weight())}`);
  }

  /** Sends several batches. The history contains them as separate steps with the same start and end. */
  async send(producer: TransactionalProducer, to: Partition, batches: readonly (readonly string[])[]): Promise<void> {
    const startedAt = this.setting.now();
    const at = this.steps.length;
    const sent = batches.map((texts) => {
      const values = texts.map((text) => text.slice(0, text.indexOf(' ')));
      return { kind: 'send', log: logOf(to), values, startedAt } as const;
    });
    this.steps.push(...sent.map((one): Send => ({ ...one, endedAt: undefined, offset: undefined })));
    const offsets = await producer.send(
      to,
      batches.map((texts) => texts.map((text) => Buffer.from(text))),
    );
    for (const [i, one] of sent.entries()) this.steps[at + i] = { ...one, endedAt: this.setting.now(), offset: offsets[i] };
  }

  done(transactionalId: string | null, outcome: Outcome): void {
    const { name, steps, startedAt, commitAt, setting } = this;
    setting.record({ name, transactionalId, steps, startedAt, commitAt, endedAt: setting.now(), outcome });
  }
}

/** Runs `body`, and then ends the transaction. Returns true if the producer must call `init` before the next transaction. */
async function attempt(
  draft: Draft,
  producer: TransactionalProducer,
  setting: Setting,
  commit: boolean,
  body: () => Promise<void>,
): Promise<boolean> {
  try {
    await body();
  } catch (error) {
    if (!(error instanceof GaveUp || error instanceof Refused)) throw error;
    draft.done(producer.transactionalId, 'aborted');
    return true;
  }
  if (commit) draft.commitAt = setting.now();
  const outcome = await producer.end(commit);
  // If an abort gets no response, the transaction still counts as aborted, because no client will request a commit for it.
  draft.done(producer.transactionalId, commit ? outcome : 'aborted');
  return outcome === 'unknown' || (commit && outcome === 'aborted');
}

/**
 * Retries `init` until it succeeds or the run is over. It can fail because another producer uses the id, or because the broker is
 * down.
 */
async function initialized(producer: TransactionalProducer, setting: Setting, own: boolean): Promise<boolean> {
  for (let keep = own; !setting.isOver(); keep = false) {
    try {
      await producer.init(keep);
      return true;
    } catch (error) {
      if (!(error instanceof GaveUp || error instanceof Refused)) throw error;
    }
  }
  return false;
}

/**
 * Runs transactions until the run is over. `home` is the transactional id of this writer. Sometimes the writer takes over another
 * id instead.
 */
export async function write(name: string, home: string, setting: Setting, chance: Chance): Promise<void> {
  const positions = new Positions(name);
  for (let life = 0; !setting.isOver(); life++) {
    const connection = setting.connect(`${name}-${life}`, 1500 + chance.below(3000));
    const id = chance.often(0.8) ? home : chance.one(setting.transactionalIds);
    const producer = new TransactionalProducer(
      connection,
      id,
      chance.one(STYLES),
      setting.transactionTimeoutMs,
      STEP_PATIENCE_MS,
    );
    positions.assign(chance.often(0.1));
    let mustInit = true;
    let own = false;
    for (let transaction = 0; !setting.isOver(); transaction++) {
      if (mustInit && !(await initialized(producer, setting, own))) break;
      const draft = new Draft(setting, `${name}.${life}.${transaction}`);
      mustInit = await attempt(draft, producer, setting, chance.often(0.85), () =>
        steps(draft, producer, positions, setting, connection, chance),
      );
      own = chance.often(0.3);
      if (!mustInit) mustInit = chance.often(0.02);
      // Simulates a crash, sometimes with an open transaction. The writer then continues with the same transactional id or
      // another one.
      if (chance.often(mustInit ? 0.5 : 0.02)) break;
      if (chance.often(0.03))
        mustInit ||= !(await abandoned(new Draft(setting, `${name}.${life}.${transaction}x`), producer, setting, chance));
    }
    connection.cut();
  }
}

/**
 * Sends a batch, but does not end the transaction. Instead, calls `init`, which must abort it. Returns true if `init` has
 * succeeded.
 */
async function abandoned(draft: Draft, producer: TransactionalProducer, setting: Setting, chance: Chance): Promise<boolean> {
  let isEnded = false;
  try {
    await draft.send(producer, chance.one(setting.events), [draft.fresh(1, () => 10)]);
    await producer.init();
    isEnded = true;
  } catch (error) {
    if (!(error instanceof GaveUp || error instanceof Refused)) throw error;
  }
  draft.done(producer.transactionalId, 'aborted');
  return isEnded;
}

/** Returns the records to send: usually one batch, at most five. */
function batchesOf(draft: Draft, chance: Chance): string[][] {
  const weight = (): number => (chance.often(0.1) ? chance.below(3000) : chance.below(60));
  const count = chance.often(0.7) ? 1 : 1 + chance.below(5);
  return Array.from({ length: count }, () => draft.fresh(1 + chance.below(4), weight));
}

async function steps(
  draft: Draft,
  producer: TransactionalProducer,
  positions: Positions,
  setting: Setting,
  connection: Connection,
  chance: Chance,
): Promise<void> {
  for (let left = 1 + chance.below(5); left > 0; left--) {
    const partition = chance.one(setting.events);
    if (chance.often(0.3)) draft.steps.push(await positions.poll(setting, connection, partition, FETCH_BYTES));
    else await draft.send(producer, partition, batchesOf(draft, chance));
    // Waits, sometimes for longer than the transaction timeout.
    if (chance.often(0.05)) await rest(chance.below(chance.often(0.05) ? 8000 : 300), setting);
  }
}

export async function read(name: string, setting: Setting, chance: Chance): Promise<void> {
  const positions = new Positions(name);
  const connection = setting.connect(name, 2000);
  for (let poll = 0; !setting.isOver(); poll++) {
    if (chance.often(0.005)) positions.assign(chance.often(0.1));
    const draft = new Draft(setting, `${name}.${poll}`);
    try {
      draft.steps.push(await positions.poll(setting, connection, chance.one(setting.events), 2 * FETCH_BYTES));
      draft.done(null, 'committed');
    } catch (error) {
      if (!(error instanceof GaveUp || error instanceof Refused)) throw error;
      positions.assign(false);
    }
    await rest(chance.below(60), setting);
  }
  connection.cut();
}

/** The state of a process that copies a log. */
interface Copier {
  readonly group: string;
  readonly from: Partition;
  readonly connection: Connection;
  readonly producer: TransactionalProducer;
  mustInit: boolean;
  /** The offset to read next, or undefined if the copier must first fetch the committed offset. */
  position: number | undefined;
}

/**
 * Copies a log, beginning at the group's committed offset. Each record must be copied exactly once, even if the copier crashes.
 * Other copiers with the same transactional id and group fence this one.
 */
export async function copy(name: string, group: string, from: Partition, setting: Setting, chance: Chance): Promise<void> {
  for (let life = 0; !setting.isOver(); life++) {
    const connection = setting.connect(`${name}-${life}`, 1500 + chance.below(3000));
    const producer = new TransactionalProducer(
      connection,
      group,
      chance.one(STYLES),
      setting.transactionTimeoutMs,
      STEP_PATIENCE_MS,
    );
    const copier: Copier = { group, from, connection, producer, mustInit: true, position: undefined };
    for (let transaction = 0; !setting.isOver(); transaction++) {
      try {
        await copyOnce(copier, new Draft(setting, `${name}.${life}.${transaction}`), setting, chance);
      } catch (error) {
        if (!(error instanceof GaveUp || error instanceof Refused)) throw error;
        copier.mustInit = true;
      }
      if (chance.often(0.02)) break;
      // Waits before it takes over the transactional id from another copier. If they did this immediately, none of them would
      // make progress.
      if (copier.mustInit) await rest(chance.below(1000), setting);
    }
    connection.cut();
  }
}

async function copyOnce(copier: Copier, draft: Draft, setting: Setting, chance: Chance): Promise<void> {
  const { connection, producer, group, from } = copier;
  if (copier.mustInit) {
    copier.position = undefined;
    if (!(await initialized(producer, setting, false))) return;
    copier.mustInit = false;
  }
  copier.position ??= Math.max(0, await committedOffset(connection, group, from, STEP_PATIENCE_MS));
  const at = copier.position;
  const options = { maxBytes: 1000 + chance.below(8000), untilMs: STEP_PATIENCE_MS };
  const { entries, next } = await fetchCommitted(connection, from, at, options);
  if (next === at) {
    await rest(20, setting);
    return;
  }
  const move: Move = { kind: 'move', group, log: logOf(from), from: at, to: next };
  const commit = chance.often(0.8);
  copier.mustInit = await attempt(draft, producer, setting, commit, () =>
    copied(copier, draft, move, entries.length, setting, chance),
  );
  // After an aborted transaction, the copier continues at the committed offset, as a consumer must do. Sometimes it also does
  // this after a commit.
  copier.position = commit && !chance.often(0.15) ? next : undefined;
}

async function copied(
  { producer, from }: Copier,
  draft: Draft,
  move: Move,
  count: number,
  setting: Setting,
  chance: Chance,
): Promise<void> {
  const offsetsFirst = chance.often(0.5);
  if (offsetsFirst) await producer.commitOffset(move.group, from, move.to);
  await draft.send(producer, chance.one(setting.copies), [draft.fresh(Math.max(1, Math.min(count, 8)), () => 10)]);
  if (!offsetsFirst) await producer.commitOffset(move.group, from, move.to);
  draft.steps.push(move);
}
