/**
 * The SASL settings that follow from a JAAS file, and from the users in Bitnami's variables. An
 * explicit `sasl.jaas.config` takes precedence over both.
 */
import { splitCommaList } from '../../config/list.ts';
import { resolveListenerProtocols } from '../../config/listener-protocols.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { type JaasModule, parseJaasModule } from '../../security/jaas.ts';
import { findJaasFile, type SystemProperties } from '../../security/java-options.ts';
import {
  formatJaasConfig,
  LOGIN_MODULES,
  readJaasPasswordsByUser,
  toJaasUserOptions,
  withoutJaasUsers,
} from '../../security/login-modules.ts';
import { listUnprefixedValidators, SCRAM_USERS_WARNING } from '../settings/admission-warnings.ts';
import {
  type BitnamiUsers,
  buildLoginModule,
  findNodeRole,
  isDefaultPassword,
  listScramLogins,
  MECHANISM_SETTING_BY_ROLE,
  readBitnamiUsers,
  USER_VARIABLES,
} from './bitnami-users.ts';
import type { ImageVariables } from './image-variables.ts';
import { type JaasFile, openJaasFile } from './jaas-file.ts';

type SettingValues = ReadonlyMap<string, string>;

const MECHANISMS_SETTING = 'sasl.enabled.mechanisms';
const BITNAMI_MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512';
const BITNAMI_JAAS_FILE_NAME = 'kafka_jaas.conf';
const SCRAM_MODULE = LOGIN_MODULES['SCRAM-SHA-256'];
const UNSIGNED_TOKEN_HANDLER =
  'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler';

interface LoginSources {
  readonly variables: ImageVariables;
  readonly settings: SettingValues;
  /** Undefined if the variables have no users, or if a mounted JAAS file replaces them. */
  readonly users: BitnamiUsers | undefined;
  /**
   * The users for which Bitnami's scripts store SCRAM credentials, even if a JAAS file is mounted.
   */
  readonly storedUsers: BitnamiUsers | undefined;
  readonly file: JaasFile | undefined;
}

/**
 * Returns the SASL settings for `listeners`, derived from the JAAS file and Bitnami's variables.
 * They replace explicit settings of the same name. Throws SettingsError.
 */
export function readLoginSettings(
  variables: ImageVariables,
  listeners: readonly string[],
  explicitSettings: SettingValues,
  systemProperties: SystemProperties,
): SettingValues {
  const users = selectUsers(variables);
  const mechanismSettings = users && chooseMechanisms(variables, listeners, explicitSettings);
  const values = new Map(mechanismSettings);
  const settings = new Map([...explicitSettings, ...values]);

  const mountedPath = findMountedJaasFile(variables, systemProperties);
  const namedPath = findJaasFile(systemProperties);
  const path = mountedPath ?? (namedPath && (variables.findCopiedFile(namedPath) ?? namedPath));
  const sources: LoginSources = {
    variables,
    settings,
    users: mountedPath === undefined ? users : undefined,
    storedUsers: variables.hasBitnamiDefaults ? users : undefined,
    file: path ? openJaasFile(path, systemProperties, variables) : undefined,
  };

  for (const listener of listeners) {
    for (const mechanism of listMechanisms(listener, settings)) {
      const name = `listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`;
      const text = buildJaasConfig(sources, name, listener, mechanism);
      if (text !== undefined) values.set(name, text);
    }
  }

  if (variables.rules.allowsExtensions) return values;
  return new Map([...values, ...hideUnprefixedValidators(listeners, settings)]);
}

/**
 * Returns the SASL mechanisms of a listener that need a login module. If the listener is the
 * controllers', and this broker only connects to it, that is just the mechanism of the broker's own
 * login.
 */
function listMechanisms(listener: string, settings: SettingValues): readonly string[] {
  const isOwn = resolveListenerProtocols(settings).has(listener.toUpperCase());
  const mechanisms = isOwn
    ? (settings.get(`listener.name.${listener}.${MECHANISMS_SETTING}`) ??
      settings.get(MECHANISMS_SETTING))
    : settings.get(MECHANISM_SETTING_BY_ROLE.controller);
  return splitCommaList(mechanisms ?? '');
}

/**
 * Returns the text for the `sasl.jaas.config` setting `name`, or undefined if that setting stays as
 * it is.
 */
function buildJaasConfig(
  sources: LoginSources,
  name: string,
  listener: string,
  mechanism: string,
): string | undefined {
  const { variables, settings, storedUsers } = sources;
  const explicitText = settings.get(name);
  const isScram = mechanism.startsWith('SCRAM');
  const changesScramUsers =
    isScram && (storedUsers !== undefined || !variables.rules.allowsExtensions);
  if (explicitText !== undefined && !changesScramUsers) return undefined;

  const module =
    explicitText === undefined
      ? findLoginModule(sources, listener, mechanism)
      : checkScramUsers(parseJaasModule(explicitText, name), variables);
  if (module === undefined) return undefined;
  if (storedUsers === undefined) return formatJaasConfig(module.className, module.options);

  const storedLogins = isScram ? listScramLogins(storedUsers, mechanism, settings) : [];
  const options = new Map([...module.options, ...toJaasUserOptions(storedLogins)]);
  warnOfDefaultPassword(options, variables);
  return formatJaasConfig(module.className, options);
}

/**
 * Overrides a token validator whose setting lacks the prefixes of listener and mechanism, because
 * Apache Kafka ignores such a setting. Each listener without a handler of its own gets Kafka's
 * default handler, which accepts unsigned tokens.
 */
function hideUnprefixedValidators(
  listeners: readonly string[],
  settings: SettingValues,
): SettingValues {
  if (listUnprefixedValidators(settings).length === 0) return new Map();

  return new Map(
    listeners
      .map((listener) => `listener.name.${listener}.oauthbearer.sasl.server.callback.handler.class`)
      .filter((name) => !settings.has(name))
      .map((name) => [name, UNSIGNED_TOKEN_HANDLER]),
  );
}

function selectUsers(variables: ImageVariables): BitnamiUsers | undefined {
  const applies =
    variables.hasBitnamiDefaults ||
    variables.requestExtension(variables.selectGiven(USER_VARIABLES));
  return applies ? readBitnamiUsers(variables) : undefined;
}

/**
 * Returns Bitnami's defaults for `sasl.enabled.mechanisms`: PLAIN and both SCRAM mechanisms. A
 * controller listener offers only `sasl.mechanism.controller.protocol`.
 */
function chooseMechanisms(
  variables: ImageVariables,
  listeners: readonly string[],
  explicitSettings: SettingValues,
): SettingValues {
  const values = new Map<string, string>();
  if (!explicitSettings.get(MECHANISMS_SETTING)?.trim()) {
    const mechanisms = variables.get('KAFKA_CFG_SASL_ENABLED_MECHANISMS') ?? BITNAMI_MECHANISMS;
    values.set(MECHANISMS_SETTING, mechanisms);
  }

  const controllerMechanism = explicitSettings.get(MECHANISM_SETTING_BY_ROLE.controller);
  for (const listener of listeners) {
    const name = `listener.name.${listener}.${MECHANISMS_SETTING}`;
    const needsDefault =
      findNodeRole(listener, explicitSettings) === 'controller' && !explicitSettings.has(name);
    if (needsDefault && controllerMechanism !== undefined) values.set(name, controllerMechanism);
  }
  return values;
}

/**
 * Returns the path of `kafka_jaas.conf` in Bitnami's config folder, if it applies. Bitnami's image
 * uses that file even if `KAFKA_OPTS` names none, or another one. Other images ignore it. Blumfeld
 * then uses it only if `KAFKA_OPTS` names no file and `rules.allowsExtensions` is set.
 */
function findMountedJaasFile(
  variables: ImageVariables,
  systemProperties: SystemProperties,
): string | undefined {
  const path = variables.findBitnamiConfigFile(BITNAMI_JAAS_FILE_NAME);
  if (path === undefined || variables.rules.isBitnami) return path;

  const isOnlyFile = findJaasFile(systemProperties) === undefined;
  return isOnlyFile && variables.requestExtension([path]) ? path : undefined;
}

function findLoginModule(
  sources: LoginSources,
  listener: string,
  mechanism: string,
): JaasModule | undefined {
  const { variables, settings, users, file } = sources;
  const ownModule = users && buildLoginModule(users, listener, mechanism, settings);
  if (users !== undefined) requireControllerLogin(users, listener, sources);
  if (file === undefined) return ownModule;
  if (ownModule === undefined) return requireModuleOfFile(file, listener, mechanism, variables);

  // A missing JAAS file is no error here. Compose files still name the file that Bitnami's older
  // scripts generated from the variables, so the users in the variables apply.
  if (variables.files.stat(file.path) === undefined) return ownModule;

  // Bitnami's scripts write a `sasl.jaas.config` for each listener in the protocol map, and Kafka
  // then ignores the JAAS file. Blumfeld adds the file's users only if it may go beyond the image
  // (`rules.allowsExtensions`).
  const isHidden = variables.hasBitnamiDefaults && settings.has('listener.security.protocol.map');
  if (isHidden && !variables.requestExtension([file.path])) return ownModule;

  const fileModule = file.findModule(listener, mechanism);
  if (fileModule === undefined) return ownModule;

  const { options } = checkScramUsers(fileModule, variables);
  return { ...fileModule, options: new Map([...(isHidden ? ownModule.options : []), ...options]) };
}

/**
 * Throws SettingsError if the controller listener has fallen back to a client's login. That client
 * could otherwise log in to the controller.
 */
function requireControllerLogin(
  { clients, controller }: BitnamiUsers,
  listener: string,
  { variables, settings }: LoginSources,
): void {
  const isShared =
    clients.includes(controller) && findNodeRole(listener, settings) === 'controller';
  if (!isShared || !variables.hasBitnamiDefaults) return;

  throw new SettingsError(
    `the nodes have no login for the listener ${listener.toUpperCase()}, since Bitnami's default password needs listeners from KAFKA_CFG_ variables; set KAFKA_CONTROLLER_PASSWORD`,
  );
}

function requireModuleOfFile(
  file: JaasFile,
  listener: string,
  mechanism: string,
  variables: ImageVariables,
): JaasModule | undefined {
  const module = file.findModule(listener, mechanism);
  if (module !== undefined) return checkScramUsers(module, variables);

  // SCRAM credentials are stored in the metadata, so SCRAM needs no section in the JAAS file.
  if (!mechanism.startsWith('SCRAM')) file.requireSection(listener, mechanism);
  return mechanism === 'PLAIN' ? { className: LOGIN_MODULES.PLAIN, options: new Map() } : undefined;
}

/**
 * Warns if a SCRAM login module lists users, which Apache Kafka ignores. Removes them, unless
 * `rules.allowsExtensions` lets Blumfeld apply what the image would ignore.
 */
function checkScramUsers(module: JaasModule, variables: ImageVariables): JaasModule {
  const hasUsers =
    module.className === SCRAM_MODULE && readJaasPasswordsByUser(module, 'SCRAM-SHA-256').size > 0;
  if (!hasUsers) return module;

  variables.warn(SCRAM_USERS_WARNING);
  return variables.rules.allowsExtensions ? module : withoutJaasUsers(module);
}

function warnOfDefaultPassword(options: SettingValues, variables: ImageVariables): void {
  if (![...options.values()].some(isDefaultPassword)) return;

  variables.warn(
    "a login has the default password of Bitnami's image; KAFKA_CLIENT_PASSWORDS, KAFKA_INTER_BROKER_PASSWORD and KAFKA_CONTROLLER_PASSWORD replace it",
  );
}
