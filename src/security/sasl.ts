/** The SASL configuration of a listener. Its clients must authenticate before they send other requests. */
import type { BrokerConfigs } from '../config/reader.ts';
import { splitCommaList } from '../config/list.ts';
import { SettingsError } from '../config/settings-error.ts';
import { sortLikeJavaHashMap } from '../wire/java-hash.ts';
import { IAM } from './login-modules.ts';
import { Authentication, type Identity, type OfferedMechanism } from './sasl/authentication.ts';
import type { MechanismSetup, Sources } from './sasl/mechanism.ts';
import { MECHANISMS } from './sasl/mechanisms.ts';
import { iam, iamAsBearer } from './sasl/msk-iam.ts';
import { listenerConfig, loginModule, mechanismSettings } from './sasl/settings.ts';

export interface ListenerSasl {
  /** The largest size of a SASL token, in bytes. */
  readonly maxReceiveBytes: number;
  /** How long the response to a failed authentication is delayed. */
  readonly failureDelayMs: number;
  /** Called for each connection, and again for each re-authentication, with the previous identity as `before`. */
  authenticate(before?: Identity): Authentication;
}

const ENABLED = 'sasl.enabled.mechanisms';
const BEARER = 'OAUTHBEARER';
const MAX_REAUTH = 'connections.max.reauth.ms';

/** Throws SettingsError. */
export function saslOf(listenerName: string, settings: BrokerConfigs, sources: Sources): ListenerSasl {
  const names = splitCommaList(listenerConfig(settings, listenerName, ENABLED) ?? '');
  // IAM has a second form, unless the listener uses OAUTHBEARER for tokens of its own.
  const hasIamTokens =
    names.includes(IAM) && !(names.includes(BEARER) && loginModule(settings, listenerName, BEARER) !== undefined);
  const offer = (name: string): OfferedMechanism => {
    if (name === BEARER && hasIamTokens) return offeredBy(IAM, iamAsBearer, listenerName, settings, sources);
    return offeredBy(name, name === IAM ? iam : MECHANISMS.get(name), listenerName, settings, sources);
  };
  const ordered = sortLikeJavaHashMap([...new Set(hasIamTokens ? [...names, BEARER] : names)], (name) => name);
  if (ordered.length === 0) throw new SettingsError(`Listener ${listenerName} requires SASL, but ${ENABLED} is empty; ${OFFER}`);
  const offered = new Map(ordered.map((name) => [name, offer(name)]));
  return {
    maxReceiveBytes: settings.int('sasl.server.max.receive.size'),
    failureDelayMs: settings.int('connection.failed.authentication.delay.ms'),
    authenticate: (before) => new Authentication(offered, before),
  };
}

const OFFER = `set ${ENABLED} to some of ${[...MECHANISMS.keys()].join(', ')}`;

function offeredBy(
  mechanism: string,
  setup: MechanismSetup | undefined,
  listenerName: string,
  settings: BrokerConfigs,
  sources: Sources,
): OfferedMechanism {
  if (setup === undefined) {
    const isSet = [...settings.explicit().keys()].some((name) => name.endsWith(ENABLED));
    const why = isSet ? ENABLED : `the default of ${ENABLED}`;
    throw new SettingsError(`Listener ${listenerName} offers ${mechanism} (${why}), which is not supported; ${OFFER}`);
  }
  const found = mechanismSettings(settings, listenerName, mechanism, sources);
  const maxReauth = found.config(MAX_REAUTH) ?? '0';
  if (!/^[+-]?\d+$/.test(maxReauth.trim()))
    throw new SettingsError(`Invalid value ${maxReauth} for configuration ${MAX_REAUTH}: Not a number of type LONG`);
  return { begin: setup(found), maxReauthMs: Number(maxReauth) };
}
