/**
 * The two forms of a signed request: JSON for the mechanism AWS_MSK_IAM, and a URL in base64url as
 * the token of OAUTHBEARER. Source: AWS's library aws-msk-iam-auth.
 */
import { tryParseJson } from '../../basics/json.ts';
import {
  CREDENTIAL_PARAMETER,
  DATE_PARAMETER,
  EXPIRES_PARAMETER,
  FIXED_PARAMETERS,
  formatCanonicalQuery,
  SESSION_TOKEN_PARAMETER,
  type SignedRequest,
} from './signature.ts';

export const IAM_PAYLOAD_VERSION = '2020_10_22';
const SIGNATURE_PARAMETER = 'X-Amz-Signature';
const USER_AGENT_PARAMETER = 'User-Agent';

const SIGNED_PARAMETERS = [
  ...FIXED_PARAMETERS.keys(),
  CREDENTIAL_PARAMETER,
  DATE_PARAMETER,
  EXPIRES_PARAMETER,
  SESSION_TOKEN_PARAMETER,
];

/** A token is valid for all brokers of a region. Nobody connects to this host. */
export const getTokenHost = (region: string): string => `kafka.${region}.amazonaws.com`;

const buildParameters = ({ query, signature }: SignedRequest): ReadonlyMap<string, string> =>
  new Map(query).set(SIGNATURE_PARAMETER, signature).set(USER_AGENT_PARAMETER, 'blumfeld');

export function encodeIamJson(request: SignedRequest): Buffer {
  const members = [...buildParameters(request)].map(([name, value]) => [name.toLowerCase(), value]);
  return Buffer.from(
    JSON.stringify({
      version: IAM_PAYLOAD_VERSION,
      host: request.host,
      ...Object.fromEntries(members),
    }),
  );
}

export const encodeIamToken = (request: SignedRequest): string =>
  Buffer.from(
    `https://${request.host}/?${formatCanonicalQuery(buildParameters(request))}`,
  ).toString('base64url');

/**
 * Returns the members that have a text, or undefined if the message is no JSON object of the known
 * version.
 */
export function parseIamJsonMembers(message: Buffer): ReadonlyMap<string, string> | undefined {
  const value = tryParseJson(message.toString());
  if (
    typeof value !== 'object' ||
    value === null ||
    !('version' in value) ||
    value.version !== IAM_PAYLOAD_VERSION
  ) {
    return undefined;
  }
  return new Map(
    Object.entries(value).flatMap(([name, text]) =>
      typeof text === 'string' && text !== '' ? [[name, text]] : [],
    ),
  );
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
  const [, host, text] =
    /^https:\/\/([^/?]+)\/?\?(.*)$/.exec(Buffer.from(token, 'base64url').toString()) ?? [];
  const parameters = new URLSearchParams(text);
  const query = new Map(parameters);
  if (host === undefined || query.size < parameters.size) return undefined;
  // Clients add these two after they have signed.
  query.delete(SIGNATURE_PARAMETER);
  query.delete(USER_AGENT_PARAMETER);
  return { host, query, signature: parameters.get(SIGNATURE_PARAMETER) ?? '' };
}
