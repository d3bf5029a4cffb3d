/** Compares the answers of two registries. */
import { isDeepStrictEqual } from 'node:util';
import type { Request } from './requests.ts';

export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

type Side = 'ours' | 'theirs';

interface Case {
  readonly request: Request;
  readonly ours: Answer;
  readonly theirs: Answer;
  readonly codes: readonly [ours: number | undefined, theirs: number | undefined];
}

interface Known {
  readonly what: string;
  readonly matches: (one: Case) => boolean;
  /** The state of the two registries differs afterwards, so the history ends. */
  readonly diverges?: boolean;
  count: number;
}

const lengthOf = ({ body }: Answer): number => (body as unknown[]).length;
const codeOf = ({ body }: Answer): number | undefined => (body as { error_code?: number } | null)?.error_code;

const known = (what: string, matches: Known['matches'], diverges = false): Known => ({ what, matches, diverges, count: 0 });

/** In all of these cases, the sources of Confluent's registry show that it answers as this one does. */
export const KNOWN: readonly Known[] = [
  known(
    'Karapace has no settings for subjects without schemas',
    ({ request: { method, path }, codes }) => method === 'GET' && /^\/(config|mode)\//.test(path) && codes[1] === 40401,
  ),
  known(
    'Karapace deletes settings that do not exist, and returns the global level instead of the deleted one',
    ({ request: { method, path } }) => method === 'DELETE' && path.startsWith('/config'),
  ),
  known(
    'Karapace cannot check a schema if the subject has no latest version',
    ({ request: { path }, ours, codes }) => /^\/compat.*\/(latest|-1)\?/.test(path) && ours.status === 200 && codes[1] === 40402,
  ),
  known(
    'Karapace accepts a JSON schema that requires a property which was optional',
    ({ ours, theirs }) => theirs.status === 200 && JSON.stringify(ours.body).includes('REQUIRED_ATTRIBUTE_ADDED'),
    true,
  ),
  known('Karapace leaves out the references when it looks up a schema', ({ request: { method, path }, ours, theirs }) => {
    if (method !== 'POST' || !/^\/subjects\/[^/]+$/.test(path) || ours.status !== 200 || theirs.status !== 200) return false;
    return 'references' in (ours.body as object) && !('references' in (theirs.body as object));
  }),
  known(
    'Karapace responds with status 500 if a check names an invalid version',
    ({ request: { path }, theirs, codes }) => path.startsWith('/compat') && codes[0] === 42202 && theirs.status === 500,
  ),
  known(
    'Karapace responds with status 400 if a check refers to a missing version',
    ({ request: { path }, codes, theirs }) => path.startsWith('/compat') && codes[0] === 42201 && theirs.status === 400,
  ),
  known(
    'Karapace also responds with an error to a verbose check of an invalid schema',
    ({ request: { path }, ours, codes }) => path.includes('verbose=true') && ours.status === 200 && codes[1] === 42201,
  ),
  known(
    'Karapace responds with status 500 to a look-up that refers to a soft-deleted version',
    ({ request: { method, path, body }, codes, theirs }) =>
      method === 'POST' &&
      path.startsWith('/subjects/') &&
      'references' in (body ?? {}) &&
      codes[0] === 40403 &&
      theirs.status === 500,
  ),
  known(
    'Karapace looks for the references of a checked schema before it looks for the version',
    ({ request: { path }, codes }) => path.startsWith('/compat') && [40402, 42202].includes(codes[0] ?? 0) && codes[1] === 42201,
  ),
  known(
    'Karapace reports that a version is not soft-deleted before it looks for references',
    ({ codes }) => codes[0] === 42206 && (codes[1] === 40405 || codes[1] === 40407),
  ),
  known('Karapace also lists subjects that have only settings', ({ request: { path }, ours, theirs }) => {
    if (path !== '/subjects?deleted=true') return false;
    const others = new Set(theirs.body as string[]);
    return (ours.body as string[]).every((subject) => others.has(subject));
  }),
  known(
    'Karapace also finds a soft-deleted version as the latest one',
    ({ request: { method, path }, codes }) =>
      method !== 'POST' &&
      /versions\/(latest|-1)\b/.test(path) &&
      (codes[0] === 40402 || codes[0] === 40407 || codes[1] === 40402),
    true,
  ),
  known(
    'Karapace keeps a soft-deleted version when its schema is registered again under the next number',
    ({ request: { method, path }, ours, theirs, codes }) => {
      if (method === 'DELETE') return codes[0] === 40402 && codes[1] === 40406;
      if (method !== 'GET' || !path.endsWith('deleted=true')) return false;
      if (codes[0] === 40402) return theirs.status === 200;
      return path.endsWith('/versions?deleted=true') && theirs.status === 200 && lengthOf(ours) < lengthOf(theirs);
    },
  ),
  known(
    'Karapace does not list the references to a soft-deleted version',
    ({ request: { path }, theirs }) => path.endsWith('/referencedby') && theirs.status === 404,
  ),
  known(
    'Karapace lists soft-deleted versions that refer to a version',
    ({ request: { path }, ours, theirs }) =>
      path.endsWith('/referencedby') && theirs.status === 200 && ours.status === 200 && lengthOf(ours) < lengthOf(theirs),
  ),
  known(
    'Karapace words a message differently, or names the version as the request does',
    ({ codes: [ours, theirs] }) => ours === theirs && [40402, 40406, 40407, 42203, 42206].includes(ours ?? 0),
  ),
];

/** Fields that only Confluent's registry returns, and values that Karapace leaves out. */
const EXTRA = ['guid', 'ts', 'deleted', 'metadata', 'ruleSet'];

function schemaValue(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text.replace(/\s+/g, ' ').trim();
  }
}

export class Comparison {
  readonly #prefix: string;
  /** The ids of equal schemas in both registries. */
  readonly #ids: (readonly [ours: number, theirs: number])[] = [];

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  filled(request: Request, side: Side): Request {
    const fill = (text: string): string =>
      text
        .replace(/\{(A|B|BASE)\}/g, (_, name: string) => `${this.#prefix}-${name}`)
        .replace(/\{id (\d+)\}/g, (_, index: string) =>
          String(this.#ids[Number(index) % this.#ids.length]?.[side === 'ours' ? 0 : 1]),
        );
    const body = request.body === undefined ? {} : { body: JSON.parse(fill(JSON.stringify(request.body))) as object };
    return { ...request, path: fill(request.path), ...body };
  }

  /** Returns undefined for equal answers, and a description of differences that are not on the list. */
  compare(request: Request, mine: Answer, peers: Answer): string | undefined {
    const ours = this.#ofHistory(mine);
    const theirs = this.#ofHistory(peers);
    if (this.#areEqual(request, ours, theirs)) return undefined;
    const known = KNOWN.find(({ matches }) => matches({ request, ours, theirs, codes: [codeOf(ours), codeOf(theirs)] }));
    if (known === undefined) return `ours:   ${JSON.stringify(ours)}\ntheirs: ${JSON.stringify(theirs)}`;
    known.count++;
    return known.diverges === true ? 'diverged' : undefined;
  }

  #areEqual({ path, method }: Request, ours: Answer, theirs: Answer): boolean {
    if (ours.status !== theirs.status) return false;
    if (ours.status === 409) return true;
    if (ours.status !== 200)
      return codeOf(ours) === codeOf(theirs) && (codeOf(ours) === 42201 || isDeepStrictEqual(ours.body, theirs.body));
    if (path.startsWith('/compatibility')) return isCompatible(ours) === isCompatible(theirs);
    if (method === 'POST' && path.includes('/versions')) return this.#isSameId(idOf(ours), idOf(theirs));
    if (path.includes('/referencedby'))
      return (
        (ours.body as number[]).length === (theirs.body as number[]).length &&
        (ours.body as number[]).every((id, index) => this.#isSameId(id, (theirs.body as number[])[index] ?? 0))
      );
    const mine = this.#plain(ours.body);
    const peers = this.#plain(theirs.body);
    if (!isDeepStrictEqual({ ...mine, id: 0 }, { ...peers, id: 0 })) return false;
    return !('id' in mine) || this.#isSameId(idOf(ours), idOf(theirs));
  }

  #isSameId(ours: number, theirs: number): boolean {
    const known = this.#ids.find(([mine, peers]) => mine === ours || peers === theirs);
    if (known === undefined) this.#ids.push([ours, theirs]);
    return known === undefined || (known[0] === ours && known[1] === theirs);
  }

  #plain(body: unknown): object {
    if (Array.isArray(body)) return { list: body };
    if (typeof body !== 'object' || body === null) return { body };
    const fields = Object.entries(body).filter(([name, value]) => {
      if (EXTRA.includes(name) || value === null || (name === 'schemaType' && value === 'AVRO')) return false;
      return name !== 'references' || (value as unknown[]).length > 0;
    });
    return Object.fromEntries(fields.map(([name, value]) => [name, name === 'schema' ? schemaValue(value as string) : value]));
  }

  /** Sorts lists, and leaves out the subjects of other histories. */
  #ofHistory({ status, body }: Answer): Answer {
    if (!Array.isArray(body)) return { status, body };
    const subjectOf = (one: unknown): unknown =>
      typeof one === 'object' && one !== null && 'subject' in one ? one.subject : one;
    const own = body.filter((one: unknown) => typeof one === 'number' || String(subjectOf(one)).startsWith(`${this.#prefix}-`));
    return { status, body: own.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)) };
  }
}

const idOf = ({ body }: Answer): number => (body as { id: number }).id;
const isCompatible = ({ body }: Answer): boolean => (body as { is_compatible: boolean }).is_compatible;
