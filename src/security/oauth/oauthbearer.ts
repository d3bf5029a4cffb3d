/**
 * OAUTHBEARER (RFC 7628, KIP-255, KIP-768): clients authenticate with a bearer token.
 *
 * As in Apache Kafka, only unsecured tokens are accepted if `sasl.server.callback.handler.class` is
 * not set. Such tokens are meant for development.
 */
import { SettingsError } from '../../config/settings-error.ts';
import type { Clock } from '../../world/clock.ts';
import type {
  SaslExchange,
  MechanismSettings,
  MechanismSetup,
  SaslStep,
} from '../sasl/mechanism.ts';
import { type BearerToken, type TokenCheck, TokenRefused } from './bearer-token.ts';
import { explainCustomHandler, HANDLER_CLASS_CONFIG } from './custom-handler.ts';
import { KeySet } from './key-set.ts';
import { readKeySetSettings, readSignedTokenSettings } from './signed-token-settings.ts';
import { createUnsecuredTokenCheck } from './unsecured-tokens.ts';

const SIGNED_HANDLER_PATTERN =
  /^org\.apache\.kafka\.common\.security\.oauthbearer\.(?:secured\.)?OAuthBearerValidatorCallbackHandler$/;

const UNSECURED_HANDLER_PATTERN = /\.OAuthBearerUnsecuredValidatorCallbackHandler$/;

/**
 * The client's response to an error message about its token (RFC 7628). The authentication fails
 * only after this response.
 */
const ERROR_ACKNOWLEDGEMENT = '\x01';

/**
 * The parts of a client's first message that the broker uses. SASL extensions (KIP-342) are
 * ignored.
 */
interface ClientMessage {
  readonly token: string;
  /** Empty unless the client requests a specific principal. It must be the token's principal. */
  readonly authorizationId: string;
}

const KEY_PATTERN = '[A-Za-z]+';
const VALUE_PATTERN = '[\\x21-\\x7E \\t\\r\\n]+';
const NAME_PATTERN = '(?:[\\x01-\\x2B\\x2D-\\x3C\\x3E-\\x7F]|=2C|=3D)+';

const MESSAGE_PATTERN = new RegExp(
  `^n,(?:a=(${NAME_PATTERN}))?,\\x01((?:${KEY_PATTERN}=${VALUE_PATTERN}\\x01)*)\\x01$`,
);

const BEARER_PATTERN = /^bearer +([-_~+/.a-zA-Z0-9]+=*)$/i;

/** Returns undefined if the message is invalid. */
export function readClientMessage(bytes: Buffer): ClientMessage | undefined {
  const [, authorizationId = '', pairs = ''] = MESSAGE_PATTERN.exec(bytes.toString('utf8')) ?? [];
  const auth = pairs.split('\x01').findLast((pair) => pair.startsWith('auth='));
  const token = BEARER_PATTERN.exec(auth?.slice('auth='.length) ?? '')?.[1];
  return token === undefined ? undefined : { token, authorizationId };
}

export const setUpOAuthBearer: MechanismSetup = (settings) => {
  const createTokenCheck = selectTokenCheckFactory(settings);
  return ({ clock }) => createExchange(createTokenCheck(clock), () => clock.now());
};

function selectTokenCheckFactory(settings: MechanismSettings): (clock: Clock) => TokenCheck {
  const { listenerName, mechanism, loginModule } = settings;
  const prefix = `listener.name.${listenerName.toLowerCase()}.${mechanism.toLowerCase()}.`;
  if (loginModule === undefined) {
    throw new SettingsError(
      `Listener ${listenerName} offers ${mechanism}, which needs one login module; ` +
        `set ${prefix}sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;`,
    );
  }

  const handler = settings.getConfig(HANDLER_CLASS_CONFIG)?.trim() ?? '';
  if (handler === '' || UNSECURED_HANDLER_PATTERN.test(handler)) {
    const checkToken = createUnsecuredTokenCheck(loginModule.options, `${prefix}sasl.jaas.config`);
    return () => checkToken;
  }
  if (SIGNED_HANDLER_PATTERN.test(handler)) return createSignedTokenCheckFactory(settings);

  throw new SettingsError(explainCustomHandler(handler, prefix, settings));
}

/**
 * Sets up the check of signed tokens. All clients of the listener share one cache of the token
 * server's keys. The JWT library is loaded when the first client authenticates.
 */
function createSignedTokenCheckFactory(settings: MechanismSettings): (clock: Clock) => TokenCheck {
  const tokenSettings = readSignedTokenSettings(settings);
  const { documentFetcher, stopSignal } = settings;
  const options = { ...readKeySetSettings(settings), documentFetcher, stopSignal };
  let keySet: KeySet | undefined;

  return (clock) => {
    keySet ??= new KeySet({ ...options, clock });
    const keys = keySet;
    return async (token, nowMs) => {
      const { checkSignedToken } = await import('./signed-tokens.ts');
      return checkSignedToken(token, nowMs, keys, tokenSettings);
    };
  };
}

function createExchange(checkToken: TokenCheck, now: () => number): SaslExchange {
  /** The error message that the client has received; undefined if its token was not rejected. */
  let sentError: string | undefined;
  let refusalReason: string | undefined;

  const refuse = (error: unknown): SaslStep => {
    if (!(error instanceof TokenRefused)) throw error;

    const { missingScope } = error;
    refusalReason = `its token is refused: ${error.message}`;
    sentError =
      missingScope === undefined
        ? '{"status":"invalid_token"}'
        : `{"status":"insufficient_scope", "scope":"${missingScope}"}`;
    return { kind: 'challenge', token: Buffer.from(sentError) };
  };

  return {
    evaluateResponse: (bytes) => {
      if (sentError !== undefined && bytes.toString('latin1') === ERROR_ACKNOWLEDGEMENT) {
        return { kind: 'refused', message: sentError, reason: refusalReason };
      }

      const message = readClientMessage(bytes);
      if (message === undefined) return { kind: 'refused' };

      const accept = (token: BearerToken): SaslStep =>
        acceptBearerToken(token, message.authorizationId);
      try {
        const token = checkToken(message.token, now());
        return token instanceof Promise ? token.then(accept).catch(refuse) : accept(token);
      } catch (error) {
        return refuse(error);
      }
    },
  };
}

export function acceptBearerToken(
  { name, expiresAtMs }: BearerToken,
  authorizationId: string,
): SaslStep {
  if (authorizationId !== '' && authorizationId !== name) {
    const message =
      `Authentication failed: Client requested an authorization id (${authorizationId}) ` +
      `that is different from the token's principal name (${name})`;
    return { kind: 'refused', message };
  }

  return { kind: 'done', token: Buffer.alloc(0), principal: { type: 'User', name }, expiresAtMs };
}
