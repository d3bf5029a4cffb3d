/**
 * Determines the permission that a request needs. Subjects that serializers name after a topic,
 * such as `orders-value`, need the permission for this topic. Other subjects need the permission
 * for a topic of their whole name, which a prefixed ACL can grant.
 */
import { RegistryError } from './errors.ts';
import type { RegistryState } from './state/registry-state.ts';
import { parseSubject } from './subject.ts';

export type Permission = 'read' | 'register' | 'delete' | 'configure';

/**
 * Returns whether a client has a permission for a topic, or for the whole registry if there is no
 * topic.
 */
export type PermissionCheck = (topic: string | undefined, permission: Permission) => boolean;

const subjectToTopic = (subject: string): string =>
  parseSubject(subject).name.replace(/-(?:key|value)$/, '');

/**
 * Whether the client may read the subject's topic, or may read a subject that refers to this one,
 * directly or indirectly.
 */
export function canReadSubject(
  state: RegistryState,
  hasPermission: PermissionCheck,
  subject: string,
  visitedSubjects: Set<string> = new Set(),
): boolean {
  if (hasPermission(subjectToTopic(subject), 'read')) return true;
  if (visitedSubjects.has(subject)) return false;
  visitedSubjects.add(subject);

  const referrers = state
    .getVersions(subject)
    .flatMap(({ version }) => state.listReferrers(subject, version));
  const referringSubjects = new Set(referrers.map((referrer) => referrer.subject));
  return [...referringSubjects].some((referrer) =>
    canReadSubject(state, hasPermission, referrer, visitedSubjects),
  );
}

/**
 * Whether the client has `permission` for `subject`. For requests about more than one subject,
 * `subject` is empty or names only a context.
 */
export function isPermitted(
  state: RegistryState,
  hasPermission: PermissionCheck,
  subject: string,
  permission: Permission,
): boolean {
  if (permission === 'read') return canReadSubject(state, hasPermission, subject);

  const topic = parseSubject(subject).name === '' ? undefined : subjectToTopic(subject);
  return hasPermission(topic, permission);
}

export const unauthorizedError = (): RegistryError => new RegistryError(401, 'Unauthorized');

export const forbiddenError = (subject: string): RegistryError => {
  const resource = subject === '' ? 'this server' : `subject '${subject}'`;
  return new RegistryError(40301, `User is denied operation on ${resource}`);
};
