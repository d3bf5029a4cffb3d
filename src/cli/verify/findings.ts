/** The findings of `blumfeld verify`, by file and byte: damage, and harmless notes. */

export interface Finding {
  /** The path relative to the data directory. */
  readonly path: string;
  /** Position in the file; undefined if the finding is about the whole file. */
  readonly position: number | undefined;
  readonly what: string;
  /** True if the finding does no harm, or if the broker repairs it on the next startup. */
  readonly isHarmless: boolean;
}

export class Findings {
  readonly all: Finding[] = [];
  /** Number of files read. */
  fileCount = 0;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  wrong(path: string, what: string, position?: number): void {
    this.#add(path, what, position, false);
  }

  note(path: string, what: string, position?: number): void {
    this.#add(path, what, position, true);
  }

  #add(path: string, what: string, position: number | undefined, isHarmless: boolean): void {
    const relative = path.startsWith(`${this.#root}/`) ? path.slice(this.#root.length + 1) : path;
    this.all.push({ path: relative, position, what, isHarmless });
  }

  get wrongCount(): number {
    return this.all.filter(({ isHarmless }) => !isHarmless).length;
  }
}
