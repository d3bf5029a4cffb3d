/**
 * Collects the commands that `--testcontainers` has refused, and the ports and health checks that
 * it could not provide. `blumfeld run` prints them at the end, since test runners often hide such
 * errors.
 */

const MAX_NOTED_MESSAGES = 100;
const MAX_LISTED_MESSAGES = 5;

export class RunOutcome {
  readonly #warn: (message: string) => void;
  readonly #refusals = new Set<string>();
  readonly #unservedPorts = new Set<string>();
  readonly #imagesWithUnknownHealthCheck = new Set<string>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  get hasRefusals(): boolean {
    return this.#refusals.size > 0;
  }

  /**
   * Records a refusal for the end of the run. Also prints it at once, because the tests may go on,
   * and even pass.
   */
  noteRefusal(message: string): void {
    this.#warn(message);
    addUpToLimit(this.#refusals, message);
  }

  noteUnservedPort(image: string, port: number): void {
    addUpToLimit(
      this.#unservedPorts,
      `nothing answers on port ${port} of ${image}, which the tests have exposed; Blumfeld serves only Kafka's listeners and the schema registry`,
    );
  }

  noteZooKeeperRequest(image: string, port: number): void {
    addUpToLimit(
      this.#unservedPorts,
      `a client tried port ${port} of ${image}, where no ZooKeeper runs; if the tests need it, start a container engine`,
    );
  }

  noteUnknownHealthCheck(image: string): void {
    addUpToLimit(this.#imagesWithUnknownHealthCheck, image);
  }

  /** Lists the possible causes of a failed run, ordered from the least to the most certain. */
  listFailureCauses(): string[] {
    const healthChecks = [...this.#imagesWithUnknownHealthCheck].map(
      (image) =>
        `a health check of the image ${image} did not run, because Blumfeld does not read images; if the tests wait for it, give the container its own`,
    );

    return [
      ...limitList(this.hasRefusals ? [] : healthChecks),
      ...limitList([...this.#unservedPorts]),
      ...this.#refusals,
    ];
  }

  listIgnoredRefusals(): string[] {
    if (!this.hasRefusals) return [];
    return [
      'the command has passed, but it may have missed its input, because of these refusals:',
      ...this.#refusals,
    ];
  }
}

function addUpToLimit(messages: Set<string>, message: string): void {
  if (messages.size < MAX_NOTED_MESSAGES) messages.add(message);
}

function limitList(messages: readonly string[]): readonly string[] {
  const omittedCount = messages.length - MAX_LISTED_MESSAGES;
  if (omittedCount <= 0) return messages;
  return [...messages.slice(0, MAX_LISTED_MESSAGES), `${omittedCount} more of this kind`];
}
