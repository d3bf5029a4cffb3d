/** Decides what happens at each place of a record. Only the flags and the path of the place count. */
import {
  isException,
  type MaskablePart,
  type MaskedField,
  type MaskFlag,
  normalizeName,
} from './masked-field.ts';

type Action = 'keep' | 'hide' | 'pseudonym';

const ACTION_BY_FLAG: Readonly<Record<MaskFlag, Action>> = {
  mask: 'hide',
  pseudonym: 'pseudonym',
  'mask-all-except': 'keep',
};

/** Each record has the same few places, but the keys of maps have no limit. */
const MAX_CACHED_PLACES = 20_000;

interface PartRules {
  readonly part: MaskablePart;
  readonly fields: readonly MaskedField[];
  /** The masks and pseudonyms, by the last name of their paths. */
  readonly fieldsByName: ReadonlyMap<string, readonly MaskedField[]>;
  /** For the places to which no flag applies. */
  readonly defaultAction: Action;
  cachedCount: number;
}

const getLastName = (path: string): string => path.slice(path.lastIndexOf('.') + 1);

/** The items of a list, and the branches of a union, have the place of that list or union. */
export class Place {
  readonly path: string;
  readonly name: string;
  readonly action: Action;
  /** The flag that decides the action. Undefined where none applies. */
  readonly field: MaskedField | undefined;
  /** The flags that name this place, by its path or else by its name. */
  readonly namingFields: readonly MaskedField[];
  readonly isNamedByPath: boolean;
  /** The flags whose paths lead through this place. */
  readonly fieldsBelow: readonly MaskedField[];
  /** Whether one of those shows a value or its pseudonym. */
  readonly leadsToVisibleField: boolean;
  /** Whether a flag may apply to a place within this one, and change its action. */
  readonly mayDifferWithin: boolean;
  readonly #rules: PartRules;
  readonly #childByName = new Map<string, Place>();

  static createRoot(
    part: MaskablePart,
    fields: readonly MaskedField[],
    hidesByDefault = fields.some(isException),
  ): Place {
    const fieldsByName = Map.groupBy(
      fields.filter((field) => !isException(field) && field.pathText !== field.part),
      ({ normalizedPath }) => getLastName(normalizedPath),
    );
    const defaultAction = hidesByDefault ? 'hide' : 'keep';
    return new Place({ part, fields, fieldsByName, defaultAction, cachedCount: 0 }, part);
  }

  private constructor(rules: PartRules, name: string, parent?: Place) {
    this.#rules = rules;
    this.name = name;
    this.path = parent === undefined ? name : `${parent.path}.${name}`;

    const candidates = parent?.fieldsBelow ?? rules.fields;
    const path = candidates.length === 0 ? '' : normalizeName(this.path);
    const ownFields = candidates.filter(({ normalizedPath }) => normalizedPath === path);
    this.fieldsBelow = candidates.filter(({ normalizedPath }) =>
      normalizedPath.startsWith(`${path}.`),
    );
    this.leadsToVisibleField = this.fieldsBelow.some(({ flag }) => flag !== 'mask');

    this.isNamedByPath = ownFields.length > 0;
    this.namingFields =
      this.isNamedByPath || parent === undefined ? ownFields : parent.#findFieldsByName(name);
    this.field = this.namingFields[0] ?? parent?.field;

    // Partitions and compaction need distinct keys, so a key has pseudonyms in place of constants.
    const action = this.field === undefined ? rules.defaultAction : ACTION_BY_FLAG[this.field.flag];
    this.action = action === 'hide' && rules.part === 'key' ? 'pseudonym' : action;

    this.mayDifferWithin =
      this.fieldsBelow.length > 0 ||
      rules.fieldsByName.keys().some((fieldName) => this.#findFieldsByName(fieldName).length > 0);
  }

  /** Whether a flag has the name of this place, which therefore is no data. */
  get isNamed(): boolean {
    return this.namingFields.length > 0 || this.fieldsBelow.length > 0;
  }

  /** Whether the place has masks other than those that it may get by a name. */
  get hasOwnMasks(): boolean {
    return this.action !== 'keep' || this.fieldsBelow.some((field) => !isException(field));
  }

  /** The flags that count as found. A namesake in another part is no sign of a right path. */
  get foundFields(): readonly MaskedField[] {
    return this.namingFields.filter(({ part }) => part === this.#rules.part);
  }

  get isRoot(): boolean {
    return this.path === this.#rules.part;
  }

  getChild(name: string): Place {
    const cachedChild = this.#childByName.get(name);
    if (cachedChild !== undefined) return cachedChild;

    const child = new Place(this.#rules, name, this);
    if (this.#rules.cachedCount++ < MAX_CACHED_PLACES) this.#childByName.set(name, child);
    return child;
  }

  /** The flags that apply to a member of this place because of its name. */
  #findFieldsByName(name: string): readonly MaskedField[] {
    const fields = this.#rules.fieldsByName.get(getLastName(normalizeName(name))) ?? [];
    if (this.action !== 'hide') return fields;

    // A name alone never shows what a `--mask` hides.
    const [decidingField] = fields;
    return this.field === undefined && decidingField?.flag === 'pseudonym' ? fields : [];
  }
}
