/** Parses the options of a `.proto` file, and their values. */
import type { ProtoOption, OptionName, ProtoValue } from './file.ts';
import type { ProtoScanner } from './scanner.ts';

/**
 * A schema that nests messages or values deeper is refused. The Protobuf compiler allows 32 levels
 * of messages.
 */
export const MAX_DEPTH = 100;

/** Parses `[deprecated = true, …]` if it follows. */
export function parseBracketedOptions(scanner: ProtoScanner): ProtoOption[] {
  const options: ProtoOption[] = [];
  if (!scanner.tryConsume('[')) return options;

  do options.push(parseOption(scanner));
  while (scanner.tryConsume(','));
  scanner.expect(']');
  return options;
}

/** Parses the text after the keyword `option`. */
export function parseOptionStatement(scanner: ProtoScanner): ProtoOption {
  const option = parseOption(scanner);
  scanner.expect(';');
  return option;
}

function parseOption(scanner: ProtoScanner): ProtoOption {
  const path: [OptionName, ...OptionName[]] = [parseOptionName(scanner)];
  while (scanner.tryConsume('.')) {
    const { name, isExtension } = parseOptionName(scanner);
    const parts = isExtension ? [name] : name.split('.');
    path.push(...parts.map((part) => ({ name: part, isExtension })));
  }

  scanner.expect('=');
  return { path, value: parseValue(scanner, 0) };
}

function parseOptionName(scanner: ProtoScanner): OptionName {
  if (!scanner.tryConsume('(')) {
    return { name: scanner.readName('the name of an option'), isExtension: false };
  }

  const name = scanner.readFullName('the name of an extension');
  scanner.expect(')');
  return { name, isExtension: true };
}

function parseValue(scanner: ProtoScanner, depth: number): ProtoValue {
  if (depth > MAX_DEPTH) scanner.fail(`the value is nested more than ${MAX_DEPTH} levels deep`);

  if (scanner.isAtString()) return scanner.readString();
  if (scanner.tryConsume('{')) return parseMessageLiteral('}', scanner, depth);
  if (scanner.tryConsume('<')) return parseMessageLiteral('>', scanner, depth);
  if (scanner.tryConsume('[')) return parseList(scanner, depth);
  return { word: scanner.readWord('a value') };
}

function parseList(scanner: ProtoScanner, depth: number): ProtoValue {
  const values: ProtoValue[] = [];
  while (!scanner.tryConsume(']')) {
    values.push(parseValue(scanner, depth + 1));
    if (!scanner.tryConsume(',') && scanner.peek() !== ']') scanner.expect(',');
  }
  return values;
}

/**
 * Parses the fields of a message value up to `closingToken`. A field that occurs several times gets
 * a list of values.
 */
function parseMessageLiteral(
  closingToken: string,
  scanner: ProtoScanner,
  depth: number,
): ProtoValue {
  const entries = new Map<string, ProtoValue>();
  while (!scanner.tryConsume(closingToken)) {
    const name = parseFieldName(scanner);
    // Only before a nested message may the colon be left out.
    if (!scanner.tryConsume(':') && !isAtMessageLiteral(scanner)) scanner.expect(':');

    const value = parseValue(scanner, depth + 1);
    const previousValue = entries.get(name);
    entries.set(name, previousValue === undefined ? value : concatValues(previousValue, value));

    if (!scanner.tryConsume(',')) scanner.tryConsume(';');
  }

  return entries;
}

function isAtMessageLiteral(scanner: ProtoScanner): boolean {
  const nextCharacter = scanner.peek();
  return nextCharacter === '{' || nextCharacter === '<';
}

const concatValues = (firstValue: ProtoValue, secondValue: ProtoValue): ProtoValue[] =>
  [firstValue, secondValue].flatMap((item) =>
    Array.isArray(item) ? (item as ProtoValue[]) : [item],
  );

/**
 * Parses the name of a field in a message value. The name of an extension, or the URL of a type, is
 * returned with its brackets.
 */
function parseFieldName(scanner: ProtoScanner): string {
  if (!scanner.tryConsume('[')) return scanner.readWord('the name of a field');
  const name = scanner.readUrl('the name of an extension');
  scanner.expect(']');
  return `[${name}]`;
}
