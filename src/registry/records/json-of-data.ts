/** Checks the `decoded` of a saved line against the bytes beside it. */
import { getOwnValue } from '../../basics/own-value.ts';
import type { DecodeOptions, RecordCodec } from './codec.ts';

/** Lines of release 2.0.0 have some decimals as bytes, and others of the same record as numbers. */
const MIXABLE_FORMS: readonly (readonly DecodeOptions[])[] = [
  [{}],
  [{}, { ignoresLogicalTypes: true }],
  [{ isReadable: true }, { isReadable: true, keepsLogicalBytes: true }],
];

/** Whether parsed JSON is a printed form of the data. Throws if the data does not fit the codec. */
export const isJsonOfData = (json: unknown, codec: RecordCodec, data: Uint8Array): boolean =>
  MIXABLE_FORMS.some((forms) =>
    isMixtureOf(
      json,
      forms.map((options): unknown => JSON.parse(codec.decode(data, options))),
    ),
  );

/** The forms have the same members and items, and differ only in single values. */
function isMixtureOf(json: unknown, forms: readonly unknown[]): boolean {
  const [firstForm] = forms;
  if (!isContainer(json) || !isContainer(firstForm)) return forms.includes(json);

  const names = Object.keys(firstForm);
  const isSameKind = Array.isArray(json) === Array.isArray(firstForm);
  if (!isSameKind || Object.keys(json).length !== names.length) return false;

  return names.every((name) =>
    isMixtureOf(
      getOwnValue(json, name),
      forms.map((form) => getOwnValue(form as Container, name)),
    ),
  );
}

type Container = Readonly<Record<string, unknown>>;

const isContainer = (value: unknown): value is Container =>
  typeof value === 'object' && value !== null;
