/**
 * Subjects and their contexts. A subject outside of the default context is written
 * `:.context:name`. Ids are unique within a context only.
 */

export const DEFAULT_CONTEXT = '.';
/** Settings of this context apply to all contexts that have none of their own. */
const GLOBAL_CONTEXT = '.__GLOBAL';
export const GLOBAL_CONTEXT_PREFIX = `:${GLOBAL_CONTEXT}:`;
/** A prefix that matches subjects of all contexts. */
export const ALL_CONTEXTS_PREFIX = ':*:';

interface QualifiedSubject {
  /** The name of the context, which starts with a dot. */
  readonly context: string;
  readonly name: string;
}

export function parseSubject(subject: string): QualifiedSubject {
  if (!subject.startsWith(':.')) return { context: DEFAULT_CONTEXT, name: subject };
  const end = subject.indexOf(':', 1);
  if (end < 0) return { context: subject.slice(1), name: '' };
  return { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

/** Returns `:.context:`, or an empty string for the default context. */
export const toContextPrefix = (context: string): string =>
  context === DEFAULT_CONTEXT ? '' : `:${context}:`;

export const formatSubject = ({ context, name }: QualifiedSubject): string =>
  toContextPrefix(context) + name;

/** Removes an explicit default context, and adds the final colon to a context without one. */
export const normalizeSubject = (subject: string): string =>
  subject.startsWith(':') ? formatSubject(parseSubject(subject)) : subject;

export const getSubjectContext = (subject: string): string => parseSubject(subject).context;

/**
 * Returns the full name of `subject`, which a reference or alias in `parentSubject` names. Without
 * a context of its own, it gets that of `parentSubject`.
 */
export function resolveRelativeSubject(parentSubject: string, subject: string): string {
  const { context, name } = parseSubject(subject);
  const resolvedContext = context === DEFAULT_CONTEXT ? getSubjectContext(parentSubject) : context;
  return formatSubject({ context: resolvedContext, name });
}

/** Whether the name identifies a whole context. */
export const isContextOnlySubject = (subject: string): boolean => parseSubject(subject).name === '';

/** Whether a subject is the given one, or belongs to the given context. */
export function isSubjectInScope(scope: string, subject: string): boolean {
  if (scope === subject) return true;
  const { context, name } = parseSubject(scope);
  return name === '' && (context === GLOBAL_CONTEXT || context === getSubjectContext(subject));
}

export function isValidSubject(subject: string, { isSettingScope = false } = {}): boolean {
  const { context, name } = parseSubject(subject);
  if (/\p{Cc}/u.test(subject) || name === '__GLOBAL' || name === '__EMPTY') return false;
  return isSettingScope || (name !== '' && context !== GLOBAL_CONTEXT);
}

/**
 * Returns `.context` for any spelling of a context: `context`, `.context` or `:.context:`.
 * Undefined if it contains a colon.
 */
export function parseContextName(text: string): string | undefined {
  const bareName = text.replace(/^:/, '').replace(/:$/, '');
  if (bareName.includes(':')) return undefined;
  return bareName.startsWith('.') ? bareName : `.${bareName}`;
}

const ID_SUBJECT_PATTERN = /^__id-(\d+)$/;

/**
 * A synthetic subject, such as `__id-7`, whose version 1 is the schema with this id. After a test
 * has reset the broker, the earlier schemas refer to each other through these, because their
 * subjects are gone.
 */
export const toSyntheticSubjectForId = (context: string, id: number): string =>
  formatSubject({ context, name: `__id-${id}` });

export function parseIdFromSyntheticSubject(subject: string): number | undefined {
  const [, digits] = ID_SUBJECT_PATTERN.exec(parseSubject(subject).name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
