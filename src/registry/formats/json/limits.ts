/** Compares the keywords that limit strings, numbers and sizes. */
import { isMultipleOf } from './decimal.ts';
import { type Difference, createDifference } from './differences.ts';
import type { NumberSchema, StringSchema } from './model.ts';

type LimitKind = 'CONTAINS' | 'ITEMS' | 'LENGTH' | 'PROPERTIES';

export function compareMaximum(
  readerLimit: number | undefined,
  writerLimit: number | undefined,
  type: `MAX_${LimitKind}` | 'EXCLUSIVE_MAXIMUM' | 'MAXIMUM',
  path: string,
): readonly Difference[] {
  if (readerLimit === undefined) return [];
  if (writerLimit === undefined) return [createDifference(`${type}_ADDED`, path)];
  return readerLimit < writerLimit ? [createDifference(`${type}_DECREASED`, path)] : [];
}

export function compareMinimum(
  readerLimit: number | undefined,
  writerLimit: number | undefined,
  type: `MIN_${LimitKind}` | 'EXCLUSIVE_MINIMUM' | 'MINIMUM',
  path: string,
): readonly Difference[] {
  if (readerLimit === undefined) return [];
  if (writerLimit === undefined) return [createDifference(`${type}_ADDED`, path)];
  return readerLimit > writerLimit ? [createDifference(`${type}_INCREASED`, path)] : [];
}

export function compareStringSchemas(
  reader: StringSchema,
  writer: StringSchema,
): readonly Difference[] {
  return [
    ...compareMaximum(reader.maxLength, writer.maxLength, 'MAX_LENGTH', 'maxLength'),
    ...compareMinimum(reader.minLength, writer.minLength, 'MIN_LENGTH', 'minLength'),
    ...comparePatterns(reader, writer),
  ];
}

function comparePatterns(reader: StringSchema, writer: StringSchema): readonly Difference[] {
  if (reader.pattern === undefined || reader.pattern === writer.pattern) return [];

  const type = writer.pattern === undefined ? 'PATTERN_ADDED' : 'PATTERN_CHANGED';
  return [createDifference(type, 'pattern')];
}

export function compareNumberSchemas(
  reader: NumberSchema,
  writer: NumberSchema,
): readonly Difference[] {
  return [
    ...compareMaximum(reader.maximum, writer.maximum, 'MAXIMUM', 'maximum'),
    ...compareMinimum(reader.minimum, writer.minimum, 'MINIMUM', 'minimum'),
    ...compareMaximum(
      reader.exclusiveMaximum,
      writer.exclusiveMaximum,
      'EXCLUSIVE_MAXIMUM',
      'exclusiveMaximum',
    ),
    ...compareMinimum(
      reader.exclusiveMinimum,
      writer.exclusiveMinimum,
      'EXCLUSIVE_MINIMUM',
      'exclusiveMinimum',
    ),
    ...compareMultiples(reader, writer),
    ...(reader.isInteger && !writer.isInteger ? [createDifference('TYPE_NARROWED')] : []),
  ];
}

function compareMultiples(
  { multipleOf: readerMultiple }: NumberSchema,
  { multipleOf: writerMultiple }: NumberSchema,
): readonly Difference[] {
  if (readerMultiple === undefined) return [];
  if (writerMultiple === undefined) return [createDifference('MULTIPLE_OF_ADDED', 'multipleOf')];
  if (isMultipleOf(writerMultiple, readerMultiple)) return [];

  const isExpanded = isMultipleOf(readerMultiple, writerMultiple);
  const type = isExpanded ? 'MULTIPLE_OF_EXPANDED' : 'MULTIPLE_OF_CHANGED';
  return [createDifference(type, 'multipleOf')];
}
