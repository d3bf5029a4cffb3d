/**
 * The two forms of a signed request: JSON for the mechanism AWS_MSK_IAM, and a URL in base64url as
 * the token of OAUTHBEARER. Source: AWS's library aws-msk-iam-auth.
 */
import { tryParseJson } from '../../basics/json.ts';
import {
  CREDENTIAL_PARAMETER,
  DATE_PARAMETER,
  EXPIRES_PARAMETER,
  CONSTANT_QUERY_PARAMETERS,
  formatCanonicalQuery,
  SESSION_TOKEN_PARAMETER,
  type SignedRequest,
} from './signature.ts';

export const IAM_PAYLOAD_VERSION = '2020_10_22';
const SIGNATURE_PARAMETER = 'X-Amz-Signature';
const USER_AGENT_PARAMETER = 'User-Agent';

const SIGNED_PARAMETERS = [
  ...CONSTANT_QUERY_PARAMETERS.keys(),
  CREDENTIAL_PARAMETER,
  DATE_PARAMETER,
  EXPIRES_PARAMETER,
  SESSION_TOKEN_PARAMETER,
];

/**
 * The host for which a token is signed, which makes it valid for all brokers of a region. Nobody
 * connects to this host.
 */
export const getIamTokenSigningHost = (region: string): string => `kafka.${region}.amazonaws.com`;

const buildParameters = ({ query, signature }: SignedRequest): ReadonlyMap<string, string> =>
  new Map(query).set(SIGNATURE_PARAMETER, signature).set(USER_AGENT_PARAMETER, 'blumfeld');

export function encodeIamJson(request: SignedRequest): Buffer {
  const members = [...buildParameters(request)].map(
    ([name, value]) => [name.toLowerCase(), value] as const,
  );
  const payload = {
    version: IAM_PAYLOAD_VERSION,
    host: request.host,
    ...Object.fromEntries(members),
  };
  return Buffer.from(JSON.stringify(payload));
}

export const encodeIamToken = (request: SignedRequest): string => {
  const query = formatCanonicalQuery(buildParameters(request));
  return Buffer.from(`https://${request.host}/?${query}`).toString('base64url');
};

/**
 * Parses the JSON of AWS_MSK_IAM, and returns the members whose values are non-empty strings.
 * Returns undefined unless it is an object with the version IAM_PAYLOAD_VERSION.
 */
export function parseIamJsonMembers(message: Buffer): ReadonlyMap<string, string> | undefined {
  const value = tryParseJson(message.toString());
  if (typeof value !== 'object' || value === null) return undefined;
  if (!('version' in value) || value.version !== IAM_PAYLOAD_VERSION) return undefined;

  const members = new Map<string, string>();
  for (const [name, text] of Object.entries(value)) {
    if (typeof text === 'string' && text !== '') members.set(name, text);
  }
  return members;
}

export function decodeIamJson(message: Buffer): SignedRequest | undefined {
  const members = parseIamJsonMembers(message);
  const host = members?.get('host');
  if (members === undefined || host === undefined) return undefined;

  const query = new Map<string, string>();
  for (const name of SIGNED_PARAMETERS) {
    const value = members.get(name.toLowerCase());
    if (value !== undefined) query.set(name, value);
  }

  return { host, query, signature: members.get(SIGNATURE_PARAMETER.toLowerCase()) ?? '' };
}

export function decodeIamToken(token: string): SignedRequest | undefined {
  const url = Buffer.from(token, 'base64url').toString();
  const [, host, queryText] = /^https:\/\/([^/?]+)\/?\?(.*)$/.exec(url) ?? [];

  const parameters = new URLSearchParams(queryText);
  const query = new Map(parameters);
  const hasRepeatedParameter = query.size < parameters.size;
  if (host === undefined || hasRepeatedParameter) return undefined;

  // Removes the two parameters that clients add after signing, since the signature does not cover
  // them.
  query.delete(SIGNATURE_PARAMETER);
  query.delete(USER_AGENT_PARAMETER);
  return { host, query, signature: parameters.get(SIGNATURE_PARAMETER) ?? '' };
}
