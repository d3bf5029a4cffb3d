/**
 * Prints schemas in the canonical layout of Confluent's registry, which stores and compares them in
 * this form.
 */
import {
  type ProtoEnum,
  type ExtendBlock,
  type ExtensionRanges,
  type ProtoField,
  MAX_FIELD_NUMBER,
  type ProtoMessage,
  type Method,
  type Oneof,
  type ProtoOption,
  type ProtoFile,
  type NumberRange,
  type ReservedStatement,
  type Service,
  type ProtoValue,
  type Visibility,
} from './file.ts';

/** The lines of a printed element. The enclosing block adds its indentation later. */
type Lines = readonly string[];

export function printProtoFile(file: ProtoFile): string {
  const { syntax, edition, package: packageName } = file;
  const header = [
    ...(syntax === undefined ? [] : [`syntax = "${syntax}";`]),
    ...(edition === undefined ? [] : [`edition = "${edition}";`]),
    ...(packageName === undefined ? [] : [`package ${packageName};`]),
  ];

  const sections = [
    [
      ...file.imports.map((path) => `import ${quote(path)};`),
      ...file.publicImports.map((path) => `import public ${quote(path)};`),
      ...file.optionImports.map((path) => `import option ${quote(path)};`),
    ],
    file.options.flatMap(printOptionStatement),
    [...file.messages.flatMap(printMessage), ...file.enums.flatMap(printEnum)],
    file.extends.flatMap(printExtend),
    file.services.flatMap(printService),
  ];

  const body = sections.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines]));
  return [...header, ...body, ''].join('\n');
}

const indent = (lines: Lines): string[] => lines.map((line) => `  ${line}`);

/**
 * Prints `header { … }`, with an empty line between the sections. In a nested block, the enclosing
 * block indents that empty line, too.
 */
function printBlock(header: string, sections: readonly Lines[]): string[] {
  const [firstSection, ...otherSections] = sections.filter((lines) => lines.length > 0);
  if (firstSection === undefined) return [`${header} {}`];

  return [
    `${header} {`,
    ...indent(firstSection),
    ...otherSections.flatMap((lines) => ['', ...indent(lines)]),
    '}',
  ];
}

/** Puts text before the first line and after the last one. */
function surroundLines(prefix: string, lines: Lines, suffix: string): string[] {
  const wrappedLines = [...lines];
  wrappedLines[0] = `${prefix}${wrappedLines[0] ?? ''}`;
  wrappedLines[wrappedLines.length - 1] = `${wrappedLines.at(-1) ?? ''}${suffix}`;
  return wrappedLines;
}

const printVisibility = ({
  visibility,
}: {
  readonly visibility?: Visibility | undefined;
}): string => (visibility === undefined ? '' : `${visibility} `);

const printMessage = (message: ProtoMessage): string[] =>
  printMessageBody(`${printVisibility(message)}message ${message.name}`, message);

function printMessageBody(header: string, message: ProtoMessage): string[] {
  return printBlock(header, [
    message.reserved.map(printReserved),
    message.options.flatMap(printOptionStatement),
    message.fields.filter(({ group }) => group === undefined).flatMap(printField),
    message.oneofs.flatMap(printOneof),
    message.fields.filter(({ group }) => group !== undefined).flatMap(printField),
    message.extensions.flatMap(printExtensionRanges),
    message.extends.flatMap(printExtend),
    [...message.messages.flatMap(printMessage), ...message.enums.flatMap(printEnum)],
  ]);
}

const printOneof = ({ name, options, fields }: Oneof): string[] =>
  printBlock(`oneof ${name}`, [
    options.flatMap(printOptionStatement),
    fields.filter(({ group }) => group === undefined).flatMap(printField),
    fields.filter(({ group }) => group !== undefined).flatMap(printField),
  ]);

const printExtend = ({ name, fields }: ExtendBlock): string[] =>
  printBlock(`extend ${name}`, [fields.flatMap(printField)]);

function printField({ label, type, name, number, options, group }: ProtoField): string[] {
  const labelPrefix = label === undefined ? '' : `${label} `;
  const header = `${labelPrefix}${type} ${name} = ${number}`;
  const lines = withOptions(header, options);

  return group === undefined
    ? surroundLines('', lines, ';')
    : [...lines.slice(0, -1), ...printMessageBody(lines.at(-1) ?? '', group)];
}

function printReserved({ values, areUnquoted = false }: ReservedStatement): string {
  const texts = values.map((value) => {
    if (typeof value !== 'string') return printRange(value);
    return areUnquoted ? value : quote(value);
  });
  return `reserved ${texts.join(', ')};`;
}

function printExtensionRanges({ values, options }: ExtensionRanges): string[] {
  const ranges = values.map(printRange).join(', ');
  return surroundLines('', withOptions(`extensions ${ranges}`, options), ';');
}

function printRange(value: number | NumberRange): string {
  if (typeof value === 'number') return String(value);
  const end = value.to < MAX_FIELD_NUMBER ? value.to : 'max';
  return `${value.from} to ${end}`;
}

const printEnum = ({ visibility, name, reserved, options, constants }: ProtoEnum): string[] =>
  printBlock(`${printVisibility({ visibility })}enum ${name}`, [
    [
      ...reserved.map(printReserved),
      ...options.flatMap(printOptionStatement),
      ...constants.flatMap((constant) =>
        surroundLines(
          '',
          withOptions(`${constant.name} = ${constant.number}`, constant.options),
          ';',
        ),
      ),
    ],
  ]);

const printService = ({ name, options, methods }: Service): string[] =>
  printBlock(`service ${name}`, [
    options.flatMap(printOptionStatement),
    methods.flatMap(printMethod),
  ]);

function printMethod({
  name,
  inputType,
  outputType,
  isInputStreamed,
  isOutputStreamed,
  options,
}: Method): string[] {
  const printRpcType = (name: string, isStreamed: boolean): string =>
    `(${isStreamed ? 'stream ' : ''}${name})`;

  const requestType = printRpcType(inputType, isInputStreamed);
  const responseType = printRpcType(outputType, isOutputStreamed);
  const header = `rpc ${name} ${requestType} returns ${responseType}`;
  if (options.length === 0) return [`${header};`];

  const block = printBlock(header, [options.flatMap(printOptionStatement)]);
  return surroundLines('', block, ';');
}

const printOptionStatement = (option: ProtoOption): string[] =>
  surroundLines('option ', printOption(option), ';');

const withOptions = (header: string, options: readonly ProtoOption[]): string[] =>
  options.length === 0
    ? [header]
    : surroundLines(`${header} `, printList(options.map(printOption)), '');

function printOption({ path, value }: ProtoOption): string[] {
  const name = path.map((part) => (part.isExtension ? `(${part.name})` : part.name)).join('.');
  const valueLines = Array.isArray(value)
    ? printList(value.map(printValueLines))
    : printValueLines(value);
  return surroundLines(`${name} = `, valueLines, '');
}

/**
 * Prints `[…]` with each item on a line of its own. A single item stays on the line of its
 * brackets.
 */
function printList(items: readonly Lines[]): string[] {
  return items.length === 1
    ? surroundLines('[', items[0] ?? [], ']')
    : ['[', ...separateWithCommas(items), ']'];
}

const separateWithCommas = (items: readonly Lines[]): string[] =>
  indent(
    items.flatMap((lines, index) =>
      index < items.length - 1 ? surroundLines('', lines, ',') : lines,
    ),
  );

export function printValueLines(value: ProtoValue): string[] {
  if (typeof value === 'string') return [quote(value)];
  if ('word' in value) return [value.word];
  if (Array.isArray(value)) {
    const items = (value as readonly ProtoValue[]).map(printValueLines);
    return ['[', ...separateWithCommas(items), ']'];
  }

  const entries = [...(value as ReadonlyMap<string, ProtoValue>)];
  const fields = entries.map(([name, fieldValue]) =>
    surroundLines(`${name}: `, printValueLines(fieldValue), ''),
  );
  return ['{', ...separateWithCommas(fields), '}'];
}

const ESCAPES: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  "'": "\\'",
  '"': '\\"',
};

function quote(text: string): string {
  const escapedText = text.replaceAll(
    /['"\\]|\p{Cc}/gu,
    (character) => ESCAPES[character] ?? character,
  );
  return `"${escapedText}"`;
}
