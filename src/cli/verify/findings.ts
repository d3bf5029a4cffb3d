/** The findings of `blumfeld verify`, by file and byte: damage, and harmless notes. */

export interface Finding {
  /** The path relative to the data directory. */
  readonly path: string;
  /** Position in the file; undefined if the finding is about the whole file. */
  readonly position: number | undefined;
  /** The message. `--json` prints it under this name. */
  readonly what: string;
  /** True if the finding does no harm, or if the broker repairs it on the next startup. */
  readonly isHarmless: boolean;
}

export class VerifyFindings {
  readonly entries: Finding[] = [];
  /** Number of files read. */
  fileCount = 0;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  addError(path: string, message: string, position?: number): void {
    this.#add(path, message, position, false);
  }

  addNote(path: string, message: string, position?: number): void {
    this.#add(path, message, position, true);
  }

  #add(path: string, message: string, position: number | undefined, isHarmless: boolean): void {
    const relativePath = path.startsWith(`${this.#root}/`)
      ? path.slice(this.#root.length + 1)
      : path;
    this.entries.push({ path: relativePath, position, what: message, isHarmless });
  }

  get errorCount(): number {
    return this.entries.filter(({ isHarmless }) => !isHarmless).length;
  }
}
