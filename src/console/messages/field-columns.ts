/** Columns that show single fields of keys and values. An address lists their paths, separated by commas. */
import { type FieldPath, fieldAt, OF_ARRAY, pathText, Several } from '../../inspect/filter/field-paths.ts';
import { pathsIn } from '../../inspect/filter/message-filter.ts';
import type { JsonNames } from '../../registry/records/codec.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { parsed, printed } from '../parts/exact-json.ts';

export interface FieldColumn {
  /** As in an expression. */
  readonly text: string;
  /** Undefined if the text is no field of a key or value. */
  readonly path: (FieldPath & { readonly root: RecordPart }) | undefined;
}

const BETWEEN_COMMAS = /(?:"(?:[^"\\]|\\.)*"|[^,])+/gs;

export const columnsIn = (list: string): readonly FieldColumn[] =>
  [...new Set(list.match(BETWEEN_COMMAS))].map((text) => ({ text, path: pathOf(text) }));

function pathOf(text: string): FieldColumn['path'] {
  try {
    const [{ root, names } = { root: undefined, names: [] }] = pathsIn(text);
    return (root === 'key' || root === 'value') && pathText({ root, names }) === text ? { root, names } : undefined;
  } catch {
    return undefined;
  }
}

/** `steps` lead to a field of one record, with numbers as the indexes of arrays. The column shows this field of all items. */
export function columnFor(root: RecordPart, steps: readonly (string | number)[]): string {
  const needsIndexes = steps.some((step) => typeof step === 'string' && OF_ARRAY.test(step));
  return pathText({ root, names: steps.filter((step) => needsIndexes || typeof step === 'string').map(String) });
}

/** The last name of the path, unless another column or one of `taken` has it, too. */
export function titleOf({ text, path }: FieldColumn, all: readonly FieldColumn[], taken: readonly string[]): string {
  const last = path?.names.at(-1);
  const isShared = all.some((other) => other.text !== text && other.path?.names.at(-1) === last);
  return !last || isShared || taken.includes(last) ? text : last;
}

/** Undefined if the text is not JSON, or lacks the field. Texts have no quotation marks. An item without the field has a dash. */
export function fieldText(json: string, path: FieldPath, jsonNames?: JsonNames): string | undefined {
  try {
    const found = fieldAt({ [path.root]: parsed(json), jsonNames: { [path.root]: jsonNames } }, path);
    const values = found instanceof Several ? found.values : [found];
    if (values.every((value) => value === undefined)) return undefined;
    return values.map((value = '–') => (typeof value === 'string' ? value : printed(value))).join(', ');
  } catch {
    return undefined;
  }
}
