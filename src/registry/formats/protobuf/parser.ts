/** Parses `.proto` text. Accepts what Confluent's registry accepts, and editions. */
import {
  type EnumConstant,
  type Declarations,
  type ProtoEnum,
  type ExtendBlock,
  type ExtensionRanges,
  type ProtoField,
  type FieldLabel,
  MAX_FIELD_NUMBER,
  type ProtoMessage,
  type Method,
  type Oneof,
  type ProtoOption,
  moveDefaultAndJsonNameLast,
  type ProtoFile,
  type NumberRange,
  type ReservedStatement,
  type Service,
} from './file.ts';
import { parseBracketedOptions, MAX_DEPTH, parseOptionStatement } from './options.ts';
import { ProtoScanner } from './scanner.ts';

type Mutable<T> = {
  -readonly [K in keyof T]: T[K] extends readonly (infer Item)[] ? Item[] : T[K];
};

const MAP_KEY_TYPE_PATTERN = /^(?:bool|string|s?fixed(?:32|64)|[su]?int(?:32|64))$/;
const LABELS: ReadonlySet<string> = new Set<FieldLabel>(['optional', 'required', 'repeated']);

export function parseProtoFile(text: string): ProtoFile {
  return new Parser(text).parseFile();
}

class Parser {
  readonly #scanner: ProtoScanner;
  /** Only proto2 requires a label on each field. A file without `syntax` is proto2. */
  #isProto2 = true;
  #isProto3 = false;
  #hasEdition = false;

  constructor(text: string) {
    this.#scanner = new ProtoScanner(text);
  }

  parseFile(): ProtoFile {
    const scanner = this.#scanner;
    const file: Mutable<ProtoFile> = {
      imports: [],
      publicImports: [],
      optionImports: [],
      options: [],
      messages: [],
      enums: [],
      extends: [],
      services: [],
    };

    for (let isFirst = true; scanner.peek() !== ''; isFirst = false) {
      if (scanner.tryConsume(';')) continue;

      const keyword = scanner.readWord('a declaration');
      if (keyword === 'syntax' || keyword === 'edition') {
        if (!isFirst) scanner.fail(`'${keyword}' has to be the first declaration`);
        this.#parseSyntaxOrEdition(file, keyword);
      } else if (keyword === 'package') {
        file.package = scanner.readFullName('the name of the package');
        scanner.expect(';');
      } else if (keyword === 'import') {
        this.#parseImport(file);
      } else if (keyword === 'option') {
        file.options.push(parseOptionStatement(scanner));
      } else if (keyword === 'service') {
        file.services.push(this.#parseService());
      } else if (!this.#tryParseDeclaration(keyword, file, 1)) {
        scanner.fail(`unexpected '${keyword}'`);
      }
    }

    requireUniqueNames(scanner, [...file.messages, ...file.enums]);
    requireUniqueNames(scanner, file.services);
    return file;
  }

  #parseSyntaxOrEdition(file: Mutable<ProtoFile>, keyword: string): void {
    const scanner = this.#scanner;
    scanner.expect('=');
    const version = scanner.readString();
    scanner.expect(';');

    if (keyword === 'edition') file.edition = version;
    else if (version === 'proto2' || version === 'proto3') file.syntax = version;
    else scanner.fail(`unexpected syntax '${version}'; use 'proto2' or 'proto3'`);

    this.#isProto2 = version === 'proto2';
    this.#isProto3 = version === 'proto3';
    this.#hasEdition = keyword === 'edition';
  }

  /** Like Confluent's registry, ignores weak imports. */
  #parseImport(file: Mutable<ProtoFile>): void {
    const kind = this.#scanner.isAtString() ? '' : this.#scanner.readWord('the name of a file');
    const importsByKind = new Map([
      ['', file.imports],
      ['public', file.publicImports],
      ['option', file.optionImports],
      ['weak', []],
    ]);
    const imports =
      importsByKind.get(kind) ??
      this.#scanner.fail(`expected the name of a file but found '${kind}'`);

    imports.push(this.#scanner.readString());
    this.#scanner.expect(';');
  }

  /**
   * Parses what both files and messages can declare. Returns false if `keyword` is none of these.
   */
  #tryParseDeclaration(keyword: string, parent: Mutable<Declarations>, depth: number): boolean {
    const visibility = keyword === 'export' || keyword === 'local' ? keyword : undefined;
    if (visibility !== undefined && this.#hasEdition) {
      const kind = this.#scanner.readWord("'message' or 'enum'");
      if (kind === 'message') {
        const name = this.#scanner.readWord('the name of a message');
        parent.messages.push({ visibility, ...this.#parseMessage(name, depth) });
      } else if (kind === 'enum') {
        parent.enums.push({ visibility, ...this.#parseEnum() });
      } else {
        return false;
      }
      return true;
    }

    if (keyword === 'message') {
      const name = this.#scanner.readWord('the name of a message');
      parent.messages.push(this.#parseMessage(name, depth));
    } else if (keyword === 'enum') {
      parent.enums.push(this.#parseEnum());
    } else if (keyword === 'extend') {
      parent.extends.push(this.#parseExtend(depth));
    } else {
      return false;
    }
    return true;
  }

  #parseMessage(name: string, depth: number): ProtoMessage {
    const scanner = this.#scanner;
    if (depth > MAX_DEPTH) scanner.fail(`messages are nested more than ${MAX_DEPTH} levels deep`);

    const message: Mutable<ProtoMessage> = {
      name,
      options: [],
      reserved: [],
      fields: [],
      oneofs: [],
      extensions: [],
      messages: [],
      enums: [],
      extends: [],
    };

    this.#parseBlock(() => {
      const keyword = scanner.readWord('a field');
      if (keyword === 'option') {
        message.options.push(parseOptionStatement(scanner));
      } else if (keyword === 'reserved') {
        message.reserved.push(this.#parseReserved());
      } else if (keyword === 'oneof') {
        message.oneofs.push(this.#parseOneof(depth));
      } else if (keyword === 'extensions') {
        message.extensions.push(this.#parseExtensionRanges());
      } else if (!this.#tryParseDeclaration(keyword, message, depth + 1)) {
        message.fields.push(this.#parseField(keyword, depth));
      }
    });

    return message;
  }

  /** Calls `parseStatement` for each statement between braces. */
  #parseBlock(parseStatement: () => void): void {
    this.#scanner.expect('{');
    while (!this.#scanner.tryConsume('}')) {
      if (!this.#scanner.tryConsume(';')) parseStatement();
    }
  }

  /** `firstWord`: the label, or the type if there is no label. */
  #parseField(firstWord: string, depth: number): ProtoField {
    const scanner = this.#scanner;
    if (firstWord === 'required' && this.#isProto3) scanner.fail("proto3 has no 'required' fields");

    if (LABELS.has(firstWord)) {
      const type = this.#parseType(scanner.readWord('a type'));
      if (type.startsWith('map<')) scanner.fail('a map field cannot have a label');
      return { label: firstWord as FieldLabel, ...this.#parseFieldAfterType(type, depth) };
    }

    if (this.#isProto2 && firstWord !== 'map') {
      scanner.fail(
        `expected 'optional', 'required' or 'repeated' but found '${firstWord}'; only proto3 has fields without a label`,
      );
    }
    return this.#parseFieldAfterType(this.#parseType(firstWord), depth);
  }

  #parseFieldAfterType(type: string, depth: number): ProtoField {
    const scanner = this.#scanner;
    const name = scanner.readWord('the name of the field');
    if (/^\d/.test(name)) scanner.fail(`'${name}' is not a name, because it starts with a digit`);

    scanner.expect('=');
    const number = scanner.readInteger();
    const options = moveDefaultAndJsonNameLast(type, parseBracketedOptions(scanner));

    if (type === 'group') {
      return { type, name, number, options, group: this.#parseMessage(name, depth + 1) };
    }
    scanner.expect(';');
    return { type, name, number, options };
  }

  #parseType(firstWord: string): string {
    const scanner = this.#scanner;
    if (firstWord !== 'map' || !scanner.tryConsume('<')) return scanner.readRestOfName(firstWord);

    const key = scanner.readWord('the type of the keys');
    if (!MAP_KEY_TYPE_PATTERN.test(key)) {
      scanner.fail(`the keys of a map cannot have the type '${key}'`);
    }

    scanner.expect(',');
    const value = scanner.readFullName('the type of the values');
    scanner.expect('>');
    return `map<${key}, ${value}>`;
  }

  #parseOneof(depth: number): Oneof {
    const oneof: Mutable<Oneof> = {
      name: this.#scanner.readWord('the name of the oneof'),
      options: [],
      fields: [],
    };

    this.#parseBlock(() => {
      const type = this.#scanner.readWord('a type');
      if (type === 'option') oneof.options.push(parseOptionStatement(this.#scanner));
      else oneof.fields.push(this.#parseFieldAfterType(this.#scanner.readRestOfName(type), depth));
    });
    return oneof;
  }

  #parseExtend(depth: number): ExtendBlock {
    const extendBlock: Mutable<ExtendBlock> = {
      name: this.#scanner.readFullName('the name of a message'),
      fields: [],
    };

    this.#parseBlock(() =>
      extendBlock.fields.push(this.#parseField(this.#scanner.readWord('a field'), depth)),
    );
    return extendBlock;
  }

  #parseReserved(): ReservedStatement {
    const areUnquoted = /[a-zA-Z_]/.test(this.#scanner.peek());
    const values: (number | NumberRange | string)[] = [];
    do {
      if (this.#scanner.isAtString()) values.push(this.#scanner.readString());
      else values.push(areUnquoted ? this.#scanner.readWord('a name') : this.#parseRange());
    } while (this.#scanner.tryConsume(','));

    this.#scanner.expect(';');
    return areUnquoted ? { values, areUnquoted } : { values };
  }

  #parseExtensionRanges(): ExtensionRanges {
    const values: (number | NumberRange)[] = [];
    do values.push(this.#parseRange());
    while (this.#scanner.tryConsume(','));
    const options = parseBracketedOptions(this.#scanner);
    this.#scanner.expect(';');
    return { values, options };
  }

  #parseRange(): number | NumberRange {
    const from = this.#scanner.readInteger();
    if (!/[a-z]/.test(this.#scanner.peek())) return from;

    if (this.#scanner.readWord("'to'") !== 'to') this.#scanner.fail("expected 'to'");
    if (this.#scanner.peek() !== 'm') return { from, to: this.#scanner.readInteger() };
    if (this.#scanner.readWord("'max'") !== 'max') this.#scanner.fail("expected a number or 'max'");
    return { from, to: MAX_FIELD_NUMBER };
  }

  #parseEnum(): ProtoEnum {
    const scanner = this.#scanner;
    const enumType: Mutable<ProtoEnum> = {
      name: scanner.readWord('the name of an enum'),
      options: [],
      reserved: [],
      constants: [],
    };

    this.#parseBlock(() => {
      const word = scanner.readWord('the name of a constant');
      if (word === 'option') enumType.options.push(parseOptionStatement(scanner));
      else if (word === 'reserved') enumType.reserved.push(this.#parseReserved());
      else enumType.constants.push(this.#parseConstant(word));
    });
    return enumType;
  }

  #parseConstant(name: string): EnumConstant {
    this.#scanner.expect('=');
    const number = this.#scanner.readInteger();
    const options = parseBracketedOptions(this.#scanner);
    this.#scanner.expect(';');
    return { name, number, options };
  }

  #parseService(): Service {
    const scanner = this.#scanner;
    const service: Mutable<Service> = {
      name: scanner.readWord('the name of a service'),
      options: [],
      methods: [],
    };

    this.#parseBlock(() => {
      const keyword = scanner.readWord("'rpc' or 'option'");
      if (keyword === 'option') service.options.push(parseOptionStatement(scanner));
      else if (keyword === 'rpc') service.methods.push(this.#parseMethod());
      else scanner.fail(`expected 'rpc' or 'option' but found '${keyword}'`);
    });
    return service;
  }

  #parseMethod(): Method {
    const scanner = this.#scanner;
    const name = scanner.readWord('the name of a method');
    const input = this.#parseRpcType();
    if (scanner.readWord("'returns'") !== 'returns') scanner.fail("expected 'returns'");
    const output = this.#parseRpcType();

    const options: ProtoOption[] = [];
    if (scanner.peek() !== '{') {
      scanner.expect(';');
    } else {
      this.#parseBlock(() => {
        if (scanner.readWord("'option'") !== 'option') scanner.fail("expected 'option'");
        options.push(parseOptionStatement(scanner));
      });
    }

    return {
      name,
      options,
      inputType: input.type,
      outputType: output.type,
      isInputStreamed: input.isStream,
      isOutputStreamed: output.isStream,
    };
  }

  #parseRpcType(): { readonly type: string; readonly isStream: boolean } {
    this.#scanner.expect('(');
    const firstWord = this.#scanner.readWord('the type of a message');
    const isStream = firstWord === 'stream' && this.#scanner.peek() !== ')';
    const type = isStream
      ? this.#scanner.readFullName('the type of a message')
      : this.#scanner.readRestOfName(firstWord);

    this.#scanner.expect(')');
    return { type, isStream };
  }
}

function requireUniqueNames(
  scanner: ProtoScanner,
  declarations: readonly { readonly name: string }[],
): void {
  const names = new Set<string>();
  for (const { name } of declarations) {
    if (names.has(name)) scanner.fail(`${name} is declared twice`);
    names.add(name);
  }
}
