/** The interface of the authorizer, which allows or denies operations. */
import type {
  AclOperation,
  AuthorizationDenial,
  AuthorizationLogContext,
  ResourceType,
} from '../wire/acl.ts';
import type { Requester } from '../wire/requester.ts';

export interface Authorizer {
  /** If true, every request is allowed, and the other methods are not called. */
  readonly allowsAll: boolean;
  /**
   * Returns the `names` on which the operation is allowed. The audit log shows how often a name is
   * repeated.
   */
  allowed(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    names: readonly string[],
    logContext?: AuthorizationLogContext,
  ): ReadonlySet<string>;
  /**
   * Whether the requester may perform the operation on at least one resource of the type (KIP-679).
   */
  allowsAny(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    logContext?: AuthorizationLogContext,
  ): boolean;
  /** Sets the listener for denials, except when a client only lists what it may see or do. */
  onDenial?(listener: (denial: AuthorizationDenial) => void): void;
}
