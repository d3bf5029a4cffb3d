/**
 * Builds the error for a custom class that validates tokens, which this broker cannot load. The
 * error recommends Apache Kafka's own validator rather than removing the setting, because a
 * listener without a handler accepts unsigned tokens.
 */
import type { MechanismSettings } from '../sasl/mechanism.ts';
import {
  ALLOW_ANY_AUDIENCE_CONFIG,
  ALLOW_ANY_ISSUER_CONFIG,
  ALLOWED_URLS_PROPERTY,
  AUDIENCE_CONFIG,
  ISSUER_CONFIG,
  mayContainSecret,
  REFRESH_CONFIG,
  SUBJECT_CLAIM_CONFIG,
  URL_CONFIG,
  VALIDATOR_LIMITS,
} from './signed-token-settings.ts';

export const HANDLER_CLASS_CONFIG = 'sasl.server.callback.handler.class';

const SIGNED_HANDLER_CLASS =
  'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler';

/** Apache Kafka's settings that replace a handler. A value in angle brackets is a placeholder. */
interface Replacement {
  readonly keysUrl: string;
  readonly otherSettings: readonly string[];
  /** Sentences to append to the error, each without its full stop. */
  readonly notes: readonly string[];
}

const UNKNOWN_ISSUER_SETTING = `${ISSUER_CONFIG}=<issuer>`;

const GENERAL_REPLACEMENT: Replacement = {
  keysUrl: '<URL>',
  otherSettings: [UNKNOWN_ISSUER_SETTING, `${AUDIENCE_CONFIG}=<audience>`],
  notes: [],
};

/**
 * Returns the error message for the handler `className`, with the settings that can replace it.
 * `prefix` is the prefix of these settings, such as `listener.name.external.oauthbearer.`.
 */
export function explainCustomHandler(
  className: string,
  prefix: string,
  settings: MechanismSettings,
): string {
  const { keysUrl, otherSettings, notes } = className.startsWith('io.strimzi.')
    ? translateStrimziOptions(settings)
    : GENERAL_REPLACEMENT;

  const assignments = [
    `${HANDLER_CLASS_CONFIG}=${SIGNED_HANDLER_CLASS}`,
    `${URL_CONFIG}=${keysUrl}`,
    ...otherSettings,
  ].map((assignment) => prefix + assignment);

  return [
    `${prefix}${HANDLER_CLASS_CONFIG} is ${className}, which cannot be loaded, since Blumfeld runs no Java`,
    'Without a handler, anyone could log in with unsigned tokens',
    `To check signed tokens, set ${assignments.join(' ')} and add -D${ALLOWED_URLS_PROPERTY}=${keysUrl} to KAFKA_OPTS`,
    VALIDATOR_LIMITS,
    ...notes,
  ].join('. ');
}

const STRIMZI_URL_OPTION = 'oauth.jwks.endpoint.uri';
const STRIMZI_USER_OPTION = 'oauth.username.claim';
const STRIMZI_DEFAULT_REFRESH_SECONDS = 300;

/** Options that refuse tokens or change principals, and that Apache Kafka's validator lacks. */
const STRIMZI_ONLY_OPTIONS = [
  'oauth.custom.claim.check',
  'oauth.check.access.token.type',
  'oauth.valid.token.type',
  'oauth.introspection.endpoint.uri',
  'oauth.userinfo.endpoint.uri',
  'oauth.jwks.expiry.seconds',
  'oauth.username.prefix',
  'oauth.fallback.username.claim',
  'oauth.groups.claim',
];

/** Apache Kafka's login module has these options without `oauth.`. */
const STRIMZI_TLS_OPTIONS = ['location', 'password', 'type', 'certificates'].map(
  (name) => `oauth.ssl.truststore.${name}`,
);

type OptionReader = (name: string) => string | undefined;

/**
 * Translates Strimzi's `oauth.*` options to the settings of Apache Kafka's validator. Source:
 * JaasServerOauthValidatorCallbackHandler of strimzi-kafka-oauth.
 */
function translateStrimziOptions(settings: MechanismSettings): Replacement {
  const read: OptionReader = (name) =>
    settings.getSystemProperty(name) ?? settings.loginModule?.options.get(name);
  const isSet = (name: string): boolean => read(name) !== undefined;

  const refreshSeconds =
    Number(read('oauth.jwks.refresh.seconds')) || STRIMZI_DEFAULT_REFRESH_SECONDS;
  const userClaim = read(STRIMZI_USER_OPTION);
  // Strimzi reads a value that begins with `[` as a path to a nested claim.
  const isUserClaimNested = userClaim?.startsWith('[') === true;
  const otherSettings = [
    translateIssuerCheck(read),
    translateAudienceCheck(read),
    `${REFRESH_CONFIG}=${refreshSeconds * 1000}`,
  ];
  if (userClaim !== undefined && !isUserClaimNested) {
    otherSettings.push(`${SUBJECT_CLAIM_CONFIG}=${userClaim}`);
  }

  const notes: string[] = [];
  const lostOptions = STRIMZI_ONLY_OPTIONS.filter(isSet);
  if (isUserClaimNested) lostOptions.push(STRIMZI_USER_OPTION);
  if (lostOptions.length > 0) {
    notes.push(`These options of Strimzi have no counterpart: ${lostOptions.join(', ')}`);
  }

  const renamings = STRIMZI_TLS_OPTIONS.filter(isSet).map(
    (name) => `${name} to ${name.slice('oauth.'.length)}`,
  );
  if (renamings.length > 0) notes.push(`In the login module, rename ${renamings.join(', ')}`);
  notes.push("Strimzi's variables, such as OAUTH_CHECK_AUDIENCE, were not read: carry them over");

  const url = read(STRIMZI_URL_OPTION);
  const keysUrl = url === undefined || mayContainSecret(url) ? `<${STRIMZI_URL_OPTION}>` : url;
  return { keysUrl, otherSettings, notes };
}

function translateIssuerCheck(read: OptionReader): string {
  const issuer = read('oauth.valid.issuer.uri');
  if (issuer !== undefined) return `${ISSUER_CONFIG}=${issuer}`;

  const isTurnedOff = /^(?:false|no?|0)$/i.test(read('oauth.check.issuer') ?? '');
  return isTurnedOff ? `${ALLOW_ANY_ISSUER_CONFIG}=true` : UNKNOWN_ISSUER_SETTING;
}

function translateAudienceCheck(read: OptionReader): string {
  if (/^(?:true|yes|y|1)$/i.test(read('oauth.check.audience') ?? '')) {
    return `${AUDIENCE_CONFIG}=${read('oauth.client.id') ?? '<audience>'}`;
  }

  // Strimzi's audience check is off by default. But if the URL of the keys was not found either,
  // both may be set elsewhere, such as in variables. Then the advice keeps the check.
  return read(STRIMZI_URL_OPTION) === undefined
    ? `${AUDIENCE_CONFIG}=<audience>`
    : `${ALLOW_ANY_AUDIENCE_CONFIG}=true`;
}
