/**
 * Amazon MSK's IAM login, as AWS_MSK_IAM and as OAUTHBEARER. The code that checks signatures is
 * loaded only when the first client logs in with it.
 */
import { IAM_MECHANISM, requirePasswordsByUser } from '../login-modules.ts';
import type { MechanismSetup } from './mechanism.ts';

/**
 * `authenticateIamJson` verifies the signed JSON of AWS_MSK_IAM, `authenticateIamBearerToken` an
 * OAUTHBEARER token.
 */
const createIamSetup =
  (checkName: 'authenticateIamJson' | 'authenticateIamBearerToken'): MechanismSetup =>
  ({ listenerName, loginModule, machineClock }) => {
    const secrets = requirePasswordsByUser(loginModule, IAM_MECHANISM, listenerName);

    return ({ random }) => ({
      evaluateResponse: async (token) => {
        // Copies the token, because the buffer of the request may be reused during the `await`.
        const message = Buffer.from(token);
        const checks = await import('../msk-iam/check.ts');
        // Clients sign with the machine's real time, even if the broker has a virtual clock.
        return checks[checkName](message, { secrets, random, nowMs: machineClock.now() });
      },
    });
  };

export const setUpIam = createIamSetup('authenticateIamJson');
export const setUpIamBearer = createIamSetup('authenticateIamBearerToken');
