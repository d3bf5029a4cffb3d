/** The rules of protoc for the numbers and names in a `.proto` file. */
import { InvalidSchema } from '../format.ts';
import {
  type Declarations,
  findOptionText,
  MAX_FIELD_NUMBER,
  type NumberRange,
  type ProtoEnum,
  type ProtoField,
  type ProtoFile,
  type ProtoMessage,
  type ReservedStatement,
} from './file.ts';
import { qualifyName } from './scope.ts';

const LIBRARY_FIELD_NUMBERS: NumberRange = { from: 19_000, to: 19_999 };

type Syntax = ProtoFile['syntax'];

interface Numbered {
  readonly name: string;
  readonly number: number;
}

/**
 * Throws an `InvalidSchema`. Unlike protoc, lets two enums of one scope have the same constant,
 * because Protobuf's library for Java does, and programs generate such schemas with it.
 */
export function validateProtoFile(file: ProtoFile): void {
  validateDeclarations(file, file.services, file.package ?? '', file.syntax);
}

function validateDeclarations(
  { messages, enums, extends: extendBlocks }: Declarations,
  otherMembers: readonly { readonly name: string }[],
  scope: string,
  syntax: Syntax,
): void {
  const extensions = extendBlocks.flatMap(({ fields }) => fields);
  requireUniqueNames([...messages, ...enums, ...extensions, ...otherMembers], scope);

  for (const field of extensions) validateField(field, scope, syntax);
  for (const type of enums) validateEnum(type, qualifyName(scope, type.name), syntax);
  for (const type of messages) validateMessage(type, qualifyName(scope, type.name), syntax);
}

function validateMessage(message: ProtoMessage, scope: string, syntax: Syntax): void {
  const { oneofs, reserved, extensions } = message;
  const fields = [...message.fields, ...oneofs.flatMap((oneof) => oneof.fields)];
  validateDeclarations(message, [...fields, ...oneofs], scope, syntax);

  for (const field of fields) validateField(field, scope, syntax);
  requireUniqueNumbers(fields, scope, 'give each field its own number');
  requireUnlisted(fields, reserved, scope, 'is reserved');
  requireUnlisted(fields, extensions, scope, 'is declared for extensions');

  const emptyOneof = oneofs.find((oneof) => oneof.fields.length === 0);
  if (emptyOneof !== undefined) refuse(scope, `the oneof ${emptyOneof.name} needs a field`);
  if (syntax !== 'proto3') return;

  const sameJsonName = findPair(
    fields,
    ({ name, options }) => findOptionText(options, 'json_name') ?? toJsonName(name),
  );
  if (sameJsonName !== undefined) refuse(scope, `${sameJsonName} have the same name in JSON`);
  if (extensions.length > 0) refuse(scope, 'proto3 has no extension ranges');
}

function validateField(field: ProtoField, scope: string, syntax: Syntax): void {
  const { name, number, label, options, group } = field;
  const fullName = qualifyName(scope, name);
  if (number < 1 || number > MAX_FIELD_NUMBER || isInRange(number, LIBRARY_FIELD_NUMBERS)) {
    refuse(
      fullName,
      `the number ${number} is not valid; choose one from 1 to ${MAX_FIELD_NUMBER}, except 19000 to 19999`,
    );
  }

  const hasDefault = findOptionText(options, 'default') !== undefined;
  if (syntax === 'proto3' && (label === 'required' || hasDefault || group !== undefined)) {
    refuse(fullName, 'proto3 has no required fields, defaults or groups');
  }
  if (group !== undefined) validateMessage(group, fullName, syntax);
}

function validateEnum(type: ProtoEnum, scope: string, syntax: Syntax): void {
  const { constants, reserved, options } = type;
  if (constants[0] === undefined) refuse(scope, 'an enum needs a constant');
  if (syntax === 'proto3' && constants[0].number !== 0) {
    refuse(scope, 'the first constant of an enum has to be 0 in proto3');
  }

  requireUniqueNames(constants, scope);
  requireUnlisted(constants, reserved, scope, 'is reserved');
  if (findOptionText(options, 'allow_alias') !== 'true') {
    requireUniqueNumbers(constants, scope, 'change one, or add option allow_alias = true');
  }
}

function requireUniqueNames(members: readonly { readonly name: string }[], scope: string): void {
  const names = new Set<string>();
  for (const { name } of members) {
    if (names.has(name)) refuse(qualifyName(scope, name), 'the name is declared twice');
    names.add(name);
  }
}

function requireUniqueNumbers(members: readonly Numbered[], scope: string, advice: string): void {
  const pair = findPair(members, ({ number }) => number);
  if (pair !== undefined) refuse(scope, `${pair} have the same number; ${advice}`);
}

/** Names the first two members with the same key, as in `a = 1 and b = 1`. */
function findPair<T extends Numbered>(
  members: readonly T[],
  getKey: (member: T) => unknown,
): string | undefined {
  return Map.groupBy(members, getKey)
    .values()
    .find((group) => group.length > 1)
    ?.slice(0, 2)
    .map(({ name, number }) => `${name} = ${number}`)
    .join(' and ');
}

function requireUnlisted(
  members: readonly Numbered[],
  statements: readonly ReservedStatement[],
  scope: string,
  problem: string,
): void {
  const values = statements.flatMap((statement) => statement.values);
  const singleValues = new Set(values);
  const ranges = values.filter((value) => typeof value === 'object');

  for (const { name, number } of members) {
    if (singleValues.has(name)) refuse(qualifyName(scope, name), `the name ${problem}`);
    if (singleValues.has(number) || ranges.some((range) => isInRange(number, range))) {
      refuse(qualifyName(scope, name), `the number ${number} ${problem}`);
    }
  }
}

const toJsonName = (name: string): string =>
  name.replaceAll(/_+(.?)/g, (_match, letter: string) => letter.toUpperCase());

const isInRange = (number: number, { from, to }: NumberRange): boolean =>
  number >= from && number <= to;

function refuse(fullName: string, problem: string): never {
  throw new InvalidSchema(`${fullName}: ${problem}`);
}
