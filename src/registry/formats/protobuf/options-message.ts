/** Turns options into the message that contains them in a descriptor. */
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import type { ProtoOption, ProtoValue } from './file.ts';
import { type MessageFields, findFieldByName, resolveMessageType } from './message-codec.ts';
import { printValueLines } from './printer.ts';
import type { NamedType, TypeScope } from './scope.ts';

const isMap = (value: ProtoValue): value is MessageFields => value instanceof Map;

/**
 * Builds an options message of `type`, such as google.protobuf.FieldOptions. Leaves out options
 * that are neither a field nor a known extension of that type.
 */
export function buildOptionsMessage(
  options: readonly ProtoOption[],
  type: string,
  scopeName: string,
  types: TypeScope,
): MessageFields {
  const optionsType = types.getTypeByName(type);
  if (optionsType === undefined || options.length === 0) return new Map();

  const messages = options.map(({ path, value }): ProtoValue => {
    const names = path.flatMap(({ name, isExtension }) => {
      if (!isExtension) return name.split('.');
      const fullName = types.resolveExtension(name, scopeName)?.name ?? name;
      return [`[${fullName}]`];
    });
    return names.reduceRight((innerValue, name) => new Map([[name, innerValue]]), value);
  });

  const mergedMessage = mergeMessages(messages.filter(isMap), optionsType, types);
  const knownEntries = [...mergedMessage].filter(
    ([name]) => findFieldByName(name, optionsType, types) !== undefined,
  );
  return new Map(knownEntries);
}

/**
 * Joins the values of repeated fields, and merges messages. Of other fields, the last value counts.
 */
export function mergeMessages(
  messages: readonly MessageFields[],
  type: NamedType | undefined,
  types: TypeScope,
): MessageFields {
  const valuesByName = new Map<string, ProtoValue[]>();
  for (const message of messages) {
    for (const [name, value] of message) appendToMultiMap(valuesByName, name, value);
  }

  return new Map(
    [...valuesByName].map(([name, values]) => [name, mergeFieldValues(name, values, type, types)]),
  );
}

function mergeFieldValues(
  name: string,
  values: readonly ProtoValue[],
  type: NamedType | undefined,
  types: TypeScope,
): ProtoValue {
  const lastValue = values.at(-1) ?? '';
  if (values.length === 1) return lastValue;

  const scopedField = type === undefined ? undefined : findFieldByName(name, type, types);
  if (scopedField === undefined || scopedField.field.label === 'repeated') {
    return mergeDistinctValues(values);
  }
  return values.every(isMap)
    ? mergeMessages(values, resolveMessageType(scopedField, types), types)
    : lastValue;
}

/** Joins the values into one list. Like Confluent's registry, leaves out duplicates. */
function mergeDistinctValues(values: readonly ProtoValue[]): ProtoValue {
  const flatValues = values.flatMap((value) =>
    Array.isArray(value) ? (value as readonly ProtoValue[]) : [value],
  );
  const valueByText = new Map(
    flatValues.map((value) => [printValueLines(value).join('\n'), value]),
  );
  return [...valueByText.values()];
}
