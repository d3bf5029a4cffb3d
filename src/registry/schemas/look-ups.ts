/** Finds schemas by id, GUID, subject and version. An id or a plain subject may belong to any context. */
import type { SchemaVersion } from '../entities.ts';
import { schemaNotFound, subjectNotFound, versionNotFound } from '../errors.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { contextOf, DEFAULT_CONTEXT, EVERY_CONTEXT, partsOf, subjectIn } from '../subject.ts';

export const LATEST = -1;

/** The subject itself, and if it names no context, the subjects of this name in all other contexts. */
export function candidatesFor(state: RegistryState, subject: string): readonly string[] {
  const { context, name } = partsOf(subject);
  if (context !== DEFAULT_CONTEXT) return [subject];
  return [subject, ...state.contexts().map((other) => subjectIn({ context: other, name }))];
}

export const hasVersions = (state: RegistryState, subject: string, isDeletedToo: boolean): boolean =>
  state.subjectsWithin(subject).some((one) => state.versions(one).some(({ isDeleted }) => isDeletedToo || !isDeleted));

export function versionOf(state: RegistryState, subject: string, version: number, isDeletedToo: boolean): SchemaVersion {
  for (const candidate of candidatesFor(state, subject)) {
    const found =
      version === LATEST ? state.versions(candidate).findLast(({ isDeleted }) => !isDeleted) : state.version(candidate, version);
    if (found !== undefined && (isDeletedToo || !found.isDeleted)) return found;
  }
  throw hasVersions(state, subject, isDeletedToo) ? versionNotFound(version) : subjectNotFound(subject);
}

/** Without a subject, the id belongs to the default context. */
export function withId(state: RegistryState, id: number, subject = ''): SchemaVersion {
  const found = findWithId(state, id, subject);
  if (found === undefined) throw schemaNotFound(id);
  return found;
}

export function findWithId(state: RegistryState, id: number, subject: string): SchemaVersion | undefined {
  const { context, name } = partsOf(subject);
  if (name !== '') {
    for (const candidate of candidatesFor(state, subject)) {
      const found = state
        .ids(contextOf(candidate))
        .versions(id)
        .findLast((one) => one.subject === candidate);
      if (found !== undefined) return found;
    }
    const former = state.formerVersions().filter((one) => one.id === id && partsOf(one.subject).name === name);
    const found = former.find((one) => one.subject === subject) ?? (context === DEFAULT_CONTEXT ? former[0] : undefined);
    if (found !== undefined || context !== DEFAULT_CONTEXT) return found;
  }
  return state.ids(context).resolve(id);
}

/** The newest version of each subject that has the same id as the given one. */
export function sharing(state: RegistryState, { id, subject }: SchemaVersion, isDeletedToo: boolean): readonly SchemaVersion[] {
  const all = state.ids(contextOf(subject)).versions(id);
  const newest = new Map(all.toSorted((a, b) => a.version - b.version).map((one) => [one.subject, one]));
  return [...newest.values()].filter(({ isDeleted }) => isDeletedToo || !isDeleted);
}

/** The ids of a GUID in all contexts. */
export function idsWithGuid(state: RegistryState, guid: string): readonly { readonly context: string; readonly id: number }[] {
  const plain = guid.toLowerCase();
  const current = [DEFAULT_CONTEXT, ...state.contexts()].flatMap((context) => {
    const id = state.ids(context).withGuid(plain);
    return id === undefined ? [] : [{ context, id }];
  });
  const former = state.formerVersions().filter((one) => one.guid === plain);
  const ids = new Map(former.map(({ subject, id }) => [contextOf(subject), id]));
  for (const { context } of current) ids.delete(context);
  return [...current, ...Array.from(ids, ([context, id]) => ({ context, id }))];
}

/** The prefix `:*:` selects all contexts; a prefix without a context selects the default one. */
export function hasPrefix(subject: string, prefix: string): boolean {
  if (prefix.startsWith(EVERY_CONTEXT)) return partsOf(subject).name.startsWith(prefix.slice(EVERY_CONTEXT.length));
  if (contextOf(prefix) !== DEFAULT_CONTEXT) return subject.startsWith(prefix);
  return contextOf(subject) === DEFAULT_CONTEXT && subject.startsWith(partsOf(prefix).name);
}

export const subjectsWithPrefix = (state: RegistryState, prefix: string): readonly string[] =>
  state
    .subjects()
    .filter((subject) => hasPrefix(subject, prefix))
    .toSorted();
