/**
 * Applies the authorizer to one request. A guard is the function that checks the ACLs of one API:
 * it passes the allowed part of the request to the handler and refuses the rest.
 */
import {
  AclOperation,
  CLUSTER_RESOURCE_NAME,
  type AuthorizationLogContext,
  ResourceType,
} from '../../wire/acl.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import type { Authorizer } from '../authorizer.ts';
import { buildOperationsBitField } from '../shared/authorized-operations.ts';
import {
  type RequestContext,
  type Handler,
  NO_REPLY,
  type Reply,
  type Request,
  type Response,
} from '../context.ts';
import { buildErrorResponse } from '../refusals/table.ts';

export type HandlerResult<N extends ApiName> = Reply<N> | Promise<Reply<N>>;
export type { Request, Response };

export type AuthorizationGuard<N extends ApiName> = (
  request: Request<N>,
  access: RequestAccess<N>,
) => HandlerResult<N>;

export interface AuthorizationSplit<T> {
  readonly allowed: T[];
  readonly denied: T[];
}

export class RequestAccess<N extends ApiName> {
  readonly context: RequestContext;
  readonly #apiName: N;
  readonly #handler: Handler<N>;
  readonly #authorizer: Authorizer;

  constructor(apiName: N, handler: Handler<N>, context: RequestContext, authorizer: Authorizer) {
    this.#apiName = apiName;
    this.#handler = handler;
    this.context = context;
    this.#authorizer = authorizer;
  }

  isApi(apiName: ApiName): boolean {
    return this.#apiName === apiName;
  }

  /**
   * `checkKind` tells the authorizer how to log the check. It is set if a denial does not fail the
   * whole request.
   */
  isAllowed(
    operation: AclOperation,
    resourceType: ResourceType,
    resourceName: string,
    checkKind?: AuthorizationLogContext['kind'],
  ): boolean {
    const { denied } = this.splitByPermission(
      operation,
      resourceType,
      [resourceName],
      (name) => name,
      checkKind,
    );
    return denied.length === 0;
  }

  isAllowedOnCluster(
    operation: AclOperation,
    checkKind?: AuthorizationLogContext['kind'],
  ): boolean {
    return this.isAllowed(operation, ResourceType.CLUSTER, CLUSTER_RESOURCE_NAME, checkKind);
  }

  isAllowedOnAnyResource(operation: AclOperation, resourceType: ResourceType): boolean {
    return this.#authorizer.allowsAny(
      this.context.requester,
      operation,
      resourceType,
      this.#buildLogContext(),
    );
  }

  splitByPermission<T>(
    operation: AclOperation,
    resourceType: ResourceType,
    items: readonly T[],
    getResourceName: (item: T) => string,
    checkKind?: AuthorizationLogContext['kind'],
  ): AuthorizationSplit<T> {
    if (items.length === 0) return { allowed: [], denied: [] };

    const names = items.map(getResourceName);
    const allowedNames = this.#authorizer.allowed(
      this.context.requester,
      operation,
      resourceType,
      names,
      this.#buildLogContext(checkKind),
    );

    return {
      allowed: items.filter((_item, i) => allowedNames.has(names[i] as string)),
      denied: items.filter((_item, i) => !allowedNames.has(names[i] as string)),
    };
  }

  /**
   * Splits `topics` into those on which the operation is allowed and those on which it is denied.
   * With `usesTopicIds`, the request identifies its topics by id instead of by name. Topics with
   * unknown ids count as allowed, since the handler returns an error for them.
   */
  splitTopicsByPermission<T extends { readonly name: string; readonly topicId: string }>(
    operation: AclOperation,
    topics: readonly T[],
    usesTopicIds: boolean,
    checkKind?: AuthorizationLogContext['kind'],
  ): AuthorizationSplit<T> {
    if (!usesTopicIds) {
      return this.splitByPermission(
        operation,
        ResourceType.TOPIC,
        topics,
        ({ name }) => name,
        checkKind,
      );
    }

    const { topicsById } = this.context.image;
    const existingTopics = topics.filter(({ topicId }) => topicsById.has(topicId));
    const { denied } = this.splitByPermission(
      operation,
      ResourceType.TOPIC,
      existingTopics,
      ({ topicId }) => topicsById.get(topicId)?.name ?? '',
      checkKind,
    );

    return { allowed: topics.filter((topic) => !denied.includes(topic)), denied };
  }

  #buildLogContext(checkKind?: AuthorizationLogContext['kind']): AuthorizationLogContext {
    const requestName = SERVER_APIS[this.#apiName].name;
    return checkKind === undefined
      ? { apiName: requestName }
      : { apiName: requestName, kind: checkKind };
  }

  /** The operations that the requester is authorized to perform on the resource (KIP-430). */
  getAuthorizedOperations(resourceType: ResourceType, resourceName: string): number {
    return buildOperationsBitField(resourceType, (operation) =>
      this.isAllowed(operation, resourceType, resourceName, 'permissionQuery'),
    );
  }

  handle(request: Request<N>): HandlerResult<N> {
    return this.#handler(request, this.context);
  }

  handleAndTransform(
    request: Request<N>,
    transformResponse: (response: Response<N>) => Response<N>,
  ): HandlerResult<N> {
    const transformReply = (reply: Reply<N>): Reply<N> =>
      reply === NO_REPLY ? reply : transformResponse(reply);

    const result = this.#handler(request, this.context);
    return result instanceof Promise ? result.then(transformReply) : transformReply(result);
  }

  /**
   * Returns the handler's response to `allowedRequest`. The errors for `deniedRequest` are appended
   * to the response's `listField`.
   */
  handleAndAppendErrors(
    listField: keyof Response<N>,
    allowedRequest: Request<N>,
    deniedRequest: Request<N>,
    errorCode: ErrorCode,
    message?: string,
  ): HandlerResult<N> {
    const errorResponse = this.buildErrorResponse(deniedRequest, errorCode, message);
    const errorEntries = errorResponse[listField] as readonly unknown[];

    return this.handleAndTransform(allowedRequest, (response) => {
      const handlerEntries = (response[listField] ?? []) as readonly unknown[];
      return { ...response, [listField]: [...handlerEntries, ...errorEntries] };
    });
  }

  getClusterAuthorizedOperations(): number {
    return this.isAllowedOnCluster(AclOperation.DESCRIBE)
      ? this.getAuthorizedOperations(ResourceType.CLUSTER, CLUSTER_RESOURCE_NAME)
      : 0;
  }

  buildErrorResponse(
    request: Request<N>,
    errorCode: ErrorCode,
    message: string | null = null,
  ): Response<N> {
    return buildErrorResponse(this.#apiName, request, errorCode, this.context.apiVersion, message);
  }

  buildMissingPermissionResponse(operation: AclOperation, request: Request<N>): Response<N> {
    const { type, name } = this.context.requester.principal;
    const operationEntry = Object.entries(AclOperation).find(([, code]) => code === operation);
    const operationName = operationEntry?.[0] ?? operation;

    const message = `Request ${this.#apiName} of ${type}:${name} needs ${operationName} permission.`;
    return this.buildErrorResponse(request, ErrorCode.CLUSTER_AUTHORIZATION_FAILED, message);
  }
}
