/**
 * Collects warnings about settings. Those with the same cause and source share a sentence. Secrets
 * are hidden.
 */
import { pluralize } from '../../basics/plural.ts';
import { isClientAuthSetting, resolveListenerProtocols } from '../../config/listener-protocols.ts';
import type { ConfigFact } from '../../wire/generated/configs.ts';
import { findClosestName } from '../../basics/nearest-name.ts';

/** Returns the value as messages show it: hidden if it is or contains a secret. */
export function redactSettingValue(definition: ConfigFact, text: string): string {
  const isSecret =
    definition.sensitive === true ||
    definition.type === 'PASSWORD' ||
    /passw|secret|:\/\/[^/\s]*:[^/\s]*@/i.test(text);
  return isSecret ? '[hidden]' : text;
}

/**
 * Warns of settings for users, certificates and ACLs that have no effect without SASL, TLS or an
 * authorizer, as in Apache Kafka.
 */
export function findIneffectiveSecuritySettings(
  explicitSettings: ReadonlyMap<string, string>,
): string[] {
  const protocols = [...resolveListenerProtocols(explicitSettings).values()];
  const hasSasl = protocols.some((protocol) => protocol.startsWith('SASL'));
  const hasTls = protocols.some((protocol) => protocol.endsWith('SSL'));
  const hasAuthorizer = (explicitSettings.get('authorizer.class.name') ?? '').trim() !== '';

  const listIneffective = (
    isEnabled: boolean,
    isRelevant: (name: string, text: string) => boolean,
  ): string =>
    isEnabled
      ? ''
      : [...explicitSettings]
          .flatMap(([name, text]) => (isRelevant(name, text) ? [name] : []))
          .join(', ');

  const saslSettings = listIneffective(
    hasSasl,
    (name) =>
      name.includes('sasl.') &&
      /(?:^|\.)sasl\.(?:jaas\.config|enabled\.mechanisms|server\.callback\.handler\.class)$/.test(
        name,
      ),
  );
  const tlsSettings = listIneffective(
    hasTls,
    (name, text) => isClientAuthSetting(name) && asksForCertificates(text),
  );
  const aclSettings = listIneffective(
    hasAuthorizer,
    (name, text) =>
      name === 'super.users' ||
      (name === 'allow.everyone.if.no.acl.found' && !/^\s*true\s*$/i.test(text)),
  );

  const warnings: string[] = [];
  if (aclSettings !== '') {
    warnings.push(
      `ACLs are not enforced: authorizer.class.name is not set; without effect: ${aclSettings}`,
    );
  }
  if (saslSettings !== '') {
    warnings.push(
      `clients do not authenticate: no listener has SASL; without effect: ${saslSettings}`,
    );
  }
  if (tlsSettings !== '') {
    warnings.push(
      `clients need no certificate: no listener has TLS; without effect: ${tlsSettings}`,
    );
  }
  return [...warnings, ...findUnusedClientAuth(explicitSettings)];
}

/** Whether a value of `ssl.client.auth` is `required` or `requested`. */
const asksForCertificates = (text: string): boolean => text.trim().toLowerCase().startsWith('requ');

/**
 * Warns that `ssl.client.auth` does not apply to SASL_SSL listeners. They ask for certificates only
 * if the setting has the listener's prefix (KIP-684).
 */
function findUnusedClientAuth(explicitSettings: ReadonlyMap<string, string>): string[] {
  if (!asksForCertificates(explicitSettings.get('ssl.client.auth') ?? '')) return [];

  const missingNames = [...resolveListenerProtocols(explicitSettings)]
    .filter(([, protocol]) => protocol === 'SASL_SSL')
    .map(([listener]) => `listener.name.${listener.toLowerCase()}.ssl.client.auth`)
    .filter((name) => !explicitSettings.has(name));
  if (missingNames.length === 0) return [];

  return [
    `clients with SASL_SSL need no certificate: ssl.client.auth applies only to listeners with SSL; to demand one, set ${missingNames.join(', ')}`,
  ];
}

/**
 * The end of a warning, such as "has no effect", for one setting and for several. It follows the
 * settings' names and their origin.
 */
interface SettingProblem {
  readonly singular: string;
  readonly plural: string;
}

export const describeNoEffect = (suffix: string): SettingProblem => ({
  singular: `has no effect${suffix}`,
  plural: `have no effect${suffix}`,
});

export function describeReplacedValue(value: string, reason: string): SettingProblem {
  const text = `counts as ${value}: ${reason}`;
  return { singular: text, plural: text };
}

export class SettingsWarnings {
  readonly #warnings: string[] = [];
  readonly #groupsByOriginAndProblem = new Map<
    string,
    { readonly origin: string; readonly problem: SettingProblem; readonly names: Set<string> }
  >();
  readonly #unknownNames = new Set<string>();

  add(message: string): void {
    this.#warnings.push(message);
  }

  addForSetting(name: string, origin: string, problem: SettingProblem): void {
    const key = `${origin}\n${problem.singular}`;
    const group = this.#groupsByOriginAndProblem.getOrInsertComputed(key, () => ({
      origin,
      problem,
      names: new Set<string>(),
    }));
    group.names.add(name);
  }

  /** `name` is the name as the user wrote it, which may be an environment variable. */
  addUnknownSetting(name: string): void {
    this.#unknownNames.add(name);
  }

  /**
   * Returns all warnings as sentences. An unknown name gets the closest name in `knownConfigs` as a
   * suggestion. `resolveSettingName` maps a name as the user wrote it, such as a variable, to its
   * config name.
   */
  toMessages(
    knownConfigs: ReadonlyMap<string, unknown>,
    resolveSettingName: (originalName: string) => string,
  ): string[] {
    const messages = [...this.#warnings];
    for (const { origin, problem, names } of this.#groupsByOriginAndProblem.values()) {
      const problemText = pluralize(names.size, problem.singular, problem.plural);
      messages.push(`${[...names].join(', ')} (${origin}) ${problemText}`);
    }

    if (this.#unknownNames.size > 0) {
      const namesWithHints = [...this.#unknownNames].map((originalName) => {
        const suggestion = findClosestName(resolveSettingName(originalName), knownConfigs.keys());
        return suggestion === undefined
          ? originalName
          : `${originalName} (did you mean ${suggestion}?)`;
      });
      messages.push(
        `Apache Kafka has no such settings, so these have no effect: ${namesWithHints.join(', ')}`,
      );
    }

    return messages;
  }
}
