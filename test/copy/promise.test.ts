/** A hidden value has no influence on the copy, for random schemas, flags and records. */
import { expect } from 'chai';
import { numbersFrom, SEED, THOROUGH } from '../support/property.ts';
import { createCopier, type Flags } from './copier.ts';
import { choose, createRecordType, createText, createValue, FORMATS, type Pick, type Type } from './random-formats.ts';

const CASE_COUNT = THOROUGH ? 3000 : 60;

type Action = 'mask' | 'pseudonym' | 'mask-all-except' | 'hidden by default' | 'kept by default';
type Members = Record<string, unknown>;

const lastNameOf = (path: string) => path.slice(path.lastIndexOf('.') + 1);
const isHidden = (action: Action) => action === 'mask' || action === 'hidden by default';

/** The paths of all fields. Those within a map would need its keys. */
function listPaths(type: Type, path: string): string[] {
  if (type.kind === 'nullable' || type.kind === 'list') return listPaths(type.of, path);
  if (type.kind !== 'record') return [];
  return type.fields.flatMap(([name, of]) => [`${path}.${name}`, ...listPaths(of, `${path}.${name}`)]);
}

/** The rules of the manual. */
class Rules {
  readonly flagByPath = new Map<string, Action>();

  readonly hasSchema: boolean;

  constructor(pick: Pick, paths: string[], hasSchema: boolean) {
    this.hasSchema = hasSchema;
    const flags =
      pick(2) === 0
        ? (['mask', 'mask', 'pseudonym'] as const)
        : (['mask-all-except', 'mask-all-except', 'mask', 'pseudonym'] as const);
    for (let count = 1 + pick(3); count > 0; count--) this.flagByPath.set(choose(pick, paths), choose(pick, flags));
  }

  get flags(): Flags {
    return Object.fromEntries([...Map.groupBy(this.flagByPath.keys(), (path) => this.flagByPath.get(path))]) as Flags;
  }

  get defaultAction(): Action {
    return this.flags['mask-all-except'] ? 'hidden by default' : 'kept by default';
  }

  hasName(flag: 'mask' | 'pseudonym', path: string) {
    return this.flags[flag]?.some((flagPath) => lastNameOf(flagPath) === lastNameOf(path)) === true;
  }

  actionAt(path: string, outerAction: Action): Action {
    const flag = this.flagByPath.get(path);
    if (flag !== undefined || outerAction === 'mask') return flag ?? outerAction;
    if (this.hasName('mask', path)) return isHidden(outerAction) ? outerAction : 'mask';
    return this.hasName('pseudonym', path) ? 'pseudonym' : outerAction;
  }

  hasFlagBelow(path: string, ...flags: Action[]) {
    return [...this.flagByPath].some(([flagPath, flag]) => flagPath.startsWith(`${path}.`) && flags.includes(flag));
  }

  /** Whether nothing within the value is copied, or gets a pseudonym. */
  hidesAll(type: Type, path: string, action: Action): boolean {
    if (!isHidden(action) || this.hasFlagBelow(path, 'mask-all-except', 'pseudonym')) return false;
    // Without a schema, the way to a field that a flag names stays, too.
    if (!this.hasSchema && this.hasFlagBelow(path, 'mask')) return false;
    return action === 'mask' || !listPaths(type, path).some((inner) => this.hasName('pseudonym', inner));
  }
}

const jsonTypeOf = (value: unknown) => (value === null || Array.isArray(value) ? String(value === null) : typeof value);

/** Returns the value with new contents in all places that are hidden. */
function redrawHidden(pick: Pick, rules: Rules, value: unknown, type: Type, path: string, action: Action): unknown {
  const redraw = (inner: unknown, innerType: Type, innerPath = path, innerAction = action) =>
    redrawHidden(pick, rules, inner, innerType, innerPath, innerAction);

  const { hasSchema } = rules;
  if (rules.hidesAll(type, path, action)) {
    const newValue = createValue(pick, type);
    const showsType = !hasSchema && (action === 'mask' || path === 'value');
    return showsType && jsonTypeOf(newValue) !== jsonTypeOf(value) ? value : newValue;
  }

  if (value === null) return null;
  if (type.kind === 'nullable') return redraw(value, type.of);
  if (type.kind === 'list') return (value as unknown[]).map((item) => redraw(item, type.of));
  if (type.kind === 'map') {
    if (isHidden(action)) return createValue(pick, type);
    return Object.fromEntries(
      Object.entries(value as Members).map(([name, item]) => [name, redraw(item, type.of, `${path}.${name}`)]),
    );
  }
  if (type.kind !== 'record') return value;

  const members = type.fields.map(([name, of]) => [
    name,
    redraw((value as Members)[name], of, `${path}.${name}`, rules.actionAt(`${path}.${name}`, action)),
  ]);
  const furtherMembers = !hasSchema && isHidden(action) && pick(2) === 0 ? [[`x${createText(pick)}`, pick(9)]] : [];
  return Object.fromEntries([...furtherMembers, ...members]);
}

const EMPTY_TEXTS = /^(?:|NEW|MRN-0000|[0-]{36})$/;

/** Compares what the format's library reads in the source and in the copy. Returns the kinds of places that it has checked. */
function compare(rules: Rules, source: unknown, copy: unknown, type: Type, path: string, action: Action): string[] {
  if (rules.hidesAll(type, path, action) && typeof copy !== 'object') {
    if (typeof copy === 'string') expect(copy, path).to.match(EMPTY_TEXTS);
    else expect(copy, path).to.be.oneOf([undefined, false, 0, 18]);
    return ['hidden'];
  }
  if (source === null || source === undefined || (isHidden(action) && (copy ?? null) === null)) return [];

  // A value without any pseudonym does not keep the hidden object around it.
  if (action === 'pseudonym' && copy === undefined && typeof source === 'object') return [];

  if (type.kind === 'nullable') return compare(rules, source, copy, type.of, path, action);
  if (type.kind === 'list' || type.kind === 'map') {
    const items = Object.values(copy as object);
    if (rules.hidesAll(type, path, action)) expect(items, path).to.deep.equal([]);
    if (isHidden(action) && items.length === 0) return ['hidden'];

    expect(items.length, path).to.equal(Object.keys(source).length);
    if (type.kind === 'map' && action === 'pseudonym') return [];
    return Object.entries(source).flatMap(([name, item]) =>
      compare(rules, item, (copy as Members)[name], type.of, type.kind === 'map' ? `${path}.${name}` : path, action),
    );
  }
  if (type.kind === 'record') {
    // Without a schema, the names get pseudonyms, too.
    if (action === 'pseudonym' && !rules.hasSchema) return [];
    return type.fields.flatMap(([name, of]) =>
      compare(
        rules,
        (source as Members)[name],
        (copy as Members)[name],
        of,
        `${path}.${name}`,
        rules.actionAt(`${path}.${name}`, action),
      ),
    );
  }

  if (action !== 'pseudonym') expect(copy, path).to.equal(source);
  else if (type.kind === 'text' && copy !== undefined) expect(copy, path).to.match(/^\d{16}$/);
  return [action === 'pseudonym' ? action : 'kept'];
}

describe(`a masked copy (SEED=${SEED})`, () => {
  for (const [name, createFormat] of Object.entries(FORMATS)) {
    const hasSchema = name !== 'JSON without a schema';

    async function* listCases() {
      const pick = numbersFrom(SEED);
      for (let index = 0; index < CASE_COUNT; index++) {
        const type = createRecordType(pick);
        const format = createFormat(type);
        const rules = new Rules(pick, listPaths(type, format.root), hasSchema);
        const copy = await createCopier(rules.flags, { value: format.encoding });
        const value = createValue(pick, type);
        yield { pick, type, format, rules, copy, value, context: JSON.stringify([rules.flags, type, value]) };
      }
    }

    it(`gives the same bytes for other hidden values: ${name}`, async () => {
      let changedCount = 0;
      for await (const { pick, type, format, rules, copy, value, context } of listCases()) {
        const createHeaders = () => (isHidden(rules.defaultAction) ? { [`h${createText(pick)}`]: createText(pick) } : {});
        const copyValue = async (someValue: unknown) => {
          const {
            key,
            value: bytes,
            headers,
            partition,
          } = await copy({ value: format.write(someValue), headers: createHeaders() });
          return { key, value: bytes?.toString('latin1'), headers, partition };
        };

        const expected = await copyValue(value);
        for (let round = 0; round < 3; round++) {
          const otherValue = redrawHidden(pick, rules, value, type, format.root, rules.defaultAction);
          if (!format.write(otherValue).equals(format.write(value))) changedCount++;
          expect(await copyValue(otherValue), `${context} ${JSON.stringify(otherValue)}`).to.deep.equal(expected);
        }
      }
      expect(changedCount).to.be.above(CASE_COUNT);
    });

    it(`is read by the format's library, with constants and with what is not hidden: ${name}`, async () => {
      const checkedKinds = new Set<string>();
      for await (const { type, format, rules, copy, value, context } of listCases()) {
        const source = format.write(value);
        const { value: bytes } = await copy({ value: source });
        try {
          for (const kind of compare(
            rules,
            format.read(source),
            format.read(bytes as Buffer),
            type,
            format.root,
            rules.defaultAction,
          ))
            checkedKinds.add(kind);
        } catch (error) {
          throw new Error(`${String(error)} in ${context}: ${JSON.stringify(bytes?.toString())}`, { cause: error });
        }
      }
      expect([...checkedKinds]).to.have.members(['hidden', 'kept', 'pseudonym']);
    });
  }
});
