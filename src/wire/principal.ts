/**
 * Principals in the text form of ACLs, delegation tokens and tools: `User:alice`. A name may
 * contain colons.
 */
import type { Principal } from './requester.ts';

export const USER_PRINCIPAL_TYPE = 'User';

export const ANONYMOUS_PRINCIPAL: Principal = { type: USER_PRINCIPAL_TYPE, name: 'ANONYMOUS' };

export const formatPrincipal = ({ type, name }: Principal): string => `${type}:${name}`;

/** Undefined for text without a type. */
export function parsePrincipal(text: string): Principal | undefined {
  const colonIndex = text.indexOf(':');
  return colonIndex < 0
    ? undefined
    : { type: text.slice(0, colonIndex), name: text.slice(colonIndex + 1) };
}

export const isSamePrincipal = (a: Principal, b: Principal): boolean =>
  a.type === b.type && a.name === b.name;
