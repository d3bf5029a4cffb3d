/**
 * The settings for signed tokens. As in Apache Kafka 4.4, keys are read only from URLs that a Java system property allows.
 * Otherwise, users who may change configs could make the broker read arbitrary files or servers.
 */
import { splitCommaList } from '../../config/list.ts';
import { createListenerConfigReader } from '../../config/listener-configs.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { TlsTerms } from '../../world/network.ts';
import type { MechanismSettings } from '../sasl/mechanism.ts';
import { termsOf } from '../tls-configs.ts';
import type { KeySetOptions } from './key-set.ts';
import type { SignedTokenSettings } from './signed-tokens.ts';

export type KeySettings = Pick<KeySetOptions, 'url' | 'tls' | 'refreshMs' | 'retryBackoffMs' | 'retryBackoffMaxMs'>;

const URL_CONFIG = 'sasl.oauthbearer.jwks.endpoint.url';
const ISSUER = 'sasl.oauthbearer.expected.issuer';
const AUDIENCE = 'sasl.oauthbearer.expected.audience';
const ANY_ISSUER = 'sasl.oauthbearer.allow.unverified.issuer';
const ANY_AUDIENCE = 'sasl.oauthbearer.allow.unverified.audience';
const VALIDATOR = 'sasl.oauthbearer.jwt.validator.class';
const VALIDATORS = /\.(?:Default|Broker)JwtValidator$/;

const ALLOWED_URLS = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';

/** Throws SettingsError. */
export function signedTokenSettings(settings: MechanismSettings): SignedTokenSettings {
  const validator = textOf(settings, VALIDATOR);
  if (validator !== '' && !VALIDATORS.test(validator)) {
    fail(settings, `${VALIDATOR} is ${validator}, which is not supported; remove it`);
  }
  const issuer = textOf(settings, ISSUER);
  const audience = splitCommaList(textOf(settings, AUDIENCE));
  const isTrue = (name: string): boolean => textOf(settings, name).toLowerCase() === 'true';
  if (audience.length === 0 && !isTrue(ANY_AUDIENCE)) {
    fail(settings, `the expected audience of tokens is not set; set ${AUDIENCE}, or ${ANY_AUDIENCE}=true to accept any`);
  }
  if (issuer === '' && !isTrue(ANY_ISSUER)) {
    fail(settings, `the expected issuer of tokens is not set; set ${ISSUER}, or ${ANY_ISSUER}=true to accept any`);
  }
  return {
    issuer: issuer === '' ? undefined : issuer,
    audience,
    clockSkewSeconds: numberOf(settings, 'sasl.oauthbearer.clock.skew.seconds'),
    scopeClaim: textOf(settings, 'sasl.oauthbearer.scope.claim.name') || 'scope',
    subClaim: textOf(settings, 'sasl.oauthbearer.sub.claim.name') || 'sub',
  };
}

/** Throws SettingsError. */
export function keySettings(settings: MechanismSettings): KeySettings {
  const url = textOf(settings, URL_CONFIG);
  if (url === '') fail(settings, `the address of the token server's keys is not set; set ${URL_CONFIG}`);
  if (!/^(?:https?|file):/i.test(url) || !URL.canParse(url)) {
    fail(settings, `${URL_CONFIG} is ${url}, which is not an http, https or file URL`);
  }
  if (!(settings.systemProperty(ALLOWED_URLS) ?? '').split(',').some((allowed) => allowed.trim() === url)) {
    fail(settings, `${URL_CONFIG} is ${url}, which is not allowed; add -D${ALLOWED_URLS}=${url} to KAFKA_OPTS`);
  }
  return {
    url,
    tls: tlsOfJaas(settings),
    refreshMs: numberOf(settings, 'sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    retryBackoffMs: numberOf(settings, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryBackoffMaxMs: numberOf(settings, 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  };
}

/** As in Apache Kafka, these options configure TLS for the token server, not the stores of the listeners. */
function tlsOfJaas(settings: MechanismSettings): TlsTerms | undefined {
  const options = settings.module?.options ?? new Map<string, string>();
  if (![...options.keys()].some((name) => name.startsWith('ssl.'))) return undefined;
  try {
    return termsOf(createListenerConfigReader({ explicit: () => options }, settings.listenerName), settings.files);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    return fail(settings, `the options of its login module cannot be used: ${error.message}`);
  }
}

const textOf = (settings: MechanismSettings, name: string): string => settings.config(name)?.trim() ?? '';

function numberOf(settings: MechanismSettings, name: string): number {
  const text = textOf(settings, name);
  if (!/^\+?\d+$/.test(text)) fail(settings, `${name} is "${text}", which is not a number of at least 0`);
  return Number(text);
}

function fail({ listenerName, mechanism }: MechanismSettings, problem: string): never {
  throw new SettingsError(`Listener ${listenerName} offers ${mechanism}, but ${problem}`);
}
