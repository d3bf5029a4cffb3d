/** Shows and changes the subjects of the configured schema registry, and gets the schemas of records. */
import { type Static, Type } from 'typebox';
import { LEVELS } from '../../registry/entities.ts';
import { operationOfRegistry } from '../operation.ts';

const Id = Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1 });
const SchemaType = Type.Union([Type.Literal('AVRO'), Type.Literal('PROTOBUF'), Type.Literal('JSON')]);

const Content = Type.Object({
  schemaType: SchemaType,
  schema: Type.String(),
  references: Type.Array(Type.Object({ name: Type.String(), schema: Type.String() }), {
    description: 'All direct and indirect references, each once, in the order of their dependencies',
  }),
});

const Schema = Type.Object({ id: Type.Integer(), ...Content.properties });

const Registry = Type.Union([Type.String(), Type.Null()], {
  description: 'The URL of the registry without user and password; null if there is no registry',
});

const SubjectVersion = Type.Object({ subject: Type.String(), version: Id });

const References = Type.Array(Type.Object({ name: Type.String(), subject: Type.String(), version: Id }), {
  description: 'The schemas to which this schema refers. `name` is the name in the schema, such as `money.proto`',
});

const NewSchema = Type.Object({
  schemaType: Type.Optional(Type.Union([...SchemaType.anyOf], { description: 'Default: AVRO' })),
  schema: Type.String(),
  references: Type.Optional(References),
});

const Level = Type.Enum([...LEVELS]);

export type SubjectList = Static<typeof SubjectList>;
const SubjectList = Type.Object({
  registry: Registry,
  level: Type.Union([Level, Type.Null()], { description: 'The compatibility level of subjects without a level of their own' }),
  subjects: Type.Array(Type.Object({ subject: Type.String(), isDeleted: Type.Boolean() })),
});

export type SubjectDescription = Static<typeof SubjectDescription>;
const SubjectDescription = Type.Object({
  subject: Type.String(),
  schemaType: SchemaType,
  versions: Type.Array(Type.Object({ version: Id, isDeleted: Type.Boolean() }), { description: 'In ascending order' }),
  level: Type.Union([Level, Type.Null()]),
  isDefaultLevel: Type.Boolean({ description: 'Whether the subject has no compatibility level of its own' }),
});

export type VersionDescription = Static<typeof VersionDescription>;
const VersionDescription = Type.Object({
  ...SubjectVersion.properties,
  id: Id,
  schemaType: SchemaType,
  schema: Type.String(),
  references: References,
  referencedBy: Type.Array(SubjectVersion, { description: 'The versions that refer to this version' }),
  registeredMs: Type.Optional(Type.Integer({ description: 'In milliseconds since the Unix epoch, if the registry returns it' })),
});

const ORDER = { schema: '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}' };
const SUBJECT = { subject: 'orders-value' };

export const SCHEMA_OPERATIONS = [
  operationOfRegistry({
    method: 'GET',
    path: 'schemas',
    summary: 'Get the address of the schema registry',
    changes: false,
    answer: Type.Object({ registry: Registry }),
    withoutRegistry: { registry: null },
    run: async ({ address }) => ({ registry: address }),
  }),
  operationOfRegistry({
    method: 'GET',
    path: 'schemas/{id}',
    summary: 'Get a schema with its references',
    description: 'Reads it from the configured schema registry. By default, this is the registry of the broker itself.',
    changes: false,
    parameters: {
      id: Id,
      subject: Type.Optional(Type.String({ description: 'Looks for the id in the context that has this subject' })),
    },
    example: { parameters: { id: 1 } },
    answer: Schema,
    run: (registry, { parameters, signal }) => registry.schema(parameters.id, signal, parameters.subject),
  }),
  operationOfRegistry({
    method: 'GET',
    path: 'schemas/{id}/versions',
    summary: 'List the subjects and versions with a schema',
    changes: false,
    parameters: { id: Id },
    example: { parameters: { id: 1 } },
    answer: Type.Object({ versions: Type.Array(SubjectVersion) }),
    run: async (registry, { parameters, signal }) => ({ versions: await registry.versionsWithId(parameters.id, signal) }),
  }),
  operationOfRegistry({
    method: 'GET',
    path: 'schemas/guids/{guid}',
    summary: 'Get a schema by its GUID, with its references',
    description: 'Some serializers write the GUID of a schema into a header of the message, instead of an id before the data.',
    changes: false,
    parameters: { guid: Type.String({ pattern: '^[0-9a-fA-F-]{36}$' }) },
    example: { parameters: { guid: 'b040db4b-fdae-23ea-4a07-95f3973b98c8' } },
    answer: Content,
    run: (registry, { parameters, signal }) => registry.schemaWithGuid(parameters.guid, signal),
  }),
  operationOfRegistry({
    method: 'GET',
    path: 'subjects',
    summary: 'List the subjects of the schema registry',
    changes: false,
    parameters: {
      deleted: Type.Optional(Type.Boolean({ description: 'Also lists subjects that are deleted, but not permanently' })),
    },
    answer: SubjectList,
    withoutRegistry: { registry: null, level: null, subjects: [] },
    run: async (registry, { parameters: { deleted = false }, signal }) => {
      const [subjects, { level }] = await Promise.all([registry.subjects(deleted, signal), registry.level(undefined, signal)]);
      return { registry: registry.address, level, subjects };
    },
  }),
  operationOfRegistry({
    method: 'GET',
    path: 'subjects/{subject}',
    summary: 'Describe a subject',
    changes: false,
    parameters: { subject: Type.String() },
    example: { parameters: SUBJECT },
    answer: SubjectDescription,
    run: async (registry, { parameters: { subject }, signal }) => {
      const [versions, { level, isDefault }] = await Promise.all([
        registry.versions(subject, signal),
        registry.level(subject, signal),
      ]);
      const { schemaType } = await registry.version(subject, versions.at(-1)?.version ?? 'latest', signal);
      return { subject, schemaType, versions, level, isDefaultLevel: isDefault };
    },
  }),
  operationOfRegistry({
    method: 'GET',
    path: 'subjects/{subject}/versions/{version}',
    summary: 'Get a version of a subject, with the schemas that refer to it',
    changes: false,
    parameters: { subject: Type.String(), version: Type.Integer({ minimum: 1 }) },
    example: { parameters: { ...SUBJECT, version: 1 } },
    answer: VersionDescription,
    run: async (registry, { parameters: { subject, version }, signal }) => {
      const [found, referencedBy] = await Promise.all([
        registry.version(subject, version, signal),
        registry.referrers({ subject, version }, signal),
      ]);
      return { ...found, referencedBy };
    },
  }),
  operationOfRegistry({
    method: 'POST',
    path: 'subjects/{subject}/check',
    summary: 'Check whether a schema is compatible with a subject',
    description:
      "The subject's compatibility level determines the versions with which the schema is compared. Registers nothing. " +
      'Every schema is compatible with a new subject.',
    changes: false,
    parameters: { subject: Type.String() },
    body: NewSchema,
    example: { parameters: SUBJECT, body: ORDER },
    answer: Type.Object({
      isCompatible: Type.Boolean(),
      messages: Type.Array(Type.String(), {
        description: 'The reasons why it is invalid or incompatible, as the registry words them',
      }),
    }),
    run: async (registry, { parameters, body, signal }) => {
      const messages = await registry.incompatibilities(parameters.subject, schemaIn(body), signal);
      return { isCompatible: messages.length === 0, messages };
    },
  }),
  operationOfRegistry({
    method: 'POST',
    path: 'subjects/{subject}/versions',
    summary: 'Register a schema',
    description: 'Returns the existing version if the subject already contains the schema.',
    changes: true,
    parameters: { subject: Type.String() },
    body: NewSchema,
    example: { parameters: SUBJECT, body: ORDER },
    answer: Type.Object({ id: Id, version: Id }),
    run: (registry, { parameters, body, signal }) => registry.register(parameters.subject, schemaIn(body), signal),
  }),
  operationOfRegistry({
    method: 'DELETE',
    path: 'subjects/{subject}',
    summary: 'Delete a subject, or one of its versions',
    description:
      'Consumers can still read records with a deleted schema. With `permanent=true`, the schema is lost, and consumers fail at its records.',
    changes: true,
    parameters: {
      subject: Type.String(),
      version: Type.Optional(Type.Integer({ minimum: 1, description: 'Default: all versions' })),
      permanent: Type.Optional(Type.Boolean()),
    },
    example: { parameters: SUBJECT },
    answer: Type.Object({}),
    run: async (registry, { parameters: { subject, version, permanent = false }, signal }) => {
      await registry.delete({ subject, version }, permanent, signal);
      return {};
    },
  }),
  operationOfRegistry({
    method: 'PUT',
    path: 'compatibility-level',
    summary: 'Set the compatibility level of a subject, or the default level',
    changes: true,
    parameters: { subject: Type.Optional(Type.String({ description: 'Default: all subjects without a level of their own' })) },
    body: Type.Object({
      level: Type.Union([Level, Type.Null()], { description: 'null: the default level applies to the subject again' }),
    }),
    example: { parameters: SUBJECT, body: { level: 'FULL' } },
    answer: Type.Object({}),
    run: async (registry, { parameters, body, signal }) => {
      await registry.setLevel(parameters.subject, body.level, signal);
      return {};
    },
  }),
];

const schemaIn = ({ schemaType = 'AVRO', schema, references = [] }: Static<typeof NewSchema>) => ({
  schemaType,
  schema,
  references,
});
