/** Makes random JSON schemas with values. Each schema has a field for each spelling of `$ref`. */
import type { MarkerPaths, Sample } from './clients.ts';

type Schema = Readonly<Record<string, unknown>>;
type Pick = (bound: number) => number;

interface Shape {
  readonly schema: Schema;
  /** `mark` returns a new marker for a path. */
  createValue(path: string, mark: (path: string) => string): unknown;
}

const DRAFT_7 = 'http://json-schema.org/draft-07/schema#';
const DRAFT_2020 = 'https://json-schema.org/draft/2020-12/schema';
const MAX_DEPTH = 3;

export const createMarker = (pick: Pick): string =>
  `mrk${String.fromCharCode(...Array.from({ length: 9 }, () => 'a'.charCodeAt(0) + pick(26)))}`;

const anyOf = <T>(pick: Pick, items: readonly T[]): T => items[pick(items.length)] as T;

const TEXT: Shape = { schema: { type: 'string' }, createValue: (path, mark) => mark(path) };

function objectOf(fields: readonly (readonly [string, Shape])[], keywords: Schema = {}): Shape {
  return {
    schema: { type: 'object', properties: Object.fromEntries(fields.map(([name, { schema }]) => [name, schema])), ...keywords },
    createValue: (path, mark) =>
      Object.fromEntries(fields.map(([name, shape]) => [name, shape.createValue(`${path}.${name}`, mark)])),
  };
}

function createMap(pick: Pick, item: Shape): Shape {
  const keywords = anyOf(pick, [
    { additionalProperties: item.schema },
    { additionalProperties: item.schema, propertyNames: { minLength: 1 } },
    { patternProperties: { '^[a-z]+$': item.schema }, additionalProperties: false },
  ]);
  return {
    schema: { type: 'object', ...keywords },
    createValue: (path, mark) =>
      Object.fromEntries(Array.from({ length: 1 + pick(2) }, () => [mark(`${path}.*`), item.createValue(`${path}.*`, mark)])),
  };
}

function createShape(pick: Pick, draft: string, depth: number): Shape {
  const inner = () => createShape(pick, draft, depth + 1);
  const wrapped = (wrap: (schema: Schema) => Schema): Shape => {
    const shape = inner();
    return { ...shape, schema: wrap(shape.schema) };
  };

  const scalars: (() => Shape)[] = [
    () => TEXT,
    () => ({ ...TEXT, schema: { type: ['string', 'null'] } }),
    () => ({ schema: { type: 'integer' }, createValue: () => pick(2000) - 1000 }),
    () => ({ schema: { type: 'boolean' }, createValue: () => pick(2) === 0 }),
    () => ({ schema: { enum: ['NEW', 'PAID', 'LOST', null] }, createValue: () => anyOf(pick, ['NEW', 'PAID', null]) }),
  ];
  const containers: (() => Shape)[] = [
    () => createMap(pick, inner()),
    () => createMap(pick, inner()),
    () => {
      const fields = Array.from({ length: 1 + pick(3) }, (_, index) => [`f${index + 1}`, inner()] as const);
      return objectOf(fields, anyOf(pick, [{}, { additionalProperties: false }, { required: ['f1'] }]));
    },
    () => {
      const item = inner();
      return {
        schema: { type: 'array', items: item.schema },
        createValue: (path, mark) => Array.from({ length: pick(3) }, () => item.createValue(path, mark)),
      };
    },
    () => {
      const items = [inner(), inner()];
      return {
        schema: { type: 'array', [draft === DRAFT_7 ? 'items' : 'prefixItems']: items.map(({ schema }) => schema) },
        createValue: (path, mark) => items.map((item) => item.createValue(path, mark)),
      };
    },
    () => {
      const halves = [objectOf([['f1', inner()]]), objectOf([['f2', inner()]])];
      return {
        schema: { allOf: halves.map(({ schema }) => schema) },
        createValue: (path, mark) => Object.assign({}, ...halves.map((half) => half.createValue(path, mark))) as unknown,
      };
    },
    () => wrapped((schema) => ({ [anyOf(pick, ['anyOf', 'oneOf'])]: [{ type: 'number', exclusiveMinimum: 1e9 }, schema] })),
    () => wrapped((schema) => ({ allOf: [schema] })),
  ];
  return anyOf(pick, depth < MAX_DEPTH ? [...scalars, ...containers] : scalars)();
}

/** `folder` is the URL of the schema's folder, with its last slash. */
export function createJsonSample(pick: Pick, folder: string, valueCount: number): Sample {
  const draft = anyOf(pick, [DRAFT_7, DRAFT_2020]);
  const section = draft === DRAFT_7 ? 'definitions' : '$defs';
  const definitions: Record<string, Schema> = {};
  const references: { name: string; schema: string }[] = [];

  const define = (name: string, schema: Schema, $ref: string): Schema => {
    definitions[name] = schema;
    return { $ref };
  };
  const publish = (name: string, schema: Schema, $ref: string): Schema => {
    references.push({ name, schema: JSON.stringify({ $schema: draft, $id: new URL(name, folder).href, ...schema }) });
    return { $ref };
  };
  const spellings: Readonly<Record<string, (schema: Schema) => Schema>> = {
    inline: (schema) => schema,
    pointer: (schema) => define('plain', schema, `#/${section}/plain`),
    percent: (schema) => define('Map<a b>', schema, `#/${section}/Map%3Ca%20b%3E`),
    tilde: (schema) => define('a/b~c', schema, `#/${section}/a~1b~0c`),
    anchor: (schema) =>
      define('anchored', { ...(draft === DRAFT_7 ? { $id: '#here' } : { $anchor: 'here' }), ...schema }, '#here'),
    ownUrl: (schema) => define('byUrl', schema, `${folder}order.json#/${section}/byUrl`),
    ownFile: (schema) => define('byFile', schema, `order.json#/${section}/byFile`),
    embedded: (schema) => define('embedded', { $id: 'embedded.json', ...schema }, 'embedded.json'),
    otherUrl: (schema) => publish(`${folder}url.json`, schema, `${folder}url.json`),
    otherFile: (schema) => publish('file.json', schema, 'file.json'),
    relative: (schema) => publish(`${folder}common/relative.json`, schema, 'common/relative.json'),
    fragment: (schema) => publish(`${folder}parts.json`, { [section]: { part: schema } }, `parts.json#/${section}/part`),
    chain: (schema) =>
      publish(`${folder}chain.json`, { allOf: [{ $ref: `#/${section}/plain` }], [section]: { plain: schema } }, './chain.json'),
  };

  // Only the schema tells the keys of a map from the names of fields, so there is a map behind each `$ref`.
  const fields = Object.entries(spellings).map(([name, spell]) => {
    const map = createMap(pick, createShape(pick, draft, 2));
    return [name, { ...map, schema: spell(map.schema) }] as const;
  });
  const body = objectOf(['f1', 'f2', 'f3'].map((name) => [name, createShape(pick, draft, 0)]));
  const order = objectOf([['id', TEXT], ['body', body], ...fields]);

  const values = Array.from({ length: valueCount }, () => {
    const markers: Record<string, string> = {};
    const value = order.createValue('value', (path) => {
      const marker = createMarker(pick);
      markers[marker] = path;
      return marker;
    });
    return { data: JSON.stringify(value), markers: markers satisfies MarkerPaths };
  });
  const schema = { $schema: draft, $id: `${folder}order.json`, title: 'Order', ...order.schema, [section]: definitions };
  return { format: 'JSON', schema: JSON.stringify(schema), references, values };
}
