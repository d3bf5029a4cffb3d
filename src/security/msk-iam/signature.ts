/**
 * AWS Signature Version 4 for Amazon MSK's IAM login: a GET on `/`, of which only the host header
 * is signed.
 */
import { createHash, createHmac } from 'node:crypto';

export interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

export interface SignedRequest {
  readonly host: string;
  /** The query parameters that the signature covers, with names such as `X-Amz-Date`. */
  readonly query: ReadonlyMap<string, string>;
  readonly signature: string;
}

const ALGORITHM = 'AWS4-HMAC-SHA256';
const LIFETIME_SECONDS = 900;

export const CONSTANT_QUERY_PARAMETERS: ReadonlyMap<string, string> = new Map([
  ['Action', 'kafka-cluster:Connect'],
  ['X-Amz-Algorithm', ALGORITHM],
  ['X-Amz-SignedHeaders', 'host'],
]);

export const CREDENTIAL_PARAMETER = 'X-Amz-Credential';
export const DATE_PARAMETER = 'X-Amz-Date';
export const EXPIRES_PARAMETER = 'X-Amz-Expires';
export const SESSION_TOKEN_PARAMETER = 'X-Amz-Security-Token';

/** Formats a time as in 20301231T235959Z. */
export const formatAmzDate = (timeMs: number): string =>
  new Date(timeMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');

export const buildCredentialScope = (date: string, region: string): string =>
  `${date.slice(0, 8)}/${region}/kafka-cluster/aws4_request`;

export function signRequest(
  keys: AwsKeys,
  host: string,
  region: string,
  nowMs: number,
): SignedRequest {
  const date = formatAmzDate(nowMs);
  const query = new Map(CONSTANT_QUERY_PARAMETERS)
    .set(CREDENTIAL_PARAMETER, `${keys.accessKeyId}/${buildCredentialScope(date, region)}`)
    .set(DATE_PARAMETER, date)
    .set(EXPIRES_PARAMETER, String(LIFETIME_SECONDS));
  if (keys.sessionToken !== undefined) query.set(SESSION_TOKEN_PARAMETER, keys.sessionToken);

  return {
    host,
    query,
    signature: computeSignature({ host, query }, region, keys.secretAccessKey),
  };
}

export function computeSignature(
  { host, query }: Omit<SignedRequest, 'signature'>,
  region: string,
  secretAccessKey: string,
): string {
  const date = query.get(DATE_PARAMETER) ?? '';
  const scope = buildCredentialScope(date, region);

  const canonicalRequest = [
    'GET',
    '/',
    formatCanonicalQuery(query),
    `host:${host}`,
    '',
    'host',
    sha256(''),
  ].join('\n');

  let signingKey: Buffer = Buffer.from(`AWS4${secretAccessKey}`);
  for (const part of scope.split('/')) signingKey = hmac(signingKey, part);

  const stringToSign = [ALGORITHM, date, scope, sha256(canonicalRequest)].join('\n');
  return hmac(signingKey, stringToSign).toString('hex');
}

export const formatCanonicalQuery = (query: ReadonlyMap<string, string>): string =>
  [...query.keys()]
    .sort()
    .map((name) => `${percentEncode(name)}=${percentEncode(query.get(name) ?? '')}`)
    .join('&');

/**
 * Does not use `encodeURIComponent`, which escapes too few characters for AWS, and throws for half
 * of a surrogate pair.
 */
const percentEncode = (text: string): string =>
  text.replaceAll(/[^\w.~-]+/g, (characters) =>
    Buffer.from(characters).toString('hex').toUpperCase().replaceAll(/../g, '%$&'),
  );

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
