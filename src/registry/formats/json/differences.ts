/** The changes that make JSON schemas incompatible, and how Confluent's registry describes them. */
import type { ComparisonOptions } from '../format.ts';

type DifferenceDescriber = (path: string, reader: string, writer: string) => string;

const describeMissingKeyword: DifferenceDescriber = (path, reader, writer) =>
  `The keyword at path '${path}' in the ${reader} schema is not present in the ${writer} schema`;

const describeLargerValue: DifferenceDescriber = (path, reader, writer) =>
  `The value at path '${path}' in the ${reader} schema is more than its value in the ${writer} schema`;

const describeSmallerValue: DifferenceDescriber = (path, reader, writer) =>
  `The value at path '${path}' in the ${reader} schema is less than its value in the ${writer} schema`;

const describeChangedValue: DifferenceDescriber = (path, reader, writer) =>
  `The value at path '${path}' is different between the ${reader} and ${writer} schema`;

const describeFewerElements: DifferenceDescriber = (path, reader, writer) =>
  `An array or combined type at path '${path}' has fewer elements in the ${reader} schema than the ${writer} schema`;

const describeMoreElements: DifferenceDescriber = (path, reader, writer) =>
  `An array or combined type at path '${path}' has more elements in the ${reader} schema than the ${writer} schema`;

const describeChangedType: DifferenceDescriber = (path, reader, writer) =>
  `A type at path '${path}' is different between the ${reader} schema and the ${writer} schema`;

const describeAddedToOpenModel: DifferenceDescriber = (path, reader, writer) =>
  `The ${reader} schema has an open content model and has a property or item at path '${path}' which is missing in the ${writer} schema`;

const describeAddedToUnopenModel: DifferenceDescriber = (path, reader, writer) =>
  `The ${reader} schema has an unopen content model and has a required property at path '${path}' which is missing in the ${writer} schema`;

const describeRemovedFromClosedModel: DifferenceDescriber = (path, reader, writer) =>
  `The ${reader} has a closed content model and is missing a property or item present at path '${path}' in the ${writer} schema`;

const describeUncoveredRemoval: DifferenceDescriber = (path, reader, writer) =>
  `A property or item is missing in the ${reader} schema but present at path '${path}' in the ${writer} schema and is not covered by its partially open content model`;

const describeUncoveredAddition: DifferenceDescriber = (path, reader, writer) =>
  `The ${reader} schema has a property or item at path '${path}' which is missing in the ${writer} schema and is not covered by its partially open content model`;

const describeNothing: DifferenceDescriber = () => '';

const DESCRIBER_BY_TYPE = {
  ADDITIONAL_ITEMS_NARROWED: describeFewerElements,
  ADDITIONAL_ITEMS_REMOVED: describeMissingKeyword,
  ADDITIONAL_PROPERTIES_NARROWED: describeFewerElements,
  ADDITIONAL_PROPERTIES_REMOVED: describeMissingKeyword,
  COMBINED_TYPE_CHANGED: describeChangedType,
  COMBINED_TYPE_SUBSCHEMAS_CHANGED: describeChangedType,
  DEPENDENCY_ARRAY_ADDED: describeMissingKeyword,
  DEPENDENCY_ARRAY_CHANGED: describeChangedValue,
  DEPENDENCY_ARRAY_EXTENDED: describeMoreElements,
  DEPENDENCY_SCHEMA_ADDED: describeMissingKeyword,
  ENUM_ARRAY_CHANGED: describeChangedType,
  ENUM_ARRAY_NARROWED: describeFewerElements,
  EXCLUSIVE_MAXIMUM_ADDED: describeMissingKeyword,
  EXCLUSIVE_MAXIMUM_DECREASED: describeSmallerValue,
  EXCLUSIVE_MINIMUM_ADDED: describeMissingKeyword,
  EXCLUSIVE_MINIMUM_INCREASED: describeLargerValue,
  ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: describeUncoveredAddition,
  ITEM_ADDED_TO_OPEN_CONTENT_MODEL: describeAddedToOpenModel,
  ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL: describeRemovedFromClosedModel,
  ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: describeUncoveredRemoval,
  MAXIMUM_ADDED: describeMissingKeyword,
  MAXIMUM_DECREASED: describeSmallerValue,
  MAX_CONTAINS_ADDED: describeMissingKeyword,
  MAX_CONTAINS_DECREASED: describeSmallerValue,
  MAX_ITEMS_ADDED: describeMissingKeyword,
  MAX_ITEMS_DECREASED: describeSmallerValue,
  MAX_LENGTH_ADDED: describeMissingKeyword,
  MAX_LENGTH_DECREASED: describeSmallerValue,
  MAX_PROPERTIES_ADDED: describeMissingKeyword,
  MAX_PROPERTIES_DECREASED: describeSmallerValue,
  MINIMUM_ADDED: describeMissingKeyword,
  MINIMUM_INCREASED: describeLargerValue,
  MIN_CONTAINS_ADDED: describeMissingKeyword,
  MIN_CONTAINS_INCREASED: describeLargerValue,
  MIN_ITEMS_ADDED: describeMissingKeyword,
  MIN_ITEMS_INCREASED: describeLargerValue,
  MIN_LENGTH_ADDED: describeMissingKeyword,
  MIN_LENGTH_INCREASED: describeLargerValue,
  MIN_PROPERTIES_ADDED: describeMissingKeyword,
  MIN_PROPERTIES_INCREASED: describeLargerValue,
  MULTIPLE_OF_ADDED: describeMissingKeyword,
  MULTIPLE_OF_CHANGED: describeChangedValue,
  MULTIPLE_OF_EXPANDED: describeLargerValue,
  NOT_TYPE_EXTENDED: describeMoreElements,
  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: describeAddedToOpenModel,
  PATTERN_ADDED: describeMissingKeyword,
  PATTERN_CHANGED: describeChangedValue,
  PRODUCT_TYPE_EXTENDED: describeMoreElements,
  PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: describeUncoveredAddition,
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: describeRemovedFromClosedModel,
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: describeUncoveredRemoval,
  REQUIRED_ATTRIBUTE_ADDED: describeMissingKeyword,
  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: describeAddedToOpenModel,
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: describeAddedToUnopenModel,
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL: describeAddedToOpenModel,
  SCHEMA_ADDED: describeNothing,
  SUM_TYPE_NARROWED: describeFewerElements,
  TYPE_CHANGED: describeChangedType,
  TYPE_NARROWED: describeChangedType,
  UNEVALUATED_ITEMS_NARROWED: describeFewerElements,
  UNEVALUATED_ITEMS_REMOVED: describeMissingKeyword,
  UNEVALUATED_PROPERTIES_NARROWED: describeFewerElements,
  UNEVALUATED_PROPERTIES_REMOVED: describeMissingKeyword,
  UNIQUE_ITEMS_ADDED: describeMissingKeyword,
} satisfies Readonly<Record<string, DifferenceDescriber>>;

export type DifferenceType = keyof typeof DESCRIBER_BY_TYPE;

/**
 * Differences that LENIENT permits. It assumes that producers have not used the names of new
 * properties for other values.
 */
export const DIFFERENCES_ALLOWED_IF_LENIENT: ReadonlySet<DifferenceType> = new Set<DifferenceType>([
  'ADDITIONAL_PROPERTIES_NARROWED',
  'ADDITIONAL_PROPERTIES_REMOVED',
  'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL',
  'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
  'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL',
  'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
  'REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL',
  'UNEVALUATED_PROPERTIES_NARROWED',
  'UNEVALUATED_PROPERTIES_REMOVED',
]);

export interface Difference {
  readonly type: DifferenceType;
  /** Relative to the compared schemas; empty for these schemas themselves. */
  readonly path: string;
}

export const createDifference = (type: DifferenceType, path = ''): Difference => ({ type, path });

/**
 * The description opens with `"` and closes with `'` on purpose: Confluent's registry does the
 * same.
 */
export const describeDifference = (
  { type, path }: Difference,
  { reader, writer }: ComparisonOptions,
): string => {
  const description = DESCRIBER_BY_TYPE[type](`#/${path}`, reader, writer);
  return `{errorType:"${type}", description:"${description}'}`;
};
