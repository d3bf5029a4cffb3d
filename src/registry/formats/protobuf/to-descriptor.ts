/**
 * Builds the FileDescriptorProto of a schema, which protobuf libraries load. Custom options are
 * included if their extensions are known.
 */
import { Buffer } from 'node:buffer';
import type {
  ProtoEnum,
  ExtendBlock,
  ProtoField,
  ProtoMessage,
  Oneof,
  ProtoOption,
  ProtoFile,
  NumberRange,
  Service,
  ProtoValue,
} from './file.ts';
import { parseMapType, findOptionText } from './file.ts';
import { type MessageFields, encodeMessage, parseIntegerLiteral } from './message-codec.ts';
import { SCALAR_TYPE_PATTERN } from './normalized.ts';
import { buildOptionsMessage } from './options-message.ts';
import { qualifyName, type TypeScope } from './scope.ts';

const FILE_DESCRIPTOR_TYPE = 'google.protobuf.FileDescriptorProto';
/**
 * The file name in the descriptor. It is a placeholder, which libraries that load the descriptor
 * replace with their own name for the file.
 */
const FILE_NAME = 'default';

export function encodeDescriptor(file: ProtoFile, types: TypeScope): Buffer {
  const type = types.getTypeByName(FILE_DESCRIPTOR_TYPE);
  if (type === undefined) return Buffer.alloc(0);

  const descriptor = new DescriptorBuilder(file, types).buildFile();
  return encodeMessage(descriptor, type, types);
}

type DescriptorFields = Readonly<Record<string, ProtoValue | number | boolean | undefined>>;

/**
 * Converts a plain object to the map that `encodeMessage` takes. Leaves out undefined, false and
 * empty lists.
 */
function toMessageFields(content: DescriptorFields): MessageFields {
  const entries = Object.entries(content).flatMap(([name, value]): [string, ProtoValue][] => {
    if (value === undefined || value === false || (Array.isArray(value) && value.length === 0)) {
      return [];
    }

    const isLiteral = typeof value === 'number' || value === true;
    return [[name, isLiteral ? { word: String(value) } : value]];
  });
  return new Map(entries);
}

const toUnquotedLiteral = (text: string): ProtoValue => ({ word: text });

const buildVisibility = (visibility: ProtoMessage['visibility']): ProtoValue | undefined =>
  visibility === undefined
    ? undefined
    : toUnquotedLiteral(`VISIBILITY_${visibility.toUpperCase()}`);

class DescriptorBuilder {
  readonly #file: ProtoFile;
  readonly #types: TypeScope;

  constructor(file: ProtoFile, types: TypeScope) {
    this.#file = file;
    this.#types = types;
  }

  buildFile(): MessageFields {
    const {
      syntax,
      edition,
      imports,
      publicImports,
      optionImports,
      messages,
      enums,
      services,
      options,
      package: scopeName = '',
    } = this.#file;

    return toMessageFields({
      name: FILE_NAME,
      package: this.#file.package,
      dependency: [...imports, ...publicImports],
      public_dependency: publicImports.map((_, index) =>
        toUnquotedLiteral(String(imports.length + index)),
      ),
      message_type: messages.map((message) => this.#buildMessage(message, scopeName)),
      enum_type: enums.map((enumType) => this.#buildEnum(enumType, scopeName)),
      service: services.map((service) => this.#buildService(service, scopeName)),
      extension: this.#buildExtensions(this.#file.extends, scopeName),
      options: this.#buildOptions('FileOptions', options, scopeName),
      syntax: edition === undefined ? syntax : 'editions',
      edition: edition === undefined ? undefined : toUnquotedLiteral(`EDITION_${edition}`),
      option_dependency: optionImports,
    });
  }

  #buildOptions(
    kind: string,
    options: readonly ProtoOption[],
    scopeName: string,
  ): MessageFields | undefined {
    const content = buildOptionsMessage(options, `google.protobuf.${kind}`, scopeName, this.#types);
    return content.size === 0 ? undefined : content;
  }

  #buildMessage(message: ProtoMessage, outerScopeName: string): MessageFields {
    const scopeName = qualifyName(outerScopeName, message.name);

    // In a descriptor, each optional field of proto3 needs a oneof of its own, after the real ones.
    const optionalFields =
      this.#file.syntax === 'proto3'
        ? message.fields.filter(({ label }) => label === 'optional')
        : [];
    const oneofs = [
      ...message.oneofs,
      ...optionalFields.map(
        (field): Oneof => ({ name: `_${field.name}`, options: [], fields: [field] }),
      ),
    ];
    const oneofIndexByField = new Map(
      oneofs.flatMap(({ fields }, index) => fields.map((field) => [field, index])),
    );

    const isGroup = ({ group }: ProtoField): boolean => group !== undefined;
    const nonGroupFields = message.fields.filter((field) => !isGroup(field));
    const allFields = [
      ...nonGroupFields,
      ...message.oneofs.flatMap(({ fields }) => fields),
      ...message.fields.filter(isGroup),
    ];
    const extensionFields = message.extends.flatMap(({ fields }) => fields);
    const groups = [...allFields, ...extensionFields].flatMap(({ group }) => group ?? []);

    return toMessageFields({
      name: message.name,
      field: allFields.map((field) =>
        this.#buildField(field, scopeName, {
          oneof_index: oneofIndexByField.get(field),
          proto3_optional: optionalFields.includes(field),
        }),
      ),
      // The synthetic messages for map entries come last. Records identify a nested message by its
      // index among the declared ones, so these must keep their positions.
      nested_type: [
        ...[...message.messages, ...groups].map((nestedType) =>
          this.#buildMessage(nestedType, scopeName),
        ),
        ...allFields.flatMap((field) => this.#buildMapEntry(field, scopeName)),
      ],
      enum_type: message.enums.map((nestedType) => this.#buildEnum(nestedType, scopeName)),
      extension_range: message.extensions.flatMap(({ values, options }) =>
        values.map((value) =>
          toMessageFields({
            ...buildRange(value, 1),
            options: this.#buildOptions('ExtensionRangeOptions', options, scopeName),
          }),
        ),
      ),
      extension: this.#buildExtensions(message.extends, scopeName),
      options: this.#buildOptions('MessageOptions', message.options, scopeName),
      oneof_decl: oneofs.map(({ name, options }) =>
        toMessageFields({ name, options: this.#buildOptions('OneofOptions', options, scopeName) }),
      ),
      ...buildReserved(message.reserved, 1),
      visibility: buildVisibility(message.visibility),
    });
  }

  #buildField(field: ProtoField, scopeName: string, extraFields: DescriptorFields): MessageFields {
    const { label = 'optional', name, number, options, group } = field;
    const map = parseMapType(field.type);
    const effectiveLabel = map === undefined ? label : 'repeated';
    const defaultValue = findOptionText(options, 'default');

    return toMessageFields({
      name: group === undefined ? name : name.toLowerCase(),
      number,
      label: toUnquotedLiteral(`LABEL_${effectiveLabel.toUpperCase()}`),
      ...(map === undefined
        ? this.#buildTypeFields(field, scopeName)
        : {
            type: toUnquotedLiteral('TYPE_MESSAGE'),
            type_name: `.${scopeName}.${toMapEntryName(name)}`,
          }),
      default_value:
        defaultValue === undefined ? undefined : formatDefault(defaultValue, field.type),
      json_name: findOptionText(options, 'json_name'),
      options: this.#buildOptions('FieldOptions', options, scopeName),
      ...extraFields,
    });
  }

  #buildTypeFields(
    { type, group }: Pick<ProtoField, 'type' | 'group'>,
    scopeName: string,
  ): DescriptorFields {
    if (group !== undefined) {
      return {
        type: toUnquotedLiteral('TYPE_GROUP'),
        type_name: `.${qualifyName(scopeName, group.name)}`,
      };
    }
    if (SCALAR_TYPE_PATTERN.test(type)) {
      return { type: toUnquotedLiteral(`TYPE_${type.toUpperCase()}`) };
    }

    const declaredType = this.#types.resolveType(type, scopeName);
    // Leaves out `type` for an unknown type. The library that loads the descriptor determines
    // whether it is a message or an enum.
    if (declaredType === undefined) return { type_name: type };
    return {
      type: toUnquotedLiteral(declaredType.enum === undefined ? 'TYPE_MESSAGE' : 'TYPE_ENUM'),
      type_name: `.${declaredType.name}`,
    };
  }

  #buildMapEntry({ name, type }: ProtoField, scopeName: string): MessageFields[] {
    const map = parseMapType(type);
    if (map === undefined) return [];

    const createField = (name: string, type: string, number: number): ProtoField => ({
      name,
      type,
      number,
      options: [],
    });

    const entryFields = [createField('key', map.key, 1), createField('value', map.value, 2)];
    return [
      toMessageFields({
        name: toMapEntryName(name),
        field: entryFields.map((entryField) => this.#buildField(entryField, scopeName, {})),
        options: toMessageFields({ map_entry: true }),
      }),
    ];
  }

  #buildExtensions(extendBlocks: readonly ExtendBlock[], scopeName: string): MessageFields[] {
    return extendBlocks.flatMap(({ name, fields }) => {
      const extendee = this.#types.resolveType(name, scopeName);
      const extendeeName = extendee === undefined ? name : `.${extendee.name}`;
      const isOptional = ({ label }: ProtoField): boolean =>
        this.#file.syntax === 'proto3' && label === 'optional';

      return fields.map((field) =>
        this.#buildField(field, scopeName, {
          extendee: extendeeName,
          proto3_optional: isOptional(field),
        }),
      );
    });
  }

  #buildEnum(enumType: ProtoEnum, scopeName: string): MessageFields {
    return toMessageFields({
      name: enumType.name,
      value: enumType.constants.map(({ name, number, options }) =>
        toMessageFields({
          name,
          number,
          options: this.#buildOptions('EnumValueOptions', options, scopeName),
        }),
      ),
      options: this.#buildOptions('EnumOptions', enumType.options, scopeName),
      ...buildReserved(enumType.reserved, 0),
      visibility: buildVisibility(enumType.visibility),
    });
  }

  #buildService({ name, options, methods }: Service, scopeName: string): MessageFields {
    const resolveTypeName = (type: string): string => {
      const declaredType = this.#types.resolveType(type, scopeName);
      return declaredType === undefined ? type : `.${declaredType.name}`;
    };

    return toMessageFields({
      name,
      method: methods.map((method) =>
        toMessageFields({
          name: method.name,
          input_type: resolveTypeName(method.inputType),
          output_type: resolveTypeName(method.outputType),
          options: this.#buildOptions('MethodOptions', method.options, scopeName),
          client_streaming: method.isInputStreamed,
          server_streaming: method.isOutputStreamed,
        }),
      ),
      options: this.#buildOptions('ServiceOptions', options, scopeName),
    });
  }
}

/** `endAdjustment`: 1 if the end of a range is exclusive, 0 if it is inclusive. */
const buildRange = (value: number | NumberRange, endAdjustment: number): DescriptorFields =>
  typeof value === 'number'
    ? { start: value, end: value + endAdjustment }
    : { start: value.from, end: value.to + endAdjustment };

function buildReserved(
  statements: ProtoMessage['reserved'],
  endAdjustment: number,
): DescriptorFields {
  const values = statements.flatMap(({ values }) => values);
  return {
    reserved_range: values.flatMap((value) =>
      typeof value === 'string' ? [] : toMessageFields(buildRange(value, endAdjustment)),
    ),
    reserved_name: values.filter((value) => typeof value === 'string'),
  };
}

/** The name that the Protobuf compiler gives to the message for the entries of a map. */
function toMapEntryName(fieldName: string): string {
  const pascalCaseName = fieldName.replaceAll(/(?:^|_)([a-z\d]?)/g, (_, letter: string) =>
    letter.toUpperCase(),
  );
  return `${pascalCaseName}Entry`;
}

/**
 * Formats a default value for a descriptor: bytes with the escapes of C, and integers in decimal.
 */
function formatDefault(value: string, type: string): string {
  if (type === 'bytes') {
    return value.replaceAll(/[^ -~]|["'\\]/g, (character) => {
      const octalCode = character.charCodeAt(0).toString(8).padStart(3, '0');
      return `\\${octalCode}`;
    });
  }

  return /int|fixed/.test(type) ? String(parseIntegerLiteral(value)) : value;
}
