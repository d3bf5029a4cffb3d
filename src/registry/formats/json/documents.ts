/** Finds the targets of `$ref` in a schema and in the schemas that it references. Nothing is ever fetched. */
import { safeDecodeUriComponent } from '../../../basics/url-decoded.ts';
import { InvalidSchema, type Referenced } from '../format.ts';
import { isArray, isObject, type Json, type JsonObject, parseJson } from '../json-text.ts';

export type Draft = 4 | 6 | 7 | 2019 | 2020;

const DRAFTS: readonly (readonly [RegExp, Draft])[] = [
  [/^https?:\/\/json-schema\.org\/(?:draft-04\/)?schema#?$/, 4],
  [/^https?:\/\/json-schema\.org\/draft-06\/schema#?$/, 6],
  [/^https?:\/\/json-schema\.org\/draft-07\/schema#?$/, 7],
  [/^https?:\/\/json-schema\.org\/draft\/2019-09\/schema#?$/, 2019],
  [/^https?:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/, 2020],
];
const META_SCHEMA = /^https?:\/\/json-schema\.org\/(?:draft|schema)/;

/** The draft that a schema names. */
export function draftOf(json: Json): Draft | undefined {
  const written = isObject(json) ? json.get('$schema') : undefined;
  return DRAFTS.find(([uri]) => typeof written === 'string' && uri.test(written))?.[1];
}

/** A part of a document with its own base URI. */
export interface Scope {
  readonly draft: Draft;
  readonly base: string;
  readonly root: Json;
}

export interface Located {
  readonly json: Json;
  readonly scope: Scope;
}

/** Relative URIs refer to this one unless the schema has an id. */
const DEFAULT_BASE = 'mem://input/';

/** Each `$id` in a document is stored as an absolute URI. */
const MAX_BASE_LENGTH = 2000;

export class Documents {
  readonly main: Located;
  readonly #referenced: Referenced;
  /** The names of references, as they are written and as absolute URIs. */
  readonly #names = new Map<string, string>();
  readonly #opened = new Map<string, Located>();
  /** Schemas by the URI in their `$id`, or by their anchor. */
  readonly #identified = new Map<string, Located>();

  constructor(json: Json, referenced: Referenced) {
    this.#referenced = referenced;
    this.main = this.#add(json, DEFAULT_BASE, 7);
    for (const name of referenced.keys()) {
      for (const spelling of [name, `./${name}`, this.#locationOf(name)]) this.#names.set(spelling, name);
    }
  }

  /** The scope of a schema within a document. */
  enter(json: JsonObject, scope: Scope): Scope {
    const id = idOf(json, scope.draft);
    if (id === undefined || id.startsWith('#')) return scope;
    return { ...scope, base: baseOf(id, scope.base), root: json };
  }

  /** Undefined for the schemas of JSON Schema itself. */
  find(reference: string, scope: Scope): Located | undefined {
    const uri = resolved(reference, scope.base);
    const identified = this.#identified.get(uri);
    if (identified !== undefined) return identified;
    const [location = '', fragment = ''] = split(reference);
    const document = location === '' ? { json: scope.root, scope } : this.#document(location, split(uri)[0] ?? '', scope);
    if (document === undefined) {
      if (META_SCHEMA.test(reference)) return undefined;
      if (/^https?:/i.test(uri)) throw new InvalidSchema(`Remote schema reference fetching over HTTP(S) is disabled: ${uri}`);
      throw new InvalidSchema(`No schema reference has the name "${location}" of $ref "${reference}"`);
    }
    return this.#within(document, fragment, reference);
  }

  #document(location: string, uri: string, scope: Scope): Located | undefined {
    const identified = this.#identified.get(uri);
    if (identified !== undefined) return identified;
    const name = this.#names.get(location) ?? this.#names.get(uri);
    if (name === undefined) return undefined;
    const opened =
      this.#opened.get(name) ?? this.#add(parseJson(this.#referenced.get(name) ?? ''), this.#locationOf(name), scope.draft);
    this.#opened.set(name, opened);
    return opened;
  }

  #locationOf(name: string): string {
    return split(baseOf(name, this.main.scope.base))[0] ?? '';
  }

  #within(document: Located, fragment: string, reference: string): Located {
    if (fragment === '') return document;
    const names = safeDecodeUriComponent(fragment)
      .split('/')
      .slice(1)
      .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
    const [first, ...others] = names;
    const found = pointed(document, names, this) ?? pointed(document, [OTHER_DEFINITIONS[first ?? ''] ?? '', ...others], this);
    if (!fragment.startsWith('/') || found === undefined) throw new InvalidSchema(`$ref "${reference}" points to nothing`);
    return found;
  }

  #add(json: Json, base: string, defaultDraft: Draft): Located {
    const draft = draftOf(json) ?? defaultDraft;
    const outer: Scope = { draft, base, root: json };
    const scope = isObject(json) ? this.enter(json, outer) : outer;
    this.#identify(json, outer);
    return { json, scope };
  }

  #identify(json: Json, outer: Scope): void {
    if (isArray(json)) for (const item of json) this.#identify(item, outer);
    if (!isObject(json)) return;
    const scope = this.enter(json, outer);
    const located = { json, scope };
    const id = idOf(json, scope.draft);
    if (id !== undefined) this.#identified.set(resolved(id, outer.base), located);
    for (const anchor of [json.get('$anchor'), json.get('$dynamicAnchor')]) {
      if (typeof anchor === 'string') this.#identified.set(resolved(`#${anchor}`, scope.base), located);
    }
    for (const [name, value] of json) if (name !== 'enum' && name !== 'const' && name !== 'default') this.#identify(value, scope);
  }
}

/** Both keywords for definitions are accepted, whichever the schema uses. */
const OTHER_DEFINITIONS: Readonly<Record<string, string>> = { $defs: 'definitions', definitions: '$defs' };

function pointed({ json, scope }: Located, names: readonly string[], documents: Documents): Located | undefined {
  let found: Json | undefined = json;
  let inner = scope;
  for (const name of names) {
    if (isArray(found)) found = /^\d+$/.test(name) ? found[Number(name)] : undefined;
    else found = isObject(found) ? found.get(name) : undefined;
    if (isObject(found)) inner = documents.enter(found, inner);
  }
  return found === undefined ? undefined : { json: found, scope: inner };
}

function idOf(json: JsonObject, draft: Draft): string | undefined {
  const id = json.get(draft === 4 ? 'id' : '$id');
  return typeof id === 'string' ? id : undefined;
}

const split = (uri: string): readonly string[] => {
  const hash = uri.indexOf('#');
  return hash < 0 ? [uri, ''] : [uri.slice(0, hash), uri.slice(hash + 1)];
};

/** Returns the absolute URI, or the reference itself if it is not a URI. */
function resolved(reference: string, base: string): string {
  try {
    return new URL(reference, base).href.replace(/#$/, '');
  } catch {
    return reference.startsWith('#') ? `${split(base)[0]}${reference.replace(/^#$/, '')}` : reference.replace(/#$/, '');
  }
}

function baseOf(reference: string, base: string): string {
  const uri = resolved(reference, base);
  if (uri.length <= MAX_BASE_LENGTH) return uri;
  throw new InvalidSchema(`The URI ${uri.slice(0, 50)}... has ${uri.length} characters; at most ${MAX_BASE_LENGTH} are allowed`);
}
