/**
 * Finds schemas by id, GUID, subject and version. For a subject without a context prefix, some
 * lookups also search the other contexts.
 */
import type { SchemaVersion } from '../entities.ts';
import { schemaNotFoundError, subjectNotFoundError, versionNotFoundError } from '../errors.ts';
import type { RegistryState } from '../state/registry-state.ts';
import {
  getSubjectContext,
  DEFAULT_CONTEXT,
  ALL_CONTEXTS_PREFIX,
  parseSubject,
  formatSubject,
  isContextOnlySubject,
  resolveRelativeSubject,
} from '../subject.ts';

export const LATEST_VERSION = -1;

interface DeletedVersionsOption {
  /** Whether soft-deleted versions count. */
  readonly includesDeleted: boolean;
}

/**
 * The subject itself, and if it names no context, the subjects of this name in all other contexts.
 */
export function expandSubjectAcrossContexts(
  state: RegistryState,
  subject: string,
): readonly string[] {
  const { context, name } = parseSubject(subject);
  if (context !== DEFAULT_CONTEXT) return [subject];
  return [
    subject,
    ...state.listContexts().map((otherContext) => formatSubject({ context: otherContext, name })),
  ];
}

/**
 * Returns the subject that the config `alias` of `subject` points to, or `subject` itself if it has
 * none.
 */
export function resolveAlias(state: RegistryState, subject: string): string {
  const alias = isContextOnlySubject(subject) ? undefined : state.getConfig(subject)?.alias;
  return alias ? resolveRelativeSubject(subject, alias) : subject;
}

export const hasVersions = (
  state: RegistryState,
  subject: string,
  { includesDeleted }: DeletedVersionsOption,
): boolean =>
  state
    .expandSubjectOrContext(subject)
    .some((scopedSubject) =>
      state.getVersions(scopedSubject).some(({ isDeleted }) => includesDeleted || !isDeleted),
    );

export function requireVersion(
  state: RegistryState,
  subject: string,
  version: number,
  { includesDeleted }: DeletedVersionsOption,
): SchemaVersion {
  for (const candidate of expandSubjectAcrossContexts(state, subject)) {
    const match =
      version === LATEST_VERSION
        ? state.getVersions(candidate).findLast(({ isDeleted }) => !isDeleted)
        : state.getVersion(candidate, version);
    if (match !== undefined && (includesDeleted || !match.isDeleted)) return match;
  }

  throw hasVersions(state, subject, { includesDeleted })
    ? versionNotFoundError(version)
    : subjectNotFoundError(subject);
}

/** Without a subject, the id belongs to the default context. */
export function requireSchemaById(state: RegistryState, id: number, subject = ''): SchemaVersion {
  const match = findSchemaById(state, id, subject);
  if (match === undefined) throw schemaNotFoundError(id);
  return match;
}

export function findSchemaById(
  state: RegistryState,
  id: number,
  subject: string,
): SchemaVersion | undefined {
  const { context, name } = parseSubject(subject);
  if (name === '') return state.getSchemaIdIndex(context).resolve(id);

  for (const candidate of expandSubjectAcrossContexts(state, subject)) {
    const match = state
      .getSchemaIdIndex(getSubjectContext(candidate))
      .getVersions(id)
      .findLast((schemaVersion) => schemaVersion.subject === candidate);
    if (match !== undefined) return match;
  }

  // Falls back to the versions from before a test reset the broker or restored a snapshot, because
  // clients may still use their ids.
  const preResetVersions = state
    .listPreResetVersions()
    .filter(
      (schemaVersion) =>
        schemaVersion.id === id && parseSubject(schemaVersion.subject).name === name,
    );
  const exactMatch = preResetVersions.find((schemaVersion) => schemaVersion.subject === subject);
  if (exactMatch !== undefined) return exactMatch;

  // A subject with a context prefix must match exactly. Only for one without it, a match in another
  // context is accepted.
  if (context !== DEFAULT_CONTEXT) return undefined;
  return preResetVersions[0] ?? state.getSchemaIdIndex(context).resolve(id);
}

/** The newest version of each subject that has the same id as the given one. */
export function listVersionsSharingId(
  state: RegistryState,
  { id, subject }: SchemaVersion,
  { includesDeleted }: DeletedVersionsOption,
): readonly SchemaVersion[] {
  const versions = state.getSchemaIdIndex(getSubjectContext(subject)).getVersions(id);
  const newestBySubject = new Map(
    versions
      .toSorted((a, b) => a.version - b.version)
      .map((schemaVersion) => [schemaVersion.subject, schemaVersion]),
  );
  return [...newestBySubject.values()].filter(({ isDeleted }) => includesDeleted || !isDeleted);
}

/** The ids of a GUID in all contexts. */
export function findIdsByGuid(
  state: RegistryState,
  guid: string,
): readonly { readonly context: string; readonly id: number }[] {
  const normalizedGuid = guid.toLowerCase();
  const currentIds = [DEFAULT_CONTEXT, ...state.listContexts()].flatMap((context) => {
    const id = state.getSchemaIdIndex(context).findIdByGuid(normalizedGuid);
    return id === undefined ? [] : [{ context, id }];
  });

  const preResetVersions = state
    .listPreResetVersions()
    .filter((schemaVersion) => schemaVersion.guid === normalizedGuid);
  const preResetIdByContext = new Map(
    preResetVersions.map(({ subject, id }) => [getSubjectContext(subject), id]),
  );
  for (const { context } of currentIds) preResetIdByContext.delete(context);

  return [...currentIds, ...Array.from(preResetIdByContext, ([context, id]) => ({ context, id }))];
}

/** The prefix `:*:` selects all contexts; a prefix without a context selects the default one. */
export function matchesSubjectPrefix(subject: string, prefix: string): boolean {
  if (prefix.startsWith(ALL_CONTEXTS_PREFIX)) {
    return parseSubject(subject).name.startsWith(prefix.slice(ALL_CONTEXTS_PREFIX.length));
  }
  if (getSubjectContext(prefix) !== DEFAULT_CONTEXT) return subject.startsWith(prefix);
  return (
    getSubjectContext(subject) === DEFAULT_CONTEXT && subject.startsWith(parseSubject(prefix).name)
  );
}

export const listSubjectsWithPrefix = (state: RegistryState, prefix: string): readonly string[] =>
  state
    .listSubjects()
    .filter((subject) => matchesSubjectPrefix(subject, prefix))
    .toSorted();
