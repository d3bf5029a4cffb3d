/**
 * Checks the message of an IAM login. A refusal repeats no text of the message, since a client may have found real keys on its
 * machine. The session outlasts the signature: otherwise, a test that advances the broker's time would lose its connections.
 */
import { timingSafeEqual } from 'node:crypto';
import { randomCanonicalUuid } from '../../wire/uuid.ts';
import type { Random } from '../../world/random.ts';
import { accepted, readClientMessage } from '../oauth/oauthbearer.ts';
import type { Step } from '../sasl/mechanism.ts';
import { hostOfTokens, requestOfJson, requestOfToken, VERSION } from './messages.ts';
import { CREDENTIAL, DATE, dateText, EXPIRES, FIXED_PARAMETERS, scopeOf, signatureOf, type SignedRequest } from './signature.ts';

interface Circumstances {
  /** Secret keys by access key id. */
  readonly secrets: ReadonlyMap<string, string>;
  readonly nowMs: number;
  readonly random: Random;
}

/** The limit of Signature Version 4. */
const MAX_LIFETIME_SECONDS = 7 * 86_400;
const MAX_AHEAD_MS = 15 * 60_000;

const denied = (cause: string): Step => ({ kind: 'refused', message: `Access denied: ${cause}` });

export function checkJson(message: Buffer, around: Circumstances): Step {
  const request = requestOfJson(message);
  if (request === undefined) return denied(`the message is not a JSON object with a host and the version ${VERSION}`);
  const problem = formProblem(request) ?? signatureProblem(request, around);
  if (problem !== undefined) return denied(problem);
  const token = Buffer.from(JSON.stringify({ version: VERSION, 'request-id': randomCanonicalUuid(around.random) }));
  return { kind: 'done', token, principal: { type: 'User', name: credentialOf(request).accessKeyId } };
}

export function checkBearer(message: Buffer, around: Circumstances): Step {
  const { token = '', authorizationId = '' } = readClientMessage(message) ?? {};
  const request = requestOfToken(token);
  if (request === undefined) return denied("the token is not a signed URL in base64url; create it with AWS's signer for MSK");
  const problem = formProblem(request) ?? signatureProblem(request, around);
  if (problem !== undefined) return denied(problem);
  const { accessKeyId, region } = credentialOf(request);
  if (request.host !== hostOfTokens(region)) return denied(`the host of the token is not ${hostOfTokens('REGION')}`);
  return accepted({ name: accessKeyId, expiresAtMs: Number.POSITIVE_INFINITY }, authorizationId);
}

/** Counts from the end, because the name of a user may contain slashes. */
function credentialOf({ query }: SignedRequest): { readonly accessKeyId: string; readonly region: string } {
  const parts = (query.get(CREDENTIAL) ?? '').split('/');
  return { accessKeyId: parts.slice(0, -4).join('/'), region: parts.at(-3) ?? '' };
}

const timeMsOf = (date = ''): number => Date.parse(date.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, '$1-$2-$3:$4:'));

function formProblem(request: SignedRequest): string | undefined {
  const { query, signature } = request;
  for (const [name, value] of FIXED_PARAMETERS) if (query.get(name) !== value) return `${name} is not ${value}`;
  const date = query.get(DATE) ?? '';
  const timeMs = timeMsOf(date);
  if (!/^\d{8}T/.test(date) || Number.isNaN(timeMs) || dateText(timeMs) !== date)
    return `${DATE} is not a time such as 20301231T235959Z`;
  const { accessKeyId, region } = credentialOf(request);
  if (region === '' || query.get(CREDENTIAL) !== `${accessKeyId}/${scopeOf(date, region)}`)
    return `${CREDENTIAL} is not KEY/${scopeOf('DAY', 'REGION')}, with the day of ${DATE}`;
  // A signer may send the remaining lifetime of its keys, with a fraction.
  const seconds = query.get(EXPIRES) ?? '';
  if (!/^\d+(?:\.\d+)?$/.test(seconds) || Number(seconds) > MAX_LIFETIME_SECONDS)
    return `${EXPIRES} is not a number of seconds from 0 to ${MAX_LIFETIME_SECONDS}`;
  return /^[\da-f]{64}$/.test(signature) ? undefined : 'the signature does not consist of 64 hexadecimal digits';
}

function signatureProblem(request: SignedRequest, { secrets, nowMs }: Circumstances): string | undefined {
  const { accessKeyId, region } = credentialOf(request);
  const secret = secrets.get(accessKeyId);
  // An unknown user takes as long as a known one.
  const isRight = timingSafeEqual(Buffer.from(signatureOf(request, region, secret ?? '')), Buffer.from(request.signature));
  if (!isRight || secret === undefined)
    return "the keys are wrong; use a user's name as the access key id, and its password as the secret key";
  const signedAtMs = timeMsOf(request.query.get(DATE));
  const expiresAtMs = signedAtMs + 1000 * Number(request.query.get(EXPIRES));
  const now = `and it is ${dateText(nowMs)} on the broker's machine`;
  if (nowMs > expiresAtMs) return `the signature expired at ${dateText(expiresAtMs)}, ${now}; sign each login anew`;
  if (signedAtMs > nowMs + MAX_AHEAD_MS) return `the signature is from ${dateText(signedAtMs)}, ${now}; check the client's clock`;
  return undefined;
}
