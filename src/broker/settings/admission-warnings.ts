/** Warns where this broker may admit clients that Apache Kafka refuses with the same settings. */
import { pluralize } from '../../basics/plural.ts';
import { splitCommaList } from '../../config/list.ts';
import {
  isSaslProtocol,
  isTlsProtocol,
  resolveListenerProtocols,
} from '../../config/listener-protocols.ts';

/**
 * Warns if `sasl.oauthbearer.allow.unverified.audience` is on and no audience is expected. Call it
 * when a Kafka release before 4.4 is imitated, since those lack that setting.
 */
export function findAnyAudienceWarnings(explicitSettings: ReadonlyMap<string, string>): string[] {
  return [...explicitSettings].flatMap(([name, text]) => {
    const prefix = /^(.*)sasl\.oauthbearer\.allow\.unverified\.audience$/.exec(name)?.[1];
    if (prefix === undefined || text.trim().toLowerCase() !== 'true') return [];

    const audienceSetting = `${prefix}sasl.oauthbearer.expected.audience`;
    if (explicitSettings.get(audienceSetting)?.trim()) return [];
    return `${name}=true applies here, but the imitated release lacks it, and refuses tokens that have an audience unless it expects one; set ${audienceSetting}`;
  });
}

export const SCRAM_USERS_WARNING =
  'Apache Kafka would not admit the users in the options user_NAME of a ScramLoginModule; store them with kafka-configs, or with --add-scram of kafka-storage';

/**
 * Warns of `user_NAME` options in a SCRAM login module. The pattern does not match the modules that
 * Blumfeld writes itself, as for `--user`, because they put the names of options in quotes.
 */
export function findScramUserWarnings(explicitSettings: ReadonlyMap<string, string>): string[] {
  const hasUsers = [...explicitSettings].some(
    ([name, text]) =>
      name.includes('.scram-sha-') &&
      /\.scram-sha-\d+\.sasl\.jaas\.config$/.test(name) &&
      /\suser_/.test(text),
  );
  return hasUsers ? [SCRAM_USERS_WARNING] : [];
}

const HANDLER_SETTING = 'sasl.server.callback.handler.class';

/**
 * Returns the settings that name the validator of signed tokens, but lack the prefixes of a
 * listener and a mechanism. Apache Kafka ignores a handler without both prefixes.
 */
export const listUnprefixedValidators = (explicitSettings: ReadonlyMap<string, string>): string[] =>
  [...explicitSettings]
    .filter(
      ([name]) =>
        name.endsWith(HANDLER_SETTING) && !name.endsWith(`.oauthbearer.${HANDLER_SETTING}`),
    )
    .filter(([, text]) => text.includes('.OAuthBearerValidatorCallbackHandler'))
    .map(([name]) => name);

export const findUnprefixedValidatorWarnings = (
  explicitSettings: ReadonlyMap<string, string>,
): string[] =>
  listUnprefixedValidators(explicitSettings).map(
    (name) =>
      `Apache Kafka would not admit signed tokens, but unsigned ones, since it ignores ${name}; set listener.name.NAME.oauthbearer.${HANDLER_SETTING}`,
  );

/**
 * Warns of listeners that accept unsigned OAUTHBEARER tokens. A listener without an OAUTHBEARER
 * login module is left out, because there the mechanism serves the login with AWS IAM.
 */
export function findUnsignedTokenWarnings(explicitSettings: ReadonlyMap<string, string>): string[] {
  const acceptsUnsignedTokens = (listener: string): boolean => {
    const prefix = `listener.name.${listener.toLowerCase()}.`;
    const getSetting = (name: string): string =>
      explicitSettings.get(prefix + name) ?? explicitSettings.get(name) ?? '';
    const handler =
      explicitSettings.get(`${prefix}oauthbearer.${HANDLER_SETTING}`) ??
      getSetting(HANDLER_SETTING);

    return (
      splitCommaList(getSetting('sasl.enabled.mechanisms')).includes('OAUTHBEARER') &&
      explicitSettings.has(`${prefix}oauthbearer.sasl.jaas.config`) &&
      /^$|\.OAuthBearerUnsecuredValidatorCallbackHandler$/.test(handler.trim())
    );
  };

  const names = [...resolveListenerProtocols(explicitSettings)]
    .filter(([name, protocol]) => protocol.startsWith('SASL') && acceptsUnsignedTokens(name))
    .map(([name]) => name);
  if (names.length === 0) return [];

  const subject = pluralize(
    names.length,
    `listener ${names.join()} accepts`,
    `listeners ${names.join(', ')} accept`,
  );
  return [
    `the ${subject} unsigned tokens, so anyone can log in as any user; to check signatures, set listener.name.NAME.oauthbearer.${HANDLER_SETTING} to org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler`,
  ];
}

/**
 * Warns of PLAINTEXT listeners that `advertised.listeners` lacks, in a set-up with TLS or SASL.
 * Apache Kafka's metadata names no broker on such a listener, so it is not meant for clients. In
 * Blumfeld, clients can use it without TLS or a login.
 */
export function findUnadvertisedListenerWarnings(
  explicitSettings: ReadonlyMap<string, string>,
): string[] {
  const protocols = resolveListenerProtocols(explicitSettings);
  const isSecured = [...protocols.values()].some(
    (protocol) => isSaslProtocol(protocol) || isTlsProtocol(protocol),
  );
  const advertisedListeners = explicitSettings.get('advertised.listeners');
  if (!isSecured || advertisedListeners === undefined) return [];

  const controllerListeners = explicitSettings.get('controller.listener.names') ?? 'CONTROLLER';
  const knownNames = splitCommaList(`${advertisedListeners},${controllerListeners}`).map((text) =>
    text.replace(/:.*/, '').toUpperCase(),
  );
  return [...protocols]
    .filter(([name, protocol]) => protocol === 'PLAINTEXT' && !knownNames.includes(name))
    .map(
      ([name]) =>
        `clients can use the listener ${name} without TLS or a login, but would find no broker there in Apache Kafka, since advertised.listeners lacks it; remove it from listeners, or advertise it`,
    );
}
