/** Turns options into the message that contains them in a descriptor. */
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import type { Option, Value } from './file.ts';
import { type Entries, memberNamed, messageTypeOf } from './message-codec.ts';
import { valueLines } from './printer.ts';
import type { NamedType, Scope } from './scope.ts';

const isMap = (value: Value): value is Entries => value instanceof Map;

/** `type`: the message, such as google.protobuf.FieldOptions. Leaves out options that are not known. */
export function optionsMessage(options: readonly Option[], type: string, within: string, types: Scope): Entries {
  const declared = types.typeNamed(type);
  if (declared === undefined || options.length === 0) return new Map();
  const messages = options.map(({ path, value }): Value => {
    const names = path.flatMap(({ name, isExtension }) =>
      isExtension ? [`[${types.extension(name, within)?.name ?? name}]`] : name.split('.'),
    );
    return names.reduceRight((inner, name) => new Map([[name, inner]]), value);
  });
  const known = [...merged(messages.filter(isMap), declared, types)].filter(
    ([name]) => memberNamed(name, declared, types) !== undefined,
  );
  return new Map(known);
}

/** Joins the values of repeated fields, and merges messages. Of other fields, the last value counts. */
export function merged(messages: readonly Entries[], type: NamedType | undefined, types: Scope): Entries {
  const given = new Map<string, Value[]>();
  for (const message of messages) for (const [name, value] of message) appendToMultiMap(given, name, value);
  return new Map([...given].map(([name, values]) => [name, single(name, values, type, types)]));
}

function single(name: string, values: readonly Value[], type: NamedType | undefined, types: Scope): Value {
  const last = values.at(-1) ?? '';
  if (values.length === 1) return last;
  const member = type === undefined ? undefined : memberNamed(name, type, types);
  if (member === undefined || member.field.label === 'repeated') return union(values);
  return values.every(isMap) ? merged(values, messageTypeOf(member, types), types) : last;
}

/** Like Confluent's registry, leaves out repeated values. */
function union(values: readonly Value[]): Value {
  const all = values.flatMap((one) => (Array.isArray(one) ? (one as readonly Value[]) : [one]));
  return [...new Map(all.map((value) => [valueLines(value).join('\n'), value])).values()];
}
