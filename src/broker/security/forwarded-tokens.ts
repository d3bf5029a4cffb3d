/**
 * Refuses a request for delegation tokens that the client's connection does not allow. The broker
 * decides this before it forwards the request, because a remote controller does not know the
 * client's listener. Loaded only in clusters.
 */
import type { BrokerServices } from '../../api/context.ts';
import { canRequestTokens } from '../../api/shared/token-access.ts';
import { parseCreateDelegationTokenRequest } from '../../api/shared/token-creation.ts';
import { readCreateDelegationTokenRequest } from '../../wire/generated/create-delegation-token.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import type { Requester } from '../../wire/requester.ts';
import type { Chunk } from '../../world/files.ts';

export function rejectTokenRequestIfNotAllowed(
  { servedApi, apiVersion, correlationId, body }: ParsedRequestHeader,
  { authorizer }: BrokerServices,
  requester: Requester,
): readonly Chunk[] | undefined {
  if (servedApi.name === 'createDelegationToken') {
    const request = readCreateDelegationTokenRequest(body, apiVersion);
    const { errorResponse } = parseCreateDelegationTokenRequest(request, {
      apiVersion,
      requester,
      authorizer,
    });
    return (
      errorResponse && encodeResponseFrame(servedApi.api, apiVersion, correlationId, errorResponse)
    );
  }

  if (canRequestTokens(requester)) return undefined;

  const errorCode = ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  return encodeResponseFrame(servedApi.api, apiVersion, correlationId, {
    errorCode,
    expiryTimestampMs: -1,
    throttleTimeMs: 0,
  });
}
