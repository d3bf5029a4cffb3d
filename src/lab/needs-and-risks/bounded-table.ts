/**
 * A table of limited size for what the broker notes about the ACLs and risks of clients, so that
 * names that clients invent cannot fill the memory.
 */

const MAX_ROWS = 5000;
const MAX_KEY_LENGTH = 1500;

type RowKey = readonly (string | number | null)[];

/**
 * Keeps the first rows, and drops later ones. Only the key's length is checked, so the key has to
 * contain every text of the row that a client chooses.
 */
export class BoundedTable<Row> {
  hasDroppedRows = false;
  readonly #rowsByKey = new Map<string, Row>();
  readonly #maxRows: number;

  constructor(maxRows = MAX_ROWS) {
    this.#maxRows = maxRows;
  }

  get rows(): Row[] {
    return [...this.#rowsByKey.values()];
  }

  find(key: RowKey): Row | undefined {
    return this.#rowsByKey.get(JSON.stringify(key));
  }

  /**
   * Returns the row with this key, or else stores and returns `newRow`. If there is no room,
   * `newRow` is returned without being stored.
   */
  getOrAdd(key: RowKey, newRow: Row): Row {
    const keyText = JSON.stringify(key);
    const existingRow = this.#rowsByKey.get(keyText);
    if (existingRow !== undefined) return existingRow;

    const isWithinLimits = this.#rowsByKey.size < this.#maxRows && keyText.length <= MAX_KEY_LENGTH;
    if (isWithinLimits) this.#rowsByKey.set(keyText, newRow);
    else this.hasDroppedRows = true;
    return newRow;
  }
}

export const describeDroppedRows = (
  subject: 'ACLs' | 'risks' | 'findings on releases',
  tables: readonly Pick<BoundedTable<unknown>, 'hasDroppedRows'>[],
): string[] =>
  tables.some(({ hasDroppedRows }) => hasDroppedRows)
    ? [
        `${subject} may be missing: a list has exceeded ${MAX_ROWS} entries, or an entry ${MAX_KEY_LENGTH} characters; run fewer tests at once`,
      ]
    : [];
