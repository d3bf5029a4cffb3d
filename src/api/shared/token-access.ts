/** Permissions for delegation tokens (KIP-48, KIP-373). */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ANONYMOUS_PRINCIPAL, isSamePrincipal, formatPrincipal } from '../../wire/principal.ts';
import type { Principal, Requester } from '../../wire/requester.ts';
import { SecurityProtocol } from '../../wire/security-protocol.ts';
import type { RequestContext } from '../context.ts';

/**
 * Refuses clients that are not authenticated, or that authenticated with a delegation token. For a
 * forwarded request, the forwarding broker has already checked the security protocol.
 */
export function canRequestTokens({ principal, securityProtocol, isForwarded }: Requester): boolean {
  if (principal.tokenAuthenticated === true) return false;
  if (isForwarded === true) return true;
  if (securityProtocol === SecurityProtocol.PLAINTEXT) return false;
  return (
    securityProtocol !== SecurityProtocol.SSL || !isSamePrincipal(principal, ANONYMOUS_PRINCIPAL)
  );
}

type AuthorizationContext = Pick<RequestContext, 'authorizer' | 'requester'>;

function isAllowed(
  { authorizer, requester }: AuthorizationContext,
  operation: AclOperation,
  type: ResourceType,
  name: string,
): boolean {
  return (
    authorizer === undefined ||
    authorizer.allowsAll ||
    authorizer.allowed(requester, operation, type, [name]).has(name)
  );
}

/** Every user may create tokens for itself. */
export const canCreateTokenForOwner = (context: AuthorizationContext, owner: Principal): boolean =>
  isSamePrincipal(owner, context.requester.principal) ||
  isAllowed(context, AclOperation.CREATE_TOKENS, ResourceType.USER, formatPrincipal(owner));

/** Whether the requester may see a token that it neither owns nor may renew. */
export const canDescribeToken = (
  context: AuthorizationContext,
  tokenId: string,
  owner: string,
): boolean =>
  isAllowed(context, AclOperation.DESCRIBE, ResourceType.DELEGATION_TOKEN, tokenId) ||
  isAllowed(context, AclOperation.DESCRIBE_TOKENS, ResourceType.USER, owner);
