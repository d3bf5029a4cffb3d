/**
 * Named loggers for the parts of the broker. Clients can change their levels at run time (KIP-412).
 *
 * Invariants: a logger without a level of its own inherits the level of its nearest ancestor. A
 * line below the level costs only one comparison. If several of Kafka's loggers map to the same
 * part, the most verbose explicit level applies.
 */
import { escapeControlCharacters } from '../basics/control-characters.ts';
import type { LoggerLevels } from '../api/context.ts';
import { isLoggerLevel, LOGGER_LEVELS, type LoggerLevel } from '../config/logger-levels.ts';
import {
  listLoggerNames,
  isLoggerName,
  type LoggerName,
  BLUMFELD_LOGGERS,
  toBlumfeldLogger,
  REQUEST_CHANNEL_LOGGER,
  REQUEST_LOGGER,
  ROOT_LOGGER,
} from '../config/logger-names.ts';
import type { Clock } from '../world/clock.ts';
import type { ResponseChunks, Dispatch } from '../server/dispatch.ts';
import type { Facts, Logger, LogLevel } from '../server/logger.ts';

const rankOf = (level: LoggerLevel): number => LOGGER_LEVELS.indexOf(level);
const ERROR_RANK = rankOf('ERROR');
const WARN_RANK = rankOf('WARN');
const INFO_RANK = rankOf('INFO');
const DEBUG_RANK = rankOf('DEBUG');

export class Loggers implements LoggerLevels {
  readonly #sink: Logger;
  readonly #explicitLevelByName = new Map<string, LoggerLevel>();
  /** The effective level of each of Blumfeld's loggers, as an index into `LOGGER_LEVELS`. */
  readonly #rankByComponent = Object.fromEntries(
    BLUMFELD_LOGGERS.map((name) => [name, ERROR_RANK]),
  ) as Record<LoggerName, number>;

  /** `sink` receives every line that the levels enable. */
  constructor(sink: Logger, level: LogLevel) {
    this.#sink = sink;

    // In Kafka's default log configuration, request logging also has to be enabled by name.
    for (const name of [REQUEST_LOGGER, REQUEST_CHANNEL_LOGGER]) {
      this.#explicitLevelByName.set(name, 'WARN');
    }
    this.#explicitLevelByName.set(ROOT_LOGGER, level.toUpperCase() as LoggerLevel);

    for (const component of BLUMFELD_LOGGERS) {
      this.#rankByComponent[component] = rankOf(this.#resolveLevel(component));
    }
  }

  /**
   * Returns the logger `name`. It escapes control characters, because messages contain text from
   * clients, and a logger that the user supplies may print them as they are.
   */
  getLogger(name: LoggerName): Logger {
    const sink = this.#sink;
    const ranks = this.#rankByComponent;

    return {
      error: (message: string, fields?: Facts) => {
        if (ranks[name] >= ERROR_RANK) sink.error(escapeControlCharacters(message), fields);
      },
      warn: (message: string, fields?: Facts) => {
        if (ranks[name] >= WARN_RANK) sink.warn(escapeControlCharacters(message), fields);
      },
      info: (message: string, fields?: Facts) => {
        if (ranks[name] >= INFO_RANK) sink.info(escapeControlCharacters(message), fields);
      },
      debug: (message: string, fields?: Facts) => {
        if (ranks[name] >= DEBUG_RANK) sink.debug(escapeControlCharacters(message), fields);
      },
    };
  }

  /** Lets callers skip lines that are costly to create. */
  isLevelEnabled(name: LoggerName, level: LoggerLevel): boolean {
    return this.#rankByComponent[name] >= rankOf(level);
  }

  levels(): ReadonlyMap<string, string> {
    return new Map(listLoggerNames().map((name) => [name, this.#resolveLevel(name)]));
  }

  setLevel(name: string, level: string | null): void {
    if (!isLoggerName(name) || !(level === null || isLoggerLevel(level))) {
      throw new Error(
        `logger ${name} cannot have the level ${level}; changes have to be validated first`,
      );
    }

    this.#setLevel(name, level);
    this.getLogger('kafka.server.ConfigAdminManager').warn(
      `the level of the logger ${name} is ${this.#resolveLevel(name)} now`,
    );
  }

  /** Wraps `dispatch` to log each answered request while kafka.request.logger is at DEBUG. */
  logRequests(dispatch: Dispatch, clock: Pick<Clock, 'monotonic'>): Dispatch {
    const log = this.getLogger(REQUEST_LOGGER);
    const ranks = this.#rankByComponent;

    return (header, connection, isDuringShutdown) => {
      if (ranks[REQUEST_LOGGER] < DEBUG_RANK) return dispatch(header, connection, isDuringShutdown);

      const startedMs = clock.monotonic();
      const logResponse = (response: ResponseChunks): ResponseChunks => {
        const { apiVersion: version, correlationId, clientId, servedApi } = header;
        const sizeInBytes = response?.reduce((sum, chunk) => sum + chunk.length, 0) ?? 0;
        const totalMs = Math.round((clock.monotonic() - startedMs) * 1000) / 1000;
        const client = connection.remoteHost;
        log.debug(`answered ${servedApi.api.name}`, {
          version,
          correlationId,
          clientId,
          client,
          sizeInBytes,
          totalMs,
        });
        return response;
      };

      const response = dispatch(header, connection, isDuringShutdown);
      return response instanceof Promise ? response.then(logResponse) : logResponse(response);
    };
  }

  #setLevel(name: string, level: LoggerLevel | null): void {
    if (level === null) this.#explicitLevelByName.delete(name);
    else this.#explicitLevelByName.set(name, level);

    for (const component of BLUMFELD_LOGGERS) {
      this.#rankByComponent[component] = this.#computeRank(component);
    }
  }

  #computeRank(component: LoggerName): number {
    const explicitLevels = [...this.#explicitLevelByName].flatMap(([name, level]) =>
      toBlumfeldLogger(name) === component ? [level] : [],
    );
    return explicitLevels.length === 0
      ? rankOf(this.#resolveLevel(component))
      : Math.max(...explicitLevels.map(rankOf));
  }

  #resolveLevel(name: string): LoggerLevel {
    let ancestorName = name;
    while (ancestorName !== '') {
      const level = this.#explicitLevelByName.get(ancestorName);
      if (level !== undefined) return level;

      const lastDotIndex = ancestorName.lastIndexOf('.');
      ancestorName = lastDotIndex === -1 ? '' : ancestorName.slice(0, lastDotIndex);
    }

    return this.#explicitLevelByName.get(ROOT_LOGGER) ?? 'ERROR';
  }
}
