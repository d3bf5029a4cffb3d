/**
 * Tells what tests wrote from the data of people. A fixture that has the lock notes digests of the cluster's contents, each
 * second. The next fixture may delete only:
 *
 * - a topic or group that is still in a noted state. A clean end removes the states, so a killed run has left it;
 * - an empty topic or group with a noted name, which an unclosed client has created again. The latest names stay.
 *
 * A note that is late or missing leads to a refusal, and never to a deletion.
 */
import { createHash } from 'node:crypto';
import { listAcls } from '../admin/acls.ts';
import type { Kafka } from '../client/kafka.ts';
import { RetryBackoff } from '../client/retries.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { Timer } from '../world/clock.ts';
import { type Content, contentsOf } from './contents.ts';
import { HIDING_ACLS } from './guard.ts';
import type { Lock } from './lock.ts';
import { type Notes, notesOf, removeNote, writeNote } from './notes.ts';

type Kind = 'names' | 'states';

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 30_000;
const DIGEST_LENGTH = 8;
/** A client id has at most 32,767 bytes. */
const DIGESTS_PER_NOTE = 500;
const KEPT_NAMES = DIGESTS_PER_NOTE;
const SHOWN_CONTENTS = 20;

const digestOf = (text: string): string => createHash('sha256').update(text).digest('base64url').slice(0, DIGEST_LENGTH);
const notesOfKind = (kind: Kind, notes: Notes) => [...notes.keys()].filter((name) => name.startsWith(`${kind} `));
const digestsIn = (notes: Iterable<string>) => new Set([...notes].flatMap((name) => name.split(' ').slice(1)));

function listed(words: readonly string[]): string {
  const shown =
    words.length > SHOWN_CONTENTS ? [...words.slice(0, SHOWN_CONTENTS), `${words.length - SHOWN_CONTENTS} more`] : words;
  return [shown.slice(0, -1).join(', '), shown.at(-1)].filter(Boolean).join(' and ');
}

export class Inventory {
  readonly #kafka: Kafka;
  readonly #lock: Lock;
  /** The notes in the cluster. A broker may show older ones. */
  readonly #notes: Readonly<Record<Kind, Set<string>>>;
  #updating: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  #isStopped = false;

  private constructor(kafka: Kafka, lock: Lock, notes: Notes) {
    this.#kafka = kafka;
    this.#lock = lock;
    this.#notes = { names: new Set(notesOfKind('names', notes)), states: new Set(notesOfKind('states', notes)) };
  }

  /** Needs the lock. Throws SettingsError unless tests have written all contents, which the caller then has to delete. */
  static async examine(kafka: Kafka, lock: Lock, address: string, say: (sentence: string) => void): Promise<Inventory> {
    const inventory = new Inventory(kafka, lock, await notesOf(kafka));
    const contents = await new RetryBackoff(kafka, TIMEOUT_MS).run(() => contentsOf(kafka));
    const foreign = await inventory.#foreignAmong(contents);
    const reasons = foreign.length === 0 ? [] : [`${listed(foreign)}, which the fixtures cannot attribute to a test`];
    if (((await listAcls(kafka)) ?? []).length > 0) reasons.push(HIDING_ACLS);
    if (reasons.length > 0)
      throw new SettingsError(
        `BLUMFELD_KAFKA leads to ${address}, which is not a throwaway cluster: it has ${reasons.join(', and ')}. ` +
          'Nothing was deleted. If a killed run or an unclosed client has left this, delete it; otherwise start a new, empty Kafka',
      );
    if (contents.length > 0) say(`deleting what earlier tests have left: ${listed(contents.map(({ inWords }) => inWords))}`);
    return inventory;
  }

  /** From now until `stop`, all contents count as those of tests. */
  start(): void {
    if (this.#isStopped) return;
    this.#timer = this.#kafka.clock.after(INTERVAL_MS, () => void this.update().then(() => this.start()));
  }

  /** Never rejects, because a test may delete a topic or stop a leader at any moment. */
  update(): Promise<void> {
    this.#updating = this.#updating.then(() => this.#noteContents()).catch(() => undefined);
    return this.#updating;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#updating;
  }

  /** Gives the emptied cluster back. */
  async close(): Promise<void> {
    await this.stop();
    await this.#replace('states', []);
  }

  async #foreignAmong(contents: readonly Content[]): Promise<readonly string[]> {
    const names = digestsIn(this.#notes.names);
    const states = digestsIn(this.#notes.states);
    const foreign: string[] = [];
    for (const one of contents) {
      // A group without offsets has no states, and no data to lose.
      if (one.states?.every((state) => states.has(digestOf(state))) === true) continue;
      if (!names.has(digestOf(one.name)) || !(await one.isAutomatic())) foreign.push(one.inWords);
    }
    return foreign;
  }

  async #noteContents(): Promise<void> {
    if (this.#isStopped) return;
    const contents = await contentsOf(this.#kafka);
    // A lost lock never comes back, so this fixture had it while it read.
    await this.#lock.check();
    const names = new Set([...digestsIn(this.#notes.names), ...contents.map(({ name }) => digestOf(name))]);
    await this.#replace('names', [...names].slice(-Math.max(KEPT_NAMES, contents.length)));
    await this.#replace('states', contents.flatMap(({ states = [] }) => states.map(digestOf)).sort());
  }

  async #replace(kind: Kind, digests: readonly string[]): Promise<void> {
    const existing = this.#notes[kind];
    const wanted: string[] = [];
    for (let index = 0; index < digests.length; index += DIGESTS_PER_NOTE)
      wanted.push([kind, ...digests.slice(index, index + DIGESTS_PER_NOTE)].join(' '));
    for (const name of wanted.filter((one) => !existing.has(one))) {
      await writeNote(name, { value: 1 }, this.#kafka);
      existing.add(name);
    }
    for (const name of [...existing].filter((one) => !wanted.includes(one))) {
      await removeNote(name, this.#kafka);
      existing.delete(name);
    }
  }
}
