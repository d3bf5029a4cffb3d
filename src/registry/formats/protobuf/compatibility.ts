/**
 * Compares schemas by the numbers of their fields. The rules, their order and the messages are
 * those of Confluent's registry.
 */
import type { ComparisonOptions } from '../format.ts';
import { sortLikeJavaHashSet } from '../set-order.ts';
import { DIFFERENCE_MESSAGES, type DifferenceName } from './differences.ts';
import { type ProtoField, type ProtoMessage, parseMapType, type ProtoFile } from './file.ts';
import { isMapEntry, getMapEntryTypes, SCALAR_TYPE_PATTERN } from './normalized.ts';
import { type DeclaredType, qualifyName, type TypeScope } from './scope.ts';
import { getOwnValue } from '../../../basics/own-value.ts';

export interface ComparedSchema {
  readonly file: ProtoFile;
  readonly types: TypeScope;
}

interface Difference {
  readonly name: DifferenceName;
  readonly path: string;
}

/** Where the comparison is in both schemas. */
interface SchemaLocation {
  /** The package of each schema. */
  readonly packages: ReaderAndWriter<string>;
  /** The enclosing messages, separated by dots. */
  readonly message: string;
  /** The enclosing messages, oneofs and fields. */
  readonly path: readonly string[];
}

interface ReaderAndWriter<T> {
  readonly writer: T;
  readonly reader: T;
}

/**
 * Limits the list of differences. Each use of a changed type repeats its differences, so their
 * number can grow exponentially.
 */
const MAX_DIFFERENCES = 1000;

export function findProtobufIncompatibilities(
  reader: ComparedSchema,
  writer: ComparedSchema,
  roleLabels: ComparisonOptions,
): string[] {
  const comparison = new Comparison({ reader, writer });

  return comparison.findDifferences().map(({ name, path }) => {
    const description = DIFFERENCE_MESSAGES[name].replaceAll(
      /PATH|FIRST|SECOND/g,
      (placeholder) => {
        if (placeholder === 'PATH') return path;
        return placeholder === 'FIRST' ? roleLabels.reader : roleLabels.writer;
      },
    );
    return `{errorType:"${name}", description:"${description}"}`;
  });
}

class Comparison {
  readonly #schemas: ReaderAndWriter<ComparedSchema>;
  #differences: Difference[] = [];
  /**
   * Messages of the writer whose fields are being compared. Stops the recursion for messages that
   * contain themselves.
   */
  readonly #messagesInProgress = new Set<ProtoMessage>();
  /**
   * Caches the differences between imported messages, by the writer's and then the reader's
   * message.
   */
  readonly #differencesByPair = new Map<ProtoMessage, Map<ProtoMessage, readonly Difference[]>>();

  constructor(schemas: ReaderAndWriter<ComparedSchema>) {
    this.#schemas = schemas;
  }

  findDifferences(): readonly Difference[] {
    const { writer, reader } = this.#schemas;
    const packages = { writer: writer.file.package ?? '', reader: reader.file.package ?? '' };
    const location = { packages, message: '', path: [] };

    if (packages.writer !== packages.reader) this.#addDifference('PACKAGE_CHANGED', location);
    this.#compareMessageLists(writer.file.messages, reader.file.messages, location);
    return this.#differences;
  }

  #addDifference(
    name: DifferenceName,
    { path }: SchemaLocation,
    ...subpath: readonly string[]
  ): void {
    if (this.#differences.length >= MAX_DIFFERENCES) return;

    const fullPath = [...path, ...subpath].join('/');
    this.#differences.push({ name, path: `#/${fullPath}` });
  }

  #compareMessageLists(
    writerMessages: readonly ProtoMessage[],
    readerMessages: readonly ProtoMessage[],
    location: SchemaLocation,
  ): void {
    const writerByName = new Map(writerMessages.map((message) => [message.name, message]));
    const readerByName = new Map(readerMessages.map((message) => [message.name, message]));

    for (const name of sortLikeJavaHashSet([...writerByName.keys()], [...readerByName.keys()])) {
      const writerMessage = writerByName.get(name);
      const readerMessage = readerByName.get(name);
      const innerLocation = {
        ...location,
        message: qualifyName(location.message, name),
        path: [...location.path, name],
      };

      if (writerMessage !== undefined && readerMessage !== undefined) {
        this.#compareMessages(writerMessage, readerMessage, innerLocation);
      } else if (writerMessage !== undefined && !isMapEntry(writerMessage)) {
        this.#addDifference('MESSAGE_REMOVED', innerLocation);
      }
    }
  }

  #compareMessages(
    writerMessage: ProtoMessage,
    readerMessage: ProtoMessage,
    location: SchemaLocation,
  ): void {
    const isInProgress = this.#messagesInProgress.has(writerMessage);
    if (!isInProgress) {
      this.#messagesInProgress.add(writerMessage);
      this.#compareFields(writerMessage, readerMessage, location);
    }

    this.#compareMessageLists(writerMessage.messages, readerMessage.messages, location);
    if (!isInProgress) this.#messagesInProgress.delete(writerMessage);
  }

  #compareFields(
    writerMessage: ProtoMessage,
    readerMessage: ProtoMessage,
    location: SchemaLocation,
  ): void {
    const writerFields = indexFieldsByNumber(writerMessage);
    const readerFields = indexFieldsByNumber(readerMessage);
    this.#compareOneofs(writerFields, readerMessage, location);

    const removedOneofNames = findRemovedOneofs(writerMessage, readerMessage, readerFields);
    const distinctNumbers = new Set([...writerFields.keys(), ...readerFields.keys()]);
    const numbers = [...distinctNumbers].sort((a, b) => a - b);

    for (const number of numbers) {
      const writerEntry = writerFields.get(number);
      const readerEntry = readerFields.get(number);
      if (writerEntry !== undefined && readerEntry !== undefined) {
        const oneofPath = readerEntry.oneof === undefined ? [] : [readerEntry.oneof];
        const path = [...location.path, ...oneofPath, String(number)];
        this.#compareTypes(writerEntry.field, readerEntry.field, { ...location, path });
      } else if (writerEntry?.oneof !== undefined) {
        if (!removedOneofNames.has(writerEntry.oneof)) {
          this.#addDifference('ONEOF_FIELD_REMOVED', location, writerEntry.oneof, String(number));
        }
      } else if (writerEntry?.field.label === 'required') {
        this.#addDifference('REQUIRED_FIELD_REMOVED', location, String(number));
      } else if (readerEntry?.oneof === undefined && readerEntry?.field.label === 'required') {
        this.#addDifference('REQUIRED_FIELD_ADDED', location, String(number));
      }
    }
  }

  /**
   * Reports fields that the writer can set at the same time, but that share a oneof in the reader's
   * schema.
   */
  #compareOneofs(
    writerFields: FieldsByNumber,
    readerMessage: ProtoMessage,
    location: SchemaLocation,
  ): void {
    for (const { name, fields } of readerMessage.oneofs) {
      const members = fields.flatMap(({ number }) => writerFields.get(number) ?? []);
      const movedCount = members.filter(({ oneof }) => oneof === undefined).length;
      const writerOneofNames = new Set(members.flatMap(({ oneof }) => oneof ?? []));
      const maxSimultaneousFields = writerOneofNames.size + movedCount;
      if (maxSimultaneousFields <= 1) continue;

      const differenceName =
        movedCount > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF';
      this.#addDifference(differenceName, location, name);
    }
  }

  #compareTypes(writerField: TypedField, readerField: TypedField, location: SchemaLocation): void {
    const writerType = this.#resolveType(writerField.type, 'writer', location);
    const readerType = this.#resolveType(readerField.type, 'reader', location);

    if (writerType.kind !== readerType.kind) {
      this.#addDifference('FIELD_KIND_CHANGED', location);
    } else if (writerType.kind === 'map' && readerType.kind === 'map') {
      this.#compareTypes({ type: writerType.key }, { type: readerType.key }, location);
      this.#compareTypes({ type: writerType.value }, { type: readerType.value }, location);
    } else if (writerType.kind === 'scalar' && readerType.kind === 'scalar') {
      if (writerType.encoding !== readerType.encoding) {
        this.#addDifference('FIELD_SCALAR_KIND_CHANGED', location);
      } else if (haveDifferentLabels(writerField, readerField) && writerType.encoding !== 'text') {
        // Repeated numbers may be packed, which a reader of a single number cannot parse.
        this.#addDifference('FIELD_NUMERIC_LABEL_CHANGED', location);
      }
    } else if (writerType.kind === 'message' && readerType.kind === 'message') {
      this.#compareMessageTypes(writerType, readerType, location);
    }
  }

  #resolveType(
    typeName: string,
    side: keyof ReaderAndWriter<unknown>,
    { packages, message }: SchemaLocation,
  ): ResolvedType {
    const isScalar = SCALAR_TYPE_PATTERN.test(typeName);
    const declaration = isScalar
      ? undefined
      : this.#schemas[side].types.resolveType(typeName, qualifyName(packages[side], message));

    const map =
      parseMapType(typeName) ??
      (declaration === undefined ? undefined : getMapEntryTypes(declaration));
    if (map !== undefined) return { kind: 'map', ...map };

    if (isScalar || declaration?.enum !== undefined) {
      return { kind: 'scalar', encoding: getOwnValue(ENCODING_BY_TYPE, typeName) ?? 'varint' };
    }
    return { kind: 'message', typeName, declaration };
  }

  #compareMessageTypes(
    writerType: MessageType,
    readerType: MessageType,
    location: SchemaLocation,
  ): void {
    const writerDeclaration = writerType.declaration;
    const readerDeclaration = readerType.declaration;
    if (writerDeclaration?.message === undefined || readerDeclaration?.message === undefined) {
      if (writerType.typeName !== readerType.typeName) {
        this.#addDifference('FIELD_NAMED_TYPE_CHANGED', location);
      }
      return;
    }

    const name = toLocalName(writerDeclaration);
    if (name !== toLocalName(readerDeclaration)) {
      this.#addDifference('FIELD_NAMED_TYPE_CHANGED', location);
      return;
    }
    if (this.#isAlreadyCompared(writerDeclaration, readerDeclaration)) return;

    const packages = {
      writer: writerDeclaration.file.package ?? '',
      reader: readerDeclaration.file.package ?? '',
    };
    const importedLocation = { packages, message: name, path: name.split('.') };
    const differences = this.#compareImportedMessages(
      writerDeclaration.message,
      readerDeclaration.message,
      importedLocation,
    );

    this.#differences.push(...differences.slice(0, MAX_DIFFERENCES - this.#differences.length));
    if (differences.length > 0) this.#addDifference('FIELD_NAMED_TYPE_CHANGED', location);
  }

  /**
   * Whether two message types need no comparison of their own. That is so if both come from the
   * same file, or if they come from the two main files, whose messages are all compared anyway.
   */
  #isAlreadyCompared(writerDeclaration: DeclaredType, readerDeclaration: DeclaredType): boolean {
    const { writer, reader } = this.#schemas;
    return (
      writerDeclaration.file === readerDeclaration.file ||
      (writerDeclaration.file === writer.file && readerDeclaration.file === reader.file)
    );
  }

  #compareImportedMessages(
    writerMessage: ProtoMessage,
    readerMessage: ProtoMessage,
    location: SchemaLocation,
  ): readonly Difference[] {
    const cachedDifferences = this.#differencesByPair.get(writerMessage)?.get(readerMessage);
    if (cachedDifferences !== undefined) return cachedDifferences;

    const outerDifferences = this.#differences;
    this.#differences = [];
    this.#compareMessages(writerMessage, readerMessage, location);
    const differences = this.#differences;
    this.#differences = outerDifferences;

    const differencesByReader =
      this.#differencesByPair.get(writerMessage) ?? new Map<ProtoMessage, readonly Difference[]>();
    differencesByReader.set(readerMessage, differences);
    this.#differencesByPair.set(writerMessage, differencesByReader);
    return differences;
  }
}

type TypedField = Pick<ProtoField, 'label' | 'type'>;

const haveDifferentLabels = (writerField: TypedField, readerField: TypedField): boolean =>
  writerField.label !== readerField.label &&
  writerField.label !== undefined &&
  readerField.label !== undefined;

interface MessageType {
  readonly kind: 'message';
  readonly typeName: string;
  readonly declaration: DeclaredType | undefined;
}

type ResolvedType =
  | MessageType
  | { readonly kind: 'map'; readonly key: string; readonly value: string }
  | { readonly kind: 'scalar'; readonly encoding: string };

/**
 * Types with the same encoding can read each other's data. Other types, such as enums, are varints.
 */
const ENCODING_BY_TYPE: Readonly<Record<string, string>> = {
  sint32: 'zigzag',
  sint64: 'zigzag',
  string: 'text',
  bytes: 'text',
  float: 'float',
  double: 'double',
  fixed32: 'fixed32',
  sfixed32: 'fixed32',
  fixed64: 'fixed64',
  sfixed64: 'fixed64',
};

type FieldsByNumber = ReadonlyMap<number, { readonly field: ProtoField; readonly oneof?: string }>;

/** The fields by number. Like Confluent's registry, leaves out groups. */
function indexFieldsByNumber({ fields, oneofs }: ProtoMessage): FieldsByNumber {
  const oneofEntries = oneofs.flatMap(({ name, fields }) =>
    fields.map((field) => ({ field, oneof: name })),
  );

  const entries = [...fields.map((field) => ({ field })), ...oneofEntries].filter(
    ({ field }) => field.group === undefined,
  );
  return new Map(entries.map((entry) => [entry.field.number, entry]));
}

/** The oneofs that are removed with all of their fields, which is compatible. */
function findRemovedOneofs(
  writerMessage: ProtoMessage,
  readerMessage: ProtoMessage,
  readerFields: FieldsByNumber,
): ReadonlySet<string> {
  const readerOneofNames = new Set(readerMessage.oneofs.map(({ name }) => name));
  const droppedOneofs = writerMessage.oneofs.filter(
    ({ name, fields }) =>
      !readerOneofNames.has(name) && !fields.some(({ number }) => readerFields.has(number)),
  );
  return new Set(droppedOneofs.map(({ name }) => name));
}

const toLocalName = ({ name, file }: DeclaredType): string =>
  file.package !== undefined && name.startsWith(`${file.package}.`)
    ? name.slice(file.package.length + 1)
    : name;
