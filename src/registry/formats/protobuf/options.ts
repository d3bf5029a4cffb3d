/** Parses the options of a `.proto` file, and their values. */
import type { Option, OptionName, Value } from './file.ts';
import type { Scanner } from './scanner.ts';

/** A schema that nests messages or values deeper is refused. The Protobuf compiler allows 32 levels of messages. */
export const MAX_DEPTH = 100;

/** Parses `[deprecated = true, …]` if it follows. */
export function bracketedOptions(scanner: Scanner): Option[] {
  const options: Option[] = [];
  if (!scanner.take('[')) return options;
  do options.push(option(scanner));
  while (scanner.take(','));
  scanner.expect(']');
  return options;
}

/** Parses the text after the keyword `option`. */
export function optionStatement(scanner: Scanner): Option {
  const parsed = option(scanner);
  scanner.expect(';');
  return parsed;
}

function option(scanner: Scanner): Option {
  const path: [OptionName, ...OptionName[]] = [optionName(scanner)];
  while (scanner.take('.')) {
    const { name, isExtension } = optionName(scanner);
    path.push(...(isExtension ? [name] : name.split('.')).map((part) => ({ name: part, isExtension })));
  }
  scanner.expect('=');
  return { path, value: valueOf(scanner, 0) };
}

function optionName(scanner: Scanner): OptionName {
  if (!scanner.take('(')) return { name: scanner.name('the name of an option'), isExtension: false };
  const name = scanner.fullName('the name of an extension');
  scanner.expect(')');
  return { name, isExtension: true };
}

function valueOf(scanner: Scanner, depth: number): Value {
  if (depth > MAX_DEPTH) scanner.fail(`the value is nested more than ${MAX_DEPTH} levels deep`);
  if (scanner.isAtString()) return scanner.string();
  if (scanner.take('{')) return mapUntil('}', scanner, depth);
  if (scanner.take('<')) return mapUntil('>', scanner, depth);
  return scanner.take('[') ? listOf(scanner, depth) : { word: scanner.word('a value') };
}

function listOf(scanner: Scanner, depth: number): Value {
  const values: Value[] = [];
  while (!scanner.take(']')) {
    values.push(valueOf(scanner, depth + 1));
    if (!scanner.take(',') && scanner.next() !== ']') scanner.expect(',');
  }
  return values;
}

/** A field that occurs several times has a list of values. */
function mapUntil(end: string, scanner: Scanner, depth: number): Value {
  const entries = new Map<string, Value>();
  while (!scanner.take(end)) {
    const name = fieldName(scanner);
    if (!scanner.take(':') && !'{<'.includes(scanner.next() || ' ')) scanner.expect(':');
    const value = valueOf(scanner, depth + 1);
    const earlier = entries.get(name);
    entries.set(
      name,
      earlier === undefined ? value : [earlier, value].flatMap((one) => (Array.isArray(one) ? (one as Value[]) : [one])),
    );
    if (!scanner.take(',')) scanner.take(';');
  }
  return entries;
}

/** The name of an extension, or the URL of a type, keeps its brackets. */
function fieldName(scanner: Scanner): string {
  if (!scanner.take('[')) return scanner.word('the name of a field');
  const name = scanner.url('the name of an extension');
  scanner.expect(']');
  return `[${name}]`;
}
