/**
 * Named loggers for the parts of the broker. Clients can change their levels at run time (KIP-412).
 *
 * Invariants: a logger without a level of its own inherits the level of its nearest ancestor. A line below the level costs only
 * one comparison. If several of Kafka's loggers map to the same part, the most verbose explicit level applies.
 */
import { escapeControlCharacters } from '../basics/control-characters.ts';
import type { LoggerLevels } from '../api/context.ts';
import { isLoggerLevel, LOGGER_LEVELS, type LoggerLevel } from '../config/logger-levels.ts';
import {
  allLoggers,
  isLoggerName,
  type LoggerName,
  PART_LOGGERS,
  partOf,
  REQUEST_CHANNEL_LOGGER,
  REQUEST_LOGGER,
  ROOT_LOGGER,
} from '../config/logger-names.ts';
import type { Clock } from '../world/clock.ts';
import type { ResponseChunks, Dispatch } from '../server/dispatch.ts';
import type { Facts, Logger, LogLevel } from '../server/logger.ts';

const rankOf = (level: LoggerLevel): number => LOGGER_LEVELS.indexOf(level);
const ERROR = rankOf('ERROR');
const WARN = rankOf('WARN');
const INFO = rankOf('INFO');
const DEBUG = rankOf('DEBUG');

export class Loggers implements LoggerLevels {
  readonly #lines: Logger;
  readonly #set = new Map<string, LoggerLevel>();
  /** The effective level of each part, as a rank. */
  readonly #ranks = Object.fromEntries(PART_LOGGERS.map((name) => [name, ERROR])) as Record<LoggerName, number>;

  /** `lines` receives every line that the levels enable. */
  constructor(lines: Logger, level: LogLevel) {
    this.#lines = lines;
    // In Kafka's default log configuration, request logging also has to be enabled by name.
    for (const name of [REQUEST_LOGGER, REQUEST_CHANNEL_LOGGER]) this.#set.set(name, 'WARN');
    this.#set.set(ROOT_LOGGER, level.toUpperCase() as LoggerLevel);
    for (const part of PART_LOGGERS) this.#ranks[part] = rankOf(this.#levelOf(part));
  }

  /** Escapes sentences, because they contain the text of clients, and the logger of a program may print them as they are. */
  getLogger(name: LoggerName): Logger {
    const lines = this.#lines;
    const ranks = this.#ranks;
    return {
      error: (sentence: string, facts?: Facts) =>
        void (ranks[name] >= ERROR && lines.error(escapeControlCharacters(sentence), facts)),
      warn: (sentence: string, facts?: Facts) =>
        void (ranks[name] >= WARN && lines.warn(escapeControlCharacters(sentence), facts)),
      info: (sentence: string, facts?: Facts) =>
        void (ranks[name] >= INFO && lines.info(escapeControlCharacters(sentence), facts)),
      debug: (sentence: string, facts?: Facts) =>
        void (ranks[name] >= DEBUG && lines.debug(escapeControlCharacters(sentence), facts)),
    };
  }

  /** Lets callers skip lines that are costly to create. */
  isAt(name: LoggerName, level: LoggerLevel): boolean {
    return this.#ranks[name] >= rankOf(level);
  }

  getLevels(): ReadonlyMap<string, string> {
    return new Map(allLoggers().map((name) => [name, this.#levelOf(name)]));
  }

  setLevel(name: string, level: string | null): void {
    if (!isLoggerName(name) || !(level === null || isLoggerLevel(level)))
      throw new Error(`logger ${name} cannot have the level ${level}; changes have to be validated first`);
    this.#setLevel(name, level);
    this.getLogger('kafka.server.ConfigAdminManager').warn(`the level of the logger ${name} is ${this.#levelOf(name)} now`);
  }

  /** Wraps `dispatch` to log each answered request while kafka.request.logger is at DEBUG. */
  logRequests(dispatch: Dispatch, clock: Pick<Clock, 'monotonic'>): Dispatch {
    const log = this.getLogger(REQUEST_LOGGER);
    const ranks = this.#ranks;
    return (head, connection, isLate) => {
      if (ranks[REQUEST_LOGGER] < DEBUG) return dispatch(head, connection, isLate);
      const startedMs = clock.monotonic();
      const tell = (answer: ResponseChunks): ResponseChunks => {
        const { apiVersion: version, correlationId, clientId, servedApi } = head;
        const sizeInBytes = answer?.reduce((sum, chunk) => sum + chunk.length, 0) ?? 0;
        const totalMs = Math.round((clock.monotonic() - startedMs) * 1000) / 1000;
        const client = connection.remoteHost;
        log.debug(`answered ${servedApi.api.name}`, { version, correlationId, clientId, client, sizeInBytes, totalMs });
        return answer;
      };
      const answer = dispatch(head, connection, isLate);
      return answer instanceof Promise ? answer.then(tell) : tell(answer);
    };
  }

  #setLevel(name: string, level: LoggerLevel | null): void {
    if (level === null) this.#set.delete(name);
    else this.#set.set(name, level);
    for (const part of PART_LOGGERS) this.#ranks[part] = this.#rankOf(part);
  }

  #rankOf(part: LoggerName): number {
    const set = [...this.#set].flatMap(([name, level]) => (partOf(name) === part ? [level] : []));
    return set.length === 0 ? rankOf(this.#levelOf(part)) : Math.max(...set.map(rankOf));
  }

  #levelOf(name: string): LoggerLevel {
    for (let above: string = name; above !== ''; above = above.slice(0, Math.max(0, above.lastIndexOf('.')))) {
      const level = this.#set.get(above);
      if (level !== undefined) return level;
    }
    return this.#set.get(ROOT_LOGGER) ?? 'ERROR';
  }
}
