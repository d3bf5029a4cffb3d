/** Parses `.proto` text. Accepts what Confluent's registry accepts, and editions. */
import {
  type Constant,
  type Declarations,
  type Enum,
  type Extend,
  type ExtensionRanges,
  type Field,
  type Label,
  MAX_FIELD_NUMBER,
  type Message,
  type Method,
  type Oneof,
  type Option,
  orderedOptions,
  type ProtoFile,
  type Range,
  type Reserved,
  type Service,
} from './file.ts';
import { bracketedOptions, MAX_DEPTH, optionStatement } from './options.ts';
import { Scanner } from './scanner.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] extends readonly (infer Item)[] ? Item[] : T[K] };

const MAP_KEYS = /^(?:bool|string|s?fixed(?:32|64)|[su]?int(?:32|64))$/;
const LABELS: ReadonlySet<string> = new Set<Label>(['optional', 'required', 'repeated']);

export function parseFile(text: string): ProtoFile {
  return new Parser(text).file();
}

class Parser {
  readonly #scanner: Scanner;
  /** Only in proto2, each field has a label. */
  #isProto2 = true;
  #isProto3 = false;
  #hasEdition = false;

  constructor(text: string) {
    this.#scanner = new Scanner(text);
  }

  file(): ProtoFile {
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
    for (let isFirst = true; scanner.next() !== ''; isFirst = false) {
      if (scanner.take(';')) continue;
      const keyword = scanner.word('a declaration');
      if (keyword === 'syntax' || keyword === 'edition') {
        if (!isFirst) scanner.fail(`'${keyword}' has to be the first declaration`);
        this.#version(file, keyword);
      } else if (keyword === 'package') {
        file.package = scanner.fullName('the name of the package');
        scanner.expect(';');
      } else if (keyword === 'import') this.#import(file);
      else if (keyword === 'option') file.options.push(optionStatement(scanner));
      else if (keyword === 'service') file.services.push(this.#service());
      else if (!this.#declaration(keyword, file, 1)) scanner.fail(`unexpected '${keyword}'`);
    }
    requireUnique(scanner, [...file.messages, ...file.enums]);
    requireUnique(scanner, file.services);
    return file;
  }

  #version(file: Mutable<ProtoFile>, keyword: string): void {
    const scanner = this.#scanner;
    scanner.expect('=');
    const version = scanner.string();
    scanner.expect(';');
    if (keyword === 'edition') file.edition = version;
    else if (version === 'proto2' || version === 'proto3') file.syntax = version;
    else scanner.fail(`unexpected syntax '${version}'; use 'proto2' or 'proto3'`);
    this.#isProto2 = version === 'proto2';
    this.#isProto3 = version === 'proto3';
    this.#hasEdition = keyword === 'edition';
  }

  /** Like Confluent's registry, ignores weak imports. */
  #import(file: Mutable<ProtoFile>): void {
    const kind = this.#scanner.isAtString() ? '' : this.#scanner.word('the name of a file');
    const kinds = new Map([
      ['', file.imports],
      ['public', file.publicImports],
      ['option', file.optionImports],
      ['weak', []],
    ]);
    const imports = kinds.get(kind) ?? this.#scanner.fail(`expected the name of a file but found '${kind}'`);
    imports.push(this.#scanner.string());
    this.#scanner.expect(';');
  }

  /** Parses what both files and messages can declare. Returns false if `keyword` is none of these. */
  #declaration(keyword: string, within: Mutable<Declarations>, depth: number): boolean {
    const visibility = keyword === 'export' || keyword === 'local' ? keyword : undefined;
    if (visibility !== undefined && this.#hasEdition) {
      const kind = this.#scanner.word("'message' or 'enum'");
      if (kind === 'message')
        within.messages.push({ visibility, ...this.#message(this.#scanner.word('the name of a message'), depth) });
      else if (kind === 'enum') within.enums.push({ visibility, ...this.#enum() });
      else return false;
      return true;
    }
    if (keyword === 'message') within.messages.push(this.#message(this.#scanner.word('the name of a message'), depth));
    else if (keyword === 'enum') within.enums.push(this.#enum());
    else if (keyword === 'extend') within.extends.push(this.#extend(depth));
    else return false;
    return true;
  }

  #message(name: string, depth: number): Message {
    const scanner = this.#scanner;
    if (depth > MAX_DEPTH) scanner.fail(`messages are nested more than ${MAX_DEPTH} levels deep`);
    const message: Mutable<Message> = {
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
    this.#block(() => {
      const keyword = scanner.word('a field');
      if (keyword === 'option') message.options.push(optionStatement(scanner));
      else if (keyword === 'reserved') message.reserved.push(this.#reserved());
      else if (keyword === 'oneof') message.oneofs.push(this.#oneof(depth));
      else if (keyword === 'extensions') message.extensions.push(this.#extensions());
      else if (!this.#declaration(keyword, message, depth + 1)) message.fields.push(this.#field(keyword, depth));
    });
    return message;
  }

  /** Calls `parse` for each statement between braces. */
  #block(parse: () => void): void {
    this.#scanner.expect('{');
    while (!this.#scanner.take('}')) if (!this.#scanner.take(';')) parse();
  }

  /** `first`: the label, or the type if there is no label. */
  #field(first: string, depth: number): Field {
    const scanner = this.#scanner;
    if (first === 'required' && this.#isProto3) scanner.fail("proto3 has no 'required' fields");
    if (LABELS.has(first)) {
      const type = this.#type(scanner.word('a type'));
      if (type.startsWith('map<')) scanner.fail('a map field cannot have a label');
      return { label: first as Label, ...this.#labelled(type, depth) };
    }
    if (this.#isProto2 && first !== 'map')
      scanner.fail(`expected 'optional', 'required' or 'repeated' but found '${first}'; only proto3 has fields without a label`);
    return this.#labelled(this.#type(first), depth);
  }

  #labelled(type: string, depth: number): Field {
    const scanner = this.#scanner;
    const name = scanner.word('the name of the field');
    if (/^\d/.test(name)) scanner.fail(`'${name}' is not a name, because it starts with a digit`);
    scanner.expect('=');
    const number = scanner.integer();
    const options = orderedOptions(type, bracketedOptions(scanner));
    if (type === 'group') return { type, name, number, options, group: this.#message(name, depth + 1) };
    scanner.expect(';');
    return { type, name, number, options };
  }

  #type(first: string): string {
    const scanner = this.#scanner;
    if (first !== 'map' || !scanner.take('<')) return scanner.restOfName(first);
    const key = scanner.word('the type of the keys');
    if (!MAP_KEYS.test(key)) scanner.fail(`the keys of a map cannot have the type '${key}'`);
    scanner.expect(',');
    const value = scanner.fullName('the type of the values');
    scanner.expect('>');
    return `map<${key}, ${value}>`;
  }

  #oneof(depth: number): Oneof {
    const oneof: Mutable<Oneof> = { name: this.#scanner.word('the name of the oneof'), options: [], fields: [] };
    this.#block(() => {
      const type = this.#scanner.word('a type');
      if (type === 'option') oneof.options.push(optionStatement(this.#scanner));
      else oneof.fields.push(this.#labelled(this.#scanner.restOfName(type), depth));
    });
    return oneof;
  }

  #extend(depth: number): Extend {
    const extend: Mutable<Extend> = { name: this.#scanner.fullName('the name of a message'), fields: [] };
    this.#block(() => extend.fields.push(this.#field(this.#scanner.word('a field'), depth)));
    return extend;
  }

  #reserved(): Reserved {
    const areUnquoted = /[a-zA-Z_]/.test(this.#scanner.next());
    const values: (number | Range | string)[] = [];
    do {
      if (this.#scanner.isAtString()) values.push(this.#scanner.string());
      else values.push(areUnquoted ? this.#scanner.word('a name') : this.#range());
    } while (this.#scanner.take(','));
    this.#scanner.expect(';');
    return areUnquoted ? { values, areUnquoted } : { values };
  }

  #extensions(): ExtensionRanges {
    const values: (number | Range)[] = [];
    do values.push(this.#range());
    while (this.#scanner.take(','));
    const options = bracketedOptions(this.#scanner);
    this.#scanner.expect(';');
    return { values, options };
  }

  #range(): number | Range {
    const from = this.#scanner.integer();
    if (!/[a-z]/.test(this.#scanner.next())) return from;
    if (this.#scanner.word("'to'") !== 'to') this.#scanner.fail("expected 'to'");
    if (this.#scanner.next() !== 'm') return { from, to: this.#scanner.integer() };
    if (this.#scanner.word("'max'") !== 'max') this.#scanner.fail("expected a number or 'max'");
    return { from, to: MAX_FIELD_NUMBER };
  }

  #enum(): Enum {
    const scanner = this.#scanner;
    const found: Mutable<Enum> = { name: scanner.word('the name of an enum'), options: [], reserved: [], constants: [] };
    this.#block(() => {
      const word = scanner.word('the name of a constant');
      if (word === 'option') found.options.push(optionStatement(scanner));
      else if (word === 'reserved') found.reserved.push(this.#reserved());
      else found.constants.push(this.#constant(word));
    });
    return found;
  }

  #constant(name: string): Constant {
    this.#scanner.expect('=');
    const number = this.#scanner.integer();
    const options = bracketedOptions(this.#scanner);
    this.#scanner.expect(';');
    return { name, number, options };
  }

  #service(): Service {
    const scanner = this.#scanner;
    const service: Mutable<Service> = { name: scanner.word('the name of a service'), options: [], methods: [] };
    this.#block(() => {
      const keyword = scanner.word("'rpc' or 'option'");
      if (keyword === 'option') service.options.push(optionStatement(scanner));
      else if (keyword === 'rpc') service.methods.push(this.#method());
      else scanner.fail(`expected 'rpc' or 'option' but found '${keyword}'`);
    });
    return service;
  }

  #method(): Method {
    const scanner = this.#scanner;
    const name = scanner.word('the name of a method');
    const input = this.#messageType();
    if (scanner.word("'returns'") !== 'returns') scanner.fail("expected 'returns'");
    const output = this.#messageType();
    const options: Option[] = [];
    if (scanner.next() !== '{') scanner.expect(';');
    else
      this.#block(() => {
        if (scanner.word("'option'") !== 'option') scanner.fail("expected 'option'");
        options.push(optionStatement(scanner));
      });
    return {
      name,
      options,
      input: input.type,
      output: output.type,
      isInputStreamed: input.isStream,
      isOutputStreamed: output.isStream,
    };
  }

  #messageType(): { readonly type: string; readonly isStream: boolean } {
    this.#scanner.expect('(');
    const first = this.#scanner.word('the type of a message');
    const isStream = first === 'stream' && this.#scanner.next() !== ')';
    const type = isStream ? this.#scanner.fullName('the type of a message') : this.#scanner.restOfName(first);
    this.#scanner.expect(')');
    return { type, isStream };
  }
}

function requireUnique(scanner: Scanner, declared: readonly { readonly name: string }[]): void {
  const names = new Set<string>();
  for (const { name } of declared) {
    if (names.has(name)) scanner.fail(`${name} is declared twice`);
    names.add(name);
  }
}
