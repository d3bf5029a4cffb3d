/** The client side of Amazon MSK's IAM login. */
import { type SaslResponder, createBearerResponder } from '../sasl-client.ts';
import {
  getIamTokenSigningHost,
  encodeIamJson,
  parseIamJsonMembers,
  encodeIamToken,
  IAM_PAYLOAD_VERSION,
} from './messages.ts';
import { type AwsKeys, signRequest } from './signature.ts';

/**
 * Signs a login with `keys`, and returns the responder that sends it as OAUTHBEARER or AWS_MSK_IAM.
 * `host` is the broker's name, without its port.
 */
export function createIamResponder(
  mechanism: string,
  keys: AwsKeys,
  host: string,
  region: string,
  nowMs: number,
): SaslResponder {
  if (mechanism === 'OAUTHBEARER') {
    const request = signRequest(keys, getIamTokenSigningHost(region), region, nowMs);
    // No SASL extensions are sent.
    return createBearerResponder(encodeIamToken(request), []);
  }

  const unsentMessages = [encodeIamJson(signRequest(keys, host, region, nowMs))];
  return (challenge) => {
    if (unsentMessages.length === 0 && parseIamJsonMembers(challenge) === undefined) {
      throw new Error(`its response to ${mechanism} is not JSON of version ${IAM_PAYLOAD_VERSION}`);
    }
    return unsentMessages.shift();
  };
}
