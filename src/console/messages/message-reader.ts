/**
 * The messages of one view: the pages that are loaded while the user scrolls, and new messages
 * while the view is live.
 */
import { type MissingField, intersectMissingFields } from '../../inspect/filter/field-paths.ts';
import { unreachableSinceMs } from '../control-client.ts';
import { RowBuffer } from '../rows.ts';
import { toMessageId, type Message } from './message.ts';
import {
  type MessageQuery,
  streamLiveMessages,
  getMaxValueBytes,
  fetchMessagePage,
  parseCursorOffsets,
} from './source.ts';
import type { UndecodableMessage } from './undecided.ts';

/** A live view drops its oldest messages above this number, so that it can stay open for a day. */
const MAX_LIVE_ROWS = 10_000;
/**
 * Maximum number of messages in a list that is not live. To see further messages, the user sets a
 * filter, or starts at an offset or a time.
 */
const MAX_PAGED_ROWS = 100_000;
const MAX_LOADED_VALUE_CHARS = 60_000_000;
/** A small first page appears quickly. Each further page is twice as long, up to the maximum. */
const FIRST_PAGE_SIZE = 500;
const MAX_PAGE_SIZE = 5000;

/**
 * `loadMore` reads pages until the list has at least this many new rows, because filters may leave
 * few matches in a page.
 */
const MIN_NEW_ROWS_PER_LOAD = 100;

const NO_IDS: ReadonlySet<string> = new Set();

export class MessageReader {
  readonly rows: RowBuffer<Message>;
  readonly isLive: boolean;
  /** The range of the offsets that were listed, by partition. */
  readonly listedOffsets = new Map<number, { readonly lowest: number; readonly highest: number }>();
  /** Number of messages that the broker compared with the filters. */
  searchedCount = 0;
  /** Number of matching messages that a live view has left out. */
  skippedCount = 0;
  /** Number of messages that a live view has left out without comparing them with the filters. */
  unsearchedCount = 0;
  /**
   * Number of messages that could not be decoded, and so could not be compared with the filters.
   */
  undecodableCount = 0;
  firstUndecodable: UndecodableMessage | undefined;
  /** The fields that the `where` filter expression uses and that no searched message has. */
  missingFields: readonly MissingField[] | undefined;
  /** The brokers that have not responded in time, so that the list lacks their records. */
  unresponsiveBrokerIds: string | undefined;
  /**
   * Whether the list lacks records that arrived while the live stream was broken, because there
   * were too many to read afterwards.
   */
  hasGap = false;
  hasLoadedFirstPage = false;
  isAtEnd = false;
  /**
   * Whether the list has reached its limit of rows or bytes, although the topic has further
   * records.
   */
  isFull = false;
  isLoading = false;
  /** True after the user has stopped a search. */
  isStopped = false;
  error: Error | undefined;

  #query: MessageQuery;
  readonly #onChange: () => void;
  readonly #closeController = new AbortController();
  /**
   * Keeps a message from being counted twice, because a page may contain messages that the live
   * stream has already delivered.
   */
  readonly #countedUndecodableIds = new Set<string>();
  readonly #onUnresponsiveBrokers = (ids: string): void => {
    this.unresponsiveBrokerIds = ids;
  };
  #stopController = new AbortController();
  #pageSize = FIRST_PAGE_SIZE;
  #nextCursor: string | undefined;
  #loadedValueChars = 0;
  /** The length in base64 characters of the shortest value that the broker has truncated. */
  #shortestTruncatedLength = Number.POSITIVE_INFINITY;
  /** The latest page that began at the newest message. */
  #newestPage:
    | { readonly messages: readonly Message[]; readonly next?: string | undefined }
    | undefined;
  #wasInterrupted = false;
  #pendingCatchUp = Promise.resolve();

  constructor(query: MessageQuery, isLive: boolean, onChange: () => void) {
    this.rows = new RowBuffer(
      isLive ? MAX_LIVE_ROWS : MAX_PAGED_ROWS,
      ({ timestamp }) => timestamp,
    );
    this.#query = query;
    this.isLive = isLive;
    this.#onChange = onChange;
  }

  /**
   * Sets whether the list has columns for fields of the value, which need longer values. Applies to
   * the pages and streams that are requested from now on.
   */
  setHasValueFieldColumns(hasValueFieldColumns: boolean): void {
    this.#query = { ...this.#query, hasValueFieldColumns };
  }

  get maxValueBytes(): number {
    return getMaxValueBytes(this.#query, this.isLive);
  }

  /**
   * Whether a row's value was truncated at a lower limit than the current `maxValueBytes`.
   * Comparing a length in base64 with a limit in bytes is safe, because the possible limits differ
   * by more than the third that base64 adds.
   */
  get hasValuesTruncatedAtOldLimit(): boolean {
    return this.#shortestTruncatedLength < this.maxValueBytes;
  }

  #trackListed(messages: readonly Message[]): void {
    for (const { partition, offset, value, valueSize } of messages) {
      const { lowest = offset, highest = offset } = this.listedOffsets.get(partition) ?? {};
      this.listedOffsets.set(partition, {
        lowest: Math.min(lowest, offset),
        highest: Math.max(highest, offset),
      });

      if (valueSize !== undefined) {
        this.#shortestTruncatedLength = Math.min(this.#shortestTruncatedLength, value?.length ?? 0);
      }
    }
  }

  async loadMore(): Promise<void> {
    if (this.isLoading || this.isAtEnd || this.isStopped || this.error !== undefined) return;

    this.isLoading = true;
    this.#onChange();

    const targetRowCount = this.rows.length + MIN_NEW_ROWS_PER_LOAD;
    const needsMoreRows = (): boolean =>
      !this.isLive && !this.isAtEnd && !this.isStopped && this.rows.length < targetRowCount;
    await this.#runCatchingErrors(async () => {
      do {
        await this.#readPage();
        this.#onChange();
      } while (needsMoreRows());
    });

    this.isLoading = false;
    if (!this.#closeController.signal.aborted) this.#onChange();
  }

  /** Stops loading pages. `continue` resumes at the same position. */
  stop(): void {
    this.isStopped = true;
    this.#stopController.abort();
    this.#onChange();
  }

  continue(): void {
    this.isStopped = false;
    this.#stopController = new AbortController();
    void this.loadMore();
  }

  async #readPage(): Promise<void> {
    const signal = AbortSignal.any([this.#closeController.signal, this.#stopController.signal]);
    const page = await fetchMessagePage(this.#query, {
      limit: this.#pageSize,
      nextCursor: this.#nextCursor,
      signal,
      onUnresponsiveBrokers: this.#onUnresponsiveBrokers,
    });
    const {
      messages,
      next: nextCursor,
      searched: searchedCount,
      undecodable: undecodableRecords,
    } = page;
    this.#pageSize = Math.min(MAX_PAGE_SIZE, this.#pageSize * 2);

    // The live stream may have delivered the newest messages already.
    const knownIds = this.hasLoadedFirstPage ? NO_IDS : this.#getNewestIds(this.rows.length);
    this.rows.append(messages.filter((message) => !knownIds.has(toMessageId(message))));
    this.#trackListed(messages);
    this.#newestPage ??= page;
    this.hasLoadedFirstPage = true;
    for (const { value } of messages) this.#loadedValueChars += value?.length ?? 0;

    this.searchedCount += searchedCount;
    this.missingFields = intersectMissingFields([this.missingFields, page.missingFields]);
    this.#nextCursor = nextCursor;
    this.#countUndecodable(undecodableRecords);

    const hasReachedLimit = this.rows.isFull || this.#loadedValueChars >= MAX_LOADED_VALUE_CHARS;
    this.isFull = nextCursor !== undefined && hasReachedLimit;
    this.isAtEnd = nextCursor === undefined || this.isFull;
  }

  #countUndecodable(undecodableRecords: readonly UndecodableMessage[]): void {
    for (const record of undecodableRecords) {
      if (this.#countedUndecodableIds.has(toMessageId(record))) continue;
      if (this.#countedUndecodableIds.size < MAX_LIVE_ROWS) {
        this.#countedUndecodableIds.add(toMessageId(record));
      }

      this.undecodableCount++;
      this.firstUndecodable ??= record;
    }
  }

  /**
   * Adds new messages to the list until `signal` aborts. The existing messages are read only after
   * the live stream is open, so that none is missed in between.
   */
  async watchLiveMessages(signal: AbortSignal): Promise<void> {
    await this.#runCatchingErrors(() =>
      streamLiveMessages(
        this.#query,
        signal,
        ({
          messages,
          undecodable: undecodableRecords,
          skipped: skippedCount,
          unsearched: unsearchedCount = 0,
          searched: searchedCount = 0,
          isFirst,
        }) => {
          if (isFirst) {
            // A new stream does not deliver the messages that were written before it was opened, so
            // read those from pages.
            const previousRows = this.rows.getNewest(MAX_LIVE_ROWS);
            this.#pendingCatchUp = this.#pendingCatchUp.then(() => this.#catchUp(previousRows));
          } else {
            this.#addLiveMessages(messages, messages.length);
          }

          this.searchedCount += searchedCount;
          this.skippedCount += skippedCount - unsearchedCount;
          this.unsearchedCount += unsearchedCount;
          this.#countUndecodable(undecodableRecords);
          this.#onChange();
        },
      ),
    );
  }

  /**
   * Reads the messages that were written before the live stream was opened, and sets `hasGap` if
   * two pages do not reach the known rows. `previousRows` are the rows from before the stream was
   * opened. Later rows do not count as known, because messages may be missing before them.
   */
  async #catchUp(previousRows: readonly Message[]): Promise<void> {
    if (this.#newestPage === undefined) return this.loadMore();

    const nextOffsetByPartition = new Map(parseCursorOffsets(this.#newestPage.next));
    const isNew = (partition: number, offset: number): boolean =>
      offset >= (nextOffsetByPartition.get(partition) ?? 0);
    for (const { partition, offset } of [...this.#newestPage.messages, ...previousRows]) {
      if (isNew(partition, offset)) nextOffsetByPartition.set(partition, offset + 1);
    }

    const leavesGap = (nextCursor: string | undefined): boolean =>
      [...parseCursorOffsets(nextCursor)].some(([partition, cursorOffset]) =>
        isNew(partition, cursorOffset - 1),
      );

    const readPage = (limit: number, nextCursor?: string) =>
      fetchMessagePage(this.#query, {
        limit,
        nextCursor,
        signal: this.#closeController.signal,
        onUnresponsiveBrokers: this.#onUnresponsiveBrokers,
      });

    await this.#runCatchingErrors(async () => {
      const page = await readPage(FIRST_PAGE_SIZE);
      const secondPage = leavesGap(page.next)
        ? await readPage(MAX_PAGE_SIZE, page.next)
        : undefined;
      const missedMessages =
        secondPage?.messages.filter(({ partition, offset }) => isNew(partition, offset)) ?? [];

      this.#newestPage = page;
      this.hasGap ||= leavesGap(secondPage?.next);
      this.#addLiveMessages(
        [...page.messages, ...missedMessages].toReversed(),
        this.rows.length + this.rows.pendingCount,
      );
      this.#countUndecodable([...page.undecodable, ...(secondPage?.undecodable ?? [])]);
      this.#onChange();
    });
  }

  /**
   * Adds messages, except those that are already among the newest `dedupRowCount` rows because a
   * page contained them.
   */
  #addLiveMessages(messages: readonly Message[], dedupRowCount: number): void {
    // Stop reporting missing fields. A live message may have them, and the stream does not tell
    // which fields its messages have.
    if (messages.length > 0) this.missingFields = [];
    this.#trackListed(messages);

    const knownIds = this.#getNewestIds(dedupRowCount);
    this.rows.prepend(messages.filter((message) => !knownIds.has(toMessageId(message))));
  }

  #getNewestIds(maxRows: number): ReadonlySet<string> {
    return new Set(this.rows.getNewest(maxRows).map(toMessageId));
  }

  /** While the list is paused, new messages are buffered instead of shown. */
  setPaused(isPaused: boolean): void {
    this.rows.setPaused(isPaused);
    this.#onChange();
  }

  get isClosed(): boolean {
    return this.#closeController.signal.aborted;
  }

  /** Continues the reading that a lost connection has interrupted. */
  resume(): void {
    if (!this.#wasInterrupted) return;
    this.#wasInterrupted = false;
    void this.loadMore();
  }

  close(): void {
    this.#closeController.abort();
  }

  async #runCatchingErrors(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (this.#closeController.signal.aborted || this.isStopped) return;
      // Store no error for an unreachable broker. The console's outer frame reports it.
      if (unreachableSinceMs.value !== undefined) {
        this.#wasInterrupted = true;
        return;
      }

      this.error = error as Error;
      this.#onChange();
    }
  }
}
