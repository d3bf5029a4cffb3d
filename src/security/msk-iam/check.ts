/**
 * Checks the message of an IAM login. A refusal repeats no text of the message, since a client may
 * have used real AWS keys from its machine. The session does not end when the signature expires:
 * otherwise, a test that advances the broker's time would lose its connections.
 */
import { timingSafeEqual } from 'node:crypto';
import { randomCanonicalUuid } from '../../wire/uuid.ts';
import type { Random } from '../../world/random.ts';
import { acceptBearerToken, readClientMessage } from '../oauth/oauthbearer.ts';
import type { SaslStep } from '../sasl/mechanism.ts';
import {
  getIamTokenSigningHost,
  decodeIamJson,
  decodeIamToken,
  IAM_PAYLOAD_VERSION,
} from './messages.ts';
import {
  CREDENTIAL_PARAMETER,
  DATE_PARAMETER,
  formatAmzDate,
  EXPIRES_PARAMETER,
  CONSTANT_QUERY_PARAMETERS,
  buildCredentialScope,
  computeSignature,
  type SignedRequest,
} from './signature.ts';

interface IamCheckContext {
  /** Secret keys by access key id. */
  readonly secrets: ReadonlyMap<string, string>;
  readonly nowMs: number;
  readonly random: Random;
}

/** The longest validity that AWS Signature Version 4 allows for a signed URL: seven days. */
const MAX_LIFETIME_SECONDS = 7 * 86_400;
const MAX_CLOCK_SKEW_MS = 15 * 60_000;

const denyAccess = (cause: string): SaslStep => ({
  kind: 'refused',
  message: `Access denied: ${cause}`,
});

export function authenticateIamJson(message: Buffer, context: IamCheckContext): SaslStep {
  const request = decodeIamJson(message);
  if (request === undefined) {
    return denyAccess(
      `the message is not a JSON object with a host and the version ${IAM_PAYLOAD_VERSION}`,
    );
  }

  const problem = findFormatProblem(request) ?? findSignatureProblem(request, context);
  if (problem !== undefined) return denyAccess(problem);

  const requestId = randomCanonicalUuid(context.random);
  const response = { version: IAM_PAYLOAD_VERSION, 'request-id': requestId };
  const token = Buffer.from(JSON.stringify(response));
  return {
    kind: 'done',
    token,
    principal: { type: 'User', name: parseCredential(request).accessKeyId },
  };
}

export function authenticateIamBearerToken(message: Buffer, context: IamCheckContext): SaslStep {
  const { token = '', authorizationId = '' } = readClientMessage(message) ?? {};
  const request = decodeIamToken(token);
  if (request === undefined) {
    return denyAccess(
      "the token is not a signed URL in base64url; create it with AWS's signer for MSK",
    );
  }

  const problem = findFormatProblem(request) ?? findSignatureProblem(request, context);
  if (problem !== undefined) return denyAccess(problem);

  const { accessKeyId, region } = parseCredential(request);
  if (request.host !== getIamTokenSigningHost(region)) {
    return denyAccess(`the host of the token is not ${getIamTokenSigningHost('REGION')}`);
  }

  return acceptBearerToken(
    { name: accessKeyId, expiresAtMs: Number.POSITIVE_INFINITY },
    authorizationId,
  );
}

/**
 * Splits `KEY/DAY/REGION/SERVICE/aws4_request` from the end, because the key is the name of a user,
 * which may contain slashes.
 */
function parseCredential({ query }: SignedRequest): {
  readonly accessKeyId: string;
  readonly region: string;
} {
  const parts = (query.get(CREDENTIAL_PARAMETER) ?? '').split('/');
  return { accessKeyId: parts.slice(0, -4).join('/'), region: parts.at(-3) ?? '' };
}

const parseAmzDate = (date = ''): number =>
  Date.parse(date.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, '$1-$2-$3:$4:'));

function findFormatProblem(request: SignedRequest): string | undefined {
  const { query, signature } = request;
  for (const [name, value] of CONSTANT_QUERY_PARAMETERS) {
    if (query.get(name) !== value) return `${name} is not ${value}`;
  }

  const date = query.get(DATE_PARAMETER) ?? '';
  const timeMs = parseAmzDate(date);
  if (!/^\d{8}T/.test(date) || Number.isNaN(timeMs) || formatAmzDate(timeMs) !== date) {
    return `${DATE_PARAMETER} is not a time such as 20301231T235959Z`;
  }

  const { accessKeyId, region } = parseCredential(request);
  const expectedCredential = `${accessKeyId}/${buildCredentialScope(date, region)}`;
  if (region === '' || query.get(CREDENTIAL_PARAMETER) !== expectedCredential) {
    const scopeTemplate = buildCredentialScope('DAY', 'REGION');
    return `${CREDENTIAL_PARAMETER} is not KEY/${scopeTemplate}, with the day of ${DATE_PARAMETER}`;
  }

  // Accepts a fraction, because a signer may send the remaining lifetime of its keys.
  const seconds = query.get(EXPIRES_PARAMETER) ?? '';
  if (!/^\d+(?:\.\d+)?$/.test(seconds) || Number(seconds) > MAX_LIFETIME_SECONDS) {
    return `${EXPIRES_PARAMETER} is not a number of seconds from 0 to ${MAX_LIFETIME_SECONDS}`;
  }

  return /^[\da-f]{64}$/.test(signature)
    ? undefined
    : 'the signature does not consist of 64 hexadecimal digits';
}

function findSignatureProblem(
  request: SignedRequest,
  { secrets, nowMs }: IamCheckContext,
): string | undefined {
  const { accessKeyId, region } = parseCredential(request);
  const secret = secrets.get(accessKeyId);

  // Computes a signature for an unknown user, too, so that the response time does not reveal which
  // users exist.
  const isSignatureValid = timingSafeEqual(
    Buffer.from(computeSignature(request, region, secret ?? '')),
    Buffer.from(request.signature),
  );
  if (!isSignatureValid || secret === undefined) {
    return "the keys are wrong; use a user's name as the access key id, and its password as the secret key";
  }

  const signedAtMs = parseAmzDate(request.query.get(DATE_PARAMETER));
  const expiresAtMs = signedAtMs + 1000 * Number(request.query.get(EXPIRES_PARAMETER));
  const currentTimeNote = `and it is ${formatAmzDate(nowMs)} on the broker's machine`;

  if (nowMs > expiresAtMs) {
    return `the signature expired at ${formatAmzDate(expiresAtMs)}, ${currentTimeNote}; sign each login anew`;
  }
  if (signedAtMs > nowMs + MAX_CLOCK_SKEW_MS) {
    return `the signature is from ${formatAmzDate(signedAtMs)}, ${currentTimeNote}; check the client's clock`;
  }

  return undefined;
}
