/** The TLS configuration of a listener: its own certificates, and its requirements for clients' certificates. */
import { X509Certificate } from 'node:crypto';
import type { BrokerConfigs } from '../config/reader.ts';
import { createListenerConfigReader } from '../config/listener-configs.ts';
import { ANONYMOUS_PRINCIPAL } from '../wire/principal.ts';
import type { Principal } from '../wire/requester.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { Files } from '../world/files.ts';
import type { TlsPeer, TlsServerTerms, TlsTerms } from '../world/network.ts';
import { distinguishedName } from './distinguished-name.ts';
import { type AllowedChanges, namesProblem } from './key-store-names.ts';
import { principalMapping } from './principal-mapping.ts';
import { fingerprintOf, type ListenerTerms, serverTermsOf } from './tls-configs.ts';

const REMEDY = 'restart the broker to apply it, or allow such changes with ssl.allow.dn.changes and ssl.allow.san.changes';

export class ListenerTls {
  /** Called with an error message if changed configs cannot be applied. */
  onProblem: (sentence: string) => void = () => undefined;
  readonly #listenerName: string;
  readonly #files: Files;
  readonly #userOf: (distinguishedName: string) => string;
  readonly #allowed: AllowedChanges;
  #terms: ListenerTerms;
  #fingerprint: string;
  /** The certificates and the time of the last expiry check. */
  #expiryCheck: { readonly at: TlsServerTerms | undefined; readonly ms: number } = { at: undefined, ms: 0 };

  /** Throws SettingsError. */
  constructor(listenerName: string, settings: BrokerConfigs, files: Files) {
    this.#listenerName = listenerName;
    this.#files = files;
    const configs = createListenerConfigReader(settings, listenerName);
    this.#userOf = principalMapping(configs.string('ssl.principal.mapping.rules'));
    this.#allowed = { subjects: configs.boolean('ssl.allow.dn.changes'), hosts: configs.boolean('ssl.allow.san.changes') };
    this.#fingerprint = fingerprintOf(configs, files);
    this.#terms = serverTermsOf(configs, files, listenerName);
  }

  get terms(): TlsServerTerms {
    return this.#terms;
  }

  /** Applies the current configs. Must be called after each config change. Reads stores again if their files have changed. */
  configure(all: Pick<BrokerConfigs, 'explicit'>): void {
    const configs = createListenerConfigReader(all, this.#listenerName);
    const fingerprint = fingerprintOf(configs, this.#files);
    if (fingerprint === this.#fingerprint) return;
    this.#fingerprint = fingerprint;
    try {
      const terms = serverTermsOf(configs, this.#files, this.#listenerName);
      const problem = this.#refusalOf(terms);
      if (problem === undefined) this.#terms = terms;
      else this.#reportUnchanged(`${problem}; ${REMEDY}`);
    } catch (error) {
      this.#reportUnchanged(getErrorMessage(error));
    }
  }

  /** Returns Kafka's error message if these configs cannot replace the current ones. Throws SettingsError. */
  problemOf(all: Pick<BrokerConfigs, 'explicit'>): string | undefined {
    const configs = createListenerConfigReader(all, this.#listenerName);
    const hasKeys = configs.optional('ssl.keystore.location') !== null || configs.optional('ssl.keystore.key') !== null;
    if (!hasKeys) return 'Cannot remove the SSL keystore from an existing listener for which a keystore was configured.';
    return this.#refusalOf(serverTermsOf(configs, this.#files, this.#listenerName));
  }

  #refusalOf({ entries, trusted }: ListenerTerms): string | undefined {
    const problem = namesProblem(this.#terms.entries, entries, this.#allowed);
    if (problem !== undefined || trusted === undefined || this.#terms.trusted !== undefined) return problem;
    return 'Cannot add SSL truststore to an existing listener for which no truststore was configured.';
  }

  #reportUnchanged(reason: string): void {
    this.onProblem(`TLS of listener ${this.#listenerName} is unchanged: ${reason}`);
  }

  /** Returns a warning if certificates have expired or will expire soon, at most once a day. */
  expiry(nowMs: number): string | undefined {
    const terms = this.#terms;
    if (terms === this.#expiryCheck.at && nowMs - this.#expiryCheck.ms < DAY_MS) return undefined;
    this.#expiryCheck = { at: terms, ms: nowMs };
    return expiryOf(terms, this.#listenerName, nowMs);
  }

  /** Returns the principal of a client that does not use SASL. Throws if the client may not connect. */
  principalOf(peer: TlsPeer | undefined): Principal {
    const [certificate] = peer?.certificates ?? [];
    return certificate === undefined ? ANONYMOUS_PRINCIPAL : { type: 'User', name: this.#userOf(distinguishedName(certificate)) };
  }
}

export const DAY_MS = 24 * 60 * 60 * 1000;
const SOON_DAYS = 30;

/** Clients reject expired certificates, and without this warning only they would report it. */
export function expiryOf({ identities }: TlsTerms, listenerName: string, nowMs: number): string | undefined {
  const ends = identities.map(({ certificates }) => Date.parse(new X509Certificate(certificates).validTo));
  const endMs = Math.min(...ends);
  if (!((endMs - nowMs) / DAY_MS < SOON_DAYS)) return undefined;
  const state = `${endMs <= nowMs ? 'expired' : 'expires'} on ${new Date(endMs).toISOString().slice(0, 10)}`;
  return `The certificate of listener ${listenerName} ${state}: renew it in its key store, which is read again when it changes`;
}
