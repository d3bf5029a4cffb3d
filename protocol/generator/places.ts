/**
 * Generates where requests name topics, partitions, groups and transactions, and where responses have errors for these. The
 * names of the fields tell, since the contract has no types for names and ids.
 */
import { file, load } from './files.ts';
import { lower } from './names.ts';
import type { Api, Field, Side } from './schema.ts';
import { Shape } from './shape.ts';
import { empty, meet, type Range, range } from './versions.ts';

/** `since`: the versions in which APIs got an error that came later. `elsewhere` is false if no other API has it. */
interface ErrorRow {
  code: number;
  since?: Record<string, number>;
  elsewhere?: boolean;
}

interface Place {
  name: string;
  role?: string;
  blank?: string;
  range: Range;
  fields?: Place[];
}

const ROLES: Record<string, string> = {
  topic: 'topic',
  topicName: 'topic',
  topicNames: 'topic',
  subscribedTopicNames: 'topic',
  topicId: 'topicId',
  partition: 'partition',
  partitions: 'partition',
  partitionIndex: 'partition',
  partitionIndexes: 'partition',
  partitionId: 'partition',
  groupId: 'groupId',
  groupIds: 'groupId',
  groups: 'groupId',
  groupsNames: 'groupId',
  transactionalId: 'transactionalId',
  transactionalIds: 'transactionalId',
  v3AndBelowTransactionalId: 'transactionalId',
  key: 'coordinator',
  coordinatorKeys: 'coordinator',
  errorCode: 'error',
  partitionErrorCode: 'error',
};
const TYPES: Record<string, string> = { partition: 'int32', topicId: 'uuid', error: 'int16' };

/** These name partitions for a purpose other than to ask for them. */
const OTHERS = new Set(['assignments', 'forgottenTopicsData']);

/** Apache Kafka answers -1 in place of an offset or a node that it does not tell. */
const UNTOLD = /offset$|watermark$|^leaderId$|^nodeId$|^port$/i;

function blankOf(shape: Shape, field: Field): string | undefined {
  if (field.default !== undefined || field.tagged !== undefined) return undefined;
  if (UNTOLD.test(field.name)) return '-1';
  if (shape.mayBeLeftOut(field)) return undefined;
  if (field.type === 'records') return 'NO_BYTES';
  return field.name === 'errorMessage' ? 'null' : shape.defaultOf(field).replace(/^(\d+)n$/, '$1');
}

export function generatePlaces(apis: Api[]): void {
  const rows = apis
    .filter(({ versions }) => versions !== 'none')
    .sort((a, b) => a.key - b.key)
    .map((api) => {
      const of = (side: Side | undefined, name: string): Place[] =>
        side === undefined ? [] : placesIn(new Shape(name, side, api.versions, api.flexible ?? 'none'), side.fields);
      return { name: lower(api.name), request: of(api.request, 'Request'), response: of(api.response, 'Response') };
    });
  file('places.ts', [
    "import type { ApiName } from './apis.ts';",
    '',
    '/** A field that names something, that holds an error, or that leads there. */',
    'export interface Place {',
    '  readonly name: string;',
    '  /** `coordinator`: a group or a transaction, by `keyType`. */',
    "  readonly role?: 'topic' | 'topicId' | 'partition' | 'groupId' | 'transactionalId' | 'coordinator' | 'error';",
    '  /** Its value beside an error, for a field that has no default. */',
    '  readonly blank?: unknown;',
    '  /** The versions that have it. */',
    '  readonly from: number;',
    '  readonly to: number;',
    '  /** Of the entries of a list. */',
    '  readonly fields?: readonly Place[];',
    '}',
    '',
    '/** For each API, the fields that hold the names of resources and error codes. */',
    'export const PLACES: { readonly [N in ApiName]: { readonly request: readonly Place[]; readonly response: readonly Place[] } } = {',
    ...rows.map(({ name, request, response }) => `  ${name}: { request: ${text(request)}, response: ${text(response)} },`),
    '};',
    '',
  ]);
  const later = load<ErrorRow[]>('errors.json').filter(({ since }) => since !== undefined);
  const versions = ({ since = {} }: ErrorRow): string =>
    Object.entries(since)
      .map(([api, version]) => `${lower(api)}: ${version}`)
      .join(', ');
  file('scopes.ts', [
    "import type { ApiName } from './apis.ts';",
    '',
    '/** Errors that came later than the APIs that have them, by code, with the first version of each. */',
    'export const LATER_ERRORS: ReadonlyMap<number, { readonly since: { readonly [N in ApiName]?: number }; readonly isElsewhere: boolean }> =',
    '  new Map([',
    ...later.map((row) => `    [${row.code}, { since: { ${versions(row)} }, isElsewhere: ${row.elsewhere ?? true} }],`),
    '  ]);',
    '',
    '/** What requests can name, and the first version whose response has an error. */',
    'export const SCOPES: { readonly [N in ApiName]: readonly [names: string, errorsFrom: number] } = {',
    ...rows.map(({ name, request, response }) => `  ${name}: ['${rolesIn(request).join(' ')}', ${errorsFrom(response)}],`),
    '};',
    '',
  ]);
}

/** Responses name topics, and have their ids, also where one of both is not known. */
function unnamed(shape: Shape, field: Field, role: string): { blank?: string } {
  if (shape.name === 'Request' || field.type.startsWith('[]')) return {};
  if (role === 'topicId') return { blank: 'ZERO_UUID' };
  return role === 'topic' ? { blank: shape.nullable(field) ? 'null' : "''" } : {};
}

/** One that has to be there, or none. */
function blankStruct(shape: Shape, field: Field, inner: readonly Field[]): string[] {
  if (shape.name === 'Request' || shape.mayBeLeftOut(field)) return [];
  return [`{ ${inner.map((one) => `${one.name}: ${blankOf(shape, one) ?? shape.defaultOf(one)}`).join(', ')} }`];
}

function placesIn(shape: Shape, fields: readonly Field[], within = '', isBelowTopic = false): Place[] {
  const places = fields.flatMap((field): Place[] => {
    const versions = meet(range(field.versions), shape.versions);
    if (empty(versions) || OTHERS.has(field.name)) return [];
    const place = { name: field.name, range: versions };
    const inner = shape.fieldsOf(field);
    const isTopics = /topic/i.test([field.name, field.type, ...(inner ?? []).map(({ name }) => name)].join(' '));
    if (inner !== undefined) {
      if (!field.type.startsWith('[]')) return blankStruct(shape, field, inner).map((blank) => ({ ...place, blank }));
      const found = placesIn(shape, inner, isTopics && !isBelowTopic ? 'topics' : field.name, isBelowTopic || isTopics);
      if (found.some(({ role, fields: deeper }) => role !== undefined || deeper !== undefined))
        return [{ ...place, fields: found }];
    }
    const role = inner === undefined ? roleOf(field, within, isBelowTopic) : undefined;
    if (role !== undefined) return [{ ...place, role, ...unnamed(shape, field, role) }];
    const blank = within === '' || shape.name === 'Request' ? undefined : blankOf(shape, field);
    return blank === undefined ? [] : [{ ...place, blank }];
  });
  return places;
}

function roleOf({ name, type }: Field, within: string, isBelowTopic: boolean): string | undefined {
  if (name === 'name' && within === 'topics') return 'topic';
  if (name === 'key' && within !== '' && within !== 'coordinators') return undefined;
  if (name === 'index' && /partition/i.test(within)) return 'partition';
  const role = ROLES[name];
  if (role === 'partition' && !isBelowTopic) return undefined;
  return role !== undefined && type.replace('[]', '') === (TYPES[role] ?? 'string') ? role : undefined;
}

function text(places: readonly Place[]): string {
  const one = ({ name, role, blank, range: { first, last }, fields }: Place): string =>
    [
      `{ name: '${name}'`,
      ...(role === undefined ? [] : [`role: '${role}'`]),
      ...(blank === undefined ? [] : [`blank: ${blank}`]),
      `from: ${first}`,
      `to: ${last}`,
      ...(fields === undefined ? [] : [`fields: ${text(fields)}`]),
    ].join(', ') + ' }';
  return `[${places.map(one).join(', ')}]`;
}

function rolesIn(places: readonly Place[]): string[] {
  const all = places.flatMap(({ role, fields = [] }) => {
    const nestedRoles = rolesIn(fields);
    if (role === undefined) return nestedRoles;
    if (role === 'coordinator') return ['groupId', 'transactionalId', ...nestedRoles];
    return [role === 'topicId' ? 'topic' : role, ...nestedRoles];
  });
  return [...new Set(all)].filter((role) => role !== 'error');
}

/** Errors of what requests do not name count only where a response has no others. */
function errorsFrom(places: readonly Place[]): number {
  const all = (isNamed: boolean): number => firstError(places, isNamed);
  return Number.isFinite(all(true)) ? all(true) : all(false);
}

const firstError = (places: readonly Place[], isNamed: boolean): number =>
  Math.min(
    ...places.map(({ role, range: { first }, fields = [] }) => {
      if (role === 'error') return first;
      const counts = !isNamed || fields.some((field) => field.role !== undefined && field.role !== 'error');
      return counts ? Math.max(first, firstError(fields, isNamed)) : Number.POSITIVE_INFINITY;
    }),
  );
