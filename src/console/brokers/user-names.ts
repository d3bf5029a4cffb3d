/** Finds mistakes in the names of users, which brokers store without a complaint. */
import { sanitizeToSingleLine } from '../sanitize.ts';

export function findUserNameProblem(name: string): string | undefined {
  const shownName = sanitizeToSingleLine(name);
  if (name !== name.trim()) {
    return `"${shownName}" begins or ends with a space, and so is another user than ${shownName.trim()}. Remove the space.`;
  }
  if (name.startsWith('User:')) {
    return `Only ACLs have User: before a name. Write ${shownName.replace('User:', '')}.`;
  }
  return undefined;
}
