/** The fields that the flags of a masked copy name, such as `value.customer.email`. */

const MASKABLE_PARTS = ['key', 'value', 'header'] as const;
export type MaskablePart = (typeof MASKABLE_PARTS)[number];

/** If two flags apply to one place, the earlier one here decides. */
export const MASK_FLAGS = ['mask', 'pseudonym', 'mask-all-except'] as const;
export type MaskFlag = (typeof MASK_FLAGS)[number];

export interface MaskedField {
  readonly flag: MaskFlag;
  /** As the user has written it. */
  readonly pathText: string;
  readonly part: MaskablePart;
  readonly normalizedPath: string;
}

/** Ignores case and underscores, because Protobuf's JSON writes `user_id` as `userId`. */
export const normalizeName = (name: string): string => name.replaceAll('_', '').toLowerCase();

export const isException = ({ flag }: MaskedField): boolean => flag === 'mask-all-except';

/** Returns the fields in the order of `MASK_FLAGS`. Throws an Error for a path that cannot work. */
export function parseMaskedFields(
  pathsByFlag: Readonly<Partial<Record<MaskFlag, readonly string[]>>>,
): readonly MaskedField[] {
  const fields = MASK_FLAGS.flatMap((flag) =>
    (pathsByFlag[flag] ?? []).map((text) => parseMaskedField(flag, text)),
  );

  const hiddenPaths = new Set(pathsByFlag.mask?.map(normalizeName));
  const conflict = pathsByFlag.pseudonym?.find((text) => hiddenPaths.has(normalizeName(text)));
  if (conflict !== undefined) {
    throw new Error(`Both --mask and --pseudonym name ${conflict}; leave one of them out`);
  }
  return fields;
}

function parseMaskedField(flag: MaskFlag, text: string): MaskedField {
  const [partName, ...names] = text.split('.');
  const part = MASKABLE_PARTS.find((candidate) => candidate === partName);
  if (part === undefined || names.includes('') || (part === 'header' && names.length === 0)) {
    throw new Error(
      `--${flag} ${text} names no field; write value.FIELD, key.FIELD, header.NAME, or value or key for all of it`,
    );
  }

  return { flag, pathText: text, part, normalizedPath: normalizeName(text) };
}
