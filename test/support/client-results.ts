/** Generates the results of calls in the libraries for Java and Python, from the operations of the control interface. */
import { CONTROL_OPERATIONS } from '../../src/control/table.ts';

interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

interface ResultClass {
  readonly name: string;
  readonly about: string;
  /** The operation and the place in its response, such as `faults: faults[].hits[]`. The default method is GET. */
  readonly place: string;
}

const CLASSES: readonly ResultClass[] = [
  { name: 'TopicPartition', about: 'A topic or partition in a request.', place: 'faults: faults[].hits[].partitions[]' },
  { name: 'Hit', about: 'A request that a fault has affected.', place: 'faults: faults[].hits[]' },
  { name: 'Cause', about: 'Why a consumer gets no records, with the remedy.', place: 'explain: causes[]' },
  { name: 'Explanation', about: 'The most likely causes of a problem.', place: 'explain: ' },
  { name: 'Snapshot', about: 'A snapshot that `restore` accepts.', place: 'snapshots: snapshots[]' },
  { name: 'Assignment', about: 'The partitions of a topic that a member reads.', place: 'wait: group.members[].assigned[]' },
  { name: 'Member', about: 'A member of a group.', place: 'wait: group.members[]' },
  { name: 'CommittedOffset', about: 'How far a group has read a partition.', place: 'wait: group.offsets[]' },
  { name: 'Group', about: 'A consumer group.', place: 'wait: group' },
  { name: 'AnsweredRequest', about: 'The request that met a condition.', place: 'wait: request' },
  { name: 'RecordedRequest', about: 'What `requests` returns without another call.', place: 'requests: requests[]' },
  { name: 'PartitionState', about: 'The leader, replicas and offsets of a partition.', place: 'topics/{topic}: partitions[]' },
  { name: 'ProducedMessage', about: 'Where the broker has stored a message.', place: 'POST topics/{topic}/messages: ' },
];
/** Python returns a tuple instead. */
const ONLY_IN_JAVA = 'ProducedMessage';
/** The libraries complete this class by hand. */
const ABSTRACT = 'RecordedRequest';
/** Only the console uses `action` and `isInjected`, and the text of an explanation contains the other fields. */
const LEFT_OUT = /^explain: (?:causes\[\]\.(?:action|error)|summary|doubt|checked|unseen)$|\.isInjected$/;
/** Fields that were added after a release have a default in Python, so that calls of the constructor keep working. */
const DEFAULTS: Readonly<Record<string, string>> = {
  basis: '"seen"',
  possibilities: 'field(default_factory=list)',
  delay: 'None',
  race: 'None',
  reason: 'None',
};
const LONG = /offset|watermark|bytes$|^id$|connectionId/i;

interface Field {
  /** The name in JSON. */
  readonly key: string;
  /** The name in Java: the unit is part of the type. */
  readonly name: string;
  readonly type: 'string' | 'int' | 'long' | 'time' | 'duration' | { readonly name: string };
  readonly isList: boolean;
  readonly isNullable: boolean;
  readonly about: string | undefined;
}

function schemaAt(place: string): Schema {
  const [operation = '', inside = ''] = place.split(': ');
  const [path, method = 'GET'] = operation.split(' ').toReversed();
  const found = CONTROL_OPERATIONS.find((one) => one.method === method && one.path === path);
  let schema: Schema | undefined = found?.responseSchema;
  for (const name of inside.match(/\w+|\[\]/g) ?? []) schema = name === '[]' ? schema?.items : schema?.properties?.[name];
  if (schema === undefined) throw new Error(`no operation returns ${place}`);
  return schema;
}

function fieldsOf({ place }: ResultClass): readonly Field[] {
  const { properties = {}, required = [] } = schemaAt(place);
  return Object.entries(properties).flatMap(([key, schema]) => {
    const at = `${place}${place.endsWith(' ') ? '' : '.'}${key}`;
    if (LEFT_OUT.test(at)) return [];
    const kinds = schema.anyOf ?? [schema];
    const kind = kinds.find(({ type }) => type !== 'null') ?? schema;
    const isList = kind.type === 'array';
    const type = typeOf(key, isList ? (kind.items ?? kind) : kind, isList ? `${at}[]` : at);
    const isNullable = !isList && (kinds.some((one) => one.type === 'null') || !required.includes(key));
    return [
      { key, name: key.replace(/Ms$/, ''), type, isList, isNullable, about: key.endsWith('Ms') ? undefined : schema.description },
    ];
  });
}

function typeOf(key: string, { type }: Schema, place: string): Field['type'] {
  if (type === 'string') return type;
  if (type === 'number' || type === 'integer') {
    if (key.endsWith('Ms')) return key === 'durationMs' ? 'duration' : 'time';
    return LONG.test(key) ? 'long' : 'int';
  }
  const found = CLASSES.find((one) => one.place === place);
  if (found === undefined) throw new Error(`${place} has the type ${type}, for which there is no class`);
  return { name: found.name };
}

/** Returns the files of both libraries by their paths. */
export function clientResults(): ReadonlyMap<string, string> {
  const java = CLASSES.map((one) => [`clients/java/src/main/java/io/blumfeld/${one.name}.java`, javaClass(one)] as const);
  const python = CLASSES.filter(({ name }) => name !== ONLY_IN_JAVA).map(pythonClass);
  return new Map([...java, ['clients/python/src/blumfeld/results.py', `${PYTHON_HEAD}${python.join('')}`]]);
}

const ORIGIN = 'Generated by `npm run docs` from the operations of the control interface.';

const JAVA_TYPES = { string: 'String', int: 'int', long: 'long', time: 'Instant', duration: 'Duration' };
const JAVA_NULLABLE = { ...JAVA_TYPES, int: 'Integer', long: 'Long' };
const JAVA_GETTERS = { string: 'text', int: 'integer', long: 'number', time: 'time', duration: 'duration' };

function javaClass(one: ResultClass): string {
  const methods = fieldsOf(one).map(javaMethod).join('');
  const used = (name: string): boolean => new RegExp(`\\b${name.split('.').at(-1)}\\b`).test(methods);
  const imports = ['java.time.Duration', 'java.time.Instant', 'java.util.List'].filter(used);
  imports.push('java.util.Map', ...['org.jspecify.annotations.Nullable'].filter(used));
  return `// ${ORIGIN.replaceAll('`', '')}
package io.blumfeld;

${imports.map((name) => `import ${name};\n`).join('')}
/** ${javadoc(one.about)} */
${one.name === ABSTRACT ? 'abstract class' : 'public final class'} ${one.name} extends Answer {
    ${one.name}(Map<String, Object> json) {
        super(json);
    }
${methods}}
`;
}

const javadoc = (text: string): string => text.replace(/`([^`]*)`/g, '{@code $1}');

function javaMethod({ key, name, type, isList, isNullable, about }: Field): string {
  const note = about === undefined ? '' : `    /** ${javadoc(about)}. */\n`;
  const [result, value] = javaValue(key, type, isList, isNullable);
  return `\n${note}    public ${isNullable ? '@Nullable ' : ''}${result} ${name}() {\n        return ${value};\n    }\n`;
}

function javaValue(key: string, type: Field['type'], isList: boolean, isNullable: boolean): readonly [string, string] {
  if (typeof type === 'object') return [`List<${type.name}>`, `list(json, "${key}", ${type.name}::new)`];
  if (isList) return [`List<${JAVA_NULLABLE[type]}>`, `${JAVA_GETTERS[type]}s("${key}")`];
  return [(isNullable ? JAVA_NULLABLE : JAVA_TYPES)[type], `${JAVA_GETTERS[type]}${isNullable ? 'OrNull' : ''}("${key}")`];
}

const PYTHON_TYPES = { string: 'str', int: 'int', long: 'int', time: 'datetime', duration: 'timedelta' };

const PYTHON_HEAD = `"""The results of calls. ${ORIGIN}"""

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from .times import datetime_of, timedelta_of
`;

function pythonClass(one: ResultClass): string {
  const fields = fieldsOf(one).map((field) => ({ ...field, name: snake(field.name) }));
  return `

@dataclass(frozen=True)
class ${one.name}:
    """${one.about}"""

${fields.map(pythonField).join('')}
    @classmethod
    def _of(cls, data: dict[str, Any]) -> ${one.name}:
        return cls(
${fields.map((field) => `            ${field.name}=${pythonValue(field)},\n`).join('')}        )
`;
}

const snake = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

function pythonField({ name, type, isList, isNullable, about }: Field): string {
  const kind = typeof type === 'object' ? type.name : PYTHON_TYPES[type];
  const whole = `${isList ? `list[${kind}]` : kind}${isNullable ? ' | None' : ''}`;
  return `${about === undefined ? '' : `    #: ${about}\n`}    ${name}: ${whole}${name in DEFAULTS ? ` = ${DEFAULTS[name]}` : ''}\n`;
}

function pythonValue({ key, type, isList, isNullable }: Field): string {
  if (isList && key in DEFAULTS) return `data.get("${key}", [])`;
  const value = isNullable ? `data.get("${key}")` : `data["${key}"]`;
  if (typeof type === 'object') return `[${type.name}._of(one) for one in ${value}]`;
  return type === 'time' || type === 'duration' ? `${PYTHON_TYPES[type]}_of(${value})` : value;
}
