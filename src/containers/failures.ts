/** The errors of Docker's API, and those for what only a real container can do. */

export class EngineError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Docker's status for a function that an engine lacks. */
export const NOT_SUPPORTED_STATUS = 501;

/** `action` follows the word "cannot". */
export function createUnsupportedError(action: string): EngineError {
  return new EngineError(
    NOT_SUPPORTED_STATUS,
    `--testcontainers cannot ${action}; for this test, leave the flag out and use Blumfeld's image (docs/image.md)`,
  );
}

export const withTopicAdvice = (refusal: string): string =>
  `${refusal}, or create the topics with Blumfeld's flag --topic NAME:PARTITIONS`;
