/**
 * What makes schemas incompatible, with the messages of Confluent's registry, which clients and
 * their tests compare. FIRST and SECOND stand for the schema that reads and the one that wrote the
 * data.
 */
export const DIFFERENCE_MESSAGES = {
  PACKAGE_CHANGED:
    "The package at 'PATH' in the FIRST schema does not match the package in the SECOND schema",
  MESSAGE_REMOVED: "The FIRST schema is missing a MESSAGE type at path 'PATH' in the SECOND schema",
  FIELD_KIND_CHANGED:
    "The type of a field at path 'PATH' in the FIRST schema does not match the SECOND schema",
  FIELD_SCALAR_KIND_CHANGED:
    "The kind of a SCALAR field at path 'PATH' in the FIRST schema does not match its kind in the SECOND schema",
  FIELD_NAMED_TYPE_CHANGED:
    "The type of a MESSAGE field at path 'PATH' in the FIRST schema does not match its type in the SECOND schema",
  FIELD_NUMERIC_LABEL_CHANGED:
    "The label for a NUMERIC field at path 'PATH' in the FIRST schema does not match its label in the SECOND schema",
  REQUIRED_FIELD_ADDED:
    "A required field  at path 'PATH' in the FIRST schema is missing in the SECOND schema",
  REQUIRED_FIELD_REMOVED:
    "The FIRST schema is missing a required field at path: 'PATH' in the SECOND schema",
  ONEOF_FIELD_REMOVED:
    "The FIRST schema is missing a oneof field at path 'PATH' in the SECOND schema",
  MULTIPLE_FIELDS_MOVED_TO_ONEOF:
    "Multiple fields in the oneof at path 'PATH' in the FIRST schema are outside a oneof in the SECOND schema",
  FIELD_MOVED_TO_EXISTING_ONEOF:
    "A field in the oneof at path 'PATH' in the FIRST schema is outside an existing oneof in the SECOND schema",
} as const;

export type DifferenceName = keyof typeof DIFFERENCE_MESSAGES;
