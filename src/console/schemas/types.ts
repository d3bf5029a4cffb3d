/** The types of schemas and the compatibility levels, as the registry and as people name them. */
export const SCHEMA_TYPE_LABELS = {
  AVRO: 'Avro',
  JSON: 'JSON Schema',
  PROTOBUF: 'Protobuf',
} as const;

export const COMPATIBILITY_LEVEL_LABELS = {
  BACKWARD: 'BACKWARD: the new schema reads data of the latest version',
  BACKWARD_TRANSITIVE: 'BACKWARD_TRANSITIVE: the new schema reads data of all versions',
  FORWARD: 'FORWARD: the latest version reads data of the new schema',
  FORWARD_TRANSITIVE: 'FORWARD_TRANSITIVE: all versions read data of the new schema',
  FULL: 'FULL: BACKWARD and FORWARD',
  FULL_TRANSITIVE: 'FULL_TRANSITIVE: BACKWARD_TRANSITIVE and FORWARD_TRANSITIVE',
  NONE: 'NONE: nothing is checked',
} as const;
