/**
 * The settings for signed tokens. As in Apache Kafka 4.4, keys are read only from URLs that a Java
 * system property allows. Otherwise, users who may change configs could make the broker read
 * arbitrary files or servers.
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

const URL_CONFIG = 'sasl.oauthbearer.jwks.endpoint.url';
const ISSUER_CONFIG = 'sasl.oauthbearer.expected.issuer';
const AUDIENCE_CONFIG = 'sasl.oauthbearer.expected.audience';
const ALLOW_ANY_ISSUER_CONFIG = 'sasl.oauthbearer.allow.unverified.issuer';
const ALLOW_ANY_AUDIENCE_CONFIG = 'sasl.oauthbearer.allow.unverified.audience';
const VALIDATOR_CONFIG = 'sasl.oauthbearer.jwt.validator.class';
const SUPPORTED_VALIDATOR_PATTERN = /\.(?:Default|Broker)JwtValidator$/;

const ALLOWED_URLS_PROPERTY = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';

/** Throws SettingsError. */
export function readSignedTokenSettings(settings: MechanismSettings): SignedTokenSettings {
  const validator = readString(settings, VALIDATOR_CONFIG);
  if (validator !== '' && !SUPPORTED_VALIDATOR_PATTERN.test(validator)) {
    throwSettingsError(
      settings,
      `${VALIDATOR_CONFIG} is ${validator}, which is not supported; remove it`,
    );
  }

  const issuer = readString(settings, ISSUER_CONFIG);
  const audience = splitCommaList(readString(settings, AUDIENCE_CONFIG));
  const isTrue = (name: string): boolean => readString(settings, name).toLowerCase() === 'true';

  if (audience.length === 0 && !isTrue(ALLOW_ANY_AUDIENCE_CONFIG)) {
    throwSettingsError(
      settings,
      `the expected audience of tokens is not set; set ${AUDIENCE_CONFIG}, or ${ALLOW_ANY_AUDIENCE_CONFIG}=true to accept any`,
    );
  }
  if (issuer === '' && !isTrue(ALLOW_ANY_ISSUER_CONFIG)) {
    throwSettingsError(
      settings,
      `the expected issuer of tokens is not set; set ${ISSUER_CONFIG}, or ${ALLOW_ANY_ISSUER_CONFIG}=true to accept any`,
    );
  }

  return {
    issuer: issuer === '' ? undefined : issuer,
    audience,
    clockSkewSeconds: readNumber(settings, 'sasl.oauthbearer.clock.skew.seconds'),
    scopeClaimName: readString(settings, 'sasl.oauthbearer.scope.claim.name') || 'scope',
    subjectClaimName: readString(settings, 'sasl.oauthbearer.sub.claim.name') || 'sub',
  };
}

/** Throws SettingsError. */
export function readKeySetSettings(settings: MechanismSettings): JwksSettings {
  const url = readString(settings, URL_CONFIG);
  if (url === '') {
    throwSettingsError(
      settings,
      `the address of the token server's keys is not set; set ${URL_CONFIG}`,
    );
  }
  if (!/^(?:https?|file):/i.test(url) || !URL.canParse(url)) {
    throwSettingsError(
      settings,
      `${URL_CONFIG} is ${url}, which is not an http, https or file URL`,
    );
  }

  const allowedUrls = (settings.getSystemProperty(ALLOWED_URLS_PROPERTY) ?? '').split(',');
  if (!allowedUrls.some((allowedUrl) => allowedUrl.trim() === url)) {
    throwSettingsError(
      settings,
      `${URL_CONFIG} is ${url}, which is not allowed; add -D${ALLOWED_URLS_PROPERTY}=${url} to KAFKA_OPTS`,
    );
  }

  return {
    url,
    tls: readTlsFromJaas(settings),
    refreshMs: readNumber(settings, 'sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    retryBackoffMs: readNumber(settings, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryBackoffMaxMs: readNumber(settings, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  };
}

/**
 * As in Apache Kafka, these options configure TLS for the token server, not the stores of the
 * listeners.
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
