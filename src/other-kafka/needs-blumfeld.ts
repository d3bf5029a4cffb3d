/**
 * The errors for everything that test fixtures cannot do with an external Kafka (BLUMFELD_KAFKA).
 * Test runners report such a test as skipped.
 */

export class NeedsBlumfeld extends Error {
  override readonly name = 'NeedsBlumfeld';
  readonly code = 'needs-blumfeld';
  /**
   * What the test needs, as a noun. The summary after the tests counts the skipped ones by it, as
   * in `3 need faults`.
   */
  readonly need: string;

  /** `feature` is a noun in the singular, such as `fork()`. */
  constructor(feature: string, hint = 'unset it to run this test', need = feature) {
    super(`${feature} needs Blumfeld, but BLUMFELD_KAFKA selects another Kafka; ${hint}`);
    this.need = need;
  }
}

/**
 * The external Kafka lacks settings that the fixture needs. If they are the settings of all tests,
 * the fixture fails instead of skipping, so that a run without any test does not succeed.
 */
export class NeedsSettings extends NeedsBlumfeld {
  /** For each setting by name, the message with which the fixture fails. */
  readonly settings: Readonly<Record<string, string>>;

  constructor(feature: string, hint: string, settings: Readonly<Record<string, string>>) {
    super(feature, hint, 'other settings');
    this.settings = settings;
  }
}
