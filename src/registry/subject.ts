/**
 * Subjects and their contexts. A subject outside of the default context is written `:.context:name`. Ids are unique within a
 * context only.
 */

export const DEFAULT_CONTEXT = '.';
/** Settings of this context apply to all contexts that have none of their own. */
const GLOBAL_CONTEXT = '.__GLOBAL';
export const GLOBAL_PREFIX = `:${GLOBAL_CONTEXT}:`;
/** A prefix that matches subjects of all contexts. */
export const EVERY_CONTEXT = ':*:';

interface Subject {
  /** The name of the context, which starts with a dot. */
  readonly context: string;
  readonly name: string;
}

export function partsOf(subject: string): Subject {
  if (!subject.startsWith(':.')) return { context: DEFAULT_CONTEXT, name: subject };
  const end = subject.indexOf(':', 1);
  if (end < 0) return { context: subject.slice(1), name: '' };
  return { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

/** Returns `:.context:`, or an empty string for the default context. */
export const prefixOf = (context: string): string => (context === DEFAULT_CONTEXT ? '' : `:${context}:`);

export const subjectIn = ({ context, name }: Subject): string => prefixOf(context) + name;

/** Removes an explicit default context, and adds the final colon to a context without one. */
export const normalizedSubject = (subject: string): string => (subject.startsWith(':') ? subjectIn(partsOf(subject)) : subject);

export const contextOf = (subject: string): string => partsOf(subject).context;

/** References and aliases without a context refer to the context of the subject that contains them. */
export function relativeTo(parent: string, subject: string): string {
  const parts = partsOf(subject);
  return subjectIn(parts.context === DEFAULT_CONTEXT ? { ...parts, context: contextOf(parent) } : parts);
}

/** Whether the name identifies a whole context. */
export const isContext = (subject: string): boolean => partsOf(subject).name === '';

/** Whether a subject is the given one, or belongs to the given context. */
export function isWithin(scope: string, subject: string): boolean {
  if (scope === subject) return true;
  const { context, name } = partsOf(scope);
  return name === '' && (context === GLOBAL_CONTEXT || context === contextOf(subject));
}

export function isValidSubject(subject: string, isOfSetting = false): boolean {
  const { context, name } = partsOf(subject);
  if (/\p{Cc}/u.test(subject) || name === '__GLOBAL' || name === '__EMPTY') return false;
  return isOfSetting || (name !== '' && context !== GLOBAL_CONTEXT);
}

/** Returns `.context` for any spelling of a context: `context`, `.context` or `:.context:`. Undefined if it contains a colon. */
export function contextNamed(text: string): string | undefined {
  const plain = text.replace(/^:/, '').replace(/:$/, '');
  if (plain.includes(':')) return undefined;
  return plain.startsWith('.') ? plain : `.${plain}`;
}

const OF_ID = /^__id-(\d+)$/;

/** The subject by which former schemas refer to an id. It has one version, and is in no list. */
export const subjectOfId = (context: string, id: number): string => subjectIn({ context, name: `__id-${id}` });

export function idInSubject(subject: string): number | undefined {
  const [, digits] = OF_ID.exec(partsOf(subject).name) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
