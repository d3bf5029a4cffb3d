/**
 * The objects that one thread has lent to the other by id. An object is kept until the other
 * thread's stand-in for it has been garbage-collected. Both sides count how often an id was sent,
 * because the object may be sent again while its release is on the way.
 */

export interface ReferenceRelease {
  readonly kind: 'release';
  readonly id: number;
  readonly transferCount: number;
}

export class ExportedObjects {
  readonly #entryById = new Map<number, { readonly object: object; transferCount: number }>();
  readonly #idByObject = new WeakMap<object, number>();
  #nextId = 0;

  add(object: object): number {
    const id = this.#idByObject.get(object) ?? this.#nextId++;
    const transferCount = (this.#entryById.get(id)?.transferCount ?? 0) + 1;
    this.#idByObject.set(object, id);
    this.#entryById.set(id, { object, transferCount });
    return id;
  }

  get(id: number): object {
    const entry = this.#entryById.get(id);
    if (entry === undefined) throw new Error(`the object ${id} has been released`);
    return entry.object;
  }

  release({ id, transferCount }: ReferenceRelease): void {
    const entry = this.#entryById.get(id);
    if (entry === undefined) return;

    entry.transferCount -= transferCount;
    if (entry.transferCount === 0) this.#entryById.delete(id);
  }
}

interface ImportEntry {
  readonly id: number;
  readonly standIn: WeakRef<object>;
  transferCount: number;
}

export class ImportedObjects {
  readonly #entryById = new Map<number, ImportEntry>();
  readonly #idByStandIn = new WeakMap<object, number>();
  readonly #finalizer: FinalizationRegistry<ImportEntry>;

  constructor(sendRelease: (release: ReferenceRelease) => void) {
    this.#finalizer = new FinalizationRegistry((entry) => {
      if (this.#entryById.get(entry.id) === entry) this.#entryById.delete(entry.id);
      sendRelease({ kind: 'release', id: entry.id, transferCount: entry.transferCount });
    });
  }

  /**
   * Returns the stand-in for the other thread's object `id`, and counts the transfer. A new one is
   * created only if none exists, or if it has been garbage-collected.
   */
  add(id: number, createStandIn: () => object): object {
    const existingEntry = this.#entryById.get(id);
    const existingStandIn = existingEntry?.standIn.deref();
    if (existingEntry !== undefined && existingStandIn !== undefined) {
      existingEntry.transferCount++;
      return existingStandIn;
    }

    const standIn = createStandIn();
    const entry = { id, standIn: new WeakRef(standIn), transferCount: 1 };
    this.#entryById.set(id, entry);
    this.#idByStandIn.set(standIn, id);
    this.#finalizer.register(standIn, entry);
    return standIn;
  }

  findId(standIn: object): number | undefined {
    return this.#idByStandIn.get(standIn);
  }

  listStandIns(): readonly object[] {
    return [...this.#entryById.values()].flatMap(({ standIn }) => standIn.deref() ?? []);
  }
}
