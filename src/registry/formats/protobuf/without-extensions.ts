/**
 * The schema for `format=ignore_extensions`: without extensions and custom options. Keeps
 * Confluent's own extensions.
 */
import type {
  Declarations,
  ProtoEnum,
  ProtoField,
  ProtoMessage,
  ProtoOption,
  ProtoFile,
} from './file.ts';

export function withoutExtensions(file: ProtoFile): ProtoFile {
  const services = file.services.map((service) => ({
    ...stripCustomOptions(service),
    methods: service.methods.map(stripCustomOptions),
  }));
  return { ...stripCustomOptions(file), ...stripDeclarations(file), services };
}

const stripCustomOptions = <T extends { readonly options: readonly ProtoOption[] }>(
  declaration: T,
): T => ({
  ...declaration,
  options: declaration.options.filter(
    ({ path: [firstPart] }) => !firstPart.isExtension || firstPart.name.startsWith('confluent.'),
  ),
});

const stripDeclarations = ({ messages, enums }: Declarations): Declarations => ({
  messages: messages.map(stripMessage),
  enums: enums.map(
    (enumType): ProtoEnum => ({
      ...stripCustomOptions(enumType),
      constants: enumType.constants.map(stripCustomOptions),
    }),
  ),
  extends: [],
});

const stripMessage = (message: ProtoMessage): ProtoMessage => ({
  ...stripCustomOptions(message),
  ...stripDeclarations(message),
  fields: message.fields.map(stripField),
  oneofs: message.oneofs.map((oneof) => ({
    ...stripCustomOptions(oneof),
    fields: oneof.fields.map(stripField),
  })),
  extensions: [],
});

const stripField = (field: ProtoField): ProtoField =>
  field.group === undefined
    ? stripCustomOptions(field)
    : { ...stripCustomOptions(field), group: stripMessage(field.group) };
