/**
 * Shows and changes the subjects of the configured schema registry, and gets the schemas of
 * records.
 */
import { type Static, Type } from 'typebox';
import { COMPATIBILITY_LEVELS } from '../../registry/entities.ts';
import { defineRegistryOperation } from '../operation.ts';

const PositiveInt32 = Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1 });

const SchemaType = Type.Union([
  Type.Literal('AVRO'),
  Type.Literal('PROTOBUF'),
  Type.Literal('JSON'),
]);

const SchemaContent = Type.Object({
  schemaType: SchemaType,
  schema: Type.String(),
  references: Type.Array(Type.Object({ name: Type.String(), schema: Type.String() }), {
    description:
      'All direct and indirect references, each once, in the order of their dependencies',
  }),
});

const Schema = Type.Object({ id: Type.Integer(), ...SchemaContent.properties });

const RegistryUrl = Type.Union([Type.String(), Type.Null()], {
  description: 'The URL of the registry without user and password; null if there is no registry',
});

const SubjectVersion = Type.Object({ subject: Type.String(), version: PositiveInt32 });

const References = Type.Array(
  Type.Object({ name: Type.String(), subject: Type.String(), version: PositiveInt32 }),
  {
    description:
      'The schemas to which this schema refers. `name` is the name in the schema, such as `money.proto`',
  },
);

const NewSchema = Type.Object({
  schemaType: Type.Optional(Type.Union([...SchemaType.anyOf], { description: 'Default: AVRO' })),
  schema: Type.String(),
  references: Type.Optional(References),
});

const CompatibilityLevel = Type.Enum([...COMPATIBILITY_LEVELS]);

export type SubjectList = Static<typeof SubjectList>;

const SubjectList = Type.Object({
  registry: RegistryUrl,
  level: Type.Union([CompatibilityLevel, Type.Null()], {
    description: 'The compatibility level of subjects without a level of their own',
  }),
  subjects: Type.Array(Type.Object({ subject: Type.String(), isDeleted: Type.Boolean() })),
});

export type SubjectDescription = Static<typeof SubjectDescription>;

const SubjectDescription = Type.Object({
  subject: Type.String(),
  schemaType: SchemaType,
  versions: Type.Array(Type.Object({ version: PositiveInt32, isDeleted: Type.Boolean() }), {
    description: 'In ascending order',
  }),
  level: Type.Union([CompatibilityLevel, Type.Null()]),
  isDefaultLevel: Type.Boolean({
    description: 'Whether the subject has no compatibility level of its own',
  }),
});

export type VersionDescription = Static<typeof VersionDescription>;

const VersionDescription = Type.Object({
  ...SubjectVersion.properties,
  id: PositiveInt32,
  schemaType: SchemaType,
  schema: Type.String(),
  references: References,
  referencedBy: Type.Array(SubjectVersion, {
    description: 'The versions that refer to this version',
  }),
  registeredMs: Type.Optional(
    Type.Integer({
      description: 'In milliseconds since the Unix epoch, if the registry returns it',
    }),
  ),
});

const EXAMPLE_SCHEMA = {
  schema: '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}',
};

const EXAMPLE_SUBJECT = { subject: 'orders-value' };

export const SCHEMA_OPERATIONS = [
  defineRegistryOperation({
    method: 'GET',
    path: 'schemas',
    summary: 'Get the address of the schema registry',
    isMutating: false,
    responseSchema: Type.Object({ registry: RegistryUrl }),
    responseWithoutRegistry: { registry: null },
    run: async ({ address }) => ({ registry: address }),
  }),
  defineRegistryOperation({
    method: 'GET',
    path: 'schemas/{id}',
    summary: 'Get a schema with its references',
    description:
      'Reads it from the configured schema registry. By default, this is the registry of the broker itself.',
    isMutating: false,
    parameters: {
      id: PositiveInt32,
      subject: Type.Optional(
        Type.String({ description: 'Looks for the id in the context that has this subject' }),
      ),
    },
    example: { parameters: { id: 1 } },
    responseSchema: Schema,
    run: (registry, { parameters, signal }) =>
      registry.getSchemaById(parameters.id, signal, parameters.subject),
  }),
  defineRegistryOperation({
    method: 'GET',
    path: 'schemas/{id}/versions',
    summary: 'List the subjects and versions with a schema',
    isMutating: false,
    parameters: { id: PositiveInt32 },
    example: { parameters: { id: 1 } },
    responseSchema: Type.Object({ versions: Type.Array(SubjectVersion) }),
    run: async (registry, { parameters, signal }) => ({
      versions: await registry.listVersionsById(parameters.id, signal),
    }),
  }),
  defineRegistryOperation({
    method: 'GET',
    path: 'schemas/guids/{guid}',
    summary: 'Get a schema by its GUID, with its references',
    description:
      'Some serializers write the GUID of a schema into a header of the message, instead of an id before the data.',
    isMutating: false,
    parameters: { guid: Type.String({ pattern: '^[0-9a-fA-F-]{36}$' }) },
    example: { parameters: { guid: 'b040db4b-fdae-23ea-4a07-95f3973b98c8' } },
    responseSchema: SchemaContent,
    run: (registry, { parameters, signal }) => registry.getSchemaByGuid(parameters.guid, signal),
  }),
  defineRegistryOperation({
    method: 'GET',
    path: 'subjects',
    summary: 'List the subjects of the schema registry',
    isMutating: false,
    parameters: {
      deleted: Type.Optional(
        Type.Boolean({ description: 'Also lists subjects that are deleted, but not permanently' }),
      ),
    },
    responseSchema: SubjectList,
    responseWithoutRegistry: { registry: null, level: null, subjects: [] },
    run: async (registry, { parameters: { deleted: includesDeleted = false }, signal }) => {
      const [subjects, { level }] = await Promise.all([
        registry.listSubjects({ includesDeleted }, signal),
        registry.getCompatibilityLevel(undefined, signal),
      ]);
      return { registry: registry.address, level, subjects };
    },
  }),
  defineRegistryOperation({
    method: 'GET',
    path: 'subjects/{subject}',
    summary: 'Describe a subject',
    isMutating: false,
    parameters: { subject: Type.String() },
    example: { parameters: EXAMPLE_SUBJECT },
    responseSchema: SubjectDescription,
    run: async (registry, { parameters: { subject }, signal }) => {
      const [versions, { level, isDefault }] = await Promise.all([
        registry.listVersions(subject, signal),
        registry.getCompatibilityLevel(subject, signal),
      ]);

      const latestVersion = versions.at(-1)?.version ?? 'latest';
      const { schemaType } = await registry.getVersion(subject, latestVersion, signal);
      return { subject, schemaType, versions, level, isDefaultLevel: isDefault };
    },
  }),
  defineRegistryOperation({
    method: 'GET',
    path: 'subjects/{subject}/versions/{version}',
    summary: 'Get a version of a subject, with the schemas that refer to it',
    isMutating: false,
    parameters: { subject: Type.String(), version: Type.Integer({ minimum: 1 }) },
    example: { parameters: { ...EXAMPLE_SUBJECT, version: 1 } },
    responseSchema: VersionDescription,
    run: async (registry, { parameters: { subject, version }, signal }) => {
      const [registeredSchema, referencedBy] = await Promise.all([
        registry.getVersion(subject, version, signal),
        registry.listReferrers({ subject, version }, signal),
      ]);
      return { ...registeredSchema, referencedBy };
    },
  }),
  defineRegistryOperation({
    method: 'POST',
    path: 'subjects/{subject}/check',
    summary: 'Check whether a schema is compatible with a subject',
    description:
      "The subject's compatibility level determines the versions with which the schema is compared. Registers nothing. " +
      'Every schema is compatible with a new subject.',
    isMutating: false,
    parameters: { subject: Type.String() },
    body: NewSchema,
    example: { parameters: EXAMPLE_SUBJECT, body: EXAMPLE_SCHEMA },
    responseSchema: Type.Object({
      isCompatible: Type.Boolean(),
      messages: Type.Array(Type.String(), {
        description: 'The reasons why it is invalid or incompatible, as the registry words them',
      }),
    }),
    run: async (registry, { parameters, body, signal }) => {
      const schema = withSchemaDefaults(body);
      const messages = await registry.findIncompatibilities(parameters.subject, schema, signal);
      return { isCompatible: messages.length === 0, messages };
    },
  }),
  defineRegistryOperation({
    method: 'POST',
    path: 'subjects/{subject}/versions',
    summary: 'Register a schema',
    description: 'Returns the existing version if the subject already contains the schema.',
    isMutating: true,
    parameters: { subject: Type.String() },
    body: NewSchema,
    example: { parameters: EXAMPLE_SUBJECT, body: EXAMPLE_SCHEMA },
    responseSchema: Type.Object({ id: PositiveInt32, version: PositiveInt32 }),
    run: (registry, { parameters, body, signal }) =>
      registry.register(parameters.subject, withSchemaDefaults(body), signal),
  }),
  defineRegistryOperation({
    method: 'DELETE',
    path: 'subjects/{subject}',
    summary: 'Delete a subject, or one of its versions',
    description:
      'Consumers can still read records with a deleted schema. With `permanent=true`, the schema is lost, and consumers fail at its records.',
    isMutating: true,
    parameters: {
      subject: Type.String(),
      version: Type.Optional(Type.Integer({ minimum: 1, description: 'Default: all versions' })),
      permanent: Type.Optional(Type.Boolean()),
    },
    example: { parameters: EXAMPLE_SUBJECT },
    responseSchema: Type.Object({}),
    run: async (
      registry,
      { parameters: { subject, version, permanent: isPermanent = false }, signal },
    ) => {
      await registry.delete({ subject, version }, { isPermanent }, signal);
      return {};
    },
  }),
  defineRegistryOperation({
    method: 'PUT',
    path: 'compatibility-level',
    summary: 'Set the compatibility level of a subject, or the default level',
    isMutating: true,
    parameters: {
      subject: Type.Optional(
        Type.String({ description: 'Default: all subjects without a level of their own' }),
      ),
    },
    body: Type.Object({
      level: Type.Union([CompatibilityLevel, Type.Null()], {
        description: 'null: the default level applies to the subject again',
      }),
    }),
    example: { parameters: EXAMPLE_SUBJECT, body: { level: 'FULL' } },
    responseSchema: Type.Object({}),
    run: async (registry, { parameters, body, signal }) => {
      await registry.setCompatibilityLevel(parameters.subject, body.level, signal);
      return {};
    },
  }),
];

const withSchemaDefaults = ({
  schemaType = 'AVRO',
  schema,
  references = [],
}: Static<typeof NewSchema>) => ({
  schemaType,
  schema,
  references,
});
