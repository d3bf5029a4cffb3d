/** Collects warnings about settings. Those with the same cause and source share a sentence. Secrets are hidden. */
import { getOrAdd } from '../../basics/map-entries.ts';
import { listenerProtocols } from '../../config/listener-protocols.ts';
import type { ConfigFact } from '../../wire/generated/configs.ts';
import { findClosestName } from '../../basics/nearest-name.ts';

/** Returns the value as messages show it: hidden if it is or contains a secret. */
export function shownValue(fact: ConfigFact, text: string): string {
  const isSecret = fact.sensitive === true || fact.type === 'PASSWORD' || /passw|secret|:\/\/[^/\s]*:[^/\s]*@/i.test(text);
  return isSecret ? '[hidden]' : text;
}

/** As in Apache Kafka, users, certificates and ACL settings have no effect without SASL, TLS and an authorizer. */
export function withoutEffect(explicit: ReadonlyMap<string, string>): string[] {
  const protocols = [...listenerProtocols(explicit).values()];
  const hasSasl = protocols.some((protocol) => protocol.startsWith('SASL'));
  const hasTls = protocols.some((protocol) => protocol.endsWith('SSL'));
  const hasAuthorizer = (explicit.get('authorizer.class.name') ?? '').trim() !== '';
  const idle = (isThere: boolean, isMeant: (name: string, text: string) => boolean): string =>
    isThere ? '' : [...explicit].flatMap(([name, text]) => (isMeant(name, text) ? [name] : [])).join(', ');
  const [ofUsers, ofCertificates, ofAuthorizer] = [
    idle(hasSasl, (name) => /(?:^|\.)sasl\.(?:jaas\.config|enabled\.mechanisms|server\.callback\.handler\.class)$/.test(name)),
    idle(hasTls, (name, text) => /(?:^|\.)ssl\.client\.auth$/.test(name) && /^\s*requ/i.test(text)),
    idle(
      hasAuthorizer,
      (name, text) => name === 'super.users' || (name === 'allow.everyone.if.no.acl.found' && !/^\s*true\s*$/i.test(text)),
    ),
  ];
  return [
    ...(ofAuthorizer === '' ? [] : [`ACLs are not enforced: authorizer.class.name is not set; without effect: ${ofAuthorizer}`]),
    ...(ofUsers === '' ? [] : [`clients do not authenticate: no listener has SASL; without effect: ${ofUsers}`]),
    ...(ofCertificates === '' ? [] : [`clients need no certificate: no listener has TLS; without effect: ${ofCertificates}`]),
  ];
}

export class SettingsRemarks {
  readonly #warnings: string[] = [];
  readonly #groups = new Map<string, { readonly origin: string; readonly what: string; readonly names: Set<string> }>();
  readonly #unknown = new Set<string>();

  say(sentence: string): void {
    this.#warnings.push(sentence);
  }

  /** `what` follows the names and their origin. Its first word, `is` or `has`, becomes plural for several names. */
  note(name: string, origin: string, what: string): void {
    const key = `${origin}\n${what}`;
    getOrAdd(this.#groups, key, () => ({ origin, what, names: new Set<string>() })).names.add(name);
  }

  /** `name` is the name as the user wrote it, which may be an environment variable. */
  unknown(name: string): void {
    this.#unknown.add(name);
  }

  /** `known` contains the valid config names. `settingOf` returns the config that corresponds to a name as the user wrote it. */
  sentences(known: ReadonlyMap<string, unknown>, settingOf: (written: string) => string): string[] {
    const sentences = [...this.#warnings];
    for (const { origin, what, names } of this.#groups.values()) {
      const remark = names.size === 1 ? what : what.replace(/^is /, 'are ').replace(/^has /, 'have ');
      sentences.push(`${[...names].join(', ')} (${origin}) ${remark}`);
    }
    if (this.#unknown.size > 0) {
      const listed = [...this.#unknown].map((written) => {
        const nearest = findClosestName(settingOf(written), known.keys());
        return nearest === undefined ? written : `${written} (did you mean ${nearest}?)`;
      });
      sentences.push(`Apache Kafka has no such settings, so these have no effect: ${listed.join(', ')}`);
    }
    return sentences;
  }
}
