/** Describes the types of a Protobuf schema as protobufjs expects them. */
import protobuf, {
  type IEnum,
  type IField,
  type IMapField,
  type IType,
  type NamespaceBase,
  type Type,
} from 'protobufjs/light.js';
import {
  type Declarations,
  type ProtoField,
  type ProtoMessage as DeclaredMessage,
  parseMapType,
  type ProtoOption,
  findOptionText,
  type ProtoFile,
} from '../formats/protobuf/file.ts';
import { getWellKnownTypes } from '../formats/protobuf/known-types.ts';
import { parseProtoFile } from '../formats/protobuf/parser.ts';
import { qualifyName, TypeScope } from '../formats/protobuf/scope.ts';
import type { FieldAndJsonNamePairs, SchemaWithReferences } from './codec.ts';
import { createErrorAtJsonPath } from './mismatch.ts';

/** The values of the fields that are set, by their names in the schema. */
export type ProtobufFieldValues = Readonly<Record<string, unknown>>;

/**
 * The form of a message in Protobuf's JSON format. It is an object with its 'fields', except for
 * some well-known types.
 */
export const getJsonForm = (type: Type): JsonForm =>
  jsonFormByType.getOrInsertComputed(type, () => findJsonForm(type));

export type JsonForm = 'fields' | 'text' | 'only field' | 'value' | 'any';

const jsonFormByType = new WeakMap<Type, JsonForm>();

function findJsonForm({ fullName, name }: Type): JsonForm {
  if (fullName !== `.google.protobuf.${name}`) return 'fields';
  if (name === 'Any') return 'any';
  if (name === 'Value') return 'value';
  if (/^(?:Timestamp|Duration|FieldMask)$/.test(name)) return 'text';
  return /^(?:Struct|(?:List|Double|Float|U?Int(?:32|64)|Bool|String|Bytes)Value)$/.test(name)
    ? 'only field'
    : 'fields';
}

/** What a declaration inherits from its file and its enclosing messages. */
interface DeclarationContext {
  readonly scope: string;
  readonly edition: string;
  readonly features: Features;
}

/**
 * The types of a file, of its references, and of the well-known files. A file is added only when
 * one of its types is needed, so files that only define options, such as those of protovalidate,
 * are never loaded.
 */
export class ProtobufTypes {
  readonly #root = new protobuf.Root();
  readonly #scope: TypeScope;
  readonly #files = new Set<ProtoFile>();
  readonly #messageTypesByName = new Map<string, Type>();

  constructor(file: ProtoFile, references: SchemaWithReferences['references']) {
    const referencedFiles = references.map(({ schema }) => parseProtoFile(schema));
    this.#scope = new TypeScope([...referencedFiles, file], getWellKnownTypes());

    this.#addFile(file);
    this.#root.resolveAll();
  }

  /** Finds a message type by its full name, including the package. */
  getMessageType(name: string): Type {
    return this.#messageTypesByName.getOrInsertComputed(name, () =>
      this.#root.lookupType(name.replace(/^\.?/, '.')),
    );
  }

  /** The type of the message in an Any. */
  resolveTypeUrl(url: string, path: string): Type {
    const typeName = url.slice(url.lastIndexOf('/') + 1);
    const declaredType = this.#scope.getTypeByName(typeName);
    if (declaredType?.message === undefined) {
      throw createErrorAtJsonPath(
        path,
        `neither the schema nor its references have the message "${url}"`,
      );
    }

    if (!this.#files.has(declaredType.file)) {
      this.#addFile(declaredType.file);
      this.#root.resolveAll();
    }
    return this.getMessageType(declaredType.name);
  }

  listJsonNames(): FieldAndJsonNamePairs {
    return collectJsonNames(this.#root);
  }

  #addFile(file: ProtoFile): void {
    if (this.#files.has(file)) return;
    this.#files.add(file);

    const { package: scope = '', edition = file.syntax ?? 'proto2' } = file;
    const types = this.#convertDeclarations(file, {
      scope,
      edition,
      features: extractFeatures(file.options),
    });

    const namespace = scope === '' ? this.#root : this.#root.define(scope);
    for (const [name, type] of Object.entries(types)) {
      // If several files declare a name, adds only the declaration that `#scope` resolves it to,
      // because protobufjs refuses duplicates.
      if (this.#scope.getTypeByName(qualifyName(scope, name))?.file !== file) continue;

      const libraryType =
        'values' in type ? protobuf.Enum.fromJSON(name, type) : protobuf.Type.fromJSON(name, type);
      namespace.add(libraryType);
    }
  }

  #convertDeclarations(
    { messages, enums }: Declarations,
    context: DeclarationContext,
  ): Record<string, IType | IEnum> {
    const { edition, features } = context;
    const messageEntries = messages.map((message): [string, IType] => [
      message.name,
      this.#convertMessage(message, context),
    ]);
    const enumEntries = enums.map(({ name, constants, options }): [string, IEnum] => [
      name,
      {
        edition,
        options: { allow_alias: true, features: { ...features, ...extractFeatures(options) } },
        values: Object.fromEntries(constants.map((constant) => [constant.name, constant.number])),
      },
    ]);

    return Object.fromEntries<IType | IEnum>([...messageEntries, ...enumEntries]);
  }

  #convertMessage(
    message: DeclaredMessage,
    { scope, edition, features }: DeclarationContext,
  ): IType {
    const context = {
      scope: qualifyName(scope, message.name),
      edition,
      features: { ...features, ...extractFeatures(message.options) },
    };

    const fields = [...message.fields, ...message.oneofs.flatMap((oneof) => oneof.fields)];
    const groups = fields.flatMap(({ group }): [string, IType][] =>
      group === undefined
        ? []
        : [[group.name, { ...this.#convertMessage(group, context), group: true }]],
    );
    const extensions =
      message.extensions.length === 0 ? [] : this.#scope.listExtensions(context.scope);

    const fieldEntries = fields.map((field): [string, IField] => [
      getFieldName(field),
      this.#convertField(field, context),
    ]);
    const extensionEntries = extensions
      .filter(({ field }) => field.group === undefined)
      .map(({ name, field, scope: declaringScope }): [string, IField] => {
        const jsonName = `[${name}]`;
        const options = [...field.options, createJsonNameOption(jsonName)];
        const declaringContext = { ...context, scope: declaringScope };
        return [jsonName, this.#convertField({ ...field, options }, declaringContext)];
      });

    return {
      edition,
      options: { features: context.features },
      fields: Object.fromEntries([...fieldEntries, ...extensionEntries]),
      oneofs: Object.fromEntries(
        message.oneofs.map(({ name, fields }) => [name, { oneof: fields.map(getFieldName) }]),
      ),
      nested: { ...this.#convertDeclarations(message, context), ...Object.fromEntries(groups) },
    };
  }

  #convertField(
    { label, type, name, number: id, options, group }: ProtoField,
    { scope, edition }: DeclarationContext,
  ): IField | IMapField {
    const packed = findOptionText(options, 'packed');
    const jsonName = findOptionText(options, 'json_name');
    const tracksPresence = edition === 'proto3' && label === 'optional';
    const fieldOptions = {
      features: tracksPresence ? { field_presence: 'EXPLICIT' } : extractFeatures(options),
      ...(packed === undefined ? {} : { packed: packed === 'true' }),
      ...(jsonName === undefined ? {} : { json_name: jsonName }),
    };

    const map = parseMapType(type) ?? this.#findMapEntryTypes(type, scope);
    if (map !== undefined) {
      return {
        keyType: map.key,
        type: this.#loadType(map.value, scope),
        id,
        options: fieldOptions,
      };
    }

    const rule = label === undefined ? {} : { rule: label };
    return {
      type: group === undefined ? this.#loadType(type, scope) : name,
      id,
      options: fieldOptions,
      ...rule,
    };
  }

  /**
   * The key and value types, if `type` is the synthetic entry message of a map. Schemas that were
   * registered as descriptors declare their maps in this way.
   */
  #findMapEntryTypes(type: string, scope: string): ReturnType<typeof parseMapType> {
    const entry = this.#scope.resolveType(type, scope)?.message;
    if (entry === undefined || findOptionText(entry.options, 'map_entry') !== 'true') {
      return undefined;
    }

    const key = entry.fields.find((field) => field.name === 'key')?.type;
    const value = entry.fields.find((field) => field.name === 'value')?.type;
    return key === undefined || value === undefined ? undefined : { key, value };
  }

  /**
   * Adds the file that declares `type`, and returns the type's full name. Other names, such as
   * scalars and types declared inside a proto2 group, are returned unchanged for protobufjs to
   * resolve.
   */
  #loadType(type: string, scope: string): string {
    if (Object.hasOwn(protobuf.types.basic, type)) return type;
    const declaredType = this.#scope.resolveType(type, scope);
    if (declaredType === undefined) return type;

    this.#addFile(declaredType.file);
    return `.${declaredType.name}`;
  }
}

function collectJsonNames(namespace: NamespaceBase): FieldAndJsonNamePairs {
  const fields = namespace instanceof protobuf.Type ? namespace.fieldsArray : [];
  return [
    ...fields
      .filter(({ name, jsonName }) => name !== jsonName)
      .map(({ name, jsonName }) => [name, jsonName] as const),
    ...namespace.nestedArray.flatMap((child) =>
      child instanceof protobuf.Namespace ? collectJsonNames(child) : [],
    ),
  ];
}

const createJsonNameOption = (value: string): ProtoOption => ({
  path: [{ name: 'json_name', isExtension: false }],
  value,
});

const getFieldName = ({ name, group }: ProtoField): string =>
  group === undefined ? name : name.toLowerCase();

type Features = Readonly<Record<string, string>>;

/**
 * Collects the `features` options. In Protobuf's editions, they select behavior such as the
 * encoding of repeated fields.
 */
function extractFeatures(options: readonly ProtoOption[]): Features {
  const entries = options.flatMap(({ path, value }): (readonly [string, unknown])[] => {
    const [optionName = '', featureName] = path[0].name.split('.');
    if (optionName !== 'features' || path.length > 1) return [];
    return featureName === undefined && value instanceof Map
      ? [...(value as ReadonlyMap<string, unknown>)]
      : [[featureName ?? '', value]];
  });

  return Object.fromEntries(
    entries.map(([name, value]) => [name, (value as { readonly word?: string }).word ?? '']),
  );
}
