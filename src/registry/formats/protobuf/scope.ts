/**
 * Finds the messages, enums and extensions that a schema names, in the schema itself and in the
 * files that it can import.
 */
import { InvalidSchema } from '../format.ts';
import type { Declarations, ProtoEnum, ProtoField, ProtoMessage, ProtoFile } from './file.ts';

export interface NamedType {
  /** The full name, such as `shop.Order.Line`. */
  readonly name: string;
  readonly message?: ProtoMessage;
  readonly enum?: ProtoEnum;
}

export interface DeclaredType extends NamedType {
  readonly file: ProtoFile;
}

export interface DeclaredExtension {
  /** The full name of the extension field, with its package and enclosing messages. */
  readonly name: string;
  readonly field: ProtoField;
  /**
   * The name of the message that the field extends, as written. It has to be resolved relative to
   * `scope`.
   */
  readonly extendee: string;
  readonly scope: string;
}

export const qualifyName = (scope: string, name: string): string =>
  scope === '' ? name : `${scope}.${name}`;

/** These limits bound the time to resolve a name, since the search tries each outer scope. */
const MAX_NAME_PARTS = 100;
const MAX_NAME_LENGTH = 1000;

function checkNameLength(name: string): void {
  if (name.length <= MAX_NAME_LENGTH && name.split('.').length <= MAX_NAME_PARTS) return;
  throw new InvalidSchema(
    `The name ${name.slice(0, 50)}... is too long; at most ${MAX_NAME_PARTS} parts and ${MAX_NAME_LENGTH} characters are allowed`,
  );
}

export class TypeScope {
  /** Searched for names that are not found here. */
  readonly #parentScope: TypeScope | undefined;
  readonly #typesByName = new Map<string, DeclaredType>();
  readonly #extensionsByName = new Map<string, DeclaredExtension>();

  /**
   * Indexes the declarations of `files`. Of two with the same name, the one in the later file
   * counts.
   */
  constructor(files: Iterable<ProtoFile>, parentScope?: TypeScope) {
    this.#parentScope = parentScope;
    for (const file of files) this.#addDeclarations(file, file.package ?? '', file);
  }

  #addDeclarations(
    { messages, enums, extends: extensions }: Declarations,
    scope: string,
    file: ProtoFile,
  ): void {
    for (const { name: extendee, fields } of extensions) {
      for (const field of fields) {
        const name = qualifyName(scope, field.name);
        this.#extensionsByName.set(name, { name, field, extendee, scope });
      }
    }

    for (const enumType of enums) {
      const name = qualifyName(scope, enumType.name);
      this.#typesByName.set(name, { name, file, enum: enumType });
    }

    for (const message of messages) {
      const name = qualifyName(scope, message.name);
      this.#typesByName.set(name, { name, file, message });
      this.#addDeclarations(message, name, file);
    }
  }

  /** Finds the type that `name` means when it is written in the package or message `scopeName`. */
  resolveType(name: string, scopeName: string): DeclaredType | undefined {
    return resolveName(name, scopeName, (fullName) => this.getTypeByName(fullName));
  }

  resolveExtension(name: string, scopeName: string): DeclaredExtension | undefined {
    return resolveName(name, scopeName, (fullName) => this.getExtensionByName(fullName));
  }

  /** The extensions of a message in these files. */
  listExtensions(messageName: string): DeclaredExtension[] {
    return [...this.#extensionsByName.values()].filter(
      ({ extendee, scope }) => this.resolveType(extendee, scope)?.name === messageName,
    );
  }

  /** Finds a type by its full name, which includes the package and has no leading dot. */
  getTypeByName(name: string): DeclaredType | undefined {
    return this.#typesByName.get(name) ?? this.#parentScope?.getTypeByName(name);
  }

  getExtensionByName(name: string): DeclaredExtension | undefined {
    return this.#extensionsByName.get(name) ?? this.#parentScope?.getExtensionByName(name);
  }
}

const getOuterScope = (scope: string): string =>
  scope.slice(0, Math.max(0, scope.lastIndexOf('.')));

/**
 * Looks up `name` in `scopeName`, and then in each enclosing scope. A name with a leading dot is
 * fully qualified, and is looked up only as it is.
 */
function resolveName<T>(
  name: string,
  scopeName: string,
  find: (fullName: string) => T | undefined,
): T | undefined {
  if (name.startsWith('.')) scopeName = '';
  checkNameLength(scopeName);

  const relativeName = name.replace(/^\./, '');
  for (let scope = scopeName; ; scope = getOuterScope(scope)) {
    const fullName = qualifyName(scope, relativeName);
    const declaration = find(fullName);
    if (declaration !== undefined) return declaration;
    if (scope === '') return undefined;
  }
}
