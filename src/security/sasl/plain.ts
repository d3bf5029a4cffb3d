/**
 * PLAIN (RFC 4616). The options `user_<name>` of the login module define the users. Source: Kafka's
 * PlainSaslServer.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { requirePasswordsByUser } from '../login-modules.ts';
import type { SaslExchange, MechanismSetup, SaslStep } from './mechanism.ts';

const refuse = (message: string): SaslStep => ({ kind: 'refused', message });

export const setUpPlain: MechanismSetup = ({ listenerName, loginModule }) => {
  const users = requirePasswordsByUser(loginModule, 'PLAIN', listenerName);
  const passwordDigestByUser = new Map(
    [...users].map(([user, password]) => [user, hashPassword(password)]),
  );
  return () => createExchange(passwordDigestByUser);
};

/**
 * Passwords are compared as digests, which have equal lengths, so that the comparison does not
 * reveal the length of the password.
 */
const hashPassword = (text: string): Buffer => createHash('sha256').update(text).digest();

const DUMMY_DIGEST = hashPassword('');

function createExchange(passwordDigestByUser: ReadonlyMap<string, Buffer>): SaslExchange {
  return {
    evaluateResponse: (token) => {
      const parts = token.toString('utf8').split('\0');
      const [authorizationId, user, password] = parts;
      const isComplete =
        authorizationId !== undefined && user !== undefined && password !== undefined;
      if (!isComplete || parts.length > 3) {
        const reportedCount = Math.min(parts.length, 4);
        return refuse(`Invalid SASL/PLAIN response: expected 3 tokens, got ${reportedCount}`);
      }

      if (user === '') return refuse('Authentication failed: username not specified');
      if (password === '') return refuse('Authentication failed: password not specified');

      // The password of an unknown user is compared, too. A faster refusal would reveal which users
      // exist.
      const expectedDigest = passwordDigestByUser.get(user);
      const isPasswordCorrect = timingSafeEqual(
        hashPassword(password),
        expectedDigest ?? DUMMY_DIGEST,
      );
      if (!isPasswordCorrect || expectedDigest === undefined) {
        return refuse('Authentication failed: Invalid username or password');
      }

      if (authorizationId !== '' && authorizationId !== user) {
        return refuse(
          'Authentication failed: Client requested an authorization id that is different from username',
        );
      }

      return { kind: 'done', token: Buffer.alloc(0), principal: { type: 'User', name: user } };
    },
  };
}
