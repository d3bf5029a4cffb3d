/**
 * Finds the targets of `$ref` in a schema and in the schemas that it references. Nothing is ever
 * fetched.
 */
import { safeDecodeUriComponent } from '../../../basics/url-decoded.ts';
import { InvalidSchema, type ReferencedSchemas } from '../format.ts';
import { isArray, isObject, type Json, type JsonObject } from '../../../basics/json-text.ts';
import { parseSchemaJson } from '../schema-json.ts';
import { getOwnValue } from '../../../basics/own-value.ts';

export type JsonSchemaDraft = 4 | 6 | 7 | 2019 | 2020;

const DRAFT_URI_PATTERNS: readonly (readonly [RegExp, JsonSchemaDraft])[] = [
  [/^https?:\/\/json-schema\.org\/(?:draft-04\/)?schema#?$/, 4],
  [/^https?:\/\/json-schema\.org\/draft-06\/schema#?$/, 6],
  [/^https?:\/\/json-schema\.org\/draft-07\/schema#?$/, 7],
  [/^https?:\/\/json-schema\.org\/draft\/2019-09\/schema#?$/, 2019],
  [/^https?:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/, 2020],
];

const META_SCHEMA_PATTERN = /^https?:\/\/json-schema\.org\/(?:draft|schema)/;

/** The draft that `$schema` declares, or undefined if it is missing or unknown. */
export function detectJsonSchemaDraft(json: Json): JsonSchemaDraft | undefined {
  const schemaUri = isObject(json) ? json.get('$schema') : undefined;
  if (typeof schemaUri !== 'string') return undefined;
  return DRAFT_URI_PATTERNS.find(([uriPattern]) => uriPattern.test(schemaUri))?.[1];
}

/** A part of a document with its own base URI. */
export interface DocumentScope {
  readonly draft: JsonSchemaDraft;
  readonly baseUri: string;
  readonly root: Json;
}

export interface ScopedSchema {
  readonly json: Json;
  readonly scope: DocumentScope;
}

/** The base for relative URIs if the schema has no `$id`. */
const DEFAULT_BASE_URI = 'mem://input/';

/** Limits memory use, because each `$id` in a document is stored as an absolute URI. */
const MAX_BASE_URI_LENGTH = 2000;

export class SchemaDocuments {
  readonly mainDocument: ScopedSchema;
  readonly #referencedSchemas: ReferencedSchemas;
  /**
   * Maps each way in which a `$ref` may spell a referenced schema (`name`, `./name` or the absolute
   * URI) to the name of the reference.
   */
  readonly #referenceNameBySpelling = new Map<string, string>();
  readonly #documentsByName = new Map<string, ScopedSchema>();
  /** Schemas by the URI in their `$id`, or by their anchor. */
  readonly #schemasByUri = new Map<string, ScopedSchema>();

  constructor(json: Json, referencedSchemas: ReferencedSchemas) {
    this.#referencedSchemas = referencedSchemas;
    this.mainDocument = this.#addDocument(json, DEFAULT_BASE_URI, 7);

    for (const name of referencedSchemas.keys()) {
      for (const spelling of [name, `./${name}`, this.#resolveLocation(name)]) {
        this.#referenceNameBySpelling.set(spelling, name);
      }
    }
  }

  /**
   * Returns the scope that applies inside `json`: a new one if its `$id` sets a base URI, or else
   * `scope`.
   */
  enterScope(json: JsonObject, scope: DocumentScope): DocumentScope {
    const id = readId(json, scope.draft);
    if (id === undefined || id.startsWith('#')) return scope;
    return { ...scope, baseUri: resolveBaseUri(id, scope.baseUri), root: json };
  }

  /** Finds the target of a `$ref`. Returns undefined for a meta-schema at json-schema.org. */
  resolveReference(reference: string, scope: DocumentScope): ScopedSchema | undefined {
    const uri = resolveUri(reference, scope.baseUri);
    const indexedSchema = this.#schemasByUri.get(uri);
    if (indexedSchema !== undefined) return indexedSchema;

    const [location = '', fragment = ''] = splitFragment(reference);
    const document =
      location === ''
        ? { json: scope.root, scope }
        : this.#findDocument(location, splitFragment(uri)[0] ?? '', scope);
    if (document !== undefined) return this.#resolveFragment(document, fragment, reference);

    if (META_SCHEMA_PATTERN.test(reference)) return undefined;
    // Refuses to fetch a remote schema, because anyone who registers a schema could then make the
    // broker send requests.
    if (/^https?:/i.test(uri)) {
      throw new InvalidSchema(`Remote schema reference fetching over HTTP(S) is disabled: ${uri}`);
    }
    throw new InvalidSchema(
      `No schema reference has the name "${location}" of $ref "${reference}"`,
    );
  }

  #findDocument(location: string, uri: string, scope: DocumentScope): ScopedSchema | undefined {
    const indexedSchema = this.#schemasByUri.get(uri);
    if (indexedSchema !== undefined) return indexedSchema;

    const name =
      this.#referenceNameBySpelling.get(location) ?? this.#referenceNameBySpelling.get(uri);
    if (name === undefined) return undefined;

    const document =
      this.#documentsByName.get(name) ??
      this.#addDocument(
        parseSchemaJson(this.#referencedSchemas.get(name) ?? ''),
        this.#resolveLocation(name),
        scope.draft,
      );
    this.#documentsByName.set(name, document);
    return document;
  }

  #resolveLocation(name: string): string {
    return splitFragment(resolveBaseUri(name, this.mainDocument.scope.baseUri))[0] ?? '';
  }

  #resolveFragment(document: ScopedSchema, fragment: string, reference: string): ScopedSchema {
    if (fragment === '') return document;

    const segments = safeDecodeUriComponent(fragment)
      .split('/')
      .slice(1)
      .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
    const [firstSegment, ...otherSegments] = segments;

    let target = followPointer(document, segments, this);
    if (target === undefined) {
      const alternateKeyword = getOwnValue(ALTERNATE_DEFINITIONS_KEYWORD, firstSegment ?? '') ?? '';
      target = followPointer(document, [alternateKeyword, ...otherSegments], this);
    }
    if (!fragment.startsWith('/') || target === undefined) {
      throw new InvalidSchema(`$ref "${reference}" points to nothing`);
    }

    return target;
  }

  #addDocument(json: Json, baseUri: string, defaultDraft: JsonSchemaDraft): ScopedSchema {
    const draft = detectJsonSchemaDraft(json) ?? defaultDraft;
    const outerScope: DocumentScope = { draft, baseUri, root: json };
    const scope = isObject(json) ? this.enterScope(json, outerScope) : outerScope;
    this.#indexIds(json, outerScope);
    return { json, scope };
  }

  #indexIds(json: Json, outerScope: DocumentScope): void {
    if (isArray(json)) {
      for (const item of json) this.#indexIds(item, outerScope);
    }
    if (!isObject(json)) return;

    const scope = this.enterScope(json, outerScope);
    const scopedSchema = { json, scope };
    const id = readId(json, scope.draft);
    if (id !== undefined) this.#schemasByUri.set(resolveUri(id, outerScope.baseUri), scopedSchema);

    for (const anchor of [json.get('$anchor'), json.get('$dynamicAnchor')]) {
      if (typeof anchor === 'string') {
        this.#schemasByUri.set(resolveUri(`#${anchor}`, scope.baseUri), scopedSchema);
      }
    }

    for (const [name, value] of json) {
      // These keywords hold data, in which an `$id` identifies nothing.
      if (name !== 'enum' && name !== 'const' && name !== 'default') this.#indexIds(value, scope);
    }
  }
}

/** A pointer into `$defs` that finds nothing is tried with `definitions`, and vice versa. */
const ALTERNATE_DEFINITIONS_KEYWORD: Readonly<Record<string, string>> = {
  $defs: 'definitions',
  definitions: '$defs',
};

function followPointer(
  { json, scope }: ScopedSchema,
  segments: readonly string[],
  documents: SchemaDocuments,
): ScopedSchema | undefined {
  let target: Json | undefined = json;
  let targetScope = scope;
  for (const name of segments) {
    if (isArray(target)) target = /^\d+$/.test(name) ? target[Number(name)] : undefined;
    else target = isObject(target) ? target.get(name) : undefined;
    if (isObject(target)) targetScope = documents.enterScope(target, targetScope);
  }

  return target === undefined ? undefined : { json: target, scope: targetScope };
}

function readId(json: JsonObject, draft: JsonSchemaDraft): string | undefined {
  const id = json.get(draft === 4 ? 'id' : '$id');
  return typeof id === 'string' ? id : undefined;
}

const splitFragment = (uri: string): readonly string[] => {
  const hashIndex = uri.indexOf('#');
  return hashIndex < 0 ? [uri, ''] : [uri.slice(0, hashIndex), uri.slice(hashIndex + 1)];
};

/** Returns the absolute URI, or the reference itself if it is not a URI. */
function resolveUri(reference: string, baseUri: string): string {
  try {
    return new URL(reference, baseUri).href.replace(/#$/, '');
  } catch {
    return reference.startsWith('#')
      ? `${splitFragment(baseUri)[0]}${reference.replace(/^#$/, '')}`
      : reference.replace(/#$/, '');
  }
}

function resolveBaseUri(reference: string, baseUri: string): string {
  const uri = resolveUri(reference, baseUri);
  if (uri.length <= MAX_BASE_URI_LENGTH) return uri;
  throw new InvalidSchema(
    `The URI ${uri.slice(0, 50)}... has ${uri.length} characters; at most ${MAX_BASE_URI_LENGTH} are allowed`,
  );
}
