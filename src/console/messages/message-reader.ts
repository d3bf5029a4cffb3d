/** The messages of one view: the pages that are loaded while the user scrolls, and new messages while the view is live. */
import { type MissingField, missingInAll } from '../../inspect/filter/field-paths.ts';
import { unreachableSinceMs } from '../control-client.ts';
import { Rows } from '../rows.ts';
import { idOf, type Message } from './message.ts';
import { type Choice, followMessages, maxValueBytesOf, pageOf, stopsIn } from './source.ts';
import type { Undecodable } from './undecided.ts';

/** A live view drops its oldest messages above this number, so that it can stay open for a day. */
const MOST_TAILED = 10_000;
/** Number of messages that the user can scroll through. Filters, offsets and times reach the messages beyond this limit. */
const MOST_READ = 100_000;
const MOST_LETTERS = 60_000_000;
/** A small first page appears quickly. Each further page is twice as long, up to the maximum. */
const [FIRST, MOST_AT_ONCE] = [500, 5000];

/** A search continues until the list has this number of new rows. */
const ENOUGH = 100;

const NONE: ReadonlySet<string> = new Set();

export class MessageReader {
  readonly rows: Rows<Message>;
  /** Number of messages that the broker compared with the filters. */
  searched = 0;
  /** Number of matching messages that a live view has left out. */
  skipped = 0;
  /** Number of messages that a live view has left out without comparing them with the filters. */
  unsearched = 0;
  /** Number of messages that the filters could not decide on. */
  undecodable = 0;
  firstUndecodable: Undecodable | undefined;
  /** The fields of the expression that no searched message has. */
  missingFields: readonly MissingField[] | undefined;
  /** The brokers that have not responded in time, so that the list lacks their records. */
  silentIds: string | undefined;
  /** Whether more records arrived while the live stream was broken than the view has read afterwards. */
  hasGap = false;
  /** True once the first page is loaded. */
  hasBegun = false;
  isAtEnd = false;
  /** Whether the list ends although the topic has further records. */
  isFull = false;
  isBusy = false;
  /** True after the user has stopped a search. */
  isStopped = false;
  error: Error | undefined;
  #choice: Choice;
  readonly #isLive: boolean;
  readonly #changed: () => void;
  readonly #ended = new AbortController();
  /** A page may contain messages that the live stream has already delivered. */
  readonly #counted = new Set<string>();
  readonly #onSilent = (ids: string): void => void (this.silentIds = ids);
  #stopped = new AbortController();
  #limit = FIRST;
  #next: string | undefined;
  #letters = 0;
  /** The length of the shortest truncated value, in base64. */
  #shortestCut = Number.POSITIVE_INFINITY;
  /** The latest page that began at the newest message. */
  #top: { readonly messages: readonly Message[]; readonly next?: string | undefined } | undefined;
  #caughtUp = Promise.resolve();

  constructor(choice: Choice, isLive: boolean, changed: () => void) {
    this.rows = new Rows(isLive ? MOST_TAILED : MOST_READ, ({ timestamp }) => timestamp);
    this.#choice = choice;
    this.#isLive = isLive;
    this.#changed = changed;
  }

  /** Applies to the pages and streams that are requested from now on. */
  setColumns(hasColumns: boolean): void {
    this.#choice = { ...this.#choice, hasColumns };
  }

  get maxValueBytes(): number {
    return maxValueBytesOf(this.#choice, this.#isLive);
  }

  /** Whether a row was truncated at a lower limit than the current one. The limits differ by more than base64 adds. */
  get hasShortValues(): boolean {
    return this.#shortestCut < this.maxValueBytes;
  }

  #noteCuts(messages: readonly Message[]): void {
    for (const { value, valueSize } of messages)
      if (valueSize !== undefined) this.#shortestCut = Math.min(this.#shortestCut, value?.length ?? 0);
  }

  async more(): Promise<void> {
    if (this.isBusy || this.isAtEnd || this.isStopped || this.error !== undefined) return;
    this.isBusy = true;
    this.#changed();
    const enough = this.rows.length + ENOUGH;
    await this.#settle(async () => {
      do {
        await this.#readPage();
        this.#changed();
      } while (!this.#isLive && !this.isAtEnd && !this.isStopped && this.rows.length < enough);
    });
    this.isBusy = false;
    if (!this.#ended.signal.aborted) this.#changed();
  }

  /** Stops a search. The next one continues where this one has stopped. */
  stop(): void {
    this.isStopped = true;
    this.#stopped.abort();
    this.#changed();
  }

  continue(): void {
    this.isStopped = false;
    this.#stopped = new AbortController();
    void this.more();
  }

  async #readPage(): Promise<void> {
    const signal = AbortSignal.any([this.#ended.signal, this.#stopped.signal]);
    const page = await pageOf(this.#choice, { limit: this.#limit, next: this.#next, signal, onSilent: this.#onSilent });
    const { messages, next, searched, undecodable } = page;
    this.#limit = Math.min(MOST_AT_ONCE, this.#limit * 2);
    // The live stream may have delivered the newest messages already.
    const known = this.hasBegun ? NONE : this.#newest(this.rows.length);
    this.rows.addBelow(messages.filter((message) => !known.has(idOf(message))));
    this.#noteCuts(messages);
    this.#top ??= page;
    this.hasBegun = true;
    for (const { value } of messages) this.#letters += value?.length ?? 0;
    this.searched += searched;
    this.missingFields = missingInAll([this.missingFields, page.missingFields]);
    this.#next = next;
    this.#count(undecodable);
    this.isFull = next !== undefined && (this.rows.isFull || this.#letters >= MOST_LETTERS);
    this.isAtEnd = next === undefined || this.isFull;
  }

  #count(undecodable: readonly Undecodable[]): void {
    for (const one of undecodable) {
      if (this.#counted.has(idOf(one))) continue;
      if (this.#counted.size < MOST_TAILED) this.#counted.add(idOf(one));
      this.undecodable++;
      this.firstUndecodable ??= one;
    }
  }

  /** Reads pages only after the live stream is open, so that no message is missed between them. */
  async watch(signal: AbortSignal): Promise<void> {
    await this.#settle(() =>
      followMessages(this.#choice, signal, ({ messages, undecodable, skipped, unsearched = 0, isFirst }) => {
        if (isFirst) {
          const earlier = this.rows.newest(MOST_TAILED);
          this.#caughtUp = this.#caughtUp.then(() => this.#catchUp(earlier));
        } else this.#comeIn(messages, messages.length);
        this.skipped += skipped - unsearched;
        this.unsearched += unsearched;
        this.#count(undecodable);
        this.#changed();
      }),
    );
  }

  /** `earlier`: the rows from before the stream was opened. Those that it has delivered since then may lie beyond a gap. */
  async #catchUp(earlier: readonly Message[]): Promise<void> {
    if (this.#top === undefined) return this.more();
    const reached = new Map(stopsIn(this.#top.next));
    const isNew = (partition: number, offset: number): boolean => offset >= (reached.get(partition) ?? 0);
    for (const { partition, offset } of [...this.#top.messages, ...earlier])
      if (isNew(partition, offset)) reached.set(partition, offset + 1);
    const leavesGap = (next: string | undefined): boolean =>
      [...stopsIn(next)].some(([partition, stop]) => isNew(partition, stop - 1));
    const read = (limit: number, next?: string) =>
      pageOf(this.#choice, { limit, next, signal: this.#ended.signal, onSilent: this.#onSilent });
    await this.#settle(async () => {
      const page = await read(FIRST);
      const rest = leavesGap(page.next) ? await read(MOST_AT_ONCE, page.next) : undefined;
      const missed = rest?.messages.filter(({ partition, offset }) => isNew(partition, offset)) ?? [];
      this.#top = page;
      this.hasGap ||= leavesGap(rest?.next);
      this.#comeIn([...page.messages, ...missed].toReversed(), this.rows.length + this.rows.waiting);
      this.#count([...page.undecodable, ...(rest?.undecodable ?? [])]);
      this.#changed();
    });
  }

  /** Adds messages, except those that are already among the newest `looked` rows because a page contained them. */
  #comeIn(messages: readonly Message[], looked: number): void {
    // The live stream does not tell which fields its messages have.
    if (messages.length > 0) this.missingFields = [];
    this.#noteCuts(messages);
    const known = this.#newest(looked);
    this.rows.addAbove(messages.filter((message) => !known.has(idOf(message))));
  }

  #newest(most: number): ReadonlySet<string> {
    return new Set(this.rows.newest(most).map(idOf));
  }

  /** While the list is held, new messages wait. */
  hold(isHeld: boolean): void {
    this.rows.hold(isHeld);
    this.#changed();
  }

  close(): void {
    this.#ended.abort();
  }

  async #settle(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      // The shell reports an unreachable broker, and the next scroll retries.
      if (this.#ended.signal.aborted || this.isStopped || unreachableSinceMs.value !== undefined) return;
      this.error = error as Error;
      this.#changed();
    }
  }
}
