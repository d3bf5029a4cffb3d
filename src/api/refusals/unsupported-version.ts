/**
 * Handles a request in an unsupported version. ApiVersions gets an error response in version 0,
 * which every client can read (KIP-511). For other APIs, the connection is closed.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  API_VERSIONS_KEY,
  type ParsedRequestHeader,
  encodeResponseFrame,
  type ServedApi,
} from '../../wire/header.ts';
import { ProtocolViolation } from '../../wire/protocol-violation.ts';
import type { OlderRelease } from '../context.ts';
import type { ResponseChunks } from '../dispatching.ts';

export function respondToUnsupportedVersion(
  { servedApi, apiVersion, correlationId }: ParsedRequestHeader,
  olderRelease?: OlderRelease,
): ResponseChunks {
  const { minVersion, maxVersion } = servedApi;
  if (servedApi.api.key !== API_VERSIONS_KEY) {
    const reason = explainRefusal(servedApi, apiVersion, olderRelease?.name);
    throw new ProtocolViolation(
      `${servedApi.api.name} version ${apiVersion} is not served, ${reason}`,
    );
  }

  const apiVersionsRange = { apiKey: API_VERSIONS_KEY, minVersion, maxVersion };
  return encodeResponseFrame(servedApi.api, 0, correlationId, {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    // Releases before 2.4 send the error without the versions that they support.
    apiKeys:
      olderRelease?.behaviourFlags.answersUnknownVersions === false ? [] : [apiVersionsRange],
  });
}

function explainRefusal(
  { minVersion, maxVersion }: ServedApi,
  apiVersion: number,
  releaseName: string | undefined,
): string {
  if (maxVersion < 0) return `${releaseName} does not have this request`;

  const rangeText = `versions ${minVersion} to ${maxVersion} are`;
  if (apiVersion >= minVersion) return rangeText;

  // Whoever has chosen a release wants to know whether the client works with it, and no other one.
  return releaseName === undefined
    ? `${rangeText}; the client is too old for Apache Kafka 4: update its library, or add --like kafka:2.8 with your cluster's release`
    : `${rangeText}; the client is too old for ${releaseName}`;
}
