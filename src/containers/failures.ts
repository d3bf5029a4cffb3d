/** The errors of Docker's API, and those for what only a real container can do. */
import { truncateText } from '../basics/shortened.ts';

export class EngineError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Docker's status for a function that an engine lacks. */
export const NOT_SUPPORTED_STATUS = 501;

/**
 * Creates the error for something that only a real container can do. `action` completes the message
 * "--testcontainers cannot …".
 */
export function createUnsupportedError(action: string): EngineError {
  return new EngineError(
    NOT_SUPPORTED_STATUS,
    `--testcontainers cannot ${action}; for this test, leave the flag out and use Blumfeld's image (docs/image.md)`,
  );
}

export const withTopicAdvice = (refusal: string): string =>
  `${refusal}, or create the topics with Blumfeld's flag --topic NAME:PARTITIONS`;

const MAX_SHOWN_STATEMENT_LENGTH = 300;
/**
 * Matches a word that may introduce a secret, and the rest of the statement, which messages leave
 * out.
 */
const SECRET_PATTERN =
  /(pass|pwd|secret|token|jaas|key|auth|credential|scram|\s-u|--user|:\/\/(?=\S*@)).+/i;

export interface Place {
  readonly line: number;
  readonly statement: string;
}

class PlacedError extends EngineError {}

/**
 * Prefixes an EngineError's message with the script's name, line and statement. An error that
 * already has a place keeps it, so the innermost place is shown.
 */
export function addPlace(error: unknown, scriptName: string, { line, statement }: Place): unknown {
  if (!(error instanceof EngineError) || error instanceof PlacedError) return error;

  const text = statement
    .replaceAll(/\s*\\?\n\s*/g, ' ')
    .trim()
    .replace(SECRET_PATTERN, '$1…');
  const place = `line ${line} of ${scriptName}, \`${truncateText(text, MAX_SHOWN_STATEMENT_LENGTH)}\``;
  return new PlacedError(error.status, `${place}: ${error.message}`);
}
