/**
 * The settings for signed tokens. As in Apache Kafka 4.4, keys are read only from URLs that a Java
 * system property allows. Otherwise, users who may change configs could make the broker read
 * arbitrary files or servers. A broker that imitates an older release requires only the settings
 * that this release requires.
 */
import { splitCommaList } from '../../config/list.ts';
import { createListenerConfigReader } from '../../config/listener-configs.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { TlsTerms } from '../../world/network.ts';
import type { MechanismSettings } from '../sasl/mechanism.ts';
import { loadTlsOptions } from '../tls-configs.ts';
import type { KeySetOptions } from './key-set.ts';
import type { SignedTokenSettings } from './signed-tokens.ts';

export type JwksSettings = Pick<
  KeySetOptions,
  'url' | 'tls' | 'refreshMs' | 'retryBackoffMs' | 'retryBackoffMaxMs'
>;

export const URL_CONFIG = 'sasl.oauthbearer.jwks.endpoint.url';
export const ISSUER_CONFIG = 'sasl.oauthbearer.expected.issuer';
export const AUDIENCE_CONFIG = 'sasl.oauthbearer.expected.audience';
export const ALLOW_ANY_ISSUER_CONFIG = 'sasl.oauthbearer.allow.unverified.issuer';
export const ALLOW_ANY_AUDIENCE_CONFIG = 'sasl.oauthbearer.allow.unverified.audience';
export const SUBJECT_CLAIM_CONFIG = 'sasl.oauthbearer.sub.claim.name';
export const REFRESH_CONFIG = 'sasl.oauthbearer.jwks.endpoint.refresh.ms';
const VALIDATOR_CONFIG = 'sasl.oauthbearer.jwt.validator.class';
const SUPPORTED_VALIDATOR_PATTERN = /\.(?:Default|Broker)JwtValidator$/;

export const ALLOWED_URLS_PROPERTY = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';

/** A warning for each error that advises replacing a custom class with Apache Kafka's validator. */
export const VALIDATOR_LIMITS =
  "Apache Kafka's validator checks only a token's signature, times, issuer and audience, so it may admit clients that this class refuses";

/** Whether a URL has a user or a query. */
export const mayContainSecret = (url: string): boolean => /[@?]/.test(url);

/**
 * Reads what signed tokens are checked against, such as the expected issuer and audience. Throws
 * SettingsError.
 */
export function readSignedTokenSettings(settings: MechanismSettings): SignedTokenSettings {
  const validator = readString(settings, VALIDATOR_CONFIG);
  const isCustomValidator = validator !== '' && !SUPPORTED_VALIDATOR_PATTERN.test(validator);
  if (isCustomValidator && !settings.imitatesReleaseBefore(4, 1)) {
    throwSettingsError(
      settings,
      `${VALIDATOR_CONFIG} is ${validator}, which is not supported; remove it to use Apache Kafka's validator. ${VALIDATOR_LIMITS}`,
    );
  }

  const issuer = readString(settings, ISSUER_CONFIG);
  const audience = splitCommaList(readString(settings, AUDIENCE_CONFIG));
  const isTrue = (name: string): boolean => readString(settings, name).toLowerCase() === 'true';
  const allowsAnyAudience = audience.length === 0 && isTrue(ALLOW_ANY_AUDIENCE_CONFIG);
  // Only Apache Kafka 4.4 and later require an expected issuer and audience. Without them, older
  // releases accept any issuer, but only tokens without an audience.
  const demandsClaims = !settings.imitatesReleaseBefore(4, 4);

  if (demandsClaims && audience.length === 0 && !allowsAnyAudience) {
    throwSettingsError(
      settings,
      `the expected audience of tokens is not set; set ${AUDIENCE_CONFIG}, or ${ALLOW_ANY_AUDIENCE_CONFIG}=true to accept any`,
    );
  }
  if (demandsClaims && issuer === '' && !isTrue(ALLOW_ANY_ISSUER_CONFIG)) {
    throwSettingsError(
      settings,
      `the expected issuer of tokens is not set; set ${ISSUER_CONFIG}, or ${ALLOW_ANY_ISSUER_CONFIG}=true to accept any`,
    );
  }

  return {
    issuer: issuer === '' ? undefined : issuer,
    audience: allowsAnyAudience ? undefined : audience,
    clockSkewSeconds: readNumber(settings, 'sasl.oauthbearer.clock.skew.seconds'),
    scopeClaimName: readString(settings, 'sasl.oauthbearer.scope.claim.name') || 'scope',
    subjectClaimName: readString(settings, SUBJECT_CLAIM_CONFIG) || 'sub',
  };
}

/** Reads the URL of the token server's keys, and how they are fetched. Throws SettingsError. */
export function readKeySetSettings(settings: MechanismSettings): JwksSettings {
  const url = readString(settings, URL_CONFIG);
  if (url === '') {
    throwSettingsError(
      settings,
      `the address of the token server's keys is not set; set ${URL_CONFIG}`,
    );
  }

  const shownUrl = mayContainSecret(url) ? '[hidden]' : url;
  if (!/^(?:https?|file):/i.test(url) || !URL.canParse(url)) {
    throwSettingsError(
      settings,
      `${URL_CONFIG} is ${shownUrl}, which is not an http, https or file URL`,
    );
  }

  if (!isUrlAllowed(url, settings)) {
    throwSettingsError(
      settings,
      `${URL_CONFIG} is ${shownUrl}, which is not allowed; add -D${ALLOWED_URLS_PROPERTY}=${shownUrl} to KAFKA_OPTS`,
    );
  }

  return {
    url,
    tls: readTlsFromJaas(settings),
    refreshMs: readNumber(settings, REFRESH_CONFIG),
    retryBackoffMs: readNumber(settings, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryBackoffMaxMs: readNumber(settings, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  };
}

/**
 * Checks the URL against `ALLOWED_URLS_PROPERTY`. Apache Kafka 3.9 applies that list only if it is
 * set; from 4.0 on, it must be set.
 */
function isUrlAllowed(url: string, settings: MechanismSettings): boolean {
  if (settings.imitatesReleaseBefore(3, 9)) return true;

  const allowedUrls = settings.getSystemProperty(ALLOWED_URLS_PROPERTY);
  if (allowedUrls === undefined) return settings.imitatesReleaseBefore(4, 0);
  return allowedUrls.split(',').some((allowedUrl) => allowedUrl.trim() === url);
}

/**
 * As in Apache Kafka, the `ssl.` options of the login module configure TLS for the token server.
 * The key and trust stores of the listeners are not used for it.
 */
function readTlsFromJaas(settings: MechanismSettings): TlsTerms | undefined {
  const options = settings.loginModule?.options ?? new Map<string, string>();
  const hasTlsOptions = [...options.keys()].some((name) => name.startsWith('ssl.'));
  if (!hasTlsOptions) return undefined;

  try {
    // The module's options stand in for the broker's explicitly set configs.
    const configReader = createListenerConfigReader(
      { explicit: () => options },
      settings.listenerName,
    );
    return loadTlsOptions(configReader, settings.files);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    return throwSettingsError(
      settings,
      `the options of its login module cannot be used: ${error.message}`,
    );
  }
}

const readString = (settings: MechanismSettings, name: string): string =>
  settings.getConfig(name)?.trim() ?? '';

function readNumber(settings: MechanismSettings, name: string): number {
  const text = readString(settings, name);
  if (!/^\+?\d+$/.test(text)) {
    throwSettingsError(settings, `${name} is "${text}", which is not a number of at least 0`);
  }
  return Number(text);
}

function throwSettingsError(
  { listenerName, mechanism }: MechanismSettings,
  problem: string,
): never {
  throw new SettingsError(`Listener ${listenerName} offers ${mechanism}, but ${problem}`);
}
