/**
 * The two forms of a signed request: JSON for the mechanism AWS_MSK_IAM, and a URL in base64url as the token of OAUTHBEARER.
 * Source: AWS's library aws-msk-iam-auth.
 */
import { tryParseJson } from '../../basics/json.ts';
import { CREDENTIAL, DATE, EXPIRES, FIXED_PARAMETERS, queryText, SESSION_TOKEN, type SignedRequest } from './signature.ts';

export const VERSION = '2020_10_22';
const SIGNATURE = 'X-Amz-Signature';
const USER_AGENT = 'User-Agent';
const SIGNED = [...FIXED_PARAMETERS.keys(), CREDENTIAL, DATE, EXPIRES, SESSION_TOKEN];

/** A token is valid for all brokers of a region. Nobody connects to this host. */
export const hostOfTokens = (region: string): string => `kafka.${region}.amazonaws.com`;

const parametersOf = ({ query, signature }: SignedRequest): ReadonlyMap<string, string> =>
  new Map(query).set(SIGNATURE, signature).set(USER_AGENT, 'blumfeld');

export function jsonOf(request: SignedRequest): Buffer {
  const members = [...parametersOf(request)].map(([name, value]) => [name.toLowerCase(), value]);
  return Buffer.from(JSON.stringify({ version: VERSION, host: request.host, ...Object.fromEntries(members) }));
}

export const tokenOf = (request: SignedRequest): string =>
  Buffer.from(`https://${request.host}/?${queryText(parametersOf(request))}`).toString('base64url');

/** Returns the members that have a text, or undefined if the message is no JSON object of the known version. */
export function membersOf(message: Buffer): ReadonlyMap<string, string> | undefined {
  const value = tryParseJson(message.toString());
  if (typeof value !== 'object' || value === null || !('version' in value) || value.version !== VERSION) return undefined;
  return new Map(
    Object.entries(value).flatMap(([name, text]) => (typeof text === 'string' && text !== '' ? [[name, text]] : [])),
  );
}

export function requestOfJson(message: Buffer): SignedRequest | undefined {
  const members = membersOf(message);
  const host = members?.get('host');
  if (members === undefined || host === undefined) return undefined;
  const query = new Map<string, string>();
  for (const name of SIGNED) {
    const value = members.get(name.toLowerCase());
    if (value !== undefined) query.set(name, value);
  }
  return { host, query, signature: members.get(SIGNATURE.toLowerCase()) ?? '' };
}

export function requestOfToken(token: string): SignedRequest | undefined {
  const [, host, text] = /^https:\/\/([^/?]+)\/?\?(.*)$/.exec(Buffer.from(token, 'base64url').toString()) ?? [];
  const parameters = new URLSearchParams(text);
  const query = new Map(parameters);
  if (host === undefined || query.size < parameters.size) return undefined;
  // Clients add these two after they have signed.
  query.delete(SIGNATURE);
  query.delete(USER_AGENT);
  return { host, query, signature: parameters.get(SIGNATURE) ?? '' };
}
