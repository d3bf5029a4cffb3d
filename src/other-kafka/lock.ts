/**
 * Lets fixtures use a cluster one after another, in the order of their arrival, from any process or machine. This is Lamport's
 * bakery algorithm with a note for each fixture: its value is the ticket, which is missing while the fixture chooses one. A
 * fixture decides only on notes that include its own latest change, and so all earlier changes of the others.
 */
import { sleep } from '../basics/sleep.ts';
import type { Kafka } from '../client/kafka.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Timer } from '../world/clock.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';
import { type Notes, notesOf, removeNote, writeNote } from './notes.ts';

export interface Waiter {
  /** One word. Fixtures with the same one were opened by the same thread. */
  readonly thread: string;
  /** For the messages of other fixtures, such as `process 12 on laptop`. */
  readonly label: string;
  /** Tells the person who runs the tests. */
  readonly say: (sentence: string) => void;
  readonly signal?: AbortSignal | undefined;
}

/** Fixtures of all releases share a cluster, so this name must not change. */
const TICKET_PREFIX = 'turn ';
const HEARTBEAT_MS = 1000;
const APPLIED_POLL_MS = 2;
const APPLIED_TIMEOUT_MS = 30_000;
/** Waiting is counted in polls and not by a clock, so that a machine that stands still takes the lock from no one. */
const POLL_MS = 100;
const POLLS = { untilNotice: 10, untilDead: 150, forOwnThread: 200, forOthers: 36_000 };

const secondsOf = (polls: number): number => (polls * POLL_MS) / 1000;

export class Lock {
  readonly #kafka: Kafka;
  readonly #mark: string;
  readonly #waiter: Waiter;
  readonly #name: string;
  #heartbeats = 0;
  /** Changes of the note are sent one after another, so that its heartbeat only rises. */
  #writing: Promise<unknown> = Promise.resolve();
  #timer: Timer | undefined;
  #isOver = false;

  /** `mark`: the note without which the cluster must not be changed. */
  constructor(kafka: Kafka, mark: string, waiter: Waiter) {
    this.#kafka = kafka;
    this.#mark = mark;
    this.#waiter = waiter;
    this.#name = `${TICKET_PREFIX}${kafka.random.bytes(8).toString('hex')} ${waiter.thread} ${waiter.label}`;
  }

  /** Resolves when all earlier fixtures have ended. Call `release` afterwards, also if this fails. */
  async acquire(): Promise<void> {
    this.#keepAlive();
    for (let isFirst = false; !isFirst; ) {
      const tickets = (await this.#publish()).flatMap((notes) => ticketsIn(notes).map(([, { value = 0 }]) => value));
      const ticket = Math.max(0, ...tickets) + 1;
      await this.#publish(ticket);
      isFirst = await this.#waitWith(ticket);
    }
  }

  /**
   * Throws unless this is still the marked cluster, and this fixture has the lock. Afterwards, each broker also knows all changes
   * of the metadata from before the call.
   */
  async confirm(): Promise<void> {
    // A heartbeat must not be written to a cluster that has replaced the marked one at its address.
    await this.check();
    for (const notes of await this.#publish()) this.#check(notes);
  }

  /** Throws as `confirm` does, but only reads. */
  async check(): Promise<void> {
    this.#check(await notesOf(this.#kafka));
  }

  async release(): Promise<void> {
    this.#isOver = true;
    this.#timer?.cancel();
    await this.#writing;
    const notes = await notesOf(this.#kafka);
    if (notes.has(this.#mark) || notes.has(this.#name)) await removeNote(this.#name, this.#kafka);
  }

  #check(notes: Notes): void {
    if (!notes.has(this.#mark))
      throw new Refusal(
        'conflict',
        'BLUMFELD_KAFKA no longer leads to a cluster with the mark of fixtures; start the tests again',
      );
    if (notes.get(this.#name)?.value !== undefined) return;
    const why = `this process has stood still for ${secondsOf(POLLS.untilDead)} s, for example in a debugger`;
    throw new Refusal('conflict', `another fixture has taken over the Kafka of BLUMFELD_KAFKA, since ${why}; run the test again`);
  }

  /** Returns false if another fixture has taken this one for dead, and has removed its ticket. */
  async #waitWith(ticket: number): Promise<boolean> {
    const silent = new Map<string, { readonly heartbeat: number | undefined; readonly since: number }>();
    let holder = { name: '', since: 0 };
    for (let poll = 0; ; poll++) {
      this.#waiter.signal?.throwIfAborted();
      const notes = await notesOf(this.#kafka);
      if (notes.get(this.#name)?.value !== ticket) return false;
      const ahead = ticketsIn(notes)
        .filter(([name, { value = 0 }]) => value < ticket || (value === ticket && name < this.#name))
        .toSorted(([a, one], [b, other]) => (one.value ?? ticket) - (other.value ?? ticket) || (a < b ? -1 : 1));
      const [first] = ahead;
      if (first === undefined) return true;
      for (const [name, { heartbeat }] of ahead) {
        const known = silent.get(name);
        if (known === undefined || known.heartbeat !== heartbeat) silent.set(name, { heartbeat, since: poll });
        else if (poll - known.since >= POLLS.untilDead) await removeNote(name, this.#kafka);
      }
      if (holder.name !== first[0]) holder = { name: first[0], since: poll };
      this.#waitedFor(holder.name, poll - holder.since);
      await sleep(this.#kafka.clock, POLL_MS);
    }
  }

  #waitedFor(name: string, polls: number): void {
    const [, , thread, ...label] = name.split(' ');
    const isOwn = thread === this.#waiter.thread;
    const holder = isOwn ? 'an earlier fixture of the same thread' : `a fixture of ${label.join(' ')}`;
    if (polls === POLLS.untilNotice)
      this.#waiter.say(`a fixture waits for its turn, because ${holder} uses the Kafka of BLUMFELD_KAFKA`);
    if (isOwn && polls >= POLLS.forOwnThread)
      throw new NeedsBlumfeld('a second broker at the same time', `${holder} was not stopped within ${secondsOf(polls)} s`);
    if (polls >= POLLS.forOthers)
      throw new Refusal('timeout', `${holder} has used the Kafka of BLUMFELD_KAFKA for ${secondsOf(polls)} s; end that process`);
  }

  #keepAlive(): void {
    if (this.#isOver) return;
    const beat = async (): Promise<void> => {
      if ((await notesOf(this.#kafka)).has(this.#mark)) await this.#write();
    };
    this.#timer = this.#kafka.clock.after(HEARTBEAT_MS, () => {
      // The next call of a test reports a cluster that does not respond.
      void beat()
        .catch(() => undefined)
        .then(() => this.#keepAlive());
    });
  }

  /** Returns the heartbeat. A heartbeat alone never brings back a ticket that another fixture has removed. */
  #write(ticket?: number): Promise<number> {
    const written = this.#writing.then(async () => {
      if (this.#isOver) throw new Refusal('conflict', 'the broker has been stopped; start another one');
      const heartbeat = ++this.#heartbeats;
      await writeNote(this.#name, { value: ticket, heartbeat }, this.#kafka);
      return heartbeat;
    });
    this.#writing = written.catch(() => undefined);
    return written;
  }

  /** Changes the note, and returns the notes of each broker as soon as they show the change. */
  async #publish(ticket?: number): Promise<readonly Notes[]> {
    const kafka = this.#kafka;
    const heartbeat = await this.#write(ticket);
    const applied = async (nodeId: number): Promise<Notes> => {
      for (let waitedMs = 0, pauseMs = APPLIED_POLL_MS; waitedMs < APPLIED_TIMEOUT_MS && !this.#isOver; waitedMs += pauseMs++) {
        const notes = await notesOf(kafka, nodeId);
        if ((notes.get(this.#name)?.heartbeat ?? 0) >= heartbeat) return notes;
        await sleep(kafka.clock, pauseMs);
      }
      throw new Refusal('unavailable', `broker ${nodeId} of BLUMFELD_KAFKA does not receive the changes of its controller`);
    };
    return Promise.all((await kafka.listBrokerIds()).map(applied));
  }
}

export const ticketsIn = (notes: Notes) => [...notes].filter(([name]) => name.startsWith(TICKET_PREFIX));
